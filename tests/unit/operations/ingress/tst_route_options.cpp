// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/engine/plan.h"
#include "agent/operations/ingress/engine/traffic.h"
#include "agent/operations/ingress/engine/unconfirmed.h"
#include "shared/formats/kube/restricted_ports.h"
#include "shared/formats/routes/traefik.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::ingress;
using routes::Declaration;

namespace {

Source routeAt(const QString &host, const QString &path, const Declaration &options = {})
{
    Route route{host, path, false, {"shop", "web", "80"}};
    if (!options.isEmpty())
        route.options = options;
    return {host + path, "shop", {}, {route}};
}

const Declaration kOffice{{"allow-list", "10.0.0.0/8"}};

QJsonObject parsed(const QString &json)
{
    return kube::parseJsonObject(json.toUtf8().replace('\'', '"')).value();
}

/// A chart's site. Its Ingress and its load balancer name one port of the pods in different ways.
struct Chart {
    QJsonObject ingress = parsed(
        "{'kind': 'Ingress', 'metadata': {'annotations': {'quarterdeck/auth-secret': 'users'}},"
        " 'spec': {'rules': [{'host': 'a.test', 'http': {'paths': [{'backend': {'service':"
        " {'name': 'web', 'port': {'name': 'www'}}}}]}}]}}");
    QJsonObject routed =
        parsed("{'kind': 'Service', 'metadata': {'name': 'web'}, 'spec': {'selector': {'app': 'a'},"
               " 'ports': [{'name': 'www', 'port': 80, 'targetPort': 'http'}]}}");
    QJsonObject published = parsed(
        "{'kind': 'Service', 'metadata': {'name': 'lb'}, 'spec': {'type': 'LoadBalancer',"
        " 'selector': {'tier': 'web'}, 'ports': [{'port': 81, 'targetPort': 8080, 'nodePort':"
        " 30081}, {'port': 82, 'targetPort': 8080, 'protocol': 'UDP'}, {'port': 2222}]}}");
    QJsonObject workload = parsed(
        "{'kind': 'Deployment', 'spec': {'template': {'metadata': {'labels': {'app': 'a', 'tier':"
        " 'web'}}, 'spec': {'containers': [{'ports': [{'name': 'http', 'containerPort': 8080,"
        " 'hostIP': '127.0.0.1', 'hostPort': 9000}]}]}}}}");

    QList<int> bypasses() const
    {
        QList<int> ports;
        for (const kube::Bypass &each : kube::bypassesIn({ingress, routed, published, workload}))
            ports += each.port;
        return ports;
    }

    Chart &annotate(const QString &key, const QJsonValue &value)
    {
        kube::setEntry(ingress, "metadata.annotations", key, value);
        return *this;
    }
};

} // namespace

class TestRouteOptions : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void mistakesAreRefused()
    {
        const QStringList mistakes{
            "allow-list=",
            "allow-list=10.1",
            "allow-list=010.0.0.1",
            "allow-list=10.0.0.0/33",
            "deny-list=a.test",
            "password=sesame",
            "password=",
            "password=ann:",
            "users=ann:sesame",
            "users=ann:$2y$13$" + QString(53, u'a'),
            "auth-url=",
            "auth-url=http://a/$uri",
            "auth-signin=/in",
            "auth-headers=A",
            "rate-limit=5",
            "rate-limit=5/0s",
            "request-headers=Content-Length: 1",
            "request-headers=A: b\rC: d",
            "strip-prefix=api",
            "body-limit=M",
            "alow-list=10.0.0.1"};
        for (const QString &line : mistakes) {
            const auto read =
                routes::parseOptions({{line.section(u'=', 0, 0), line.section(u'=', 1)}});
            QVERIFY2(!read && !read.error().text().contains("sesame"), qPrintable(line));
        }
    }

    void middlewaresBecomeOptions()
    {
        Declaration options;
        QVERIFY(routes::addMiddleware(
            options, {{"ratelimit.average", "10"}, {"ratelimit.burst", "45"}}));
        QCOMPARE(options.value("rate-limit"), "50/5s");
        QVERIFY(routes::addMiddleware(options, {{"ipallowlist.sourcerange", "10.0.0.1"}}));
        for (const char *key :
             {"ipwhitelist.sourcerange", "ipallowlist.ipstrategy.depth", "digestauth.users",
              "forwardauth.trustforwardheader"})
            QVERIFY2(!routes::addMiddleware(options, {{key, "1"}}), key);
    }

    void anOlderNodeServesNothingOfARestrictedHost()
    {
        const QList<Declaration> choices{{},
                                         {},
                                         {{"rate-limit", "1/s"}},
                                         kOffice,
                                         {{"allow-list", "typo"}},
                                         {{"auth-secret", "missing"}}};
        QRandomGenerator random(1);
        for (int round = 0; round < 200; ++round) {
            QList<Source> sources;
            QSet<QString> restricted;
            for (int i = 0; i < 5; ++i) {
                const QString host = QStringLiteral("h%1.test").arg(random.bounded(3));
                sources << routeAt(
                    host, random.bounded(2) == 0 ? "/" : "/a/", choices[random.bounded(6)]);
                if (sources.last().routes[0].isRestricted())
                    restricted += host;
            }
            const Table table = compile(sources, {}, {}).table;
            const QByteArray stored = encodeTable(table);
            const Table old = kFormat.decode<Table>(stored).value();
            for (const Route &route : old.routes)
                QCOMPARE(route.isClosed(), restricted.contains(route.host));
            QCOMPARE(
                render(decodeTable(stored).value(), {}, {}, "127.0.0.1").value().text,
                render(table, {}, {}, "127.0.0.1").value().text);
        }
    }

    void aStoredOptionOfANewerReleaseClosesItsRoute()
    {
        const auto table = decodeTable(
            R"({"version":1,"routes":[{"host":"a.test","backend":{"ns":"n"}}],"guarded":[{"host":)"
            R"("a.test","backend":{"ns":"n","service":"s","port":"80"},"options":{"new":"1"}}]})");
        QCOMPARE(table.value().routes.size(), 1);
        QVERIFY(render(*table, {}, {}, "127.0.0.1").value().text.contains("deny_status 503\n"));
    }

    void aRestrictionBeyondTheLimitsClosesItsHost()
    {
        QString users;
        for (int i = 0; i < 9; ++i)
            users += QStringLiteral("u%1:$2y$12$").arg(i) + QString(53, u'a') + u'\n';
        const Table table =
            compile({routeAt("a.test", "/"), routeAt("a.test", "/a/", {{"users", users}})}, {}, {})
                .table;
        QVERIFY(table.routes.size() == 1 && table.routes[0].isClosed());
    }

    void aRestrictedUnitHasNoPortForAnOlderLeader()
    {
        const auto rowOf = [](const QString &lines) {
            return compile(
                       {unitSource("a.service", "[X-Ingress]\nHost=a.test\n" + lines, {"10.0.0.1"})
                            .value_or(Source())},
                       {}, {})
                .rows.value(0);
        };
        QCOMPARE(
            rowOf("RestrictedPort=1\nAllowList=10.0.0.1\nAllowList=::1").restrictions,
            QStringList{"from 10.0.0.1/32 ::1/128"});
        for (const char *lines :
             {"Port=1\nAllowList=10.0.0.1", "RestrictedPort=1\nAlowList=10.0.0.1",
              "RestrictedPort=1\nPassword=a:b"})
            QCOMPARE(rowOf(lines).state, IngressRoute::State::Rejected);
    }

    void unusedOptionsCostNothing()
    {
        const Table table = compile({routeAt("a.test", "/"), routeAt("b.test", "/")}, {}, {}).table;
        QVERIFY(!encodeTable(table).contains("options") && !encodeTable(table).contains("guarded"));
        const Configuration plain = render(table, {}, {}, "127.0.0.1").value();
        QCOMPARE(plain.pools.size(), 1);
        QCOMPARE(plain.text.count("lua-load"), 1);
        for (const char *part : {"stick-table", "maxrewrite", "req.plain", "log-separate-errors"})
            QVERIFY2(!plain.text.contains(part), part);
    }

    void aRestrictionCoversOnlyThePortsOfItsBackend()
    {
        QCOMPARE(Chart().bypasses(), QList<int>{81});
        QCOMPARE(Chart().annotate(kube::kOpenPortsAnnotation, "8, 181").bypasses(), QList<int>{81});
        for (const char *kept : {"81", "1, 30081"})
            QVERIFY(Chart().annotate(kube::kOpenPortsAnnotation, kept).bypasses().isEmpty());
        QVERIFY(Chart().annotate("quarterdeck/redirect", "https://b.test").bypasses().isEmpty());

        Chart solver;
        solver.annotate("quarterdeck/auth-secret", QJsonValue::Undefined);
        const QString list = "nginx.ingress.kubernetes.io/whitelist-source-range";
        QVERIFY(solver.annotate(list, "0.0.0.0/0,::/0").bypasses().isEmpty());
        QCOMPARE(solver.annotate(list, "10.0.0.0/8").bypasses(), QList<int>{81});

        Chart elsewhere;
        kube::setAt(elsewhere.published, "metadata.namespace", "other");
        QVERIFY(elsewhere.bypasses().isEmpty());
        kube::setAt(elsewhere.workload, "spec.template.spec.hostNetwork", true);
        QCOMPARE(elsewhere.bypasses(), QList<int>{8080});
    }

    void aNodeMayLackOnlyTheRestrictionsOfHostsThatItHasServed()
    {
        const Table none;
        const Table open = compile({routeAt("a.test", "/")}, {}, {}).table;
        const Table restricted = compile({routeAt("a.test", "/", kOffice)}, {}, {}).table;
        const auto openAfter = [](const QList<Table> &tables) {
            Unconfirmed record;
            for (qsizetype i = 1; i < tables.size(); ++i)
                record.note("node", tables[i - 1], tables[i]);
            return record.openHosts("node", tables.last());
        };
        QCOMPARE(openAfter({open, restricted}), QStringList{"a.test"});
        QCOMPARE(openAfter({open, none, restricted}), QStringList{"a.test"});
        QCOMPARE(openAfter({none, restricted, restricted}), QStringList());
        QCOMPARE(openAfter({restricted, open}), QStringList());
    }

    void latencyIsWeightedByRequests()
    {
        const auto sum = sumTraffic({{"a"}, {"a", 3, 1, 0, 10}, {"a", 1, 0, 1, 50}}).value(0);
        QCOMPARE(sum.requests, 4);
        QCOMPARE(sum.latencyMs, 20);
    }
};

QD_TEST_MAIN(TestRouteOptions)
#include "tst_route_options.moc"
