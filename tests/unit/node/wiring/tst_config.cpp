// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/config/config.h"
#include "shared/base/log.h"
#include "tests/support/proof.h"

#include <QTemporaryDir>

using namespace qd;
using namespace qd::node;

class TestConfig : public QObject {
    Q_OBJECT

    QTemporaryDir m_dir;

    QString write(const QByteArray &text)
    {
        QFile file(m_dir.filePath(QStringLiteral("agent.toml")));
        if (file.open(QIODevice::WriteOnly | QIODevice::Truncate))
            file.write(text);
        return file.fileName();
    }

    static Result<Config>
    load(const QStringList &flags, const QProcessEnvironment &environment = {})
    {
        QStringList rest;
        return loadConfig(flags, environment, &rest);
    }

private Q_SLOTS:
    void aFlagBeatsTheEnvironmentWhichBeatsTheFile()
    {
        const QString file = write("name = \"file\"\naddress = \"127.0.0.2\"\npresence-ttl = 7\n");
        QProcessEnvironment environment;
        environment.insert(QStringLiteral("QD_NAME"), QStringLiteral("environment"));
        environment.insert(QStringLiteral("QD_ADDRESS"), QStringLiteral("127.0.0.3"));
        const auto config =
            load({QStringLiteral("--config"), file, QStringLiteral("--name=flag")}, environment);
        QVERIFY2(config.has_value(), qPrintable(config ? QString() : config.error().text()));
        QCOMPARE(config->name, QStringLiteral("flag"));
        QCOMPARE(config->address, QStringLiteral("127.0.0.3"));
        QCOMPARE(config->presenceTtl, 7);
    }
    void aMalformedTableHeaderIsAnError()
    {
        const auto config = load({"--config", write("[)")});
        QVERIFY(!config && config.error().text().contains("agent.toml"));
    }
    void machinesAreRegisteredOnlyOnRequest()
    {
        QVERIFY(!load({})->registersMachines);
        QVERIFY(load({"--config", write("register-machines = \"on\"\n")})->registersMachines);
        QVERIFY(!load({"--register-machines=maybe"}));
    }
    void etcdsAndFleetsVariablesMap()
    {
        QProcessEnvironment environment;
        environment.insert(QStringLiteral("ETCD_NAME"), QStringLiteral("infra0"));
        environment.insert(QStringLiteral("FLEET_METADATA"), QStringLiteral("rack=a,disk=ssd"));
        const auto config = load({}, environment);
        QVERIFY(config.has_value());
        QCOMPARE(config->name, QStringLiteral("infra0"));
        QCOMPARE(config->metadata.value(QStringLiteral("disk")), QStringLiteral("ssd"));
    }
    void fleetdsFileAndVariablesAreRead()
    {
        QD_PROVES("F85");
        const QString file =
            write("# fleet.conf\npublic_ip=\"10.0.0.7\"\nmetadata=\"region=china,disk=ssd\"\n"
                  "agent_ttl = 1m30s\netcd_servers=\"http://127.0.0.1:4001\"\ncolour=red\n");
        const QStringList flags{QStringLiteral("--fleet-config"), file};
        const auto config = load(flags);
        QVERIFY2(config.has_value(), qPrintable(config ? QString() : config.error().text()));
        QCOMPARE(config->address, QStringLiteral("10.0.0.7"));
        QCOMPARE(config->metadata.value(QStringLiteral("region")), QStringLiteral("china"));
        QCOMPARE(config->presenceTtl, 90);
        QCOMPARE(
            config->etcd.warnings,
            QStringList(
                {file + QStringLiteral(":6: fleetd has no such setting"),
                 file + QStringLiteral(":5 is ignored: the agent is itself a member "
                                       "of the store")}));

        QProcessEnvironment environment;
        environment.insert(QStringLiteral("FLEET_AGENT_TTL"), QStringLiteral("20s"));
        environment.insert(QStringLiteral("FLEET_VERBOSITY"), QStringLiteral("1"));
        environment.insert(QStringLiteral("FLEETCTL_TUNNEL"), QStringLiteral("somewhere"));
        const auto both = load(flags, environment);
        QCOMPARE(both->presenceTtl, 20); // variables win
        QCOMPARE(both->address, QStringLiteral("10.0.0.7"));
        QCOMPARE(
            both->etcd.warnings.filter(QStringLiteral("FLEET_VERBOSITY is ignored: ")).size(), 1);
        QCOMPARE(both->etcd.warnings.size(), 3);
    }
    void fleetdsFileIsNamedWithItsLine()
    {
        const QString file = write("metadata=a=b\nnonsense\n");
        const auto config = load({QStringLiteral("--fleet-config"), file});
        QVERIFY(!config.has_value());
        QCOMPARE(config.error().text(), file + QStringLiteral(":2: expected key=value"));
    }
    void etcdsFlagsAndVariablesSayTheSame()
    {
        QD_PROVES("E28");
        const QStringList flags{
            QStringLiteral("--name"),
            QStringLiteral("core-01"),
            QStringLiteral("-data-dir=/tmp/x"), // one dash will do
            QStringLiteral("--listen-client-urls"),
            QStringLiteral("http://10.0.2.15:2379,http://127.0.0.1:2379"),
            QStringLiteral("--advertise-client-urls"),
            QStringLiteral("http://10.0.2.15:2379"),
            QStringLiteral("--listen-peer-urls"),
            QStringLiteral("http://10.0.2.15:2390"),
            QStringLiteral("--initial-cluster"),
            QStringLiteral("core-01=http://10.0.2.15:2390,core-02=http://10.0.2.16:2380"),
            QStringLiteral("--initial-cluster-state"),
            QStringLiteral("existing"),
            QStringLiteral("--initial-cluster-token"),
            QStringLiteral("t"),
            QStringLiteral("--heartbeat-interval"),
            QStringLiteral("50"),
            QStringLiteral("--election-timeout=300"),
            QStringLiteral("--snapshot-count=77"),
            QStringLiteral("--force-new-cluster")};
        const auto byFlags = load(flags);
        QVERIFY2(byFlags.has_value(), qPrintable(byFlags ? QString() : byFlags.error().text()));
        QCOMPARE(byFlags->name, QStringLiteral("core-01"));
        QCOMPARE(byFlags->paths.state, QStringLiteral("/tmp/x"));
        QCOMPARE(byFlags->address, QStringLiteral("10.0.2.15"));
        QCOMPARE(byFlags->peerPort, quint16(2390));
        QCOMPARE(byFlags->etcdAddress, QStringLiteral("10.0.2.15"));
        QCOMPARE(byFlags->etcdOldPort, quint16(0));
        QCOMPARE(byFlags->etcd.listenClient.size(), 2);
        QCOMPARE(byFlags->etcd.initialCluster.size(), 2);
        QCOMPARE(byFlags->etcd.initialCluster[1].place.host, QStringLiteral("10.0.2.16"));
        QVERIFY(byFlags->etcd.existing && byFlags->etcd.forceNewCluster);
        QCOMPARE(byFlags->heartbeatMs, 50);
        QCOMPARE(byFlags->electionMs, 300);
        QCOMPARE(byFlags->snapshotCount, 77);

        QProcessEnvironment environment;
        for (const char *pair :
             {"ETCD_NAME=core-01", "ETCD_DATA_DIR=/tmp/x",
              "ETCD_LISTEN_CLIENT_URLS=http:%2f10.0.2.15:2379,http:%2f127.0.0.1:2379",
              "ETCD_ADVERTISE_CLIENT_URLS=http:%2f10.0.2.15:2379",
              "ETCD_LISTEN_PEER_URLS=http:%2f10.0.2.15:2390",
              "ETCD_INITIAL_CLUSTER=core-01=http:%2f10.0.2.15:2390,core-02=http:%2f10.0.2.16:2380",
              "ETCD_INITIAL_CLUSTER_STATE=existing", "ETCD_INITIAL_CLUSTER_TOKEN=t",
              "ETCD_HEARTBEAT_INTERVAL=50", "ETCD_ELECTION_TIMEOUT=300", "ETCD_SNAPSHOT_COUNT=77",
              "ETCD_FORCE_NEW_CLUSTER=true"}) {
            QString text = QString::fromLatin1(pair);
            text.replace(QStringLiteral("%2f"), QStringLiteral("//"));
            environment.insert(
                text.section(QLatin1Char('='), 0, 0), text.section(QLatin1Char('='), 1));
        }
        const auto byVariables = load({}, environment);
        QVERIFY(byVariables.has_value());
        QCOMPARE(byVariables->etcd.listenClient, byFlags->etcd.listenClient);
        QCOMPARE(byVariables->etcd.initialCluster, byFlags->etcd.initialCluster);
        QCOMPARE(byVariables->etcd.token, byFlags->etcd.token);
        QCOMPARE(byVariables->peerPort, byFlags->peerPort);
        QCOMPARE(byVariables->heartbeatMs, byFlags->heartbeatMs);
        QVERIFY(byVariables->etcd.existing && byVariables->etcd.forceNewCluster);
        // The command line wins.
        QCOMPARE(load({QStringLiteral("--name=flag")}, environment)->name, QStringLiteral("flag"));
    }
    /// As etcd: a drop-in or a script takes a variable back by setting it to nothing.
    void whatIsSetToNothingIsNotSet()
    {
        QProcessEnvironment environment;
        for (const char *name :
             {"ETCD_NAME", "ETCD_DATA_DIR", "ETCD_DISCOVERY", "ETCD_DISCOVERY_SRV", "ETCD_PROXY",
              "ETCD_INITIAL_CLUSTER", "ETCD_LISTEN_CLIENT_URLS", "ETCD_SNAPSHOT_COUNT"})
            environment.insert(QString::fromLatin1(name), QString());
        const auto config = load({}, environment);
        QVERIFY2(config.has_value(), qPrintable(config ? QString() : config.error().text()));
        QCOMPARE(config->name, load({})->name);
        QCOMPARE(config->etcd.warnings, QStringList());
        environment.insert(
            QStringLiteral("ETCD_DISCOVERY"), QStringLiteral("http://10.0.0.1:8087/token"));
        const auto taken = load(
            {QStringLiteral("--discovery="), QStringLiteral("--discovery-srv="),
             QStringLiteral("--discovery-proxy="), QStringLiteral("--initial-cluster=")},
            environment);
        QVERIFY2(taken.has_value(), qPrintable(taken ? QString() : taken.error().text()));
        QCOMPARE(taken->etcd.discovery, QString());
    }
    void etcdsFileStandsForItsFlagsAndVariables()
    {
        const QString file =
            write("name: 'core-01'\ndata-dir: /tmp/x\nwal-dir: ~\nheartbeat-interval: 50\n"
                  "listen-client-urls: https://10.0.2.15:2379\n"
                  "advertise-client-urls: https://10.0.2.15:2379\n"
                  "initial-cluster: core-01=http://10.0.2.15:2380,core-02=http://10.0.2.16:2380\n"
                  "initial-cluster-state: 'existing'\nproxy: off\nforce-new-cluster: yes\n"
                  "client-transport-security:\n  cert-file: a.pem\n  key-file: b.pem\n"
                  "  client-cert-auth: false\n  auto-tls: false\n"
                  "peer-transport-security:\n  cert-file:\nlog-outputs: [stderr, stdout]\n");
        QProcessEnvironment environment;
        environment.insert(QStringLiteral("ETCD_CONFIG_FILE"), file);
        environment.insert(QStringLiteral("ETCD_HEARTBEAT_INTERVAL"), QStringLiteral("77"));
        environment.insert(QStringLiteral("QD_ADDRESS"), QStringLiteral("10.0.2.99"));
        const auto config =
            load({QStringLiteral("--name=flag"), QStringLiteral("--authority=/a")}, environment);
        QVERIFY2(config.has_value(), qPrintable(config ? QString() : config.error().text()));
        QCOMPARE(config->name, QStringLiteral("core-01"));
        QCOMPARE(config->paths.state, QStringLiteral("/tmp/x"));
        QCOMPARE(config->paths.wal(), QStringLiteral("/tmp/x/wal"));
        QCOMPARE(config->heartbeatMs, 50);
        QCOMPARE(config->etcdAddress, QStringLiteral("10.0.2.15"));
        QCOMPARE(config->etcd.initialCluster.size(), 2);
        QVERIFY(config->etcd.existing && config->etcd.forceNewCluster);
        QCOMPARE(config->etcd.clientTls.key, QStringLiteral("b.pem"));
        // What etcd has no key for counts beside it.
        QCOMPARE(config->authority, QStringLiteral("/a"));
        QCOMPARE(config->address, QStringLiteral("10.0.2.99"));
        QCOMPARE(
            config->etcd.warnings,
            QStringList(
                {file +
                     QStringLiteral(" takes precedence; ignoring --name, ETCD_HEARTBEAT_INTERVAL"),
                 file + QStringLiteral(":18 is ignored: the log goes to standard "
                                       "error")}));
    }
    void aMistakeInEtcdsFileIsNamedWithItsLine_data()
    {
        QTest::addColumn<QByteArray>("text");
        QTest::addColumn<QString>("complaint");
        const auto row = [](const char *name, const QByteArray &text, const char *complaint) {
            QTest::newRow(name) << text << QString::fromLatin1(complaint);
        };
        row("unknown", "name: a\n\ninitial-clustr: b\n", ":3: unknown key \"initial-clustr\"");
        row("ours", "authority: /a\n", ":1: unknown key \"authority\"");
        row("outside", "name: a\ncert-file: b\n", ":2: unknown key \"cert-file\"");
        row("inside", "peer-transport-security:\n  name: b\n", ":2: unknown key \"name\"");
        row("section", "name:\n  first: b\n", ":1: expected a value, not a section");
        row("text", "name\n", ":1: expected lines of the form \"key: value\"");
        row("value", "name: a\nproxy: maybe\n",
            ":2: invalid value \"maybe\"; expected one of off, on, readonly");
        row("yaml", "name: a\n  b: c\n", ":2: mapping values are not allowed in this context");
    }
    void aMistakeInEtcdsFileIsNamedWithItsLine()
    {
        QFETCH(QByteArray, text);
        QFETCH(QString, complaint);
        const QString file = write(text);
        const auto config = load({QStringLiteral("--config-file"), file});
        QVERIFY(!config.has_value());
        QCOMPARE(config.error().text(), file + complaint);
    }
    void aVariableThatNobodyReadsIsSaid()
    {
        QProcessEnvironment environment;
        environment.insert(QStringLiteral("ETCD_INITIAL_CLUSTR"), QStringLiteral("a=http://h:1"));
        environment.insert(QStringLiteral("ETCDCTL_API"), QStringLiteral("2"));
        const auto config = load({}, environment);
        QVERIFY(config.has_value());
        QCOMPARE(
            config->etcd.warnings,
            QStringList{QStringLiteral(
                "unrecognized environment variable ETCD_INITIAL_CLUSTR=a=http://h:1")});
    }
    void anythingThatIsSaidWinsOverDefaults()
    {
        const QString file = write("name = \"file\"\n");
        Config etcds;
        etcds.name = QStringLiteral("default");
        QStringList rest;
        QCOMPARE(loadConfig({}, {}, &rest, etcds)->name, QStringLiteral("default"));
        QCOMPARE(
            loadConfig({QStringLiteral("--config"), file}, {}, &rest, etcds)->name,
            QStringLiteral("file"));
    }
    /// A unit of today's etcd starts an agent as well; what would make a member stricter is
    /// refused.
    void todaysFlagsAreKnown()
    {
        const auto config = load(
            {QStringLiteral("--logger=zap"), QStringLiteral("--enable-v2"),
             QStringLiteral("--pre-vote"), QStringLiteral("--backend-batch-limit"),
             QStringLiteral("0"), QStringLiteral("--name=a")});
        QVERIFY2(config.has_value(), qPrintable(config ? QString() : config.error().text()));
        QCOMPARE(config->name, QStringLiteral("a"));
        QCOMPARE(config->etcd.warnings.size(), 4);
        QVERIFY(!load({QStringLiteral("--client-crl-file=/revoked")}).has_value());
    }
    void v3CompactionAndQuotaFlags()
    {
        const auto with = [](const char *flags) {
            return load(QString::fromLatin1(flags).split(QLatin1Char(' ')));
        };
        QCOMPARE(with("--auto-compaction-retention=2")->etcd.compactionPeriodMs, 7'200'000);
        QCOMPARE(with("--auto-compaction-retention=1h30m")->etcd.compactionPeriodMs, 5'400'000);
        const auto counted =
            with("--auto-compaction-retention=1000 --auto-compaction-mode=revision");
        QCOMPARE(counted->etcd.compactionRevisions, 1'000);
        QCOMPARE(counted->etcd.compactionPeriodMs, 0);
        QCOMPARE(with("--quota-backend-bytes=8589934592")->etcd.quotaBytes, 8'589'934'592);
        QVERIFY(!with("--auto-compaction-retention=soon"));
        QVERIFY(!with("--auto-compaction-mode=daily"));
        QVERIFY(!with("--quota-backend-bytes=big"));
    }
    void whatIsLoggedIsSaidAsToEtcd()
    {
        const auto level = [](const char *flag) { return load({QString::fromLatin1(flag)}); };
        QCOMPARE(level("--debug")->etcd.logLevel, QStringLiteral("debug"));
        QCOMPARE(level("--debug=false")->etcd.logLevel, QString());
        QCOMPARE(level("--log-level=warn")->etcd.logLevel, QStringLiteral("warn"));
        QCOMPARE(level("--debug")->etcd.warnings, QStringList());
        QVERIFY(level("--log-level=loud").error().text().contains(QStringLiteral("loud")));
        QVERIFY(logRules("DEBUG")->contains(QStringLiteral("debug=true")));
        QCOMPARE(logRules("warn"), logRules("ERROR"));
        QVERIFY(!logRules(""));
    }
    void monitoringMayHaveAPortOfItsOwn()
    {
        const auto config = load({QStringLiteral("--listen-metrics-urls=http://127.0.0.1:2381")});
        QVERIFY2(config.has_value(), qPrintable(config ? QString() : config.error().text()));
        QCOMPARE(
            config->etcd.listenMetrics,
            QList<Endpoint>({{QStringLiteral("http"), QStringLiteral("127.0.0.1"), 2381}}));
        QCOMPARE(config->etcd.warnings, QStringList());
    }
    void theLogMayHaveADiskOfItsOwn()
    {
        QProcessEnvironment environment;
        environment.insert(QStringLiteral("ETCD_WAL_DIR"), QStringLiteral("/fast/wal"));
        const auto config = load({QStringLiteral("--data-dir=/data")}, environment);
        QCOMPARE(config->paths.wal(), QStringLiteral("/fast/wal"));
        QCOMPARE(config->paths.identity(), QStringLiteral("/data/identity.json"));
        QCOMPARE(
            load({QStringLiteral("--data-dir=/data")})->paths.wal(), QStringLiteral("/data/wal"));
    }
    void flagsThatWentBeforeEtcdTwoChangeNothing()
    {
        const auto config =
            load({QStringLiteral("-snapshot"), QStringLiteral("--peer-election-timeout=200")});
        QVERIFY2(config.has_value(), qPrintable(config ? QString() : config.error().text()));
        QCOMPARE(config->etcd.warnings.size(), 2);
        QCOMPARE(config->electionMs, 1000);
    }
    void theUnitEngineIsOursOrSystemd()
    {
        const auto engine = [](const char *value) {
            return load({QStringLiteral("--unit-engine=") + QLatin1String(value)});
        };
        QCOMPARE(load({})->unitEngine, QString());
        QCOMPARE(engine("unitd")->unitEngine, QString());
        QCOMPARE(engine("systemd")->unitEngine, QStringLiteral("systemd"));
        QCOMPARE(
            engine("/run/systemd/private")->unitEngine, QStringLiteral("/run/systemd/private"));
        QVERIFY(engine("upstart").error().text().contains(QStringLiteral("upstart")));
    }
    void evictionThresholdsAreChecked()
    {
        const auto with = [](const QString &value) { return load({"--eviction-hard=" + value}); };
        QVERIFY(with(load({})->evictionHard));
        QCOMPARE(with("off")->evictionHard, QString());
        for (const char *bad : {"memory.available", "nodefs.available<100%", "pid.available<5"})
            QVERIFY(!with(bad));
    }
    void aBadEtcdFlagIsNamedWithItsValue_data()
    {
        QTest::addColumn<QString>("flag");
        QTest::addColumn<QString>("value");
        QTest::addColumn<QString>("sentence");
        const auto row = [](const char *flag, const char *value, const char *sentence) {
            QTest::newRow(flag) << QString::fromLatin1(flag) << QString::fromLatin1(value)
                                << QString::fromLatin1(sentence);
        };
        row("listen-client-urls", "http://a.example:2379", "expected IP in URL for binding");
        row("listen-peer-urls", "ftp://10.0.0.1:2380", "URL scheme must be http or https");
        row("advertise-client-urls", "http://10.0.0.1", "does not have the form \"host:port\"");
        row("initial-advertise-peer-urls", "http://10.0.0.1:1/x", "must not contain a path");
        row("initial-cluster", "a=http://10.0.0.1", "does not have the form");
        row("initial-cluster", "x", "is not of the form name=URL");
        row("initial-cluster", "a=http://h:1,b=http://h:1", "has duplicate url");
        row("initial-cluster-state", "old", "invalid value \"old\"; expected one of new, existing");
        row("discovery", "nonsense", "is not an HTTP URL");
        row("discovery-fallback", "maybe", "expected one of proxy, exit");
        row("proxy", "yes", "expected one of off, on, readonly");
        row("force-new-cluster", "perhaps", "expected true or false");
        row("cors", "example.org", "is not an HTTP URL");
        row("client-cert-auth", "perhaps", "expected true or false");
        row("proxy-dial-timeout", "soon", "not a number of milliseconds");
        row("heartbeat-interval", "fast", "is not a whole number");
    }
    void aBadEtcdFlagIsNamedWithItsValue()
    {
        QFETCH(QString, flag);
        QFETCH(QString, value);
        QFETCH(QString, sentence);
        const auto config = load({QStringLiteral("--%1=%2").arg(flag, value)});
        QVERIFY(!config.has_value());
        const QString text = config.error().text();
        QVERIFY2(text.startsWith(QStringLiteral("--") + flag), qPrintable(text));
        QVERIFY2(text.contains(sentence), qPrintable(text));
    }
    void etcdsFlagsMustFitTogether()
    {
        QD_PROVES("E29");
        const QString cluster = QStringLiteral("--initial-cluster=a=http://h:1");
        const QString discovery = QStringLiteral("--discovery=http://h:8087/t");
        const QString srv = QStringLiteral("--discovery-srv=example.org");
        for (const QStringList &two :
             {QStringList{cluster, discovery}, {cluster, srv}, {discovery, srv}})
            QCOMPARE(
                load(two).error().text(),
                QStringLiteral("multiple discovery or bootstrap flags are set. Choose one of "
                               "\"initial-cluster\", \"discovery\" or \"discovery-srv\""));
        QVERIFY(load({discovery, QStringLiteral("--initial-cluster-state=existing")})
                    .error()
                    .text()
                    .contains(QStringLiteral("should not be set when joining existing")));
        const QString listen = QStringLiteral("--listen-client-urls=http://10.0.0.1:2379");
        QVERIFY(load({listen}).error().text().contains(QStringLiteral("advertise-client-urls")));
        QVERIFY(load({listen, QStringLiteral("--proxy=on")}).has_value());
        QVERIFY(load({QStringLiteral("--heartbeat-interval=300")})
                    .error()
                    .text()
                    .contains(QStringLiteral("at least as 5 times")));
        QVERIFY(load({QStringLiteral("--listen-peer-urls=http://0.0.0.0:2380")})
                    .error()
                    .text()
                    .contains(QStringLiteral("--address")));
    }
    void aProxyPausesBetweenLooksAtTheMembers()
    {
        const auto interval = [](const char *ms) {
            return load({QStringLiteral("--proxy-refresh-interval"), QString::fromLatin1(ms)})
                ->etcd.proxyRefreshMs;
        };
        QCOMPARE(interval("300"), 300);
        QCOMPARE(interval("0"), 30'000);
    }
    void flagsForTlsMustBeWhole()
    {
        const auto flags = [](std::initializer_list<const char *> words) {
            QStringList out{
                QStringLiteral("--advertise-client-urls=https://10.0.0.1:2379"),
                QStringLiteral("--address=10.0.0.1")};
            for (const char *word : words)
                out.append(QStringLiteral("--") + QString::fromLatin1(word));
            return out;
        };
        const char *const secret = "listen-client-urls=https://10.0.0.1:2379,http://127.0.0.1:2379";
        const char *const plain = "listen-client-urls=http://127.0.0.1:2379";
        const auto complaint = [&flags](std::initializer_list<const char *> words) {
            const auto config = load(flags(words));
            return config ? QString() : config.error().text();
        };
        QCOMPARE(
            complaint({secret}),
            QStringLiteral("TLS key/cert (--cert-file, --key-file) must be provided for client url "
                           "https://10.0.0.1:2379 with HTTPS scheme"));
        QCOMPARE(
            complaint({secret, "cert-file=a.pem"}),
            QStringLiteral("KeyFile and CertFile must both be present[key: , cert: a.pem]"));
        QVERIFY(complaint({secret, "auto-tls", "client-cert-auth"}).contains("--trusted-ca-file"));
        for (const char *flag : {"auto-tls", "trusted-ca-file=c.pem"})
            QVERIFY(complaint({plain, flag}).contains("nothing would be encrypted"));
        // A proxy may need them for the members alone.
        QCOMPARE(complaint({plain, "trusted-ca-file=c.pem", "proxy=on"}), QString());
        const auto whole =
            load(flags({secret, "cert-file=a.pem", "key-file=b.pem", "ca-file=c.pem"}));
        QVERIFY(whole.has_value());
        QCOMPARE(whole->etcd.clientTls.trusted, QStringLiteral("c.pem"));
        QCOMPARE(whole->etcd.warnings.size(), 1); // the plain listener is said
        QVERIFY(whole->etcd.warnings.first().startsWith("http://127.0.0.1:2379 is plain HTTP"));
    }
    void whatChangesNothingIsSaidOnce()
    {
        QProcessEnvironment environment;
        environment.insert(QStringLiteral("ETCD_MAX_WALS"), QStringLiteral("5"));
        const auto config = load(
            {QStringLiteral("--max-wals=3"), QStringLiteral("--enable-pprof"),
             QStringLiteral("--peer-cert-file"), QStringLiteral("x")});
        QVERIFY(config.has_value());
        QCOMPARE(config->etcd.warnings.size(), 3);
        QVERIFY(
            config->etcd.warnings.filter(QStringLiteral("--max-wals is ignored: log")).size() == 1);
        QCOMPARE(load({}, environment)->etcd.warnings.size(), 1);
        QVERIFY(load({}, environment)
                    ->etcd.warnings.first()
                    .startsWith(QStringLiteral("ETCD_MAX_WALS is ignored: ")));
    }
    void anUnknownKeyIsNamedWithFileAndLine()
    {
        const QString file = write("name = \"a\"\n\ncolour = \"red\"\n");
        const auto config = load({QStringLiteral("--config"), file});
        QVERIFY(!config.has_value());
        QVERIFY(
            config.error().text().contains(file + QStringLiteral(":3: unknown key \"colour\"")));
    }
    void aBadValueIsNamedWithItsPlace()
    {
        const auto config = load({QStringLiteral("--etcd-port"), QStringLiteral("99999")});
        QVERIFY(!config.has_value());
        QVERIFY(config.error().text().startsWith(QStringLiteral("--etcd-port: \"99999\"")));
    }
    void metadataMayBeATable()
    {
        const auto config =
            load({QStringLiteral("--config"), write("metadata = { rack = \"b\", slot = 3 }\n")});
        QVERIFY(config.has_value());
        QCOMPARE(config->metadata.value(QStringLiteral("rack")), QStringLiteral("b"));
        QCOMPARE(config->metadata.value(QStringLiteral("slot")), QStringLiteral("3"));
    }
    void brokenTomlIsNamedWithItsLine()
    {
        const QString file = write("name = \n");
        const auto config = load({QStringLiteral("--config"), file});
        QVERIFY(!config.has_value());
        QVERIFY(config.error().text().startsWith(file + QStringLiteral(":1")));
    }
};

QD_TEST_MAIN(TestConfig)
#include "tst_config.moc"
