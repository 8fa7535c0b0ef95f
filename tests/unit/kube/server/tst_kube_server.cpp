// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/node_name.h"
#include "agent/kube/server/engine/options.h"
#include "agent/kube/server/engine/table.h"
#include "agent/kube/server/engine/token.h"
#include "agent/kube/server/engine/view.h"
#include "shared/formats/kube/status.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTest>

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::server;

namespace {

using http::Method;

/// From JSON with single quotes.
QJsonObject json(QByteArray text)
{
    return parseJsonObject(text.replace('\'', '"')).value();
}

Result<Route> routeOf(Method method, const QByteArray &path, bool watch = false)
{
    return splitPath(path).and_then(
        [&](const QStringList &segments) { return parseRoute(method, segments, watch); });
}

QString describeRoute(Method method, const QByteArray &path, bool watch = false)
{
    const auto route = routeOf(method, path, watch);
    if (!route)
        return QString::number(httpCodeOf(route.error()));
    return QStringList{verbName(route->verb), route->resource->name(), route->ns, route->name}.join(
        u'|');
}

http::Form formOf(const QByteArray &query)
{
    http::Form form;
    std::ignore = form.add(query);
    return form;
}

template <class T>
int statusOf(const Result<T> &result)
{
    return result ? 200 : httpCodeOf(result.error());
}

QString cellsOf(Kind kind, const QByteArray &text)
{
    const qint64 now = parseTime("2026-01-01T00:10:00Z").value_or(0);
    QJsonObject object = json(text);
    setAt(object, "metadata.name", "x");
    setAt(object, "metadata.creationTimestamp", "2026-01-01T00:00:00Z");
    QStringList cells;
    for (const auto &cell : tableCells(*makeObject(kind, object, 1), now))
        cells.append(cell.toVariant().toString());
    return cells.join(u'|');
}

} // namespace

class KubeServerTest : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void routes()
    {
        const QByteArray pods = "/api/v1/namespaces/a/pods";
        QCOMPARE(describeRoute(Method::Get, "/api/v1/pods"), "list|pods||");
        QCOMPARE(describeRoute(Method::Get, pods + '/', true), "watch|pods|a|");
        QCOMPARE(describeRoute(Method::Get, "/api/v1/watch/namespaces/a/pods/b"), "watch|pods|a|b");
        QCOMPARE(describeRoute(Method::Post, pods + "/b/exec"), "create|pods/exec|a|b");
        QCOMPARE(describeRoute(Method::Delete, pods), "deletecollection|pods|a|");
        QCOMPARE(describeRoute(Method::Get, "/api/v1/namespaces/pods"), "get|namespaces||pods");
        QCOMPARE(
            describeRoute(Method::Put, "/api/v1/namespaces/a/finalize"),
            "update|namespaces/finalize||a");
        QCOMPARE(
            describeRoute(Method::Patch, "/apis/apps/v1/namespaces/a/deployments/b/scale"),
            "patch|deployments/scale|a|b");
        for (const char *const path :
             {"/api/v1/pods/b", "/api/v2/pods", "/api/v1/deployments", "/api/v1/namespaces/a/nodes",
              "/api/v1/watch", "/api/v1/namespaces/a/pods/b/log/c"})
            QCOMPARE(describeRoute(Method::Get, path), "404");
        QCOMPARE(describeRoute(Method::Delete, "/api/v1/pods"), "405");
        QCOMPARE(describeRoute(Method::Delete, "/api/v1/namespaces"), "405");
        QCOMPARE(describeRoute(Method::Delete, "/api/v1/watch/namespaces/a/pods/b"), "405");
        QCOMPARE(describeRoute(Method::Post, pods + "/b"), "405");
        for (const char *const name : {"/..", "/%2e%2e", "/a%2Fb", "/%25", "/%00", "/%z"})
            QCOMPARE(describeRoute(Method::Get, pods + name), "400");
    }

    void readOptions()
    {
        const Route list = routeOf(Method::Get, "/api/v1/pods").value();
        const Route watch = routeOf(Method::Get, "/api/v1/pods", true).value();
        QVERIFY(!parseReadOptions(list, formOf("resourceVersion="))->resourceVersion);
        QCOMPARE(parseReadOptions(list, formOf("resourceVersion=7")).value().resourceVersion, 7U);
        for (const char *const query :
             {"limit=x", "resourceVersion=-1", "continue=zz", "fieldSelector=a"})
            QCOMPARE(statusOf(parseReadOptions(list, formOf(query))), 400);
        const auto initial = formOf("sendInitialEvents=true&resourceVersionMatch=NotOlderThan");
        QCOMPARE(statusOf(parseReadOptions(watch, initial)), 200);
        QCOMPARE(statusOf(parseReadOptions(list, initial)), 422);
        QCOMPARE(statusOf(parseReadOptions(watch, formOf("sendInitialEvents=true"))), 422);
        QCOMPARE(statusOf(parseReadOptions(list, formOf("resourceVersionMatch=Exact"))), 422);
    }

    void aMalformedGuardIsNotIgnored()
    {
        for (const char *const body :
             {"{'dryRun':'All'}", "{'dryRun':['all']}", "{'preconditions':'x'}",
              "{'preconditions':{'uid':1}}", "{'preconditions':{'resourceVersion':'x'}}",
              "{'propagationPolicy':'orphan'}", "{'gracePeriodSeconds':'9'}"})
            QVERIFY2(!parseDeleteOptions({}, json(body)), body);
        const auto options =
            parseDeleteOptions(formOf("orphanDependents=true&gracePeriodSeconds=-5"), {});
        QCOMPARE(options.value().propagation, DeleteOptions::Propagation::Orphan);
        QCOMPARE(options.value().gracePeriodSeconds, 1);
    }

    void fieldSelectors()
    {
        const ApiResource &pods = *routeOf(Method::Get, "/api/v1/pods")->resource;
        const ObjectPtr pod = makeObject(
            Kind::Pod, json("{'metadata':{'name':'a,b=c'},'status':{'phase':'Running'}}"), 1);
        const auto matches = [&](const QString &text) {
            return Filter{Kind::Pod, {}, {}, parseFieldSelector(pods, text).value()}.matches(*pod);
        };
        QVERIFY(matches(R"(metadata.name==a\,b\=c,status.phase!=Failed)"));
        QVERIFY(matches("spec.nodeName=,spec.hostNetwork=false"));
        QVERIFY(!matches("status.phase=Running,spec.nodeName!="));
        for (const char *const text :
             {"spec.type=x", "metadata.name=a=b", "metadata.name=\\", "=x"})
            QVERIFY2(!parseFieldSelector(pods, text), text);
    }

    /// Whatever changes between the pages, they add up to the state at the first one. Applying the
    /// watch events from there gives the current state.
    void listThenWatch()
    {
        QRandomGenerator random(1);
        State state;
        std::deque<Change> history;
        quint64 revision = 0;
        const auto change = [&] {
            QJsonObject object;
            setAt(object, "metadata.namespace", QString::number(random.bounded(3)));
            setAt(object, "metadata.name", QString::number(random.bounded(12)));
            setAt(object, "metadata.labels.on", QString::number(random.bounded(3)));
            const Kind kind = random.bounded(4) == 0 ? Kind::Secret : Kind::ConfigMap;
            const ObjectPtr next = makeObject(kind, object, ++revision);
            if (state.find(next->key) && random.bounded(2) == 0)
                history.push_back({revision, state.remove(next->key), nullptr});
            else
                history.push_back({revision, state.put(next), next});
        };
        for (int round = 0; round < 200; ++round) {
            change();
            const Filter filter{
                Kind::ConfigMap, round % 2 == 0 ? "1" : "", Selector::parse("on!=0").value()};
            const auto matching = [&] {
                State::Objects objects = state.all(filter.kind);
                std::erase_if(
                    objects, [&](const auto &entry) { return !filter.matches(*entry.second); });
                return objects;
            };
            const State::Objects expected = matching();
            const quint64 listedAt = revision;
            State::Objects listed;
            for (std::optional from = Continuation{listedAt}; from;) {
                const Continuation token = Continuation::decode(from->encode().toLatin1()).value();
                const Page page = selectPage(state, history, filter, token, 1 + random.bounded(4));
                for (const ObjectPtr &object : page.objects)
                    QVERIFY(listed.emplace(object->key, object).second);
                from = page.next;
                change();
                change();
            }
            QVERIFY(listed == expected);
            for (auto each = changesAfter(history, listedAt); each != history.cend(); ++each) {
                const auto event = watchEventOf(filter, *each);
                if (!event)
                    continue;
                QCOMPARE(event->object->resourceVersion, each->revision);
                QCOMPARE(listed.erase(event->object->key) == 0, qstrcmp(event->type, "ADDED") == 0);
                if (qstrcmp(event->type, "DELETED") != 0)
                    listed.emplace(event->object->key, event->object);
            }
            QVERIFY(listed == matching());
        }
    }

    void aListExpiresFiveMinutesAfterTheNextChange()
    {
        QCOMPARE(oldestUnexpiredRevision({}, 900'000), 0U);
        const std::deque<Change> history{
            {.revision = 7, .recordedMs = 1'000},
            {.revision = 9, .recordedMs = 1'000},
            {.revision = 12, .recordedMs = 60'000}};
        QCOMPARE(oldestUnexpiredRevision(history, 300'999), 0U);
        QCOMPARE(oldestUnexpiredRevision(history, 301'000), 9U);
        QCOMPARE(oldestUnexpiredRevision(history, 359'999), 9U);
        // The current state never expires.
        QCOMPARE(oldestUnexpiredRevision(history, 86'400'000), 12U);
    }

    void tables()
    {
        for (const Resource &resource : resources())
            QCOMPARE(
                cellsOf(resource.kind, "{}").count(u'|') + 1, tableColumns(resource.kind).size());
        QCOMPARE(
            cellsOf(
                Kind::Node,
                "{'metadata':{'labels':{'node-role.kubernetes.io/edge':''}},"
                "'spec':{'unschedulable':true},'status':{'conditions':[{'type':'Ready',"
                "'status':'Unknown'}],'addresses':[{'type':'InternalIP','address':'10.0.0.1'}]}}"),
            "x|NotReady,SchedulingDisabled|edge|10m||10.0.0.1|<none>|<unknown>|<unknown>|<"
            "unknown>");
        QCOMPARE(
            cellsOf(
                Kind::Service,
                "{'spec':{'type':'LoadBalancer','clusterIP':'10.100.1.1',"
                "'selector':{'a':'b'},'ports':[{'port':80,'nodePort':30001,'protocol':'TCP'}]}}"),
            "x|LoadBalancer|10.100.1.1|<pending>|80:30001/TCP|10m|a=b");
        QCOMPARE(
            cellsOf(
                Kind::Endpoints, "{'subsets':[{'addresses':[{'ip':'a'},{'ip':'b'}],'ports':[{'port'"
                                 ":1},{'port':2}]}]}"),
            "x|a:1,b:1,a:2 + 1 more...|10m");
        QCOMPARE(
            cellsOf(
                Kind::Job,
                "{'spec':{'parallelism':2},'status':{'succeeded':1,"
                "'startTime':'2026-01-01T00:00:00Z','completionTime':'2026-01-01T00:00:07Z',"
                "'conditions':[{'type':'Complete','status':'True'}]}}"),
            "x|Complete|1/1 of 2|7s|10m|||<none>");
    }

    void negotiation()
    {
        const ApiResource &pods = *routeOf(Method::Get, "/api/v1/pods")->resource;
        const Page page{
            {makeObject(Kind::Pod, json("{'kind':'Pod','metadata':{'name':'a'}}"), 1)}, {}};
        const auto listOf = [&](const QByteArray &accept, const QString &include = {}) {
            return parseJsonObject(View::negotiate(pods, accept, include).value().list(page, 1, 0))
                .value();
        };
        const QByteArray table = "application/json;as=Table;v=v1beta1;g=meta.k8s.io";
        QCOMPARE(stringAt(listOf("application/vnd.kubernetes.protobuf, */*"), "kind"), "PodList");
        QCOMPARE(
            stringAt(listOf("application/json;as=Table;v=v9;g=meta.k8s.io,*/*"), "kind"),
            "PodList");
        QCOMPARE(stringAt(listOf(table), "apiVersion"), "meta.k8s.io/v1beta1");
        QCOMPARE(
            stringAt(objectsAt(listOf(table, "Object"), "rows").value(0), "object.kind"), "Pod");
        QCOMPARE(statusOf(View::negotiate(pods, "application/vnd.kubernetes.protobuf", {})), 406);
    }

    void aWarningCannotAddAHeader()
    {
        QCOMPARE(warningFields({"a\"\r\nX: \\"}), "Warning: 299 - \"a\\\"  X: \\\\\"\r\n");
        QCOMPARE(warningFields(QStringList(1000, "a")).count('\n'), kMaxWarnings + 1);
    }

    void tokens()
    {
        const TokenKeys keys = tokenKeysOf("key").value();
        const QByteArray token =
            signToken({"a", "b", "uid", {kApiAudience}, 10, 20}, tokenKeysOf("key").value())
                .value();
        QCOMPARE(verifyToken(token, keys, 19).value().userName(), "system:serviceaccount:a:b");
        QCOMPARE(statusOf(verifyToken(token, keys, 20)), 401);
        QCOMPARE(statusOf(verifyToken(token, tokenKeysOf("other").value(), 19)), 401);
        for (qsizetype at = 0; at < token.size(); ++at) {
            QByteArray changed = token;
            changed[at] = char(token[at] ^ 1);
            QVERIFY(!verifyToken(changed, keys, 19) && !verifyToken(token.left(at), keys, 19));
        }
    }

    void nodeNames()
    {
        QCOMPARE(nodeNameOf("Web_1.Example.org.", "1", {"web-2"}), "web-1.example.org");
        QVERIFY(nodeNameOf("Web", "1", {"web"}) != nodeNameOf("web", "2", {"Web"}));
        QRandomGenerator random(1);
        const QString alphabet = "aZ9-._ é\n";
        for (int round = 0; round < 1000; ++round) {
            QString member;
            for (int length = random.bounded(round % 2 == 0 ? 5 : 120); length > 0; --length)
                member += alphabet[random.bounded(int(alphabet.size()))];
            const QString name = nodeNameOf(member, "1", QStringList(round % 3, member));
            QVERIFY2(isDnsSubdomain(name) && isLabelValue(name), qPrintable(name));
        }
    }
};

QD_TEST_MAIN(KubeServerTest)
#include "tst_kube_server.moc"
