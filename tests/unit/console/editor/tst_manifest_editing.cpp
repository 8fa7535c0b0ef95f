// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/manifest_text.h"
#include "console/models/pods/manifest_schema.h"
#include "console/models/pods/pod_debugger.h"
#include "shared/formats/kube/status.h"
#include "shared/formats/kube/yaml.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::models;

namespace {

QJsonObject parsed(const QByteArray &yaml)
{
    return kube::parseYamlDocuments(yaml).value().first();
}

QJsonObject schemas()
{
    return parsed("Box:\n"
                  "  x-kubernetes-group-version-kind: [{group: '', version: v1, kind: Box}]\n"
                  "  properties:\n"
                  "    parts: {type: array, items: {allOf: [{$ref: s/Part}]}}\n"
                  "    byName: {type: object, additionalProperties: {$ref: s/Part}}\n"
                  "Part:\n"
                  "  type: object\n"
                  "  required: [name]\n"
                  "  properties:\n"
                  "    name: {type: string, description: Its name.}\n"
                  "    mode: {type: string, enum: [Fast, 'Off']}\n");
}

/// The cursor is at the "^".
ManifestCursor cursorIn(const QString &body)
{
    QString text = "kind: Other\n---\napiVersion: v1\nkind: Box\n" + body;
    const int position = int(text.indexOf(u'^'));
    return manifestCursorAt(text.remove(position, 1), position);
}

QString offered(const QString &body)
{
    QStringList inserts;
    for (const QVariant &item : manifestSuggestions(cursorIn(body), schemas(), QStringList{"v1"}))
        inserts.append(item.toMap().value("insert").toString());
    return inserts.join(u'|');
}

} // namespace

class TestManifestEditing : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void completionFollowsTheSchema()
    {
        QCOMPARE(offered("^"), "byName:\n  |parts:\n- ");
        QCOMPARE(offered("parts:\n- name: a\n  ^\n- mode: b"), "mode: ");
        QCOMPARE(offered("parts:\r\n  - name: a\r\n# note\r\n  - ^"), "mode: |name: ");
        QCOMPARE(offered("parts:\n- n^x: a"), "name");
        QCOMPARE(offered("byName:\n  a.b/c:\n    mode: ^"), "Fast|'Off'");
        QCOMPARE(offered("parts:\n- mode: Fast^"), "");
        QCOMPARE(offered("parts:\n- name: |\n    n^"), "");
        QCOMPARE(offered("# p^"), "");
        QCOMPARE(offered("---\n^"), "apiVersion: |kind: ");
        QCOMPARE(offered("---\napiVersion: ^"), "v1");
        QCOMPARE(offered("---\nkind: b^\napiVersion: v1"), "Box");
        QCOMPARE(offered("^" + QString(kMaxAssistedLength, u'\n')), "");
    }

    void helpDescribesTheField()
    {
        const QVariantMap help = manifestHelp(cursorIn("parts:\n- name: a^"), schemas());
        QCOMPARE(help["title"].toString(), "parts[].name: string, required");
        QCOMPARE(help["text"].toString(), "Its name.");
        QCOMPARE(
            manifestHelp(cursorIn("pa^rts:"), schemas())["text"].toString(), "Fields: mode, name");
        QVERIFY(manifestHelp(cursorIn("wrong^:"), schemas()).isEmpty());
    }

    void theCursorsPathAgreesWithTheWriter()
    {
        QRandomGenerator random(1);
        for (int round = 0; round < 300; ++round) {
            QJsonObject object{{"leaf", 1}};
            QStringList path;
            for (int depth = random.bounded(6); depth > 0; --depth) {
                QJsonValue value = object;
                while (random.bounded(3) == 0) {
                    value = QJsonArray{QJsonObject{{"other", 1}}, value};
                    path.prepend("-");
                }
                path.prepend(random.bounded(2) ? "a" : "z");
                object = QJsonObject{{path.first(), value}, {"m", QJsonArray{"x: y\nz"}}};
            }
            const QString text = kube::toYaml(object);
            QCOMPARE(manifestCursorAt(text, int(text.indexOf("leaf"))).path, path);
        }
    }

    void aRefusalIsMarkedInItsOwnDocument()
    {
        const QByteArray second = "{labels: {a: 1,\n a.b: 2},\n parts: [{name: a},\n {name: b}]}\n";
        const QList<std::pair<QString, int>> cases{
            {"labels[a.b]", 4},
            {".labels.a.b", 4},
            {"parts[1].missing", 6},
            {".parts[name=\"b\"].name", 6},
            {"parts", 5}};
        for (const auto &[field, line] : cases) {
            const QJsonArray causes{QJsonObject{{"field", field}, {"message", "bad"}}};
            const Error error = kube::statusError(422, "Invalid", "no", {{"causes", causes}});
            const auto marks = errorMarks(error, "parts: []\n---\n" + second, parsed(second));
            QCOMPARE(marks.size(), 1);
            QCOMPARE(marks[0].toMap().value("line").toInt(), line);
        }
        const auto marks = errorMarks(
            kube::badRequestError("a: cannot unmarshal number"),
            "kind: List\nitems:\n- a: 1\n- a: 2", parsed("a: 2"));
        QCOMPARE(marks.value(0).toMap().value("line").toInt(), 4);
    }

    void aDebugContainerIsReusedUntilItEnds()
    {
        QJsonObject pod = parsed(
            "spec: {containers: [{name: a, securityContext: {runAsNonRoot: true}}, {name: b}]}\n"
            "status: {containerStatuses: [{name: a, state: {running: {}}}]}");
        const QJsonObject first = debugContainerFor(pod, "a", "tools");
        QCOMPARE(kube::stringAt(first, "targetContainerName"), "a");
        QVERIFY(kube::integerAt(first, "securityContext.runAsUser") > 0);
        QCOMPARE(kube::stringAt(debugContainerFor(pod, "b", "tools"), "targetContainerName"), "");
        kube::setAt(pod, "spec.ephemeralContainers", QJsonArray{first});
        QCOMPARE(debugContainerFor(pod, "a", "tools"), first);
        kube::setAt(
            pod, "status.ephemeralContainerStatuses",
            QJsonArray{parsed("{name: qd-debug-1, state: {terminated: {}}}")});
        QCOMPARE(kube::stringAt(debugContainerFor(pod, "a", "tools"), "name"), "qd-debug-2");
    }
};

QD_TEST_MAIN(TestManifestEditing)
#include "tst_manifest_editing.moc"
