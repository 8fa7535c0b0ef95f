// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/install/activation.h"

#include "agent/network/overlay/engine/cluster_ranges.h"
#include "agent/network/overlay/engine/flannel_options.h"
#include "agent/network/overlay/engine/network_config.h"
#include "agent/node/install/invitation.h"
#include "agent/node/setup/setup.h"
#include "agent/node/setup/worker_setup.h"
#include "shared/base/host_port.h"
#include "shared/os/process.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/methods/outside.h"
#include "shared/protocol/api/methods/store.h"
#include "shared/protocol/model/etcd_error.h"

#include <QCoreApplication>
#include <QFile>
#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>
#include <QStandardPaths>
#include <cstdio>
#include <pwd.h>

namespace qd::install {
namespace {

constexpr int kCommandTimeoutMs = 60'000;
constexpr std::chrono::milliseconds kReadyPoll(100);
/// How long after the store is ready the agent may take to learn that there is a pod network.
constexpr std::chrono::seconds kPodNetworkNotice(5);

Result<QString> runChecked(const QStringList &command, int timeoutMs = kCommandTimeoutMs)
{
    QD_TRY_ASSIGN(finished, os::runBlocking({command, timeoutMs}));
    if (finished->exitCode != 0)
        return fail(code::io, QString::fromUtf8(finished->errors).trimmed());
    return QString::fromUtf8(finished->output);
}

Task<QList<Node>> listNodes(node::Config config)
{
    const QCborMap none;
    const auto answer = co_await node::callOwnAgent(config, api::kNodeList.name, none);
    const auto listing =
        answer.and_then([](const QCborMap &map) { return api::fromCbor<api::Listing<Node>>(map); });
    co_return listing.map([](const auto &nodes) { return nodes.items; });
}

/// Empty if the key does not exist.
Task<QByteArray> readKey(node::Config config, QString key)
{
    const QCborMap request = api::toMap(api::StoreGet{.key = std::move(key), .after = {}});
    const auto answer = co_await node::callOwnAgent(config, api::kStoreGet.name, request);
    if (isKeyNotFound(answer))
        co_return QByteArray();
    co_return answer
        .and_then([](const QCborMap &map) { return api::fromCbor<api::StoreContents>(map); })
        .map([](const api::StoreContents &contents) { return contents.entry.value; });
}

Task<QList<network::Subnet>> readClusterRanges(node::Config config)
{
    const auto pods = co_await readKey(config, network::kDefaultPrefix + "/config");
    const auto services = co_await readKey(config, network::kServiceRangeKey);
    if (!pods || !services)
        co_return fail(pods ? services.error() : pods.error());
    QList<network::Subnet> ranges;
    if (const auto overlay = network::parseNetworkConfig(*pods))
        ranges << overlay->network;
    ranges << network::parseSubnet(QString::fromLatin1(*services))
                  .value_or(network::kDefaultServiceRange);
    co_return ranges;
}

/// Succeeds once the node takes part in the cluster and can run units.
Task<> checkMembership(node::Config config)
{
    if (!QFile::exists(config.paths.run + "/store.ready"))
        co_return fail(
            code::unreachable,
            "the agent cannot reach a quorum of voters, or its unit engine; check that the nodes "
            "reach each other on TCP ports 2380 and 7443");
    if (node::isWorkerFolder(config.paths))
        co_return {};
    QD_CO_TRY_ASSIGN(nodes, co_await listNodes(config));
    const auto self = std::ranges::find(*nodes, config.machineId, &Node::id);
    if (self == nodes->end() || self->state != Node::State::Ready || !self->isVoter())
        co_return fail(code::unreachable, "the node has not become a ready voter");
    co_return {};
}

/// qdctl as root's login shell would run it, also under sudo.
QStringList qdctlOfRoot(const QString &qdctl)
{
    const passwd *const root = getpwuid(0);
    const QString home = root ? QFile::decodeName(root->pw_dir) : QStringLiteral("/root");
    return {"env",
            "-u",
            "XDG_CONFIG_HOME",
            "-u",
            "QD_CONFIG_DIR",
            "QD_KEYCHAIN=off",
            "USER=root",
            "HOME=" + home,
            qdctl};
}

QString controlAddressOf(const QString &address, quint16 port)
{
    return port == rpc::kControlPort ? address : formatHostPort(address, port);
}

Task<QStringList> listJoinPeers(node::Config config)
{
    QStringList peers;
    const QCborMap query = api::toMap(api::NodeAddressQuery{.votersOnly = true});
    const auto answer = co_await node::callOwnAgent(config, api::kNodeAddresses.name, query);
    QD_CO_TRY(answer);
    QD_CO_TRY_ASSIGN(voters, api::fromCbor<api::Items<api::NodeAddresses>>(*answer));
    for (const api::NodeAddresses &voter : voters->items) {
        for (const QString &host : voter.joinHosts())
            peers << controlAddressOf(host, quint16(voter.controlPort));
    }
    peers.removeDuplicates();
    co_return peers;
}

} // namespace

Result<void> startServices(QDeadlineTimer deadline)
{
    // The generator writes other units once the machine has an identity.
    const auto started = runChecked({"systemctl", "daemon-reload"}).and_then([&](const QString &) {
        return runChecked(
            {"systemctl", "enable", "--now", "quarterdeckd.service"},
            int(std::min<qint64>(deadline.remainingTime(), INT_MAX)));
    });
    if (started)
        return {};
    const auto log =
        runChecked({"journalctl", "--unit=quarterdeckd", "--lines=8", "--output=cat", "--quiet"});
    return fail(
        code::io, QStringLiteral("cannot start quarterdeckd.service: %1\n%2")
                      .arg(started.error().text(), log.value_or(QString()).trimmed()));
}

Task<bool> awaitReady(node::Config config, QDeadlineTimer deadline)
{
    const bool mayHavePods = config.containers && config.overlay != u"off";
    std::optional<QDeadlineTimer> notice;
    for (;;) {
        auto ready = co_await checkMembership(config);
        if (ready) {
            const auto file =
                readTextFile(config.paths.run + "/overlay.status", kMaxConfigFileBytes);
            const QString status = QString::fromUtf8(file.value_or(QByteArray())).trimmed();
            if (status.startsWith(u"ready")) { // "ready Subnet CIDR. WARNING"
                if (const QString warning = status.section(". ", 1); !warning.isEmpty())
                    fprintf(stderr, "warning: %s\n", qPrintable(warning));
                co_return true;
            }
            if (!notice)
                notice.emplace(kPodNetworkNotice);
            const bool isExpected = QFile::exists(config.paths.state + "/network/autostart");
            if (!mayHavePods || (!isExpected && notice->hasExpired()))
                co_return false;
            ready = fail(code::io, "it has no pod network: " + status.section(u' ', 1));
        }
        if (deadline.hasExpired())
            co_return fail(ready.error().during("the node is not ready"));
        co_await sleepFor(kReadyPoll);
    }
}

Task<QString> pairRoot(node::Config config)
{
    QString qdctl = QCoreApplication::applicationDirPath() + "/qdctl";
    if (!QFile::exists(qdctl))
        qdctl = QStandardPaths::findExecutable("qdctl");
    if (qdctl.isEmpty())
        co_return QString();
    const QStringList command = qdctlOfRoot(qdctl);
    const auto identity = node::loadIdentity(config.paths);
    const auto listed = runChecked(command + QStringList{"profile", "list", "--json"});
    if (!identity || !listed)
        co_return fail(identity ? listed.error() : identity.error());
    const QString clusterId = node::idText(identity->cluster);
    // A connection also makes the agent record the key as this machine's.
    const auto connect = [&command](const QString &profile) {
        return runChecked(command + QStringList{"--profile=" + profile, "access", "list"});
    };
    QString name = identity->clusterName;
    QString stale;
    const QJsonArray profiles = QJsonDocument::fromJson(listed->toUtf8())["items"].toArray();
    for (const QJsonValue &profile : profiles) {
        const QString known = profile["name"].toString();
        if (profile["clusterId"] == clusterId && connect(known))
            co_return known;
        if (profile["clusterId"] == clusterId && stale.isEmpty())
            stale = known;
        if (known == identity->clusterName)
            name += u'-' + clusterId.left(8);
    }
    const api::TokenRequest request{"console", "admin"};
    QD_CO_TRY_ASSIGN(token, co_await node::requestToken(config, request));
    if (!stale.isEmpty()) { // of an earlier node on this machine; its CA may have been replaced
        name = stale;
        QD_CO_TRY(runChecked(command + QStringList{"profile", "remove", "--force", "--", name}));
    }
    // Every local user can read a command line, but not an environment.
    qputenv("QD_PAIRING_TOKEN", token->toLatin1());
    const QStringList piped{"sh", "-c", R"(echo "$QD_PAIRING_TOKEN" | "$@")", "sh"};
    const QString address = controlAddressOf(identity->self.address, identity->self.controlPort);
    co_return runChecked(
        piped + command + QStringList{"pair", "-", "--address", address, "--name", name})
        .and_then([&](const QString &) {
            return runChecked(command + QStringList{"profile", "use", "--", name});
        })
        .and_then([&](const QString &) { return connect(name); })
        .map([&name](const QString &) { return name; });
}

Task<QString> makeJoinCommand(node::Config config, api::TokenRequest request)
{
    const bool asWorker = request.kind == u"worker";
    if (!asWorker)
        request.reusable = true;
    QD_CO_TRY_ASSIGN(token, co_await node::requestToken(config, request));
    QD_CO_TRY_ASSIGN(peers, co_await listJoinPeers(config));
    Invitation invitation{*token, *peers};
    QD_CO_TRY_ASSIGN(ranges, co_await readClusterRanges(config));
    invitation.ranges = *ranges;
    co_return invitation.joinCommand(asWorker);
}

} // namespace qd::install
