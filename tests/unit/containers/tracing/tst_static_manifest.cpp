// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/core/static_pod.h"
#include "agent/kube/kubelet/engine/static_manifest.h"
#include "tests/support/proof.h"

#include <QTest>

using namespace qd;
using namespace qd::kube;

namespace {

const QByteArray kWebManifest = "apiVersion: v1\nkind: Pod\nmetadata:\n  name: web\nspec:\n"
                                "  containers:\n  - name: main\n    image: busybox\n";

Result<kubelet::StaticManifest> parseOnNode(const QByteArray &text, const QString &node = "node-1")
{
    return kubelet::parseStaticManifest("web.yaml", text, node);
}

QString uidOnNode(const QByteArray &text, const QString &node = "node-1")
{
    return stringAt(parseOnNode(text, node).value().pod, "metadata.uid");
}

} // namespace

class TestStaticManifest : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void thePodIsBoundToTheNode()
    {
        const QJsonObject pod = parseOnNode(kWebManifest).value().pod;
        QCOMPARE(stringAt(pod, "metadata.name"), "web-node-1");
        QCOMPARE(stringAt(pod, "metadata.namespace"), "default");
        QCOMPARE(stringAt(pod, "spec.nodeName"), "node-1");
        QCOMPARE(stringAt(pod, "spec.restartPolicy"), "Always");
        QCOMPARE(kubelet::manifestFileOf(pod), "web.yaml");
    }

    void theUidFollowsTheContentButNotTheLayout()
    {
        const QString uid = uidOnNode(kWebManifest);
        QVERIFY(isStaticPodUid(uid));
        QCOMPARE(uid.size(), 36);
        const QByteArray fromWindows = QByteArray(kWebManifest).replace("\n", "\t# note\r\n");
        QCOMPARE(uidOnNode("\xef\xbb\xbf" + fromWindows), uid);
        QCOMPARE(uidOnNode(kWebManifest + "status:\n  phase: Failed\n"), uid);
        QVERIFY(uidOnNode(kWebManifest + "    args: [x]\n") != uid);
        QVERIFY(uidOnNode(kWebManifest, "node-2") != uid);
    }

    void errorsNameTheirCause()
    {
        const QList<std::pair<QByteArray, QString>> cases{
            {"", "found 0 documents"},
            {kWebManifest + "---\n" + kWebManifest, "found 2 documents"},
            {kWebManifest + "  - [", "Line "},
            {"apiVersion: apps/v1\nkind: Deployment\n", "kind: Pod"},
            {"apiVersion: v1\nkind: Pod\n", "metadata.name"},
            {kWebManifest + "    imagee: x\n", "spec.containers[0].imagee"},
            {kWebManifest + "  - name: main\n    image: x\n", "Duplicate value"},
            {kWebManifest + "  nodeName: other\n", "spec.nodeName"},
            {kWebManifest + "  imagePullSecrets: [{name: s}]\n", "ConfigMap or Secret"}};
        for (const auto &one : cases) {
            const auto parsed = parseOnNode(one.first);
            QVERIFY2(!parsed, one.first.constData());
            QVERIFY2(parsed.error().text().contains(one.second), qPrintable(parsed.error().text()));
        }
    }
};

QD_TEST_MAIN(TestStaticManifest)
#include "tst_static_manifest.moc"
