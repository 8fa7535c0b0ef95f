// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/config/etcd_options.h"

#include "agent/cluster/config/config.h"
#include "shared/base/invalid.h"
#include "shared/base/log.h"
#include "shared/formats/unitfile/time_span.h"

#include <QHostAddress>
#include <QSet>
#include <QUrl>

namespace qd::node {

namespace {

Result<void> endpoints(QList<Endpoint> &target, const QString &value)
{
    const auto parsed = endpointsFromUrls(value.split(QLatin1Char(','), Qt::SkipEmptyParts));
    if (!parsed)
        return fail(parsed.error());
    target = *parsed;
    return {};
}

/// Where a server binds: an address of this machine.
QString bindAddress(const Endpoint &endpoint)
{
    return endpoint.host == QLatin1String("localhost") ? QStringLiteral("127.0.0.1")
                                                       : endpoint.host;
}

Result<void> listeners(QList<Endpoint> &target, const QString &value)
{
    QList<Endpoint> parsed;
    if (const auto good = endpoints(parsed, value); !good)
        return good;
    // As given: the first one is the one that others are told of.
    target.clear();
    const QStringList urls = value.split(QLatin1Char(','), Qt::SkipEmptyParts);
    for (const QString &url : urls) {
        Endpoint endpoint = *endpointFromUrl(url);
        endpoint.host = bindAddress(endpoint);
        if (QHostAddress(endpoint.host).isNull())
            return invalid(
                QStringLiteral("expected IP in URL for binding (%1)").arg(url.trimmed()));
        target.append(endpoint);
    }
    return {};
}

Result<void> oneOf(int &target, const QString &value, const QStringList &words)
{
    const auto at = words.indexOf(value);
    if (at < 0)
        return invalid(QStringLiteral("invalid value \"%1\"; expected one of %2")
                           .arg(value, words.join(QStringLiteral(", "))));
    target = int(at);
    return {};
}

Result<void> flag(bool &target, const QString &value)
{
    static const QStringList yes{QStringLiteral("1"),    QStringLiteral("t"),
                                 QStringLiteral("true"), QStringLiteral("T"),
                                 QStringLiteral("TRUE"), QStringLiteral("True")};
    static const QStringList no{
        QStringLiteral("0"),
        QStringLiteral("f"),
        QStringLiteral("false"),
        QStringLiteral("F"),
        QStringLiteral("FALSE"),
        QStringLiteral("False"),
        QString()};
    if (!yes.contains(value) && !no.contains(value))
        return invalid(QStringLiteral("invalid value \"%1\"; expected true or false").arg(value));
    target = yes.contains(value);
    return {};
}

Result<void> milliseconds(int &target, const QString &value)
{
    bool ok = false;
    const int number = value.toInt(&ok);
    if (!ok || number < 0)
        return invalid(QStringLiteral("\"%1\" is not a number of milliseconds").arg(value));
    target = number;
    return {};
}

Result<void> asGiven(QString &target, const QString &value)
{
    target = value;
    return {};
}

Result<void> logLevel(QString &target, const QString &value)
{
    if (!logRules(value.toUtf8()))
        return invalid(
            QStringLiteral("invalid value \"%1\"; expected debug, info, warn or error").arg(value));
    target = value;
    return {};
}

/// Empty: none, as to etcd. A script may always say the flag.
Result<void> webUrl(QString &target, const QString &value)
{
    const QUrl url(value, QUrl::StrictMode);
    const bool isWeb =
        url.isValid() && !url.host().isEmpty() &&
        (url.scheme() == QLatin1String("http") || url.scheme() == QLatin1String("https"));
    if (!value.isEmpty() && !isWeb)
        return invalid(QStringLiteral("\"%1\" is not an HTTP URL").arg(value));
    target = value;
    return {};
}

Result<void> firstMembers(QList<NamedPlace> &target, const QString &value)
{
    const auto places = value.isEmpty() ? QList<NamedPlace>() : namedPlaces(value);
    if (!places)
        return fail(places.error());
    target = *places;
    return {};
}

Result<void> origins(QStringList &target, const QString &value)
{
    target.clear();
    const QStringList words = value.split(QLatin1Char(','), Qt::SkipEmptyParts);
    for (const QString &word : words) {
        QString scratch;
        if (word != QLatin1String("*")) {
            if (const auto good = webUrl(scratch, word); !good)
                return good;
        }
        target.append(word);
    }
    return {};
}

constexpr const char *kNoBackend = "v3 keys are kept in memory and in the Raft log";

/// etcd's flags that change nothing here, and why. Not among them, and so refused: what would make
/// a member stricter, such as --client-crl-file.
const QList<std::pair<const char *, const char *>> kIdle{
    {"max-wals", "log segments are deleted as soon as a snapshot covers them"},
    {"max-snapshots", "the two newest snapshots are kept"},
    {"log-package-levels", "--log-level applies to all packages"},
    {"enable-v2", "the v2 API is always on"},
    {"experimental-v3demo", "the v3 API is always on"},
    {"enable-pprof", "profiling is not supported; see /debug/vars for statistics"},
    {"strict-reconfig-check", "a change that would lose quorum is always rejected"},
    {"peer-cert-file", "members use certificates issued by the cluster CA"},
    {"peer-key-file", "members use certificates issued by the cluster CA"},
    {"peer-ca-file", "members use certificates issued by the cluster CA"},
    {"peer-trusted-ca-file", "members use certificates issued by the cluster CA"},
    {"peer-client-cert-auth", "members always authenticate each other with certificates"},
    {"peer-auto-tls", "members use certificates issued by the cluster CA"},
    {"logger", "there is only one logger"},
    {"log-outputs", "the log goes to standard error"},
    {"metrics", "/metrics always reports all metrics"},
    {"pre-vote", "pre-vote is always enabled"},
    {"initial-election-tick-advance",
     "a starting member always waits for the full election timeout"},
    {"max-request-bytes", "the request size limit is always 2 MiB"},
    {"bcrypt-cost", "passwords are hashed with cost 10"},
    {"auth-token", "tokens are always signed, and valid on every member"},
    {"auth-token-ttl", "a token is valid for one hour"},
    {"backend-batch-interval", kNoBackend},
    {"backend-batch-limit", kNoBackend},
    {"max-concurrent-streams", "a connection has at most 1,000 streams"},
    {"max-txn-ops", "a transaction has at most 128 operations"},
    {"grpc-keepalive-min-time", "clients may ping at any rate"},
    {"grpc-keepalive-interval", "TCP keepalive detects dead clients"},
    {"grpc-keepalive-timeout", "TCP keepalive detects dead clients"},
    {"experimental-enable-v2v3", "v2 and v3 keys are always separate"},
    {"experimental-backend-bbolt-freelist-type", kNoBackend},
    {"experimental-enable-lease-checkpoint", "lease deadlines are always replicated"},
    {"experimental-compaction-batch-limit", kNoBackend},
    {"experimental-watch-progress-notify-interval", "progress is reported every 10 minutes"},
    {"experimental-initial-corrupt-check", "members always compare their states"},
    {"experimental-corrupt-check-time", "members always compare their states"},
    {"experimental-warning-apply-duration", "/metrics reports request durations"},
};

const QSet<QString> kIdleSwitches{
    QStringLiteral("enable-v2"),
    QStringLiteral("experimental-v3demo"),
    QStringLiteral("enable-pprof"),
    QStringLiteral("strict-reconfig-check"),
    QStringLiteral("peer-client-cert-auth"),
    QStringLiteral("peer-auto-tls"),
    QStringLiteral("pre-vote"),
    QStringLiteral("initial-election-tick-advance"),
    QStringLiteral("experimental-initial-corrupt-check"),
    QStringLiteral("experimental-enable-lease-checkpoint")};

QStringList variable(const char *key)
{
    return {
        QStringLiteral("ETCD_") +
        QString::fromLatin1(key).toUpper().replace(QLatin1Char('-'), QLatin1Char('_'))};
}

using Apply = Result<void> (*)(Config &, const QString &);

Setting row(const char *key, const char *help, Apply apply, bool isSwitch = false)
{
    return Setting{
        QString::fromLatin1(key), variable(key), QString::fromLatin1(help), apply, isSwitch};
}

QList<Setting> clusterRows()
{
    return {
        row("listen-client-urls",
            "etcd: URLs to listen on for client traffic; the first is the node's primary URL",
            [](Config &c, const QString &v) { return listeners(c.etcd.listenClient, v); }),
        row("advertise-client-urls", "etcd: client URLs to advertise",
            [](Config &c, const QString &v) { return endpoints(c.etcd.advertiseClient, v); }),
        row("listen-metrics-urls", "etcd: additional URLs that serve only /metrics and /health",
            [](Config &c, const QString &v) { return listeners(c.etcd.listenMetrics, v); }),
        row("listen-peer-urls", "etcd: URLs to listen on for peer traffic",
            [](Config &c, const QString &v) { return listeners(c.etcd.listenPeer, v); }),
        row("initial-advertise-peer-urls", "etcd: peer URLs to advertise to the other members",
            [](Config &c, const QString &v) { return endpoints(c.etcd.advertisePeer, v); }),
        row("initial-cluster", "etcd: initial cluster members, as name=URL,...",
            [](Config &c, const QString &v) { return firstMembers(c.etcd.initialCluster, v); }),
        row("initial-cluster-state", "etcd: initial cluster state, new or existing",
            [](Config &c, const QString &v) {
                int which = 0;
                const auto good =
                    oneOf(which, v, {QStringLiteral("new"), QStringLiteral("existing")});
                c.etcd.existing = which == 1;
                return good;
            }),
        row("initial-cluster-token",
            "etcd: token that identifies the cluster during bootstrap (default: etcd-cluster)",
            [](Config &c, const QString &v) {
                c.etcd.token = v;
                return Result<void>();
            }),
        row("discovery", "etcd: discovery token URL used to bootstrap the cluster",
            [](Config &c, const QString &v) { return webUrl(c.etcd.discovery, v); }),
        row("discovery-srv", "etcd: DNS domain whose SRV records list the initial members",
            [](Config &c, const QString &v) { return asGiven(c.etcd.discoverySrv, v); }),
        row("discovery-srv-name",
            "etcd: look up _etcd-server-NAME instead of _etcd-server in the SRV domain",
            [](Config &c, const QString &v) { return asGiven(c.etcd.discoveryName, v); }),
        row("discovery-fallback",
            "etcd: behavior when the discovered cluster is full, proxy or exit",
            [](Config &c, const QString &v) {
                int which = 0;
                const auto good =
                    oneOf(which, v, {QStringLiteral("proxy"), QStringLiteral("exit")});
                c.etcd.fallsBackToProxy = which == 0;
                return good;
            }),
        row("discovery-proxy", "etcd: HTTP proxy for requests to the discovery service",
            [](Config &c, const QString &v) { return webUrl(c.etcd.discoveryProxy, v); }),
    };
}

QList<Setting> proxyRows()
{
    return {
        row("proxy",
            "etcd: proxy mode, off, on or readonly; a proxy forwards requests and is not a member",
            [](Config &c, const QString &v) {
                int which = 0;
                const auto good = oneOf(
                    which, v,
                    {QStringLiteral("off"), QStringLiteral("on"), QStringLiteral("readonly")});
                c.etcd.proxy = EtcdOptions::Proxy(which);
                return good;
            }),
        row("proxy-failure-wait",
            "etcd: milliseconds for which a proxy avoids a failed member (default: 5000)",
            [](Config &c, const QString &v) { return milliseconds(c.etcd.proxyFailureMs, v); }),
        row("proxy-refresh-interval",
            "etcd: milliseconds between a proxy's member list refreshes (default, or if 0: 30000)",
            [](Config &c, const QString &v) {
                const auto good = milliseconds(c.etcd.proxyRefreshMs, v);
                if (c.etcd.proxyRefreshMs == 0) // it would ask without a pause
                    c.etcd.proxyRefreshMs = EtcdOptions().proxyRefreshMs;
                return good;
            }),
        row("proxy-dial-timeout",
            "etcd: proxy connection timeout in milliseconds (default: 1000; 0 disables)",
            [](Config &c, const QString &v) { return milliseconds(c.etcd.proxyDialMs, v); }),
        row("proxy-write-timeout",
            "etcd: proxy write timeout in milliseconds (default: 5000; 0 disables)",
            [](Config &c, const QString &v) { return milliseconds(c.etcd.proxyWriteMs, v); }),
        row("proxy-read-timeout", "etcd: proxy read timeout in milliseconds (default: 0, disabled)",
            [](Config &c, const QString &v) { return milliseconds(c.etcd.proxyReadMs, v); }),
        row(
            "force-new-cluster", "etcd: force a new cluster with this node as its only member",
            [](Config &c, const QString &v) { return flag(c.etcd.forceNewCluster, v); }, true),
        row("cors", "etcd: web origins that are allowed to read the store (CORS)",
            [](Config &c, const QString &v) { return origins(c.etcd.cors, v); }),
        row("wal-dir",
            "etcd: write-ahead log directory, e.g. on a dedicated disk (default: STATE/wal)",
            [](Config &c, const QString &v) { return asGiven(c.paths.walFolder, v); }),
        row("log-level", "etcd: log level, debug, info, warn or error",
            [](Config &c, const QString &v) { return logLevel(c.etcd.logLevel, v); }),
        row(
            "debug", "etcd: same as --log-level debug",
            [](Config &c, const QString &v) {
                bool isOn = false;
                const auto good = flag(isOn, v);
                if (isOn)
                    c.etcd.logLevel = QStringLiteral("debug");
                return good;
            },
            true),
    };
}

QList<Setting> v3Rows()
{
    return {
        row("auto-compaction-mode",
            "etcd: what --auto-compaction-retention counts, periodic (default) or revision",
            [](Config &c, const QString &v) {
                c.etcd.compactsByRevision = v == QLatin1String("revision");
                int which = 0;
                return v.isEmpty() ? Result<void>()
                                   : oneOf(
                                         which, v,
                                         {QStringLiteral("periodic"), QStringLiteral("revision")});
            }),
        row("auto-compaction-retention",
            "etcd: v3 history to keep: hours, a duration such as 30m, or revisions (default: 0, "
            "all)",
            [](Config &c, const QString &v) { return asGiven(c.etcd.compactionRetention, v); }),
        row("quota-backend-bytes", "etcd: size of the v3 keyspace that raises the NOSPACE alarm",
            [](Config &c, const QString &v) -> Result<void> {
                bool isNumber = false;
                c.etcd.quotaBytes = v.toLongLong(&isNumber);
                if (!isNumber && !v.isEmpty())
                    return invalid(QStringLiteral("invalid value \"%1\"; expected bytes").arg(v));
                return {};
            }),
    };
}

Result<void> settleCompaction(EtcdOptions &etcd)
{
    constexpr qint64 kHourMs = 3'600'000;
    const QString &text = etcd.compactionRetention;
    bool isNumber = false;
    const qint64 number = text.toUInt(&isNumber);
    if (isNumber || text.isEmpty()) {
        etcd.compactionRevisions = etcd.compactsByRevision ? number : 0;
        etcd.compactionPeriodMs = etcd.compactsByRevision ? 0 : number * kHourMs;
        return {};
    }
    const auto span = unitfile::parseTimeSpan(text);
    if (!span)
        return invalid(
            QStringLiteral("invalid --auto-compaction-retention \"%1\"; expected a number "
                           "or a duration such as 30m")
                .arg(text));
    // etcd takes the nanoseconds for a number of revisions, and so keeps everything.
    if (etcd.compactsByRevision)
        etcd.warnings.append(QStringLiteral(
            "--auto-compaction-retention is ignored: the revision mode needs a number"));
    else
        etcd.compactionPeriodMs = qint64(*span / 1'000);
    return {};
}

QList<Setting> tlsRows()
{
    return {
        row("cert-file", "etcd: PEM certificate file for https:// URLs in --listen-client-urls",
            [](Config &c, const QString &v) { return asGiven(c.etcd.clientTls.certificate, v); }),
        row("key-file", "etcd: PEM private key file for --cert-file",
            [](Config &c, const QString &v) { return asGiven(c.etcd.clientTls.key, v); }),
        row("trusted-ca-file",
            "etcd: PEM file of CAs; clients must present a certificate signed by one of them",
            [](Config &c, const QString &v) { return asGiven(c.etcd.clientTls.trusted, v); }),
        row("ca-file", "etcd: legacy alias for --trusted-ca-file",
            [](Config &c, const QString &v) { return asGiven(c.etcd.clientTls.trusted, v); }),
        row(
            "client-cert-auth",
            "etcd: authenticate each client as the user named in its certificate",
            [](Config &c, const QString &v) { return flag(c.etcd.clientTls.clientCertAuth, v); },
            true),
        row(
            "auto-tls", "etcd: serve https:// URLs with a certificate issued by the cluster CA",
            [](Config &c, const QString &v) { return flag(c.etcd.clientTls.isAutomatic, v); },
            true),
        row("host-whitelist",
            "etcd: additional host names of this node to accept in plain HTTP requests",
            [](Config &c, const QString &v) {
                c.etcd.hosts = v.split(QLatin1Char(','), Qt::SkipEmptyParts);
                return Result<void>();
            }),
    };
}

/// "10.0.0.1:2379" as etcd 0.4 took it, as a URL.
QString urlOf(const QString &address)
{
    return address.contains(QLatin1String("://")) ? address : QStringLiteral("http://") + address;
}

/// Where others find it, and where it listens if nothing says that.
Result<void> oldAddress(QList<Endpoint> &listen, QList<Endpoint> &advertise, const QString &address)
{
    const QString url = urlOf(address);
    if (listen.isEmpty()) {
        if (const auto good = listeners(listen, url); !good)
            return good;
    }
    return endpoints(advertise, url);
}

/// etcd 0.4's names, in flags and in cloud-configs of that time.
QList<Setting> oldRows()
{
    const auto refuse = [](Config &, const QString &) {
        return Result<void>(invalid(QStringLiteral(
            "removed after etcd 0.4; specify the members with --initial-cluster or --discovery")));
    };
    return {
        row("addr",
            "etcd: legacy alias for --advertise-client-urls; also the default client listen URL",
            [](Config &c, const QString &v) {
                return oldAddress(c.etcd.listenClient, c.etcd.advertiseClient, v);
            }),
        row("bind-addr", "etcd: legacy alias for --listen-client-urls",
            [](Config &c, const QString &v) { return listeners(c.etcd.listenClient, urlOf(v)); }),
        row("peer-addr",
            "etcd: legacy alias for --initial-advertise-peer-urls; also the default peer listen "
            "URL",
            [](Config &c, const QString &v) {
                return oldAddress(c.etcd.listenPeer, c.etcd.advertisePeer, v);
            }),
        row("peer-bind-addr", "etcd: legacy alias for --listen-peer-urls",
            [](Config &c, const QString &v) { return listeners(c.etcd.listenPeer, urlOf(v)); }),
        row("peers", "etcd: removed after 0.4; rejected with an error", refuse),
        row("peers-file", "etcd: removed after 0.4; rejected with an error", refuse),
    };
}

/// etcd 0.4's own flags, which etcd 2 takes and ignores; each may stand alone.
constexpr const char *kGone[] = {
    "cluster-active-size",
    "cluster-remove-delay",
    "cluster-sync-interval",
    "force",
    "max-result-buffer",
    "max-retry-attempts",
    "peer-heartbeat-interval",
    "peer-election-timeout",
    "retry-interval",
    "snapshot",
    "v",
    "vv"};

/// What changes nothing.
QList<Setting> otherRows()
{
    QList<Setting> out;
    for (const char *key : kGone) {
        out.append(row(
            key, "etcd: removed after 0.4; ignored with a warning",
            [](Config &, const QString &) { return Result<void>(); }, true));
        out.last().idle = QStringLiteral("removed after etcd 0.4");
    }
    for (const auto &[key, why] : kIdle) {
        out.append(row(
            key, "etcd: ignored, with a warning that explains why",
            [](Config &, const QString &) { return Result<void>(); },
            kIdleSwitches.contains(QString::fromLatin1(key))));
        out.last().idle = QString::fromLatin1(why);
    }
    return out;
}

Result<void> checkMethods(const EtcdOptions &etcd)
{
    const int methods = int(!etcd.initialCluster.isEmpty()) + int(!etcd.discovery.isEmpty()) +
                        int(!etcd.discoverySrv.isEmpty());
    if (methods > 1)
        return invalid(QStringLiteral(
            "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\", "
            "\"discovery\" or \"discovery-srv\""));
    if (etcd.existing && !etcd.discovery.isEmpty())
        return invalid(QStringLiteral(
            "discovery URL should not be set when joining existing initial cluster"));
    const bool mayBeProxy = etcd.proxy != EtcdOptions::Proxy::Off || !etcd.discovery.isEmpty();
    if (!etcd.listenClient.isEmpty() && etcd.advertiseClient.isEmpty() && !mayBeProxy)
        return invalid(QStringLiteral(
            "--advertise-client-urls is required when --listen-client-urls is set explicitly"));
    return {};
}

/// Who asks for TLS expects that nobody listens in: it must not be passed over.
Result<void> checkTls(EtcdOptions &etcd)
{
    const ClientTls &tls = etcd.clientTls;
    if (tls.certificate.isEmpty() != tls.key.isEmpty())
        return invalid(
            QStringLiteral("KeyFile and CertFile must both be present[key: %1, cert: %2]")
                .arg(tls.key, tls.certificate));
    if (tls.clientCertAuth && tls.trusted.isEmpty())
        return invalid(QStringLiteral(
            "--client-cert-auth requires --trusted-ca-file to verify client certificates"));
    const bool has = !tls.certificate.isEmpty() || tls.isAutomatic;
    const auto secret =
        std::find_if(etcd.listenClient.begin(), etcd.listenClient.end(), [](const auto &each) {
            return each.isHttps();
        });
    if (secret != etcd.listenClient.end() && !has)
        return invalid(QStringLiteral("TLS key/cert (--cert-file, --key-file) must be provided for "
                                      "client url %1 with HTTPS scheme")
                           .arg(secret->url()));
    const bool mayBeProxy = etcd.proxy != EtcdOptions::Proxy::Off || !etcd.discovery.isEmpty();
    const bool wanted = has || !tls.trusted.isEmpty();
    if (wanted && secret == etcd.listenClient.end() && !mayBeProxy)
        return invalid(QStringLiteral("TLS flags are set, but --listen-client-urls has no https:// "
                                      "URL, so nothing would be encrypted"));
    for (const Endpoint &endpoint : std::as_const(etcd.listenClient)) {
        if (wanted && !endpoint.isHttps())
            etcd.warnings.append(
                QStringLiteral("%1 is plain HTTP; the TLS flags do not apply to it")
                    .arg(endpoint.url()));
    }
    return {};
}

Result<void> checkRaftTimes(const Config &config)
{
    if (config.electionMs >= 5 * config.heartbeatMs)
        return {};
    return invalid(QStringLiteral("--election-timeout[%1ms] should be at least as 5 times as "
                                  "--heartbeat-interval[%2ms]")
                       .arg(config.electionMs)
                       .arg(config.heartbeatMs));
}

bool isConcrete(const Endpoint &endpoint)
{
    const QHostAddress address(endpoint.host);
    return !address.isNull() && address != QHostAddress(QHostAddress::AnyIPv4) &&
           address != QHostAddress(QHostAddress::AnyIPv6);
}

/// The address of the node itself: where it listens, else where it says that it is.
Result<void> findAddress(Config &config)
{
    const EtcdOptions &etcd = config.etcd;
    if (!config.address.isEmpty() || (etcd.listenPeer.isEmpty() && etcd.advertisePeer.isEmpty()))
        return {};
    for (const auto *list : {&etcd.listenPeer, &etcd.advertisePeer}) {
        for (const Endpoint &endpoint : *list) {
            if (!isConcrete(endpoint))
                continue;
            config.address = endpoint.host;
            return {};
        }
    }
    return invalid(QStringLiteral(
        "--listen-peer-urls: no URL has an address of this node; specify one with --address"));
}

} // namespace

const QList<Setting> &etcdSettings()
{
    static const QList<Setting> all =
        clusterRows() + proxyRows() + tlsRows() + v3Rows() + oldRows() + otherRows();
    return all;
}

bool isEtcdsFlag(const QString &key)
{
    static const QSet<QString> shared{
        QStringLiteral("name"), QStringLiteral("data-dir"), QStringLiteral("snapshot-count"),
        QStringLiteral("heartbeat-interval"), QStringLiteral("election-timeout")};
    return shared.contains(key) ||
           std::any_of(etcdSettings().begin(), etcdSettings().end(), [&key](const Setting &each) {
               return each.key == key;
           });
}

Result<QList<NamedPlace>> namedPlaces(const QString &text)
{
    QList<NamedPlace> out;
    const QStringList words = text.split(QLatin1Char(','), Qt::SkipEmptyParts);
    for (const QString &word : words) {
        const qsizetype equals = word.indexOf(QLatin1Char('='));
        if (equals <= 0)
            return invalid(QStringLiteral("\"%1\" is not of the form name=URL").arg(word));
        const auto place = endpointFromUrl(word.mid(equals + 1));
        if (!place)
            return fail(place.error());
        for (const NamedPlace &other : std::as_const(out)) {
            if (other.place.isAt(*place))
                return invalid(QStringLiteral("initial cluster %1 has duplicate url").arg(text));
        }
        out.append({word.left(equals).trimmed(), *place});
    }
    if (out.isEmpty())
        return invalid(QStringLiteral("the value lists no members"));
    return out;
}

Result<void> settleEtcdOptions(Config &config)
{
    EtcdOptions &etcd = config.etcd;
    if (const auto good = checkMethods(etcd); !good)
        return good;
    if (const auto good = checkTls(etcd); !good)
        return good;
    if (const auto good = settleCompaction(etcd); !good)
        return good;
    if (const auto good = checkRaftTimes(config); !good)
        return good;
    if (!etcd.listenClient.isEmpty()) {
        config.etcdAddress = etcd.listenClient.first().host;
        config.etcdPort = etcd.listenClient.first().port;
        config.etcdOldPort = 0; // who lists the ports means no others
    }
    if (!etcd.listenPeer.isEmpty()) {
        config.peerPort = etcd.listenPeer.first().port;
        config.peerOldPort = 0;
    }
    return findAddress(config);
}

} // namespace qd::node
