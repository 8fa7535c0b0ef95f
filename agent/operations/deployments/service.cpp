// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/deployments/service.h"

#include "agent/cluster/access/service.h"
#include "agent/cluster/control/event_sink.h"
#include "agent/fleet/service.h"
#include "agent/kube/core/application_records.h"
#include "agent/kube/core/system_namespace.h"
#include "agent/kube/server/engine/forwarding.h"
#include "agent/operations/deployments/agent_target.h"
#include "agent/operations/deployments/node_service.h"
#include "agent/operations/deployments/record_rows.h"
#include "shared/async/async.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/health/problems.h"
#include "shared/protocol/planning/command.h"
#include "shared/protocol/planning/planner.h"

namespace qd::deployments {
namespace {

using deploy::Deployment;
using kube::server::CallPtr;
using kube::server::User;

constexpr qsizetype kMaxValueBytes = 1 << 20;
constexpr api::RecordFormat kFormat{"a deployment", 1, 4 * kMaxValueBytes};
constexpr qint64 kKeptSeconds = 30 * 86'400;
constexpr qint64 kReportedMs = 86'400'000;
constexpr qsizetype kMaxRecordsPerNamespace = 200;
constexpr qsizetype kMaxRunningPerNamespace = 20;
constexpr qint64 kResumeGraceMs = 120'000;
constexpr int kMaxWaitMs = 1'000;
/// For a client that has lost its connection to read the outcome of a command.
constexpr qint64 kCommandKeptSeconds = 300;
/// How long a request waits for an earlier command, and how long that may then still wait for
/// its pods.
constexpr std::chrono::seconds kMaxTurnWait{5};
constexpr qint64 kYieldMs = 10'000;
constexpr std::chrono::minutes kMaxUndeleteWait{5};

struct Record {
    deploy::Execution run;
    Author author;
    std::optional<QString> namespaceUid = {}; ///< at its end
    QD_FIELDS(run, author, namespaceUid)
};

/// Who asks, and about which application.
struct Applicant {
    QString ns;
    QString name;
    User user;
    Author author = {};

    QString key() const { return ns + u'/' + name; }
};

/// An application has one record for its deployments, and one for each other command.
QString recordNameOf(const QString &key, const QString &commandId)
{
    return commandId.isEmpty() ? key : key + u':' + commandId;
}

/// Commands take turns, so that none sees a half of another. But it must always be possible to stop
/// or remove what does not start, so they do not wait for a deployment unless it switches data.
bool holdsUp(const Deployment &earlier, bool isCommand)
{
    return earlier.action.isEmpty() ? isCommand && earlier.isSwitchingData() : earlier.isRunning();
}

/// Two voters can accept two commands at the same moment. The leader still runs one after the
/// other.
bool isQueued(const Deployment &order, const QList<Deployment> &running)
{
    const bool isCommand = !order.action.isEmpty() || order.options.switchesData();
    return std::ranges::any_of(running, [&](const Deployment &other) {
        return other.ns == order.ns && other.name == order.name && holdsUp(other, isCommand) &&
               std::tie(other.startedMs, other.id) < std::tie(order.startedMs, order.id);
    });
}

/// A Status has only a few reasons, but a client's exit status follows from the error's own code.
Error withOwnCode(const Error &error)
{
    if (error.code.startsWith(u"kube.") || error.code == code::unsupported ||
        error.code == code::limit)
        return error;
    return kube::statusError(
        kube::httpCodeOf(error), "Refused", error.text(), {{"code", error.code}});
}

/// Only for clients of 0.5, which deploy until the migration. One that may not read kube-system
/// takes these two switches from the status. Delete this when kOldestRelease passes 0.5.
QJsonObject switchesForRelease05(const upgrade::History &history)
{
    return {
        {"seamlessUpdates", !history.awaits(upgrade::Rule::SeamlessUpdates)},
        {"isolation", !history.awaits(upgrade::Rule::NetworkIsolation)}};
}

/// What a voter adds: the requests of users, and on the leader, the steps.
class VoterService final : public NodeService {
public:
    VoterService(const operations::Context &context, Authors authors)
        : NodeService(context)
        , m_authors(std::move(authors))
    {
        rpc::serveTask(
            context.agent.methods, api::kNodeDeploymentUndelete, this, &VoterService::undelete,
            this);
    }

    QList<HealthProblem> problems() const override
    {
        QList<HealthProblem> found;
        const auto add = [&](const QString &key, const QString &cause) {
            if (m_context.runtime.isLeader())
                found += health::problemOf(
                    "deployment.failed", health::Severity::Warning, {key, key}, cause);
        };
        for (const auto &[key, error] : m_records.errors().asKeyValueRange())
            add(key, error.text());
        for (const auto &[key, record] : m_records.all().asKeyValueRange()) {
            const Deployment &each = record.run.deployment;
            if (!each.isRunning() && !each.hasSucceeded() && each.options.rollsBack &&
                each.revision > 0 && m_context.kubernetes.nowMs() - each.finishedMs < kReportedMs &&
                !isOrphan(record) && !uidOf(each.ns).isEmpty())
                add(key, each.summary());
        }
        return found;
    }

    /// GET reads, POST starts a deployment and PUT a command, PATCH aborts and DELETE forgets. Each
    /// responds with the records.
    Task<http::Response> serve(CallPtr call, QByteArray certificate)
    {
        const Applicant from{call->route.ns, call->route.name, call->user};
        QD_CO_TRY(co_await m_records.sync());
        const bool reads = call->method == http::Method::Get;
        const auto permitted = permit(from, reads ? "list" : "create", reads ? "pods" : "secrets");
        if (!permitted && call->method == http::Method::Put) // the command itself may need less
            co_return fail(code::unsupported, permitted.error().text());
        QD_CO_TRY(permitted);
        if (!reads && !deploy::isApplicationName(from.ns, from.name))
            co_return fail(kube::badRequestError("Invalid name of an application"));

        const QByteArray *const restricted = call->query.find("restricted");
        const QByteArray *const probed = call->query.find("probed");
        if (reads && restricted && probed) {
            auto asking = routeStatus(&m_context.features, from.ns, *restricted, *probed);
            QD_CO_TRY_ASSIGN(routes, co_await asking);
            co_return kube::server::jsonResponse(200, *routes);
        }

        const QByteArray *const id = call->query.find("id");
        Accepted accepted{recordNameOf(from.key(), id ? QString::fromUtf8(*id) : QString())};
        if (call->method == http::Method::Put) {
            QD_CO_TRY_ASSIGN(json, kube::parseJsonObject(call->body));
            QD_CO_TRY_ASSIGN(
                command, api::fromCbor<deploy::Command>(QCborMap::fromJsonObject(*json)));
            QD_CO_TRY_ASSIGN(author, m_authors.of(*call, certificate));
            const Applicant known{from.ns, from.name, from.user, *author};
            const auto begun = co_await beginCommand(known, *command);
            if (!begun)
                co_return fail(withOwnCode(begun.error()));
            accepted = *begun;
        } else if (!reads) {
            QD_CO_TRY(co_await change(call, from, certificate));
        } else if (const QByteArray *waitMs = call->query.find("waitMs")) {
            const QDeadlineTimer deadline(std::clamp(waitMs->toInt(), 0, kMaxWaitMs));
            auto ending = awaitRecord(accepted.record, &Deployment::isRunning, deadline);
            ignore(co_await ending); // the response shows that it is still running
        }
        if (!reads)
            QD_CO_TRY(co_await m_records.sync());

        auto response = statusOf(from, accepted.record, call->query.find("past") != nullptr);
        QD_CO_TRY(response);
        response->insert(u"warnings", QJsonArray::fromStringList(accepted.warnings));
        co_return kube::server::jsonResponse(200, *response);
    }

private:
    struct Accepted {
        QString record; ///< its name; empty if there was nothing to do
        QStringList warnings = {};
        QStringList objects = {}; ///< that it will write
    };

    Result<void> permit(const Applicant &from, const char *verb, const char *resource) const
    {
        const kube::rbac::Action action{verb, {}, resource, {}, from.ns};
        if (!kube::server::isAllowed(m_context.kubernetes.state(), from.user, action))
            return fail(kube::rbac::refusalOf(from.user.name, action));
        return {};
    }

    /// Without a name, it lists the deployments of the namespace, or of all.
    Result<QJsonObject>
    statusOf(const Applicant &from, const QString &recordName, bool withPast) const
    {
        const kube::State &state = m_context.kubernetes.state();
        QJsonObject status = switchesForRelease05(kube::upgradeHistoryOf(state));
        QJsonArray items;
        for (const auto &[name, record] : m_records.all().asKeyValueRange()) {
            Deployment each = record.run.deployment;
            const bool isListed =
                each.action.isEmpty() && (from.ns.isEmpty() || each.ns == from.ns);
            if (!(from.name.isEmpty() ? isListed : name == recordName) || isOrphan(record))
                continue;
            if (!permit(from, "get", "pods/log"))
                each.log.clear();
            items.append(api::toMap(each).toJsonObject());
            if (!from.name.isEmpty())
                status.insert(u"pulled", kube::toJsonObject(record.run.pulled));
        }
        status.insert(u"items", items);
        if (!withPast)
            return status;

        QD_TRY(permit(from, "list", "secrets"));
        const SavedData::Scope scope = scopeOf(from.user, from.ns, from.name);
        QJsonArray revisions;
        for (const QJsonObject &secret : m_saved.revisions(scope))
            revisions += secret;
        status.insert(u"revisions", revisions);
        status.insert(
            u"removals",
            api::Wire<QList<deploy::RemovedData>>::encode(m_saved.removals(scope)).toJsonValue());
        return status;
    }

    /// While the record's deployment meets the condition.
    Task<> awaitRecord(
        QString name, std::function<bool(const Deployment &)> lasts, QDeadlineTimer deadline)
    {
        const std::function<bool()> isOver = [&] {
            return !lasts(m_records.all().value(name).run.deployment);
        };
        auto ending = waitUntil<operations::RecordMirror>(
            &m_records, &operations::RecordMirror::changed, isOver, deadline);
        co_return co_await ending;
    }

    AgentTarget::Setup
    setupFor(const Applicant &from, deploy::Plan plan, std::function<Task<>()> confirm)
    {
        const auto status = [this, from](const User &user, bool withPast) {
            return statusOf({from.ns, from.name, user}, from.key(), withPast);
        };
        return {m_context,          m_authors, from.author, std::move(plan),
                std::move(confirm), m_saved,   status};
    }

    /// A planner writes nothing.
    AgentTarget::Setup setupForPlanning(const Applicant &from)
    {
        return setupFor(from, {{from.ns, from.name}}, []() -> Task<> {
            co_return fail(code::denied, "A plan must not write");
        });
    }

    QList<Deployment> running() const
    {
        QList<Deployment> found;
        for (const Record &record : m_records.all()) {
            if (record.run.deployment.isRunning())
                found += record.run.deployment;
        }
        return found;
    }

    QString uidOf(const QString &ns) const
    {
        const auto home = m_context.kubernetes.state().find({kube::Kind::Namespace, {}, ns});
        return home ? home->uid : QString();
    }

    /// A later namespace of the same name may have other users.
    bool isOrphan(const Record &record) const
    {
        return record.namespaceUid && *record.namespaceUid != uidOf(record.run.deployment.ns);
    }

    Task<> change(CallPtr call, Applicant from, QByteArray certificate)
    {
        if (call->method == http::Method::Delete)
            co_return co_await forget(from.key());
        if (call->method == http::Method::Patch) {
            auto marking = editRunning(
                from.key(), [&from](deploy::Execution &run) { run.abortedBy = from.user.name; });
            co_return co_await marking;
        }
        if (call->method != http::Method::Post)
            co_return fail(kube::server::methodNotAllowedError());
        QD_CO_TRY_ASSIGN(json, kube::parseJsonObject(call->body));
        QD_CO_TRY_ASSIGN(order, deploy::Order::decode(*json, from.ns, from.name));
        const bool needsDatabases =
            order->options.upgradesDatabase || (order->options.keepsMajor && order->version > 1);
        const int expected = needsDatabases ? deploy::kUpgradeOrderVersion : 1;
        QD_CO_TRY(require(
            order->version == expected && order->mode == deploy::Order::Whole &&
                order->script.isEmpty() && order->data.kind.isEmpty() && !order->options.loadsDump,
            "Send a command instead of its steps"));
        QD_CO_TRY(checkReplaceable(from, *order, m_records.all().value(from.key())));
        QD_CO_TRY_ASSIGN(author, m_authors.of(*call, certificate));
        from.author = *author;
        co_return co_await beginDeployment(from, *order);
    }

    Task<> forget(QString key)
    {
        const QString id = m_records.all().value(key).run.deployment.id;
        QD_CO_TRY(co_await m_records.remove(key));
        if (!id.isEmpty())
            ignore(co_await dropOrder(id)); // otherwise it expires
        co_return {};
    }

    /// Does nothing if the record has ended.
    Task<> editRunning(QString name, std::function<void(deploy::Execution &)> edit)
    {
        auto marking = m_records.edit(
            [&edit](Record &record) -> Result<void> {
                edit(record.run);
                return record.run.deployment.isRunning() ? Result<void>()
                                                         : fail(code::notFound, {});
            },
            name);
        const auto marked = co_await marking;
        co_return !marked && marked.error().code == code::notFound ? Result<void>() : marked;
    }

    /// Fails with code::unsupported if the client has to run the order.
    Result<void> checkCanRun(const Applicant &from, bool isCommand) const
    {
        qsizetype stored = 0;
        qsizetype running = 0;
        for (const auto &[name, record] : m_records.all().asKeyValueRange()) {
            const Deployment &each = record.run.deployment;
            stored +=
                int(each.ns == from.ns && name != from.key() && each.action.isEmpty() != isCommand);
            running += int(each.ns == from.ns && each.isRunning());
        }
        if (stored >= kMaxRecordsPerNamespace || running >= kMaxRunningPerNamespace ||
            !m_context.fleet.podHold().isEmpty() || !permit(from, "create", "pods") ||
            !permit(from, "get", "serviceaccounts"))
            return fail(code::unsupported, "The cluster cannot run this deployment");
        return {};
    }

    bool isAggregated(const QString &apiVersion) const
    {
        const QString path = "apis/" + apiVersion;
        return bool(kube::server::apiServiceFor(m_context.kubernetes.state(), path.split(u'/')));
    }

    Result<void>
    checkReplaceable(const Applicant &from, const deploy::Order &order, const Record &record) const
    {
        const kube::Key nextRevision = kube::keyOf(
            kube::Kind::Secret,
            deploy::encodeRevision({from.ns, from.name}, order.plan.baseRevision + 1));
        const Deployment &last = record.run.deployment;
        // A request that arrives late must not displace the record of a newer deployment.
        if (!order.options.onlyPrepares && m_context.kubernetes.state().find(nextRevision))
            return fail(code::conflict, from.key() + " was deployed after this plan; plan again");
        if (last.isExclusive() || (last.isRunning() && order.options.onlyPrepares))
            return fail(
                code::conflict,
                last.author + " is deploying " + from.key() + "; wait for that, or abort it");
        return {};
    }

    /// Fails with deploy::kBusyReason if an earlier command takes longer.
    Task<> awaitTurn(Applicant from, bool isCommand)
    {
        const std::function<bool(const Deployment &)> lasts = [&](const Deployment &each) {
            return each.ns == from.ns && each.name == from.name && holdsUp(each, isCommand);
        };
        const QDeadlineTimer deadline(kMaxTurnWait);
        const QMap<QString, Record> records = m_records.all();
        for (auto each = records.begin(); each != records.end(); ++each) {
            const Deployment &earlier = each->run.deployment;
            if (!lasts(earlier))
                continue;
            if (!earlier.isSwitchingData() && each->run.yieldsAtMs == 0) {
                auto marking = editRunning(each.key(), [this](deploy::Execution &run) {
                    run.yieldsAtMs = m_context.kubernetes.nowMs() + kYieldMs;
                });
                QD_CO_TRY(co_await marking);
            }
            if (const auto ended = co_await awaitRecord(each.key(), lasts, deadline); !ended)
                co_return fail(kube::statusError(
                    409, deploy::kBusyReason,
                    "A command of " + earlier.author + " for " + from.key() +
                        " has not ended yet"));
        }
        co_return co_await m_context.kubernetes.cache.sync();
    }

    Task<> beginDeployment(Applicant from, deploy::Order order)
    {
        QD_CO_TRY(checkCanRun(from, false));
        QD_CO_TRY(co_await awaitTurn(from, false));
        order.version = std::max(order.version, deploy::kOrderVersion);
        QD_CO_TRY(co_await accept(from, order));
        co_return {};
    }

    Task<Accepted> beginCommand(Applicant from, deploy::Command command)
    {
        QD_CO_TRY(checkCanRun(from, true));
        for (const deploy::ObjectName &each : std::as_const(command.objects)) {
            if (isAggregated(each.apiVersion))
                co_return fail(code::unsupported, "The cluster cannot run this command");
        }
        // A leader of 0.5 could not read the order.
        if (command.action == deploy::action::kLoad && !m_context.access->isEveryNodeUpgraded())
            co_return fail(deploy::kNoCopy, "not every node is upgraded yet");
        QD_CO_TRY(co_await awaitTurn(from, true));
        AgentTarget target(setupForPlanning(from));
        const deploy::Application application{from.ns, from.name};
        QD_CO_TRY_ASSIGN(order, co_await deploy::planCommand(&target, application, command));
        // A deployment that rolls back might restore its own backup over this data.
        if (order->options.switchesData())
            QD_CO_TRY(checkReplaceable(from, *order, m_records.all().value(from.key())));
        if (command.action == deploy::action::kRemove) // a running deployment stops where it is
            QD_CO_TRY(co_await forget(from.key()));

        Accepted accepted{{}, order->plan.warnings};
        for (const deploy::Change &change : order->plan.changes) {
            if (deploy::isWrite(change) && change.action != deploy::Change::Delete)
                accepted.objects += deploy::nameOf(change.object);
        }
        if (order->mode == deploy::Order::Script && order->script.isEmpty())
            co_return accepted;
        QD_CO_TRY_ASSIGN(name, co_await accept(from, *order));
        accepted.record = *name;
        co_return accepted;
    }

    /// Stores the order, and then the record that makes the leader run it. Returns that one's name.
    Task<QString> accept(Applicant from, deploy::Order order)
    {
        for (const deploy::Change &each : std::as_const(order.plan.changes)) {
            if (isAggregated(kube::stringAt(each.object, "apiVersion")))
                co_return fail(code::unsupported, "The cluster cannot run this deployment");
        }
        const QByteArray packed =
            qCompress(kube::toCompactJson(order.encode(order.version))).toBase64();
        if (packed.size() > kMaxValueBytes)
            co_return fail(code::limit, "The plan is too large to store");
        const QString id = randomHex(8);
        const QString name = recordNameOf(from.key(), order.action.isEmpty() ? QString() : id);
        const QString replacedId = m_records.all().value(name).run.deployment.id;
        const auto request = store::putRequest(kOrderRoot + id, packed, kKeptSeconds);
        const auto stored = co_await operations::commit(m_context.agent.store, request);
        // A removal is how a full store gets room again.
        if (!stored && order.action == deploy::action::kRemove &&
            (stored.error().code == code::noSpace || stored.error().code == code::limit))
            co_return fail(code::unsupported, stored.error().text());
        QD_CO_TRY(stored);

        auto recording = m_records.edit(
            [&](Record &record) -> Result<void> {
                if (order.action.isEmpty())
                    QD_TRY(checkReplaceable(from, order, record));
                const auto pulled = isOrphan(record) ? kube::StringMap() : record.run.pulled;
                record = {
                    deploy::Execution::begin(order, id, m_context.kubernetes.nowMs()), from.author};
                record.run.pulled = pulled;
                record.run.deployment.author = from.user.name;
                record.run.deployment.isInCluster = true;
                return {};
            },
            name);
        const auto recorded = co_await recording;
        if (!recorded && recorded.error().code == code::conflict)
            ignore(co_await dropOrder(id)); // otherwise it expires
        QD_CO_TRY(recorded);
        if (!replacedId.isEmpty())
            ignore(co_await dropOrder(replacedId));
        co_return name;
    }

    /// Fails with code::unsupported if the trash can do it alone, or has to.
    Task<api::TrashRestored> undelete(api::UndeleteOrder request)
    {
        const kube::State &state = m_context.kubernetes.state();
        QD_CO_TRY(co_await m_records.sync());
        if (kube::revisionSecretsOf(state, request.ns, request.name).isEmpty() &&
            !state.find({kube::Kind::Secret, request.ns, deploy::keptRecordName(request.name)}))
            co_return fail(code::unsupported, "It has not been deployed again");
        QD_CO_TRY_ASSIGN(author, m_authors.ofCaller(request.caller, request.role));
        QD_CO_TRY_ASSIGN(user, co_await m_authors.verify(*author));
        const Applicant from{request.ns, request.name, *user, *author};
        const auto point = m_saved.pointOf(scopeOf(*user, from.ns, from.name), request);
        if (!point)
            co_return fail(code::unsupported, "No revision belongs to it");

        const deploy::Command command{.action = deploy::action::kGoTo, .point = *point};
        QD_CO_TRY_ASSIGN(accepted, co_await beginCommand(from, command));
        QD_CO_TRY(co_await m_records.sync());
        const QDeadlineTimer deadline(kMaxUndeleteWait);
        const auto ended =
            co_await awaitRecord(accepted->record, &Deployment::isSwitchingData, deadline);
        const Deployment outcome = m_records.all().value(accepted->record).run.deployment;
        if (!ended)
            co_return fail(code::deadline, "The restore continues: " + outcome.summary());
        if (!outcome.isRunning() && !outcome.hasSucceeded())
            co_return fail(code::conflict, outcome.summary());
        co_return api::TrashRestored{
            from.key(), accepted->objects, accepted->warnings + outcome.notes};
    }

    Task<> dropOrder(const QString &id)
    {
        return operations::commit(m_context.agent.store, store::deleteRequest(kOrderRoot + id));
    }

    Task<deploy::Order> orderOf(Deployment each)
    {
        QD_CO_TRY_ASSIGN(
            stored, co_await store::quorumGet(m_context.agent.store, kOrderRoot + each.id));
        QD_CO_TRY_ASSIGN(
            json, kube::parseJsonObject(qUncompress(QByteArray::fromBase64(stored->node.value))));
        co_return deploy::Order::decode(*json, each.ns, each.name);
    }

    /// An abort, a replacement or a waiting command changes the action's key, which cancels it.
    void decide(operations::Step &step)
    {
        const QList<Deployment> all = running();
        for (const auto &[key, record] : m_records.all().asKeyValueRange()) {
            const QString suffix = !record.run.abortedBy.isEmpty() ? ", aborted"
                                   : record.run.yieldsAtMs > 0     ? ", yielding"
                                                                   : "";
            if (record.run.deployment.isRunning() && !isQueued(record.run.deployment, all))
                step.sustain(key + u' ' + record.run.deployment.id + suffix, work(key, record));
        }
    }

    Task<> confirm(QString key, const quint64 *index)
    {
        QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
        if (m_records.indexOf(key) != *index)
            co_return fail(deploy::kInterrupted, "The deployment has moved on");
        co_return {};
    }

    /// Stores the state after each step, unless someone else has.
    Task<> work(QString key, Record record)
    {
        quint64 index = m_records.indexOf(key);
        Deployment &now = record.run.deployment;
        const auto order = co_await orderOf(now);
        if (isKeyNotFound(order)) {
            now.phase = deploy::phase::kFailed;
            now.code = deploy::kInterrupted;
            now.cause = "Its plan has expired";
            now.finishedMs = m_context.kubernetes.nowMs();
            co_return co_await m_records.put(key, record, index, kKeptSeconds);
        }
        QD_CO_TRY(order);
        // The time without a leader must not make a healthy revision time out.
        const qint64 graceMs = std::min(order->options.timeoutSeconds * 1000LL, kResumeGraceMs);
        record.run.deadlineMs =
            std::max(record.run.deadlineMs, m_context.kubernetes.nowMs() + graceMs);
        AgentTarget target(setupFor(
            {now.ns, now.name, {}, record.author}, order->plan,
            std::bind_front(&VoterService::confirm, this, key, &index)));
        for (;;) {
            QD_CO_TRY_ASSIGN(next, co_await deploy::advance(&target, *order, record.run, true));
            record.run = *next;
            if (!now.isRunning()) // its write cancels this action
                co_return co_await shielded(&m_tasks, finish(key, record, index));
            const auto request = store::ifUnchanged(
                store::putRequest(m_records.keyOf(key), kFormat.encode(record)), index);
            QD_CO_TRY_ASSIGN(written, co_await store::write(m_context.agent.store, request));
            index = written->node.modifiedIndex;
        }
    }

    Task<> finish(QString key, Record record, quint64 index)
    {
        const Deployment &end = record.run.deployment;
        record.run.deployment.finishedMs = m_context.kubernetes.nowMs();
        record.author = {};
        record.namespaceUid = uidOf(end.ns);
        const bool isCommand = !end.action.isEmpty();
        QD_CO_TRY(co_await m_records.put(
            key, record, index, isCommand ? kCommandKeptSeconds : kKeptSeconds));
        const QString subject = end.ns + u'/' + end.name;
        if ((!end.options.onlyPrepares && !isCommand) || !end.hasSucceeded())
            m_context.agent.events.record(
                {.severity = end.hasSucceeded() ? ClusterEvent::Severity::Info
                                                : ClusterEvent::Severity::Warning,
                 .kind = "deployment." + end.phase.left(1).toLower() + end.phase.mid(1),
                 .subject = subject,
                 .message = (isCommand ? "The command " + end.action + " for " : "Deployment of ") +
                            subject + " by " + end.author + ": " + end.summary()});
        co_return co_await dropOrder(end.id);
    }

    Authors m_authors;
    SavedData m_saved{m_context};
    operations::Records<Record> m_records{m_context.agent.store, kRecordRoot, kFormat};
    RecordRows m_rows{m_context, m_records, std::bind_front(&VoterService::running, this)};
    QObject m_tasks;
    operations::Controller m_controller{
        m_context.runtime,
        {.name = "deployments",
         .scope = operations::Scope::LeaderWithPods,
         .records = {&m_records},
         .step = std::bind_front(&VoterService::decide, this)}};
};

} // namespace

operations::FeaturePtr start(
    const operations::Context &context, kube::server::Authenticator *authenticator,
    Handler *handler, const Audit &audit)
{
    if (!handler)
        return std::make_unique<NodeService>(context);
    auto service =
        std::make_unique<VoterService>(context, Authors{context.kubernetes, authenticator, audit});
    *handler = std::bind_front(&VoterService::serve, service.get());
    return service;
}

} // namespace qd::deployments
