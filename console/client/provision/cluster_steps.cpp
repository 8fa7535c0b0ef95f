// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/provision/cluster_steps.h"

#include "console/client/api/membership_waits.h"
#include "console/client/api/snapshot.h"
#include "console/client/session/calls.h"
#include "console/client/session/pairing.h"
#include "console/client/session/remote_client.h"
#include "console/client/session/user_profiles.h"
#include "console/client/upgrade/upgrade_check.h"
#include "shared/base/invalid.h"
#include "shared/os/system.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/departures.h"
#include "shared/protocol/api/methods/doctor.h"
#include "shared/protocol/api/methods/fleet.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/api/methods/mesh.h"
#include "shared/protocol/api/methods/store.h"
#include "shared/protocol/api/methods/versions.h"
#include "shared/protocol/api/methods/volumes.h"
#include "shared/protocol/model/etcd_error.h"

#include <QDeadlineTimer>
#include <QJsonDocument>
#include <QJsonObject>
#include <QSysInfo>

namespace qd::provision {
namespace {

using session::Client;

constexpr std::chrono::milliseconds kPoll{250};
constexpr std::chrono::seconds kReconnectTimeout{30}, kBlockedTimeout{15};
constexpr std::chrono::seconds kHealthTimeout{120}, kMinHealthy{5};
constexpr qint64 kTokenSeconds = 900;
/// The store has no key for it.
const QString kDefaultServiceRange = "10.100.0.0/16";

bool isTransient(const Error &error)
{
    return QStringList{code::unreachable, code::deadline, code::noLeader, code::unknownOutcome}
        .contains(error.code);
}

/// For requests that are safe to repeat.
template <class Parameters, class Reply, class... Given>
Task<Reply> send(Client &client, api::Method<Parameters, Reply> method, Given... parameters)
{
    for (const QDeadlineTimer deadline(kReconnectTimeout);;) {
        auto calling = fromFuture(session::call(client, method, parameters...));
        const auto reply = co_await calling;
        if (reply || !isTransient(reply.error()) || deadline.hasExpired())
            co_return reply;
        co_await sleepFor(kPoll);
    }
}

/// Empty if the key does not exist.
Task<QByteArray> readKey(Client &client, QString key)
{
    const api::StoreGet request{.key = key};
    const auto stored = co_await send(client, api::kStoreGet, request);
    if (isKeyNotFound(stored))
        co_return QByteArray();
    QD_CO_TRY(stored);
    co_return stored->entry.value;
}

/// Reads what a new machine must fit.
Task<> surveyRequirements(Client &client, Plan &plan)
{
    QD_CO_TRY_ASSIGN(pods, co_await readKey(client, "/coreos.com/network/config"));
    QD_CO_TRY_ASSIGN(services, co_await readKey(client, "/registry/ranges/services"));
    const auto overlay = QJsonDocument::fromJson(*pods);
    plan.ranges = QStringList{
        overlay[u"Network"].toString(),
        services->isEmpty() ? kDefaultServiceRange : QString::fromUtf8(*services)};
    plan.ranges.removeAll(QString());
    plan.encryptsPods = overlay[u"Backend"][u"Type"].toString() == u"wireguard";

    QD_CO_TRY_ASSIGN(running, co_await send(client, api::kNodeVersions));
    plan.versions.clear();
    for (const api::NodeVersions &each : running->items) {
        const auto node = plan.findNode(each.nodeId);
        if (node && node->isVoter() && !each.agent.isEmpty())
            plan.versions << each.agent;
    }
    plan.versions.removeDuplicates();
    co_return {};
}

} // namespace

Task<> survey(Client &client, Plan &plan)
{
    QD_CO_TRY_ASSIGN(nodes, co_await send(client, api::kNodeList));
    plan.nodes = nodes->items;
    plan.nodes.removeIf([](const Node &node) { return node.role == Node::Role::Proxy; });
    QD_CO_TRY_ASSIGN(book, co_await send(client, api::kNodeAddresses));
    plan.addressBook = book->items;
    plan.clusterId =
        client.welcome().value(QLatin1String("cluster"))[QLatin1String("id")].toString();
    if (plan.request.action == Action::Replace || plan.request.action == Action::Reset) {
        QD_CO_TRY_ASSIGN(volumes, co_await send(client, api::kVolumeList));
        plan.volumes = volumes->items;
    }
    if (plan.request.joins())
        QD_CO_TRY(co_await surveyRequirements(client, plan));
    co_return {};
}

Task<QString> invite(Client &client, Plan plan, bool asWorker)
{
    QStringList items;
    for (const Node &node : std::as_const(plan.nodes)) {
        if (!node.isVoter() || node.state != Node::State::Ready)
            continue;
        // The survivor of a restored cluster greets a voter before it is on the new mesh.
        const auto known =
            std::ranges::find(plan.addressBook, node.id, &api::NodeAddresses::nodeId);
        items << (known != plan.addressBook.end() && known->onMesh ? known->host() : node.address);
    }
    items += plan.ranges;
    const auto request = asWorker ? api::TokenRequest{"worker", {}, kTokenSeconds, "node add"}
                                  : api::TokenRequest{"node", {}};
    QD_CO_TRY_ASSIGN(issued, co_await send(client, api::kClusterToken, request));
    co_return QString(issued->token + u'@' + items.join(u','));
}

Task<bool> reachesFromNode(Client &client, QString address, quint16 port)
{
    const api::ProbeRequest request{.targets = {{"port", address, port}}};
    QD_CO_TRY_ASSIGN(outcomes, co_await send(client, api::kDoctorProbe, request));
    co_return outcomes->items.value(0).error.isEmpty();
}

Task<QByteArray> enrollInMesh(Client &client, QByteArray offer)
{
    // A login script may have printed something first.
    const QJsonObject json = QJsonDocument::fromJson(offer.mid(offer.lastIndexOf('{'))).object();
    QD_CO_TRY_ASSIGN(member, api::fromCbor<api::MeshMember>(QCborMap::fromJsonObject(json)));
    QD_CO_TRY_ASSIGN(ticket, co_await send(client, api::kMeshEnroll, *member));
    co_return QJsonDocument(api::toMap(*ticket).toJsonObject()).toJson();
}

Task<> setOutsideAddresses(Client &client, api::NodeAddresses node, QStringList hosts)
{
    const session::CallOptions routed{.node = node.nodeId};
    const api::OutsideAddresses wanted{hosts};
    QD_CO_TRY_ASSIGN(stored, co_await send(client, api::kNodeOutsideSet, wanted, routed));
    if (stored->hosts == node.outside)
        co_return {};
    auto restarting = fromFuture(session::call(client, api::kAgentRestart, {}, routed));
    QD_CO_TRY(co_await restarting);
    for (const QDeadlineTimer deadline(kReconnectTimeout); !deadline.hasExpired();) {
        co_await sleepFor(kPoll);
        QD_CO_TRY_ASSIGN(book, co_await send(client, api::kNodeAddresses));
        const auto listed =
            std::ranges::find(book->items, node.nodeId, &api::NodeAddresses::nodeId);
        if (listed != book->items.end() && listed->outside == stored->hosts)
            co_return {};
    }
    co_return fail(
        code::deadline, node.name + " has stored the addresses, but has not published them yet");
}

Task<> drain(Client &client, QString nodeId, bool force)
{
    const api::Drain request{.nodeId = nodeId, .force = force};
    auto task = co_await send(client, api::kNodeDrain, request);
    QD_CO_TRY(task);
    for (QDeadlineTimer patience(kBlockedTimeout);;) {
        co_await sleepFor(kPoll);
        QD_CO_TRY_ASSIGN(nodes, co_await send(client, api::kNodeList));
        const auto node = std::ranges::find(nodes->items, nodeId, &Node::id);
        if (node == nodes->items.end() || node->state == Node::State::Lost)
            co_return {};
        auto reading = fromFuture(session::snapshot(client, api::kFleetTasks.name));
        const auto rows = co_await reading;
        QD_CO_TRY_ASSIGN(tasks, session::decodeSnapshot<FleetTask>(rows));
        const auto found = std::ranges::find(tasks->items, nodeId, &FleetTask::id);
        if (found != tasks->items.end() && found->since >= task->since)
            task = *found;
        if (task->kind != FleetTask::Kind::Drain || !task->cordonsNode())
            co_return fail(code::cancelled, "The drain was cancelled");
        QStringList left;
        bool isBlocked = false, isMoving = false;
        for (const UnitMove &move : std::as_const(task->moves)) {
            isBlocked |= move.state == UnitMove::State::Blocked;
            isMoving |= move.state == UnitMove::State::Moving;
            if (move.state != UnitMove::State::Moved)
                left << move.unit + ": " + move.reason;
        }
        if (isMoving || !isBlocked)
            patience.setRemainingTime(kBlockedTimeout);
        if (task->stage != FleetTask::Stage::Running || patience.hasExpired())
            co_return require(
                left.isEmpty() || force,
                "It stays cordoned, because these have not moved:\n" + left.join(u'\n'));
    }
}

Task<> removeNode(Client &client, Node node)
{
    const api::NodeId request{node.id};
    const auto removed = co_await send(client, api::kNodeRemove, request);
    if (!removed && removed.error().code != code::notFound) // the first response may have been lost
        co_return removed;
    co_return co_await fromFuture(session::awaitDisconnection(client, node));
}

Task<> reportWiped(Client &client, QString nodeId)
{
    const api::NodeId request{nodeId};
    co_return co_await send(client, api::kAccessWiped, request);
}

Task<QList<HealthProblem>> readProblems(Client &client)
{
    const auto report = co_await send(client, api::kClusterHealth);
    if (!report)
        co_return fail(report.error().during("Cannot check the cluster's health"));
    co_return report->problems;
}

Task<QStringList> readPendingVolumes(Client &client)
{
    QD_CO_TRY_ASSIGN(status, co_await send(client, api::kBackupGetStatus));
    if (status->pendingVolumes.isEmpty())
        co_return QStringList();
    QStringList warnings{
        "These volumes still await their data; see the backup status: " +
        status->pendingVolumes.join(", ")};
    co_return status->error.isEmpty() ? warnings : warnings << status->error;
}

Task<> requireRollingUpgrade(Client &client, Plan plan)
{
    QD_CO_TRY_ASSIGN(running, co_await send(client, api::kNodeVersions));
    co_return plan.requireRollingUpgrade(running->items);
}

Task<> requireDecisions(Client &client)
{
    constexpr qsizetype maxListed = 5;
    QD_CO_TRY_ASSIGN(findings, co_await upgrade::checkCluster(client));
    QStringList listed;
    for (const upgrade::Finding &each : findings->mid(0, maxListed))
        listed += each.object + ": " + each.effect + ". ";
    co_return require(
        findings->isEmpty(),
        "The upgrade needs a decision. " + listed.join(QString()) +
            "For the whole list and what to do, run qdctl cluster upgrade check");
}

Task<> requireVersion(Client &client, QString nodeId, QString version)
{
    QD_CO_TRY_ASSIGN(all, co_await send(client, api::kNodeVersions));
    const auto own = std::ranges::find(all->items, nodeId, &api::NodeVersions::nodeId);
    co_return require(
        own != all->items.end() && own->agent == version && !own->isUnitEngineOutdated(),
        "It does not run " + version);
}

Task<> awaitHealthy(Client &client, QString nodeId, QString version, QList<HealthProblem> before)
{
    const QDeadlineTimer deadline(kHealthTimeout);
    for (QDeadlineTimer proven(kMinHealthy); !proven.hasExpired();) {
        co_await sleepFor(2 * kPoll);
        const auto running = co_await requireVersion(client, nodeId, version);
        const auto problems = co_await readProblems(client);
        const auto healthy =
            running ? problems.and_then(std::bind_front(healthGate, before)) : running;
        if (!healthy && deadline.hasExpired())
            co_return healthy;
        if (!healthy)
            proven.setRemainingTime(kMinHealthy);
    }
    co_return {};
}

Task<QString> pair(Environment environment, QString token, session::Profile draft)
{
    QD_CO_TRY_ASSIGN(parsed, security::JoinToken::parse(token));
    QD_CO_TRY_ASSIGN(route, session::Route::of(draft, environment.prompter));
    const QScopedPointer<session::Pairing, QScopedPointerDeleteLater> pairing(
        new session::Pairing(*parsed, draft.addresses.first()));
    pairing->setRoute(*route);
    auto verifying = fromCallback<QString>([&](const auto &done) { pairing->begin(done); });
    QD_CO_TRY(co_await verifying);
    const QString user = os::loginName("someone") + u'@' + QSysInfo::machineHostName();
    auto confirming = fromCallback<session::Paired>(
        [&](const auto &done) { pairing->confirm(draft.name, user, done); });
    QD_CO_TRY_ASSIGN(paired, co_await confirming);
    session::Profile profile = paired->profile;
    profile.voterVias = draft.voterVias;
    profile.viaIdentity = draft.viaIdentity;
    auto saving = fromCallback<QString>(
        [&](const auto &done) { environment.profiles->add(profile, paired->keyPem, done); });
    co_return co_await saving;
}

Task<std::shared_ptr<Client>> openProfile(Environment environment, QString name)
{
    session::UserProfiles &profiles = *environment.profiles;
    QD_CO_TRY_ASSIGN(profile, profiles.store().load(name));
    auto unlocking =
        fromCallback<void>([&](const auto &done) { profiles.keys().unlock(name, done); });
    QD_CO_TRY(co_await unlocking);
    QD_CO_TRY_ASSIGN(credentials, profiles.store().credentials(*profile));
    QD_CO_TRY_ASSIGN(route, session::Route::of(*profile, environment.prompter));
    const auto client = std::make_shared<session::RemoteClient>(session::RemoteClient::Setup{
        .addresses = profile->addresses, .credentials = *credentials, .tunnel = route->tunnel()});
    client->connectToCluster();
    co_return client;
}

} // namespace qd::provision
