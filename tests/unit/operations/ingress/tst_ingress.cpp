// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/core/service_endpoints.h"
#include "agent/operations/certificates/lego.h"
#include "agent/operations/ingress/engine/configuration.h"
#include "agent/operations/ingress/engine/holding.h"
#include "agent/operations/ingress/engine/plan.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::ingress;
using namespace qd::certificates;

namespace {

constexpr qint64 kHour = 3'600'000;
constexpr qint64 kDay = 24 * kHour;
constexpr qint64 kNow = 1'800'000'000'000;

Source siteOf(const QString &ns, const QString &host, const QString &path = "/")
{
    return {ns + host + path, ns, {}, {{host, path, false, {ns, "web", "80"}}}, {{"tls", {host}}}};
}

Source unitOf(const QString &name, const QString &options)
{
    return unitSource(name, "[X-Ingress]\r\n" + options, {"10.0.0.1"}).value_or(Source());
}

Issuer acmeIssuer()
{
    return {{"acme", "https://127.0.0.1/dir", "admin@example.test", true}};
}

Demand missingSecret()
{
    return {{kube::Kind::Secret, "shop", "tls"}, {"a.test"}};
}

security::WebCertificate sampleCertificate()
{
    const QDateTime from = QDateTime::fromMSecsSinceEpoch(kNow);
    return security::issueWebCertificate(
               security::Authority::create("test").value(), {"a.test"},
               {from, from.addMSecs(90 * kDay)})
        .value();
}

qint64 nextAttemptMs(
    const Demand &demand, const Issuer &issuer, const Attempts &attempts, qint64 now = kNow)
{
    return assess(demand, issuer, attempts, now).nextAttempt.toMSecsSinceEpoch();
}

} // namespace

class TestIngress : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aSliceOfNamesHasNoEndpoints()
    {
        kube::State state;
        const auto put = [&state](kube::Kind kind, QByteArray fields) {
            fields += ",'metadata':{'namespace':'n','name':'web',"
                      "'labels':{'kubernetes.io/service-name':'web'}}}";
            state.put(kube::makeObject(
                kind, kube::parseJsonObject("{" + fields.replace("'", "\"")).value(), 1));
        };
        put(kube::Kind::Service, "'spec':{'ports':[{'protocol':'TCP','port':80}]}");
        for (const QByteArray &type : QByteArrayList{"IPv4", "FQDN"}) {
            put(kube::Kind::EndpointSlice,
                "'addressType':'" + type +
                    "','ports':[{'port':80}],'endpoints':[{'addresses':['10.1.1.1']}]");
            QCOMPARE(
                kube::readyEndpoints(state, {kube::Kind::Service, "n", "web"}, "80").has_value(),
                type == "IPv4");
        }
    }

    void onlyAPodsOwnNodeKeepsMoreIdleConnections()
    {
        QByteArray json = "{'metadata':{'namespace':'n','name':'web',"
                          "'labels':{'kubernetes.io/service-name':'web'}},"
                          "'spec':{'ports':[{'protocol':'TCP','port':80}]},'ports':[{'port':80}],"
                          "'endpoints':[{'addresses':['10.1.1.1'],'nodeName':'a'},"
                          "{'addresses':['10.1.2.1'],'nodeName':'b'}]}";
        kube::State state;
        for (const kube::Kind kind : {kube::Kind::Service, kube::Kind::EndpointSlice})
            state.put(
                kube::makeObject(kind, kube::parseJsonObject(json.replace("'", "\"")).value(), 1));
        const Table table = compile({siteOf("n", "a.test")}, {}, state).table;
        const Configuration own =
            render(table, {}, state, "127.0.0.1", {}, {.nodeName = "a"}).value();
        for (const QString &text :
             {QString(own.text), serverChanges(own, {}).commands.join(u';')}) {
            QVERIFY(text.contains("10.1.1.1:80 pool-max-conn 48 "));
            QVERIFY(text.contains("10.1.2.1:80 pool-max-conn 32 "));
        }
    }

    void aHoldEndsWhenItsTimeIsUp()
    {
        Table table;
        Backend &backend = table.routes.emplaceBack().backend;
        backend = {"n", "web", "80"};
        Holds holds;
        holds.observe(table, {}, kNow);
        holds.observe(table, {}, kNow + 700);
        QCOMPARE(holds.remainingMs(kNow + 700), kHoldMs - 700);
        QVERIFY(!holds.expire(kNow + kHoldMs - 1) && holds.includes(backend));
        QVERIFY(holds.expire(kNow + kHoldMs) && !holds.includes(backend));
        QCOMPARE(holds.remainingMs(kNow + kHoldMs), kHoldMs);
    }

    void aRouteWithoutACertificatePointsToTheIssuer()
    {
        Plan plan;
        plan.rows.emplaceBack().tlsSecret = missingSecret().id();
        plan.rows[0].state = IngressRoute::State::Degraded;
        attachCertificates(plan, {missingSecret()}, kNow);
        QVERIFY(plan.rows[0].message.contains("qdctl certificate issuer"));
    }

    void aDetourLeadsToOneSiteAndNeverToANodesOwnServices()
    {
        const auto plan = [](const QByteArray &ip, const QByteArray &via, const QString &self) {
            kube::State state;
            QByteArray json = "{'metadata':{'namespace':'n','name':'web','labels':{'kubernetes.io/"
                              "service-name':'web'},"
                              "'annotations':{'quarterdeck/via':'" +
                              via +
                              "'}},'spec':{'ports':[{'protocol':'TCP','port':80}]},"
                              "'ports':[{'port':80}],'endpoints':[{'addresses':['" +
                              ip + "']}]}";
            for (const kube::Kind kind : {kube::Kind::Service, kube::Kind::EndpointSlice})
                state.put(kube::makeObject(
                    kind, kube::parseJsonObject(json.replace("'", "\"")).value(), 1));
            const QList<api::MeshMember> members{
                {.name = "a",
                 .address = "10.209.0.2",
                 .local = {"10.1.0.2/24", "10.2.0.2/24"},
                 .site = "a"},
                {.name = "b", .address = "10.209.0.3", .local = {"10.1.0.2/24"}, .site = "b"}};
            return planDetours(state, members, self);
        };
        const auto gateways = [&plan](const QByteArray &ip, const QByteArray &via) {
            return plan(ip, via, "10.209.0.1")
                .gateways.at({{kube::Kind::Service, "n", "web"}, ip + ":80"});
        };
        QCOMPARE(gateways("10.2.0.5", "").value(), QStringList{"10.209.0.2"});
        QCOMPARE(gateways("10.1.0.5", "b").value(), QStringList{"10.209.0.3"});
        QVERIFY(!gateways("10.1.0.5", ""));
        QVERIFY(!gateways("10.1.0.5", "gone"));
        QVERIFY(plan("10.3.0.5", "", "10.209.0.1").gateways.empty());
        QCOMPARE(plan("10.3.0.5", "a", "10.209.0.2").relayed, QSet<QString>{"10.3.0.5:80"});
        for (const char *ip :
             {"127.0.0.1", "127.9.9.9", "169.254.1.1", "0.0.0.0", "224.0.0.1", "::1", "localhost"})
            QVERIFY2(plan(ip, "a", "10.209.0.2").relayed.isEmpty(), ip);
    }

    void aHostStaysWithItsNamespace()
    {
        const QStringList hosts{"a.x.test", "b.x.test", "*.x.test", "y.test", "*"};
        QRandomGenerator random(1);
        Owners owners;
        QList<Source> sources;
        for (int round = 0; round < 500; ++round) {
            if (sources.size() > 6)
                sources.removeAt(random.bounded(7));
            sources.prepend(siteOf(QString::number(random.bounded(3)), hosts[random.bounded(5)]));
            const Plan plan = compile(sources, owners, {});
            const auto &before = owners.namespaces;
            const auto &after = plan.owners.namespaces;
            for (const Source &source : sources) {
                const QString host = source.routes[0].host;
                const QString wildcard = before.value(wildcardOf(host));
                if (before.value(host) == source.ns)
                    QCOMPARE(after.value(host), source.ns);
                else if (
                    !wildcard.isEmpty() && after.value(wildcardOf(host)) == wildcard &&
                    wildcard != source.ns)
                    QVERIFY(after.value(host) != source.ns);
            }
            for (const Route &route : plan.table.routes) {
                QCOMPARE(route.backend.ns, after.value(route.host));
                QCOMPARE(plan.secrets.value(route.host), route.backend.ns + "/tls");
            }
            QCOMPARE(compile(sources, plan.owners, {}).owners.namespaces, after);
            owners = plan.owners;
        }
    }

    void textNeverBecomesConfiguration()
    {
        const QStringList pieces{"mark", "mark", "/", "\n", " ", "#", "\"", "%[", "$", "@ID@", "é"};
        QRandomGenerator random(2);
        const auto text = [&](QString start) {
            for (int count = random.bounded(4); count > 0; --count)
                start += pieces[random.bounded(int(pieces.size()))];
            return start;
        };
        int served = 0;
        for (int round = 0; round < 500; ++round) {
            Source source = siteOf("other", text("mark"), text("/mark"));
            source.routes[0].backend.redirect = text("https://mark");
            const Plan plan = compile({source, siteOf("shop", "a.test")}, {}, {});
            const auto result = render(plan.table, {}, {}, "127.0.0.1");
            QVERIFY(result && !result->text.contains("mark"));
            QCOMPARE(plan.table.routes.last().host, "a.test");
            for (const QByteArray &file : result->files) {
                if (file != holdScript().toUtf8() && file != maintenancePage().toUtf8())
                    QCOMPARE(file.count(' '), file.count('\n'));
            }
            served += plan.rows[0].state == IngressRoute::State::Active;
        }
        QVERIFY(served > 20);
    }

    void oneNamespaceCannotFillTheTable()
    {
        QList<Source> sources;
        for (int i = 0; i < 800; ++i)
            sources << siteOf("big", "big.test", u'/' + QString(1000, u'x') + QString::number(i));
        const Plan plan = compile(sources << siteOf("shop", "a.test"), {}, {});
        QVERIFY(plan.rows[799].message.contains("too many routes"));
        QCOMPARE(plan.table.routes.last().host, "a.test");
        QVERIFY(ingress::kFormat.encode(plan.table).size() < 300 << 10);
    }

    void severalNamespacesExhaustOnlyTheirOwnShares()
    {
        const QString padding = QString(QString(55, u'a') + u'.').repeated(4);
        QList<Source> sources;
        for (int i = 0; i < 600; ++i)
            sources << siteOf("large", QStringLiteral("h%1.large.test").arg(i));
        Plan plan = compile(sources, {}, {});
        QVERIFY(plan.fullNamespaces.isEmpty());
        for (int round = 0; round < 8; ++round) {
            const QString ns = QStringLiteral("n%1").arg(round);
            sources << siteOf(ns, ns + ".test") << siteOf(ns, "h599.large.test");
            for (int i = 0; i < 400; ++i)
                sources << siteOf(ns, QStringLiteral("h%1.").arg(i) + padding + ns);
            plan = compile(sources + QList{siteOf("shop", "a.test")}, plan.owners, {});
            QCOMPARE(plan.table.routes.last().host, "a.test");
            QCOMPARE(plan.secrets.value("a.test"), "shop/tls");
            QVERIFY(
                std::ranges::count(plan.table.routes, QString(ns + ".test"), &Route::host) == 1);
            QVERIFY(plan.fullNamespaces.contains(ns));
            QCOMPARE(plan.owners.namespaces.value("h599.large.test"), "large");
            plan.table.challengeHosts = plan.secrets.keys();
            for (const QString &host : std::as_const(plan.table.challengeHosts))
                plan.table.certificates.insert(host, digestOf({}));
            QVERIFY(ingress::kFormat.encode(plan.table).size() < 768 << 10);
            QVERIFY(ingress::kFormat.encode(plan.owners).size() < 768 << 10);
        }
        QVERIFY(plan.fullNamespaces.contains("large"));
    }

    void noWildcardIsIssuedOverAnotherNamespace()
    {
        Issuer dns = acmeIssuer();
        dns.settings.dnsProvider = "exec";
        for (const Issuer &issuer : {dns, Issuer{{"cluster"}}}) {
            for (const QString &ns : QStringList{"shop", "dev"}) {
                const Plan plan =
                    compile({siteOf(ns, "a.x.test"), siteOf("dev", "*.x.test")}, {}, {});
                const TlsCertificate row = assess(plan.demands.value("dev/tls"), issuer, {}, kNow);
                QCOMPARE(row.nextAttempt.isValid(), ns == u"dev");
                QCOMPARE(row.message.contains("would cover a.x.test"), ns == u"shop");
            }
        }
    }

    void aWildcardNeverServesAnotherNamespace()
    {
        QList<Source> sources{siteOf("shop", "z.x.test"), siteOf("dev", "*.x.test")};
        for (int i = 0; i < 300; ++i)
            sources << siteOf("dev", QStringLiteral("h%1.x.test").arg(i));
        Table table = compile(sources, {}, {}).table;
        for (const Route &route : std::as_const(table.routes))
            table.certificates.insert(route.host, route.host == u"*.x.test" ? "wild" : "own");
        const auto result = render(table, {{"wild", "pem"}}, {}, "127.0.0.1");
        QVERIFY(result && result->files.values().join().contains(" !z.x.test"));
    }

    void namespacesTakeTurnsAtTheIssuer()
    {
        QList<Demand> due;
        for (const char *ns : {"a", "a", "a", "b", "c", "c"})
            due << Demand{{kube::Kind::Secret, ns, "tls"}};
        QString order;
        while (!due.isEmpty()) {
            takeTurns(due, order.right(1));
            order += due.takeFirst().key.ns;
        }
        QCOMPARE(order, "abcaca");
    }

    void unitsShareARouteAndChangeWithoutAReload()
    {
        const auto configure = [](const QStringList &instances) {
            QList<Source> sources;
            for (const QString &each : instances)
                sources << unitOf("a@" + each + ".service", "Host=a.test\r\nPort=%i\r\n");
            return render(compile(sources, {}, {}).table, {}, {}, "127.0.0.1").value();
        };
        const Configuration next = configure({"bad", "2", "3"});
        QCOMPARE(next.id, configure({"1"}).id);
        const QString name = next.pools.firstKey();
        const QString dump = "1\n9 %1 1 10.0.0.1:1 ip 2 0 1\n9 %1 2 10.0.0.1:2 ip 0 1 1\n";
        QCOMPARE(
            serverChanges(next, dump.arg(name)).commands.join(u';').remove(name + u'/'),
            "enable server 10.0.0.1:2;add server 10.0.0.1:3 10.0.0.1:3 pool-max-conn 32 "
            "pool-purge-delay 5s;enable server 10.0.0.1:3;disable server 10.0.0.1:1");
        QVERIFY(compile({unitOf("a.service", "Port=1")}, {}, {}).rows[0].message.contains("host"));
    }

    void anHttp2BackendUsesItsSpareServersAndThenReloads()
    {
        Configuration desired;
        desired.pools["b"] = {{"10.0.0.1:80", "10.0.0.2:80"}, " proto h2"};
        const auto row = [](int number, const char *ip, int port, int state) {
            return QStringLiteral("9 b %1 spare%1 %2 0 %3 1 1 1 1 0 0 8 0 0 0 - %4 - 0\n")
                .arg(number)
                .arg(ip)
                .arg(state)
                .arg(port);
        };
        const QString dump =
            row(1, "10.0.0.9", 80, 4) + row(2, "10.0.0.1", 80, 4) + row(3, "127.0.0.1", 1, 5);
        const ServerChanges changes = serverChanges(desired, dump + row(4, "127.0.0.1", 1, 5));
        QCOMPARE(
            changes.commands.join(u';'),
            "set server b/spare3 addr 10.0.0.2 port 80;enable server b/spare3;"
            "disable server b/spare1");
        QVERIFY(!changes.needsReload);
        QVERIFY(serverChanges(desired, dump).needsReload);
    }

    void storedRecordsKeepTheirFormat()
    {
        const QByteArray stored =
            R"({"address":"lan","enabled":true,"httpPort":80,"httpsPort":8443,)"
            R"("nodes":["a"],"version":1})";
        QCOMPARE(
            ingress::kFormat.encode(ingress::kFormat.decode<Settings>(stored).value()), stored);
        QVERIFY(!ingress::kFormat.decode<Settings>(R"({"version":2})"));
        QVERIFY(!ingress::kFormat.decode<Table>(R"({"version":1,"routes":3})"));
    }

    void onlyItsOwnSecretIsRenewed()
    {
        const Issuer issuer = acmeIssuer();
        Demand demand = missingSecret();
        demand.secret = kube::makeObject(
            kube::Kind::Secret, issuedSecret(demand, issuer, sampleCertificate()), 1);
        demand.certificate = readSecret(demand.secret->json);
        QCOMPARE(nextAttemptMs(demand, issuer, {}), kNow + 60 * kDay);
        QCOMPARE(nextAttemptMs(demand, {{"cluster"}}, {}), kNow);
        demand.key.ns = "copy";
        const TlsCertificate row = assess(demand, issuer, {}, kNow + 80 * kDay);
        QCOMPARE(row.state, TlsCertificate::State::Expiring);
        QVERIFY(!row.nextAttempt.isValid());
    }

    void attemptsStayWithinTheRateLimits()
    {
        QRandomGenerator random(3);
        Attempts attempts;
        QList<qint64> failed, issued;
        qint64 now = kNow;
        for (int round = 0; round < 500; ++round) {
            now = nextAttemptMs(missingSecret(), acmeIssuer(), attempts, now);
            noteStart(attempts, acmeIssuer(), now);
            if (random.bounded(4) == 0) {
                noteAcmeCertificate(attempts, now);
                noteResult(attempts, {}, now);
                issued.prepend(now);
                failed.clear();
            } else { // the leader has died
                failed.prepend(now);
            }
            QVERIFY(now - failed.value(4) > kHour && now - issued.value(5) >= 7 * kDay);
            attempts =
                certificates::kFormat.decode<Attempts>(certificates::kFormat.encode(attempts))
                    .value();
        }
    }

    void aClockThatWasAheadDoesNotProlongTheBackoff()
    {
        Attempts attempts;
        noteStart(attempts, acmeIssuer(), kNow + 10 * kDay);
        QCOMPARE(nextAttemptMs(missingSecret(), acmeIssuer(), attempts), kNow);
        noteStart(attempts, acmeIssuer(), kNow + 60'000);
        QCOMPARE(nextAttemptMs(missingSecret(), acmeIssuer(), attempts), attempts.notBeforeMs);
    }

    void aRateLimitOutlastsNewSettings()
    {
        Issuer issuer = acmeIssuer();
        Attempts attempts;
        noteStart(attempts, issuer, kNow);
        issuer.settings.email = "other@example.test";
        QCOMPARE(nextAttemptMs(missingSecret(), issuer, attempts), kNow);
        const QByteArray log = "2027/01/15 08:00:00 Could not obtain "
                               "certificates:\n\turn:ietf:params:acme:error:rateLimited :: retry "
                               "after 2027-01-16 08:00:00 UTC\n";
        noteResult(attempts, fail(code::io, legoFailure(log, {})), kNow);
        QCOMPARE(nextAttemptMs(missingSecret(), issuer, attempts), kNow + kDay);
    }

    void onlyTheCasOwnStatusChangesTheBackoff()
    {
        const QByteArray limited = " :: POST :: url :: urn:ietf:params:acme:error:rateLimited :: x";
        const QList<std::pair<QByteArray, qint64>> delays{
            {"acme: error: 503" + limited, 5'000},
            {"acme: error: 0" + limited, 5'000},
            {"acme: error: 503" + limited + " (retry after 2027-01-15T09:00:00Z)", kHour},
            {"acme: error: 429" + limited, 3 * kHour},
            {"acme: error: 429" + limited + " (retry after 2027-01-15T08:00:30Z)", 30'000},
            {"acme: error: 403 :: unauthorized :: the site sent 503 :: x", 300'000},
            {"{}\n{\"level\":\"ERROR\",\"error\":\"6 attempt(s): unexpected HTTP status 503\"}\n",
             5'000}};
        for (const auto &[log, delay] : delays) {
            Attempts attempts;
            noteStart(attempts, acmeIssuer(), kNow);
            noteResult(attempts, fail(code::io, legoFailure(log, {})), kNow);
            QVERIFY(!attempts.error.contains(u'{'));
            QCOMPARE(nextAttemptMs(missingSecret(), acmeIssuer(), attempts), kNow + delay);
        }
    }

    void newerOptionsLeaveValuesThatAnOlderNodeAccepts()
    {
        const Source unit =
            unitOf("a.service", "Host=a.test\nPort=1\nTimeout=7d\nBackendProtocol=GRPCS\n");
        const Table table = compile({unit}, {}, {}).table;
        QCOMPARE(table.routes[0].backend.timeoutSeconds, 86'400);
        QCOMPARE(table.routes[0].backend.protocol, "https");
        const auto stored = ingress::kFormat.decode<Table>(ingress::kFormat.encode(table));
        const QByteArray text = render(stored.value(), {}, {}, "127.0.0.1").value().text;
        for (const char *part :
             {"timeout server 604800s", "timeout tunnel 604800s", "none alpn h2"})
            QVERIFY2(text.contains(part), part);
    }

    void certificatesAreReadStrictly()
    {
        using security::readWebCertificate;
        const security::WebCertificate good = sampleCertificate();
        const QByteArray windows = "\xef\xbb\xbf" + QByteArray(good.chain).replace("\n", "\r\n");
        QCOMPARE(readWebCertificate(windows + "text", good.key).value().chain, good.chain);
        QVERIFY(!readWebCertificate(good.chain + good.chain.left(99), good.key));
        QVERIFY(!readWebCertificate(good.chain, sampleCertificate().key));
        QVERIFY(!readWebCertificate(good.chain.repeated(200), good.key));
        QVERIFY(!readWebCertificate({}, {}));
    }
};

QD_TEST_MAIN(TestIngress)
#include "tst_ingress.moc"
