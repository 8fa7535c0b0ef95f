// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/pod_security.h"
#include "tests/support/proof.h"

#include <QTest>

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::admission;

namespace {

StringMap enforcing(const QString &level)
{
    return {{"pod-security.kubernetes.io/enforce", level}};
}

QJsonObject namespaceWith(const StringMap &labels)
{
    return {{"metadata", QJsonObject{{"name", "old"}, {"labels", toJsonObject(labels)}}}};
}

QJsonObject podWith(const QByteArray &spec)
{
    return {{"kind", "Pod"}, {"spec", parseJsonObject(spec).value()}};
}

QString labelErrors(const StringMap &labels, const StringMap &previous)
{
    Findings findings;
    checkPodSecurityLabels(Field(findings, toJsonObject(labels), "metadata.labels"), previous);
    QStringList lines;
    for (const FieldError &error : std::as_const(findings.errors))
        lines += error.field + ": " + error.message;
    return lines.join('\n');
}

} // namespace

class TestPodSecurity : public QObject {
    Q_OBJECT

private Q_SLOTS:
    /// record.py describes the file.
    void matchesTheRealServer()
    {
        QFile file(
            qEnvironmentVariable("QD_SOURCE_DIR") + "/tests/unit/kube/admission/recorded.jsonl");
        QVERIFY(file.open(QIODevice::ReadOnly));
        const QJsonObject tables = parseJsonObject(file.readLine()).value();
        const QStringList pieces = stringsAt(tables, "pieces");
        const auto labelsAt = [&](const QJsonValue &index) {
            return stringMapAt({{"map", tables["labels"][index.toInt()]}}, "map");
        };
        int decisions = 0;
        for (int line = 2; !file.atEnd(); ++line) {
            const QJsonObject step = parseJsonObject(file.readLine()).value();
            for (const auto &entry : arrayAt(step, "results")) {
                QJsonArray result = entry.toArray();
                const StringMap labels = labelsAt(result.takeAt(0));
                QStringList expected;
                for (const auto &message : std::as_const(result)) {
                    expected.emplaceBack();
                    for (const auto &index : message.toArray())
                        expected.last() += pieces.at(index.toInt());
                }
                const QStringList actual =
                    step.contains(u"pods")
                        ? relabel(labels, labelsAt(step["labelsBefore"]), objectsAt(step, "pods"))
                        : write(labels, objectAt(step, "object"), objectAt(step, "previous"));
                QVERIFY2(
                    actual == expected,
                    qPrintable(
                        QStringLiteral("line %1:\n%2\nexpected:\n%3")
                            .arg(QString::number(line), actual.join('\n'), expected.join('\n'))));
                ++decisions;
            }
        }
        QVERIFY(decisions > 500);
    }

    void enforcesRestrictedForAnInvalidStoredLevel()
    {
        const QJsonObject pod = podWith(R"({"containers": [{"name": "c"}]})");
        QVERIFY(checkPodSecurity(enforcing("typo"), pod, {})
                    .denial.startsWith(R"(violates PodSecurity "restricted:latest": )"));
        QCOMPARE(labelErrors(enforcing("typo"), enforcing("typo")), "");
        QVERIFY(!labelErrors(enforcing("other"), enforcing("typo")).isEmpty());
    }

    void checksAnAddedEphemeralContainer()
    {
        const QJsonObject before = podWith(R"({"containers": [{"name": "c", "image": "i"}]})");
        const QJsonObject after = podWith(R"({"containers": [{"name": "c", "image": "i"}],
            "ephemeralContainers": [{"name": "e", "securityContext": {"privileged": true}}]})");
        QVERIFY(checkPodSecurity(enforcing("baseline"), after, before)
                    .denial.contains(R"(privileged (container "e" )"));
    }

    void findsAHostPathNextToAnAllowedSource()
    {
        const QJsonObject pod =
            podWith(R"({"volumes": [{"name": "v", "emptyDir": {}, "hostPath": {"path": "/x"}}]})");
        for (const char *level : {"baseline", "restricted"})
            QVERIFY(checkPodSecurity(enforcing(level), pod, {}).denial.contains("hostPath"));
    }

    void boundsTheMessage()
    {
        QJsonArray containers;
        for (int i = 0; i < 1000; ++i) {
            QJsonObject container{{"name", QString::number(i)}};
            setAt(
                container, "securityContext.capabilities.add",
                QJsonArray{QString::number(i) + QString(1000, 'X')});
            containers += container;
        }
        QJsonObject pod = podWith("{}");
        setAt(pod, "spec.containers", containers);
        const QString denial = checkPodSecurity(enforcing("baseline"), pod, {}).denial;
        QVERIFY(denial.contains(R"("19", and 980 more must not include)"));
        QVERIFY(denial.size() < 4096);
    }

    void checksOnePodOfEachControllerFirst()
    {
        QJsonObject replica = podWith("{}");
        setAt(
            replica, "metadata.ownerReferences",
            QJsonArray{QJsonObject{{"uid", "u"}, {"controller", true}}});
        QJsonObject last = podWith(R"({"hostPID": true})");
        setAt(last, "metadata.name", "last");
        const QStringList warnings = warnAboutExistingPods(
            namespaceWith(enforcing("baseline")), namespaceWith({}),
            QList<QJsonObject>(3000, replica) << last);
        QCOMPARE(warnings.size(), 3);
        QVERIFY(warnings.first().endsWith("the first 3000 of 3001 existing pods"));
        QCOMPARE(warnings.last(), "last: host namespaces");
    }

private:
    /// These return the error, which may be empty, and then the warnings.
    static QStringList
    write(const StringMap &labels, const QJsonObject &object, const QJsonObject &previous)
    {
        const PodSecurityVerdict verdict = checkPodSecurity(labels, object, previous);
        return QStringList{verdict.denial} + verdict.warnings;
    }

    static QStringList
    relabel(const StringMap &labels, const StringMap &before, const QList<QJsonObject> &pods)
    {
        if (const QString errors = labelErrors(labels, before); !errors.isEmpty())
            return {errors};
        return QStringList{QString()} +
               warnAboutExistingPods(namespaceWith(labels), namespaceWith(before), pods);
    }
};

QD_TEST_MAIN(TestPodSecurity)
#include "tst_pod_security.moc"
