// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/config/config.h"

#include "agent/cluster/config/external_etcd.h"
#include "agent/cluster/config/fleet_options.h"
#include "agent/cluster/config/outside_addresses.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/unitfile/time_span.h"
#include "shared/options/go_parser.h"
#include "shared/os/files.h"

#include <QFile>
#include <QHostAddress>
#include <QHostInfo>
#include <QRegularExpression>
#include <QSet>

namespace qd::node {

namespace {

/// The flags that name files, and where these are otherwise: there they may be missing.
const QString kFile = QStringLiteral("config");
const QString kFleetFile = QStringLiteral("fleet-config");
const QString kEtcdFile = QStringLiteral("config-file");
const QMap<QString, QString> kDefaultFiles{
    {kFile, QStringLiteral("/etc/quarterdeck/agent.toml")},
    {kEtcdFile, QString()},
    {kFleetFile, QStringLiteral("/etc/fleet/fleet.conf")}};

template <class T>
Result<void> wholeNumber(T &target, const QString &value, qint64 least, qint64 most)
{
    bool ok = false;
    const qint64 number = value.toLongLong(&ok);
    if (!ok || number < least || number > most)
        return invalid(QStringLiteral("\"%1\" is not a whole number from %2 to %3")
                           .arg(value)
                           .arg(least)
                           .arg(most));
    target = T(number);
    return {};
}

Result<void> text(QString &target, const QString &value)
{
    if (value.isEmpty())
        return invalid(QStringLiteral("the value is empty"));
    target = value;
    return {};
}

Result<void> address(QString &target, const QString &value)
{
    const auto parsed = parseHostPort(value, 0);
    if (!parsed || parsed->port != 0 || QHostAddress(parsed->host).isNull())
        return invalid(QStringLiteral("\"%1\" is not an IP address").arg(value));
    target = parsed->host;
    return {};
}

Result<void> addressWithPort(QString &target, const QString &value)
{
    const auto parsed = parseHostPort(value, 0);
    if (!value.isEmpty() && (!parsed || parsed->port == 0 || QHostAddress(parsed->host).isNull()))
        return invalid(
            QStringLiteral("\"%1\" is not an IP address with a port, such as 0.0.0.0:8000")
                .arg(value));
    target = parsed ? formatHostPort(parsed->host, parsed->port) : QString();
    return {};
}

Result<void> machineId(QString &target, const QString &value)
{
    static const QRegularExpression form(QStringLiteral("^[0-9a-f]{32}$"));
    if (!form.match(value).hasMatch())
        return invalid(QStringLiteral("\"%1\" is not a machine ID (32 hex digits)").arg(value));
    target = value;
    return {};
}

Result<void> unitEngine(QString &target, const QString &value)
{
    const bool isOwn = value == QLatin1String("unitd");
    if (!isOwn && value != QLatin1String("systemd") && !value.startsWith(QLatin1Char('/')))
        return invalid(
            QStringLiteral("invalid value \"%1\"; expected unitd, systemd or a socket path")
                .arg(value));
    target = isOwn ? QString() : value;
    return {};
}

/// fleet's form: k=v,k=v
Result<void> metadata(QMap<QString, QString> &target, const QString &value)
{
    target.clear();
    const QStringList pairs = value.split(QLatin1Char(','), Qt::SkipEmptyParts);
    for (const QString &pair : pairs) {
        const qsizetype equals = pair.indexOf(QLatin1Char('='));
        if (equals <= 0)
            return invalid(QStringLiteral("\"%1\" is not of the form key=value").arg(pair));
        target.insert(pair.left(equals).trimmed(), pair.mid(equals + 1).trimmed());
    }
    return {};
}

/// 30, or as fleet writes it, 30s.
Result<void> seconds(int &target, const QString &value)
{
    const auto span = unitfile::parseTimeSpan(value);
    const bool isWhole = span && *span % unitfile::kSecond == 0;
    return wholeNumber(
        target, isWhole ? QString::number(*span / unitfile::kSecond) : value, 1, 3600);
}

QString machineIdOfThisMachine()
{
    return QString::fromLatin1(readOrEmpty(QStringLiteral("/etc/machine-id"))).trimmed();
}

Result<QMap<QString, Given>>
readFlags(const QStringList &words, QMap<QString, QString> *files, QStringList *rest)
{
    using Kind = options::Token::Kind;
    QList<options::Spec> specs;
    for (auto it = kDefaultFiles.cbegin(); it != kDefaultFiles.cend(); ++it)
        specs.append({it.key(), true});
    for (const Setting &setting : settings())
        specs.append({setting.key, !setting.isSwitch});
    QMap<QString, Given> given;
    for (options::GoParser parser(words); !parser.atEnd();) {
        const options::Token token = parser.next(specs);
        if (token.kind == Kind::UnknownOption)
            return invalid(QStringLiteral("unknown option --%1").arg(token.name));
        if (token.kind == Kind::MissingValue)
            return invalid(QStringLiteral("--%1 needs a value").arg(token.name));
        if (token.kind != Kind::Option)
            rest->append(token.text);
        else if (kDefaultFiles.contains(token.name))
            files->insert(token.name, token.value);
        else
            given.insert(token.name, {token.value, QStringLiteral("--") + token.name});
    }
    return given;
}

/// By name. One that is set to nothing is not set, as to etcd: so a unit's file or a script takes
/// it back.
QMap<QString, Given> variablesOf(const QProcessEnvironment &environment)
{
    QMap<QString, Given> out;
    const QStringList names = environment.keys();
    for (const QString &name : names) {
        if (const QString value = environment.value(name); !value.isEmpty())
            out.insert(name, {value, name});
    }
    return out;
}

/// What variables say, by the keys of the settings.
QMap<QString, Given> byKeys(const QMap<QString, Given> &variables)
{
    QMap<QString, Given> out;
    for (const Setting &setting : settings()) {
        for (const QString &variable : setting.variables) {
            if (variables.contains(variable) && !out.contains(setting.key))
                out.insert(setting.key, variables.value(variable));
        }
    }
    return out;
}

bool isEtcdsVariable(const QString &name)
{
    return name.startsWith(QLatin1String("ETCD_"));
}

/// A misspelt variable would be passed over in silence. As etcd says it.
QStringList unknownVariables(const QMap<QString, Given> &variables)
{
    QSet<QString> known;
    for (const Setting &setting : settings())
        known.unite({setting.variables.begin(), setting.variables.end()});
    QStringList out;
    for (auto it = variables.begin(); it != variables.end(); ++it) {
        if (isEtcdsVariable(it.key()) && !known.contains(it.key()))
            out.append(
                QStringLiteral("unrecognized environment variable %1=%2").arg(it.key(), it->value));
    }
    return out;
}

Result<void> apply(Config &config, const QMap<QString, Given> &source)
{
    for (auto it = source.cbegin(); it != source.cend(); ++it) {
        const Setting &setting = *findSetting(it.key());
        if (const auto done = setting.apply(config, it->value); !done)
            return fail(done.error().during(it->where));
        if (!setting.idle.isEmpty())
            config.etcd.warnings.append(
                QStringLiteral("%1 is ignored: %2").arg(it->where, setting.idle));
    }
    return {};
}

/// etcd goes by its file alone, if it has one. What is ours cannot stand there, and counts beside.
Result<void> applyEtcdFile(
    Config &config, const QString &path, QMap<QString, Given> &flags,
    QMap<QString, Given> &variables)
{
    const auto fromFile = readEtcdFile(path);
    if (!fromFile)
        return fail(fromFile.error());
    QStringList ignored;
    const auto leaveOut =
        [&ignored](QMap<QString, Given> &given, bool (*isEtcds)(const QString &)) {
            given.removeIf([&](const std::pair<const QString &, Given &> &each) {
                const bool goes = isEtcds(each.first);
                if (goes)
                    ignored.append(each.second.where);
                return goes;
            });
        };
    leaveOut(flags, isEtcdsFlag);
    leaveOut(variables, isEtcdsVariable);
    if (!ignored.isEmpty())
        config.etcd.warnings.append(QStringLiteral("%1 takes precedence; ignoring %2")
                                        .arg(path, ignored.join(QStringLiteral(", "))));
    return apply(config, *fromFile);
}

QStringList own(const char *variable)
{
    return {QString::fromLatin1(variable)};
}

/// How machines come to a cluster, beside tokens.
QList<Setting> beginningSettings()
{
    return {
        {QStringLiteral("authority"), own("QD_AUTHORITY"),
         QStringLiteral(
             "CA directory from `quarterdeckd authority`, for members that bootstrap together"),
         [](Config &c, const QString &v) { return text(c.authority, v); }},
        {QStringLiteral("worker-token-file"), own("QD_WORKER_TOKEN_FILE"),
         QStringLiteral("if this file holds a worker token, a new node joins --initial-cluster or\n"
                        "--discovery as a worker (default: /etc/quarterdeck/worker-token)"),
         [](Config &c, const QString &v) { return text(c.workerTokenFile, v); }},
        {QStringLiteral("dns-server"), own("QD_DNS_SERVER"),
         QStringLiteral(
             "IP address of the DNS server for --discovery-srv (default: the system resolver)"),
         [](Config &c, const QString &v) { return address(c.dnsServer, v); }},
        {QStringLiteral("discovery-port"), own("QD_DISCOVERY_PORT"),
         QStringLiteral(
             "port of the discovery service for new clusters, usually 8087 (default: 0, disabled)"),
         [](Config &c, const QString &v) { return wholeNumber(c.discoveryPort, v, 0, 65535); }},
        {QStringLiteral("discovery-host"), own("QD_DISCOVERY_HOST") << QStringLiteral("DISC_HOST"),
         QStringLiteral("base URL of discovery tokens (default: http://ADDRESS:PORT)"),
         [](Config &c, const QString &v) { return text(c.discoveryBase, v); }},
    };
}

/// Where the node answers, and whom.
QList<Setting> portSettings()
{
    return {
        {QStringLiteral("outside-address"), own("QD_OUTSIDE_ADDRESS"),
         QStringLiteral("host names or IP addresses at which people reach this node, with commas;\n"
                        "init, join and restore store them (default: the stored ones)"),
         [](Config &c, const QString &v) {
             return checkOutsideAddresses(v.split(u',')).map([&c](const QStringList &hosts) {
                 c.outsideAddresses = hosts;
             });
         }},
        {QStringLiteral("etcd-address"), own("QD_ETCD_ADDRESS"),
         QStringLiteral("listen address of the etcd HTTP API, without TLS (default: 127.0.0.1)"),
         [](Config &c, const QString &v) { return address(c.etcdAddress, v); }},
        {QStringLiteral("etcd-port"), own("QD_ETCD_PORT"),
         QStringLiteral("port of the etcd HTTP API (default: 2379)"),
         [](Config &c, const QString &v) { return wholeNumber(c.etcdPort, v, 1, 65535); }},
        {QStringLiteral("etcd-old-port"), own("QD_ETCD_OLD_PORT"),
         QStringLiteral("legacy client port, used before etcd 2.0 (default: 4001; 0 disables)"),
         [](Config &c, const QString &v) { return wholeNumber(c.etcdOldPort, v, 0, 65535); }},
        {QStringLiteral("peer-port"), own("QD_PEER_PORT"),
         QStringLiteral("port for Raft peer traffic (default: 2380)"),
         [](Config &c, const QString &v) { return wholeNumber(c.peerPort, v, 1, 65535); }},
        {QStringLiteral("peer-old-port"), own("QD_PEER_OLD_PORT"),
         QStringLiteral("legacy peer port, used before etcd 2.0 (7001; default: 0, which "
                        "disables it)"),
         [](Config &c, const QString &v) { return wholeNumber(c.peerOldPort, v, 0, 65535); }},
        {QStringLiteral("control-port"), own("QD_CONTROL_PORT"),
         QStringLiteral("port of the control API (default: 7443)"),
         [](Config &c, const QString &v) {
             c.isControlPortSet = true;
             return wholeNumber(c.controlPort, v, 1, 65535);
         }},
        {QStringLiteral("fleet-port"), own("QD_FLEET_PORT"),
         QStringLiteral(
             "port of the fleet HTTP API (default: 49153; 0 disables it and /run/fleet.sock)"),
         [](Config &c, const QString &v) { return wholeNumber(c.fleetPort, v, 0, 65535); }}};
}

Result<void> localAccess(Config &config, const QString &value)
{
    config.openLocalAccess = value == QLatin1String("open");
    if (config.openLocalAccess || value == QLatin1String("restricted"))
        return {};
    return invalid(
        QStringLiteral("Invalid value \"%1\"; expected \"restricted\" or \"open\"").arg(value));
}

Result<void> trustedUids(Config &config, const QString &value)
{
    constexpr qint64 kMaxUid = 0xffff'fffe;
    config.trustedUids.clear();
    const QStringList words = value.split(QLatin1Char(','), Qt::SkipEmptyParts);
    for (const QString &word : words) {
        if (auto read = wholeNumber(config.trustedUids.emplace_back(), word, 0, kMaxUid); !read)
            return read;
    }
    return {};
}

Result<void> oneOf(QString &target, const QString &value, const QStringList &choices)
{
    if (!choices.contains(value))
        return invalid(QStringLiteral("Invalid value \"%1\"; expected one of: %2")
                           .arg(value, choices.join(QLatin1String(", "))));
    target = value;
    return {};
}

QList<Setting> accessSettings()
{
    return {
        {QStringLiteral("open-firewall"), own("QD_OPEN_FIREWALL"),
         QStringLiteral(
             "from where the agent admits the cluster's traffic through ufw or iptables: on (any\n"
             "address), nodes, mesh, off, or auto: the value in STATE/open-firewall, which is on\n"
             "in a new cluster (default: auto)"),
         [](Config &c, const QString &v) {
             return oneOf(c.openFirewall, v, {"auto", "on", "nodes", "mesh", "off"});
         }},
        {QStringLiteral("local-access"), own("QD_LOCAL_ACCESS"),
         QStringLiteral(
             "restricted: only root, the agent's user and the group quarterdeck may change\n"
             "units, members and protected keys over HTTP; open: every local user may\n"
             "(default: restricted)"),
         localAccess},
        {QStringLiteral("trusted-uids"), own("QD_TRUSTED_UIDS"),
         QStringLiteral("further local users with full access over HTTP, as uid,uid"),
         trustedUids}};
}

Result<void> setEvictionThresholds(Config &config, const QString &value)
{
    const auto isThreshold = [](const QString &text) {
        return matchesWhole(
            text, R"((memory|nodefs)\.available<(\d\d?(\.\d)?%|\d{1,15}([KMGT]i|[kMGT])?))");
    };
    if (value != u"off" && !std::ranges::all_of(value.split(u','), isThreshold))
        return invalid(QStringLiteral(
            "expected off, or a list such as memory.available<200Mi,nodefs.available<10%"));
    config.evictionHard = value == u"off" ? QString() : value;
    return {};
}

QList<Setting> workloadSettings()
{
    return {
        {QStringLiteral("node-ip"), own("QD_NODE_IP"),
         QStringLiteral("IP address for containers and the overlay network (default: --address)"),
         [](Config &c, const QString &v) { return address(c.nodeIp, v); }},
        {QStringLiteral("containers"), own("QD_CONTAINERS"),
         QStringLiteral("on or off: whether this node runs containers (default: on)"),
         [](Config &c, const QString &v) {
             QString choice;
             return oneOf(choice, v, {"on", "off"}).map([&] { c.containers = choice == u"on"; });
         }},
        {QStringLiteral("register-machines"), own("QD_REGISTER_MACHINES"),
         QStringLiteral(
             "on or off: whether containers are registered with systemd-machined (default: off)"),
         [](Config &c, const QString &v) {
             QString choice;
             return oneOf(choice, v, {"on", "off"}).map([&] {
                 c.registersMachines = choice == u"on";
             });
         }},
        {QStringLiteral("overlay"), own("QD_OVERLAY"),
         QStringLiteral(
             "on, off or auto: whether the agent runs the overlay network; auto: if the\n"
             "cluster has a pod network, or once flanneld.service starts (default: auto)"),
         [](Config &c, const QString &v) {
             return oneOf(c.overlay, v, {"auto", "on", "off"});
         }},
        {QStringLiteral("pod-network"), own("QD_POD_NETWORK"),
         QStringLiteral("range of pod addresses, or none; used by init (default: 10.244.0.0/16 if\n"
                        "it is free; none without root or with a loopback address)"),
         [](Config &c, const QString &v) { return text(c.podNetwork, v); }},
        {QStringLiteral("mesh"), own("QD_MESH"),
         QStringLiteral("on, off or a /16: connect the nodes by WireGuard, across networks;\n"
                        "used by init and restore (default: off; a backup keeps its mesh)"),
         [](Config &c, const QString &v) {
             c.mesh = v;
             return Result<void>();
         }},
        {QStringLiteral("service-network"), own("QD_SERVICE_NETWORK"),
         QStringLiteral("range of Service addresses, from /12 to /24; used by init\n"
                        "(default: 10.100.0.0/16 if it is free)"),
         [](Config &c, const QString &v) { return text(c.serviceNetwork, v); }},
        {QStringLiteral("update-listen"), own("QD_UPDATE_LISTEN"),
         QStringLiteral("IP:PORT at which machines outside the cluster reach the update server\n"
                        "(default: none; it is also served on the etcd API's listeners)"),
         [](Config &c, const QString &v) { return addressWithPort(c.updateListen, v); }},
        {QStringLiteral("kube-port"), own("QD_KUBE_PORT"),
         QStringLiteral("port of the Kubernetes API, with TLS (default: 6443; 0 disables)"),
         [](Config &c, const QString &v) { return wholeNumber(c.kubePort, v, 0, 65535); }},
        {QStringLiteral("pod-manifest-path"), own("QD_POD_MANIFEST_PATH"),
         QStringLiteral("directory of the manifests of static pods, or off\n"
                        "(default: /etc/quarterdeck/manifests)"),
         [](Config &c, const QString &v) -> Result<void> {
             if (v != u"off" && !v.startsWith(u'/'))
                 return invalid(QStringLiteral("expected an absolute path or off"));
             c.podManifestPath = v == u"off" ? QString() : v;
             return {};
         }},
        {QStringLiteral("eviction-hard"), own("QD_EVICTION_HARD"),
         QStringLiteral(
             "when to evict pods, as in memory.available<200Mi,nodefs.available<10%, or\n"
             "off (default: 5% of each, but at most 100Mi of memory and 2Gi of disk)"),
         setEvictionThresholds},
        {QStringLiteral("kube-insecure-port"), own("QD_KUBE_INSECURE_PORT"),
         QStringLiteral("port of the Kubernetes API without TLS, on loopback, usually 8080\n"
                        "(default: 0, disabled)"),
         [](Config &c, const QString &v) { return wholeNumber(c.kubeInsecurePort, v, 0, 65535); }}};
}

/// etcd's names beside ours, and settings that only etcd has.
QList<Setting> withEtcds(QList<Setting> all)
{
    const QList<std::pair<QString, QString>> names{
        {QStringLiteral("data-dir"), QStringLiteral("state")},
        {QStringLiteral("heartbeat-interval"), QStringLiteral("heartbeat-ms")},
        {QStringLiteral("election-timeout"), QStringLiteral("election-ms")}};
    for (const auto &[etcds, own] : names) {
        const auto same = std::find_if(
            all.begin(), all.end(), [own = own](const Setting &each) { return each.key == own; });
        all.append({etcds, {}, QStringLiteral("etcd: alias for --") + own, same->apply});
    }
    return all + portSettings() + accessSettings() + workloadSettings() + beginningSettings() +
           externalEtcdSettings() + etcdSettings();
}

} // namespace

const QList<Setting> &settings()
{
    static const QList<Setting> all = withEtcds({
        {QStringLiteral("state"), own("QD_STATE") << QStringLiteral("ETCD_DATA_DIR"),
         QStringLiteral("state directory (default: /var/lib/quarterdeck)"),
         [](Config &c, const QString &v) { return text(c.paths.state, v); }},
        {QStringLiteral("run"), own("QD_RUN"),
         QStringLiteral("runtime directory (default: /run/quarterdeck)"),
         [](Config &c, const QString &v) { return text(c.paths.run, v); }},
        {QStringLiteral("log"), own("QD_LOG"),
         QStringLiteral("directory that contains quarterdeck-unitd's journal/ (default: /var/log)"),
         [](Config &c, const QString &v) { return text(c.paths.log, v); }},
        {QStringLiteral("name"), own("QD_NAME") << QStringLiteral("ETCD_NAME"),
         QStringLiteral("node name (default: the host name)"),
         [](Config &c, const QString &v) { return text(c.name, v); }},
        {QStringLiteral("address"), own("QD_ADDRESS") << QStringLiteral("FLEET_PUBLIC_IP"),
         QStringLiteral("IP address to listen on and advertise\n(default: 127.0.0.1 for init and "
                        "join, afterwards the last address given)"),
         [](Config &c, const QString &v) { return address(c.address, v); }},
        {QStringLiteral("machine-id"), own("QD_MACHINE_ID"),
         QStringLiteral("machine ID, 32 hexadecimal digits (default: from /etc/machine-id)"),
         [](Config &c, const QString &v) {
             c.isMachineIdSet = true;
             return machineId(c.machineId, v);
         }},
        {QStringLiteral("unit-engine"), own("QD_UNIT_ENGINE"),
         QStringLiteral("unit engine: unitd, systemd, or the path of systemd's private socket "
                        "(default: unitd)"),
         [](Config &c, const QString &v) { return unitEngine(c.unitEngine, v); }},
        {QStringLiteral("cluster-name"), own("QD_CLUSTER_NAME"),
         QStringLiteral("cluster name, used by init (default: quarterdeck)"),
         [](Config &c, const QString &v) { return text(c.clusterName, v); }},
        {QStringLiteral("heartbeat-ms"),
         own("QD_HEARTBEAT_MS") << QStringLiteral("ETCD_HEARTBEAT_INTERVAL"),
         QStringLiteral("Raft heartbeat interval in milliseconds (default: 100)"),
         [](Config &c, const QString &v) { return wholeNumber(c.heartbeatMs, v, 5, 10'000); }},
        {QStringLiteral("election-ms"),
         own("QD_ELECTION_MS") << QStringLiteral("ETCD_ELECTION_TIMEOUT"),
         QStringLiteral("minimum Raft election timeout in milliseconds (default: 1000)"),
         [](Config &c, const QString &v) { return wholeNumber(c.electionMs, v, 50, 50'000); }},
        {QStringLiteral("snapshot-count"),
         own("QD_SNAPSHOT_COUNT") << QStringLiteral("ETCD_SNAPSHOT_COUNT"),
         QStringLiteral("log entries between snapshots of a small store (default: 10000)"),
         [](Config &c, const QString &v) {
             return wholeNumber(c.snapshotCount, v, 10, 10'000'000);
         }},
        {QStringLiteral("presence-ttl"),
         own("QD_PRESENCE_TTL") << QStringLiteral("FLEET_AGENT_TTL"),
         QStringLiteral(
             "seconds without a heartbeat before a node is considered lost (default: 30)"),
         [](Config &c, const QString &v) { return seconds(c.presenceTtl, v); }},
        {QStringLiteral("metadata"), own("QD_METADATA") << QStringLiteral("FLEET_METADATA"),
         QStringLiteral("machine metadata, as key=value,key=value"),
         [](Config &c, const QString &v) { return metadata(c.metadata, v); }},
        {QStringLiteral("fixture"), own("QD_FIXTURE"),
         QStringLiteral("test data for the console: units:N serves N generated units"),
         [](Config &c, const QString &v) { return text(c.fixture, v); }},
    });
    return all;
}

const Setting *findSetting(const QString &key)
{
    for (const Setting &setting : settings()) {
        if (setting.key == key)
            return &setting;
    }
    return nullptr;
}

Config defaultConfig()
{
    Config config;
    config.name = QHostInfo::localHostName();
    config.machineId = machineIdOfThisMachine();
    return config;
}

Result<Config> loadConfig(
    const QStringList &flags, const QProcessEnvironment &environment, QStringList *rest,
    Config config)
{
    QMap<QString, QString> files;
    auto fromFlags = readFlags(flags, &files, rest);
    if (!fromFlags)
        return fail(fromFlags.error());
    const auto isThere = [&files](const QString &flag) {
        return files.contains(flag) || QFile::exists(kDefaultFiles[flag]);
    };
    QMap<QString, Given> fleets;
    if (isThere(kFleetFile)) {
        const auto fromFile = readFleetFile(files.value(kFleetFile, kDefaultFiles[kFleetFile]));
        if (!fromFile)
            return fail(fromFile.error());
        fleets = *fromFile;
        if (const auto done = apply(config, byKeys(fleets)); !done)
            return fail(done.error());
    }
    if (isThere(kFile)) {
        const auto fromFile = readConfigFile(files.value(kFile, kDefaultFiles[kFile]));
        if (!fromFile)
            return fail(fromFile.error());
        if (const auto done = apply(config, *fromFile); !done)
            return fail(done.error());
    }
    QMap<QString, Given> variables = variablesOf(environment);
    const Given named = variables.take(QStringLiteral("ETCD_CONFIG_FILE"));
    if (const QString path = files.value(kEtcdFile, named.value); !path.isEmpty()) {
        if (const auto done = applyEtcdFile(config, path, *fromFlags, variables); !done)
            return fail(done.error());
    }
    if (const auto done = apply(config, byKeys(variables)); !done)
        return fail(done.error());
    if (const auto done = apply(config, *fromFlags); !done)
        return fail(done.error());
    if (const auto done = settleEtcdOptions(config); !done)
        return fail(done.error());
    config.etcd.warnings +=
        unknownVariables(variables) + fleetWarnings(fleets) + fleetWarnings(variables);
    return config;
}

QString etcdAddress(const Config &config, const QString &address)
{
    if (!config.etcdAddress.isEmpty())
        return config.etcdAddress;
    return QHostAddress(address).isLoopback() ? address : QStringLiteral("127.0.0.1");
}

QString settingsHelp()
{
    QString out;
    for (const Setting &setting : settings()) {
        out += QStringLiteral("  --") + setting.key;
        if (!setting.isSwitch)
            out += QStringLiteral(" VALUE");
        if (!setting.variables.isEmpty())
            out += QStringLiteral(" [%1]").arg(setting.variables.join(QStringLiteral(", ")));
        for (const QString &line : setting.help.split(u'\n'))
            out += QStringLiteral("\n        ") + line;
        out += u'\n';
    }
    return out;
}

} // namespace qd::node
