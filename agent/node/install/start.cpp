// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/install/start.h"

#include "agent/cluster/control/mesh_gate.h"
#include "agent/network/mesh/setup.h"
#include "agent/network/overlay/driver/used_ranges.h"
#include "agent/node/install/activation.h"
#include "agent/node/install/direct_path.h"
#include "agent/node/install/former_node.h"
#include "agent/node/install/machine_facts.h"
#include "agent/node/install/mesh_ticket.h"
#include "agent/node/install/new_host.h"
#include "agent/node/setup/network_setup.h"
#include "agent/node/setup/setup.h"
#include "agent/node/setup/worker_setup.h"
#include "shared/base/invalid.h"
#include "shared/formats/unitfile/time_span.h"
#include "shared/net/security/pki_folder.h"
#include "shared/net/security/verify.h"
#include "shared/options/gnu_parser.h"
#include "shared/os/files.h"

#include <QFile>
#include <QHostAddress>
#include <QScopedPointer>
#include <cstdio>
#include <unistd.h>

namespace qd::install {
namespace {

constexpr int kWorkerJoinMs = 5'000; ///< outlasts an election, or the start of a voter
constexpr qint64 kFirstTokenSeconds = 3'600;
constexpr quint64 kMaxTimeoutUs = 86'400 * unitfile::kSecond;

void report(const QString &line)
{
    printf("%s\n", qPrintable(line));
    fflush(stdout);
}

/// Whether init and join store the setting with the node.
bool isStoredSetting(const QString &key)
{
    static const QStringList stored{"address",
                                    "name",
                                    "cluster-name",
                                    "pod-network",
                                    "service-network",
                                    "etcd-endpoints",
                                    "etcd-prefix",
                                    "etcd-cafile",
                                    "etcd-certfile",
                                    "etcd-keyfile",
                                    "etcd-username",
                                    "etcd-password",
                                    "etcd-password-file",
                                    "mesh",
                                    "outside-address"};
    return stored.contains(key);
}

/// The first flag or variable whose setting is not stored.
QString firstUnstored(const QStringList &words, const QProcessEnvironment &environment)
{
    for (const QString &word : words) {
        const QString key = word.section(u'=', 0, 0).mid(word.startsWith(u"--") ? 2 : 1);
        const bool isSetting = node::findSetting(key) || key.contains(u"config");
        if (word.startsWith(u'-') && isSetting && !isStoredSetting(key))
            return "--" + key;
    }
    for (const node::Setting &setting : node::settings()) {
        for (const QString &variable : setting.variables) {
            if (!environment.value(variable).isEmpty() && !isStoredSetting(setting.key))
                return variable;
        }
    }
    return {};
}

Result<void> requireInstalledSystem()
{
    if (geteuid() != 0)
        return fail(code::denied, "--start needs root; run it with sudo");
    if (!QFile::exists("/run/systemd/system"))
        return fail(
            code::unsupported,
            "--start needs systemd; omit it, and start the agent with `quarterdeckd run`");
    qputenv("PATH", qgetenv("PATH") + ":/usr/sbin:/sbin"); // su keeps the user's PATH
    return {};
}

Result<void> runChecks(
    const node::Config &config, const QString &address, bool asWorker,
    const QList<network::Subnet> &ranges = {})
{
    MachineFacts facts = gatherFacts(config, address, asWorker);
    // The pods', if any, then the Services', which a console omits if it is the default.
    if (ranges.size() > 1 ||
        (ranges.size() == 1 && ranges.first() != network::kDefaultServiceRange))
        facts.podRange = ranges.first().text();
    else if (const auto chosen = node::chooseRanges(config); chosen && chosen->pods)
        facts.podRange = chosen->pods->text();
    QD_TRY_ASSIGN(used, network::readUsedRanges());
    for (const network::Subnet &range : ranges) {
        if (const QString use = network::findConflict(range, *used);
            config.containers && !use.isEmpty())
            facts.rangeConflicts.append({range.text(), use});
    }
    bool isFatal = false;
    for (const Finding &finding : checkMachine(facts)) {
        fprintf(
            stderr, "%s: %s\n    %s\n", finding.isFatal ? "error" : "warning",
            qPrintable(finding.problem), qPrintable(finding.remedy));
        isFatal |= finding.isFatal;
    }
    if (isFatal)
        return fail(code::unsupported, "this machine failed its checks; nothing was changed");
    return {};
}

/// The node that is already on this machine.
struct ExistingNode {
    QString clusterName;
    QString pki;
    bool isFounder = false;
    bool isRemoved = false;
};

std::optional<ExistingNode> findExistingNode(const node::NodePaths &paths)
{
    if (const auto worker = node::loadWorkerIdentity(paths); worker && node::isWorkerFolder(paths))
        return ExistingNode{worker->clusterName, paths.worker(), false, worker->removed};
    if (const auto voter = node::loadIdentity(paths))
        return ExistingNode{voter->clusterName, paths.pki(), voter->founder, voter->removed};
    return std::nullopt; // creating the node reports damaged files
}

Result<void> resume(const ExistingNode &existing, bool isSameCluster)
{
    if (existing.isRemoved || !isSameCluster)
        return fail(
            code::conflict,
            QStringLiteral("this machine %1 the cluster \"%2\"; %3. To discard that node and its "
                           "data, run `quarterdeckd reset --delete-data`")
                .arg(
                    existing.isRemoved ? "was removed from" : "is a node of", existing.clusterName,
                    kKeepVolumesAdvice));
    report(
        QStringLiteral("This machine is already a node of the cluster \"%1\". It keeps its role, "
                       "name and addresses.")
            .arg(existing.clusterName));
    return {};
}

bool isTokenOf(const ExistingNode &existing, const QString &token)
{
    const auto credentials = security::PkiFolder(existing.pki).node();
    const auto parsed = security::JoinToken::parse(token);
    return credentials && parsed &&
           security::keyFingerprint(credentials->authority) == parsed->fingerprint;
}

Task<> activate(node::Config config, StartOptions options)
{
    report("Starting the services");
    const QDeadlineTimer deadline(options.timeout);
    Result<bool> hasPodNetwork = startServices(deadline).map([] { return false; });
    if (hasPodNetwork)
        hasPodNetwork = co_await awaitReady(config, deadline);
    if (!hasPodNetwork)
        co_return fail(
            hasPodNetwork.error().code,
            hasPodNetwork.error().text() +
                "\nSee `journalctl -u quarterdeckd`. Fix the cause, then run this command again.");
    report(
        *hasPodNetwork ? "This node is ready."
                       : "This node is ready for units, but has no pod network. See `qdctl network "
                         "status` on a voter.");
    if (node::isWorkerFolder(config.paths))
        co_return {};
    const auto profile = co_await pairRoot(config);
    if (!profile)
        co_return fail(profile.error().during("cannot pair root's qdctl"));
    report(
        profile->isEmpty()
            ? "To manage the cluster here, install quarterdeck-cli and run this again."
            : "Root's qdctl has the profile \"" + *profile + "\".");
    co_return {};
}

/// Also prints the commands that add the other nodes.
Task<> activateFounder(node::Config config, StartOptions options)
{
    config.address.clear(); // the node's identity has it
    QD_CO_TRY(co_await activate(config, options));
    const api::TokenRequest voterToken{"node", {}};
    const api::TokenRequest workerToken{"worker", {}, kFirstTokenSeconds, "init"};
    const auto voters = co_await makeJoinCommand(config, voterToken);
    const auto workers = co_await makeJoinCommand(config, workerToken);
    if (!voters || !workers)
        co_return fail((voters ? workers : voters).error().during("cannot create a token"));
    report(QStringLiteral(
               "\nWithin an hour, run this on each other voter (3 or 5 in all):\n\n    %1\n\n"
               "and this on each worker:\n\n    %2\n\n"
               "Then check the cluster with `qdctl doctor`.")
               .arg(*voters, *workers));
    co_return {};
}

Task<node::NodeIdentity> joinAsVoter(node::Config config, QString token, QString peer)
{
    // Deleted later, because the task resumes inside its callback.
    const QScopedPointer<node::Joining, QScopedPointerDeleteLater> joining(
        new node::Joining(config));
    auto joined = fromCallback<node::NodeIdentity>(
        [&](const auto &done) { joining->start(token, peer, done); });
    co_return co_await joined;
}

Task<QString> joinInRole(node::Config config, Invitation invitation, bool asWorker)
{
    if (asWorker) {
        const QDeadlineTimer patience(kWorkerJoinMs);
        const auto joined =
            co_await node::joinAsWorker(config, invitation.token, invitation.peers, patience);
        co_return joined.map([](const auto &worker) { return worker.clusterName; });
    }
    Result<node::NodeIdentity> joined = fail(code::badInput, "a node needs the address of a voter");
    for (const QString &peer : std::as_const(invitation.peers)) {
        joined = co_await joinAsVoter(config, invitation.token, peer);
        if (joined ||
            (joined.error().code != code::unreachable && joined.error().code != code::deadline))
            break;
    }
    co_return joined.map([](const auto &voter) { return voter.clusterName; });
}

/// The address for the checks. On a mesh, the node gets its own only after them.
Result<QString> addressToCheck(const node::Config &config, const QString &peer = {})
{
    if (config.isOnMesh)
        return QStringLiteral("0.0.0.0");
    return config.address.isEmpty() ? findAddress(peer) : config.address;
}

} // namespace

Result<std::optional<StartOptions>>
extractStartOptions(QStringList &words, const QProcessEnvironment &environment)
{
    if (words.removeAll(QStringLiteral("--start")) == 0)
        return std::nullopt;
    StartOptions options;
    options.skipsChecks = words.removeAll(QStringLiteral("--skip-checks")) > 0;
    if (const auto text = options::extractOption(words, QStringLiteral("timeout"))) {
        const auto us = unitfile::parseTimeSpan(*text);
        if (!us || *us < unitfile::kSecond || *us > kMaxTimeoutUs)
            return invalid(QStringLiteral("invalid --timeout \"%1\"; expected a span from 1s to 1d")
                               .arg(*text));
        options.timeout = std::chrono::milliseconds(*us / 1000);
    }
    if (const QString name = firstUnstored(words, environment); !name.isEmpty())
        return invalid(QStringLiteral("%1 would not reach the service that --start enables; "
                                      "use /etc/quarterdeck/agent.toml instead")
                           .arg(name));
    return options;
}

Task<QString> joinCluster(node::Config config, Invitation invitation, bool asWorker, bool checksNat)
{
    QD_CO_TRY(prepareHost(config));
    QD_CO_TRY(co_await leaveForRestoredCluster(config.paths, invitation));
    const bool hasTicket = hasMeshTicket(config.paths);
    if (hasTicket || mesh::isOnMesh(config.paths.state)) {
        QD_CO_TRY(node::claimStateFolder(config.paths));
        QD_CO_TRY(mesh::leave(config.paths.state)); // that of an interrupted attempt
    }
    Result<QString> nat;
    if (checksNat && !hasTicket)
        nat = co_await findNat(invitation, config.address);
    QD_CO_TRY(nat);
    Result<api::MeshTicket> ticket;
    if (hasTicket) {
        ticket = takeMeshTicket(config.paths);
    } else if (!nat->isEmpty()) {
        QD_CO_TRY(node::claimStateFolder(config.paths));
        ticket = co_await requestMeshTicket(config, invitation);
        if (!ticket)
            co_return fail(ticket.error().during(
                *nat +
                ". It needs the mesh, which `qdctl mesh enable` turns on, and cannot enter it"));
    } else {
        const auto joined = co_await joinInRole(config, invitation, asWorker);
        if (joined || !control::needsMesh(joined.error()))
            co_return joined;
        ticket = co_await requestMeshTicket(config, invitation);
    }
    QD_CO_TRY(ticket);
    report("Connecting to the cluster's mesh");
    QD_CO_TRY(admitMesh(config));
    QD_CO_TRY_ASSIGN(inside, co_await mesh::enter(config, *ticket));
    invitation.peers = ticket->voters;
    co_return co_await joinInRole(*inside, invitation, asWorker);
}

Task<> initAndStart(node::Config config, StartOptions options, CreateCluster create)
{
    QD_CO_TRY(requireInstalledSystem());
    if (const auto existing = findExistingNode(config.paths)) {
        QD_CO_TRY(resume(*existing, existing->isFounder));
    } else {
        config.isOnMesh = mesh::isRequested(config);
        QD_CO_TRY_ASSIGN(address, addressToCheck(config));
        config.address = *address;
        const auto checked =
            options.skipsChecks ? Result<void>() : runChecks(config, *address, false);
        const auto ranges = checked.and_then([&config] { return node::chooseRanges(config); });
        QD_CO_TRY(ranges);
        QD_CO_TRY_ASSIGN(made, co_await create(config));
        report(QStringLiteral(
                   "Created the cluster \"%1\" on %2 (%3). Pod range: %4. Service range: %5.")
                   .arg(
                       made->clusterName, config.name, made->self.address,
                       ranges->pods ? ranges->pods->text() : "none", ranges->services.text()));
    }
    co_return co_await activateFounder(config, options);
}

Task<> restoreAndStart(node::Config config, StartOptions options, backup::RestoreOptions restore)
{
    QD_CO_TRY(requireInstalledSystem());
    const QString marker = unstartedRestoreFile(config.paths);
    const auto existing = findExistingNode(config.paths);
    const QString id = QString::fromLatin1(readOrEmpty(marker));
    if (existing && !id.isEmpty()) {
        QD_CO_TRY(resume(*existing, restore.id.isEmpty() || restore.id == id));
    } else {
        config.isOnMesh = mesh::isRequested(config);
        QD_CO_TRY_ASSIGN(address, addressToCheck(config));
        config.address = *address;
        if (!options.skipsChecks && !existing) // a node would fail them with its own ports
            QD_CO_TRY(runChecks(config, *address, false));
        QD_CO_TRY(co_await restoreCluster(config, restore));
    }
    QD_CO_TRY(co_await activateFounder(config, options));
    QFile::remove(marker);
    co_return {};
}

Task<> joinAndStart(node::Config config, StartOptions options, Invitation invitation, bool asWorker)
{
    QD_CO_TRY(requireInstalledSystem());
    QD_CO_TRY(co_await leaveForRestoredCluster(config.paths, invitation));
    if (const auto existing = findExistingNode(config.paths)) {
        QD_CO_TRY(resume(*existing, isTokenOf(*existing, invitation.token)));
    } else {
        config.isOnMesh = hasMeshTicket(config.paths);
        auto address = addressToCheck(config, invitation.peers.value(0));
        QD_CO_TRY(address);
        if (!asWorker) // a worker follows its address when it changes
            config.address = *address;
        const auto checked = options.skipsChecks
                                 ? Result<void>()
                                 : runChecks(config, *address, asWorker, invitation.ranges);
        QD_CO_TRY(checked);
        QD_CO_TRY_ASSIGN(
            cluster, co_await joinCluster(config, invitation, asWorker, !options.skipsChecks));
        if (const auto state = mesh::loadState(config.paths.state))
            address = state->self.address;
        report(QStringLiteral("%1 (%2) joined the cluster \"%3\" as a %4.")
                   .arg(config.name, *address, *cluster, asWorker ? "worker" : "voter"));
    }
    config.address.clear(); // the node's identity has it
    co_return co_await activate(config, options);
}

} // namespace qd::install
