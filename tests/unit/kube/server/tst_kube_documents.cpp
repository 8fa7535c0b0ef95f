// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/openapi_v2.h"
#include "agent/kube/server/engine/discovery.h"
#include "agent/kube/server/engine/duplicate_fields.h"
#include "agent/kube/server/engine/kubelet_access.h"
#include "agent/kube/server/engine/link_rewriter.h"
#include "agent/kube/stats/engine/pages.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QRegularExpression>
#include <QTest>

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::server;

namespace {

/// From JSON with single quotes.
QJsonObject json(QByteArray text)
{
    return parseJsonObject(text.replace('\'', '"')).value();
}

/// Adds to `expected` a message for each key that it repeats.
QByteArray
randomObject(QRandomGenerator &random, const QString &path, int depth, QStringList &expected)
{
    QByteArrayList members;
    QByteArray seen;
    for (int count = random.bounded(4); count > 0; --count) {
        const char key = char('a' + random.bounded(4));
        const QString own = path + QLatin1Char(key);
        if (seen.contains(key))
            expected.append("duplicate field \"" + own + '"');
        seen += key;
        QByteArray value = "\"{[\\\"a\\\":,\\\\\"";
        if (depth > 0 && random.bounded(2) == 0)
            value = "[\"a\", " + randomObject(random, own + "[1].", depth - 1, expected) + ']';
        const QByteArray name(1, key);
        members.append(
            '"' + (random.bounded(2) == 0 ? name : "\\u00" + name.toHex()) + "\" :" + value);
    }
    return '{' + members.join(',') + '}';
}

} // namespace

class KubeDocumentsTest : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void openApiIsCompleteAndResolves()
    {
        const State state;
        for (const QString &root :
             objectAt(openApiRoots(state), "paths").keys() + QStringList("")) {
            const bool isV2 = root.isEmpty();
            const auto served = openApiSource(state, root).resources;
            const QString text = QString::fromUtf8(schema::encodeOpenApi(
                served, isV2 ? schema::OpenApiFormat::V2Json : schema::OpenApiFormat::V3Json));
            const QJsonObject schemas = objectAt(
                parseJsonObject(text.toUtf8()).value(),
                isV2 ? "definitions" : "components.schemas");
            for (const auto &match : QRegularExpression("#/[a-z/]+/([^\"]+)").globalMatch(text))
                QVERIFY2(
                    !schemas[match.captured(1)].toObject().isEmpty(), qPrintable(match.captured()));
            QStringList kinds;
            for (const QJsonValue each : schemas) {
                for (const QJsonObject &gvk :
                     objectsAt(each.toObject(), "x-kubernetes-group-version-kind"))
                    kinds << (stringAt(gvk, "group") + u' ' + stringAt(gvk, "version"))
                                     .trimmed()
                                     .replace(u' ', u'/') +
                                 stringAt(gvk, "kind");
            }
            for (const schema::Published &each : served)
                QVERIFY2(
                    each.kind.endsWith(u"Options") ||
                        kinds.count(each.kindVersion + each.kind) == 1,
                    qPrintable(each.kind));
            if (isV2 || root == "api/v1") {
                const QJsonObject ports = objectAt(
                    schemas["io.k8s.api.core.v1.Container"].toObject(), "properties.ports");
                QCOMPARE(stringAt(ports, "x-kubernetes-patch-merge-key"), "containerPort");
                QCOMPARE(
                    stringsAt(ports, "x-kubernetes-list-map-keys"),
                    QStringList({"containerPort", "protocol"}));
            }
        }
        QVERIFY(openApiSource(state, "apis/none/v1").resources.isEmpty());
    }

    void aSchemaCannotBreakTheDocumentOfOthers()
    {
        const QJsonObject given =
            json("{'type':'object','required':['a','b'],'maxLength':'x','properties':{"
                 "'a':{'type':'array','$ref':'x'},'b':{'type':'string','nullable':true},'c':{'type'"
                 ":'x'}}}");
        QCOMPARE(
            schema::toV2Schema(given, {}), json("{'type':'object','required':['a'],'properties':{"
                                                "'a':{'type':'array','items':{}},'b':{},'c':{}}}"));
    }

    void duplicatesAreFound()
    {
        QRandomGenerator random(1);
        for (int round = 0; round < 500; ++round) {
            QStringList expected;
            const QByteArray body = randomObject(random, {}, 3, expected);
            expected.removeDuplicates();
            QCOMPARE(duplicateFields(body), expected);
        }
        QCOMPARE(
            duplicateFields("\na:\n  b: 1\n  b: 2\nb: 3"),
            QStringList("line 4: key \"b\" already set in map"));
    }

    void linksAreRewrittenAtAnySplit()
    {
        const QByteArray page =
            "1 < 2 href=/a <a HREF=\"@/\"><img src=@/b><a href='\x2f/c'><a href=d><a href=/p/e>"
            "<script src='@/f'>'<a href=/g>'</script><form action = '@/h'><a";
        const QByteArray given = QByteArray(page).replace('@', "");
        for (qsizetype at = 0; at <= given.size(); ++at) {
            LinkRewriter links("/p");
            QByteArray out = links.feed(given.first(at));
            out += links.feed(given.sliced(at));
            QCOMPARE(out + links.finish(), QByteArray(page).replace('@', "/p"));
        }
    }

    void aKubeletIsCertifiedOnlyForItsOwnAddress()
    {
        const auto node = [](const QByteArray &name, const QByteArray &address) {
            return makeObject(
                Kind::Node,
                json(
                    "{'metadata':{'name':'" + name + "'},'status':{'addresses':[{'address':'" +
                    address + "'}]}}"),
                1);
        };
        State state;
        state.put(node("voter", "192.0.2.1"));
        const auto hosts = [&](const char *address) {
            return kubeletHosts(state, *node("worker", address), {"192.0.2.9"}).mid(1);
        };
        QCOMPARE(hosts("192.0.2.2"), QStringList("192.0.2.2"));
        for (const char *address :
             {"192.0.2.1", "192.0.2.9", "10.100.0.1", "127.0.0.1", "kubernetes",
              "::ffff:192.0.2.1"})
            QCOMPARE(hosts(address), QStringList());
    }

    void bothCgroupVersionsAreRead()
    {
        const QMap<QString, QByteArray> files{
            {"/proc/1/cgroup", "2:memory:/a\n1:cpu,cpuacct:/a\n"},
            {"/sys/fs/cgroup/cpu,cpuacct/a/cpuacct.usage", "1500000000\n"},
            {"/sys/fs/cgroup/memory/a/memory.usage_in_bytes", "900\n"},
            {"/sys/fs/cgroup/memory/a/memory.stat", "total_inactive_file 199\n"},
            {"/proc/2/cgroup", "0::/a\n"},
            {"/sys/fs/cgroup/a/cpu.stat", "usage_usec 1500000\n"},
            {"/sys/fs/cgroup/a/memory.current", "900\n"},
            {"/sys/fs/cgroup/a/memory.stat", "inactive_file 199\n"}};
        for (const int pid : {1, 2}) {
            stats::NodeStats node;
            node.pods.append(
                {json("{'metadata':{'name':'p','namespace':'n'}}"),
                 {{"c", "i", "m", pid}, {"exited", "j", "m", 3}}});
            stats::readFigures(node, [&](const QString &path) { return files.value(path); });
            const QByteArray page = stats::cadvisorPage(node).replace('"', '\'');
            const QByteArray labels = "id='/a',image='m',name='i',namespace='n',pod='p'} ";
            QVERIFY(page.contains("working_set_bytes{container='c'," + labels + "701\n"));
            QVERIFY(page.contains("seconds_total{container='c',cpu='total'," + labels + "1.5\n"));
            QVERIFY(!page.contains("exited") && !page.contains("container_memory_rss"));
        }
    }
};

QD_TEST_MAIN(KubeDocumentsTest)
#include "tst_kube_documents.moc"
