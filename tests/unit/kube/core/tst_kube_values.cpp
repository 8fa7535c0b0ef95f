// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/random.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/quantity.h"
#include "shared/formats/kube/status.h"
#include "tests/support/proof.h"

using namespace qd;
using namespace qd::kube;

class TestKubeValues : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void quantitiesBecomeCanonical()
    {
        const QList<std::pair<QString, QString>> cases{
            {"0.5", "500m"},   {"1000m", "1"},
            {"1024Mi", "1Gi"}, {"1.5Gi", "1536Mi"},
            {"0.5Ki", "512"},  {"1000", "1k"},
            {"1500", "1500"},  {"12e6", "12e6"},
            {"1e4", "10e3"},   {"1E", "1E"},
            {"-0.1", "-100m"}, {"0Gi", "0"},
            {".1u", "100n"},   {"1e-20", "1e-9"},
            {"+5.", "5"},      {"99999E", "9223372036854775807"}};
        for (const auto &[text, canonical] : cases)
            QCOMPARE(canonicalQuantity(text).value_or("invalid"), canonical);
        for (const QString text : {"", "m", "1 Gi", "1GB", "1K", "1e", "0x10", "1\n", "1.2.3"})
            QVERIFY2(!canonicalQuantity(text), qPrintable(text));
        QVERIFY(!canonicalQuantity(QString(kMaxQuantityLength + 1, '1')));
        QCOMPARE(milliOf("0.0001"), 1);
        QCOMPARE(unitsOf("64Mi"), 64 << 20);
        QCOMPARE(milliOf("8Ei"), std::numeric_limits<qint64>::max());
    }

    void formattedQuantitiesKeepTheirValue()
    {
        SeededRandom random(18);
        for (int i = 0; i < 2000; ++i) {
            const auto value = qint64(random.below(100'000) << random.below(40));
            QCOMPARE(milliOf(formatMilli(value)), value);
            QCOMPARE(unitsOf(formatBytes(-value)), -value);
            QCOMPARE(canonicalQuantity(formatMilli(value)).value(), formatMilli(value));
        }
    }

    void selectorsMatch()
    {
        const StringMap labels{{"app", "web"}, {"example.com/tier", "2"}, {"empty", ""}};
        for (const QString text :
             {"", "app=web", "app == web , !db", "app!=db", "db!=x", "app in (db, web),empty=",
              "app notin (db)", "example.com/tier>1", "example.com/tier<3", "empty"})
            QVERIFY2(Selector::parse(text).value().matches(labels), qPrintable(text));
        for (const QString text :
             {"app=db", "!app", "db", "app=web,db", "app>1", "app notin (web,db)"})
            QVERIFY2(!Selector::parse(text).value().matches(labels), qPrintable(text));
        for (const QString text :
             {"=x", "a=b,", "a in b", "a in (b", "!a=b", "a b", "a=-", "a>x", "a/b/c"})
            QVERIFY2(!Selector::parse(text), qPrintable(text));
        QVERIFY(!Selector::parse(QString("a,").repeated(kMaxSelectorLength) + 'a'));
    }

    void printedSelectorsMeanTheSame()
    {
        SeededRandom random(18);
        const auto word = [&] { return QString::number(random.below(3)); };
        for (int i = 0; i < 2000; ++i) {
            Selector selector;
            for (quint64 count = random.below(4); count > 0; --count) {
                const auto op = Selector::Operator(random.below(6));
                QStringList values{word()};
                if (op == Selector::Operator::Exists || op == Selector::Operator::DoesNotExist)
                    values.clear();
                else if (op <= Selector::Operator::NotIn && random.below(2) == 0)
                    values.append(word());
                selector.requirements.append({word(), op, values});
            }
            const StringMap labels{{word(), word()}, {word(), word()}};
            QCOMPARE(
                Selector::parse(selector.toString()).value().matches(labels),
                selector.matches(labels));
        }
    }

    void agesReadAsInKubectl()
    {
        const QList<std::pair<qint64, QString>> cases{{-5, "<invalid>"}, {0, "0s"},
                                                      {119, "119s"},     {200, "3m20s"},
                                                      {600, "10m"},      {11'000, "3h3m"},
                                                      {30'000, "8h"},    {190'000, "2d4h"},
                                                      {900'000, "10d"},  {70'000'000, "2y80d"}};
        for (const auto &[seconds, text] : cases)
            QCOMPARE(formatAge(seconds * 1000), text);
        QCOMPARE(
            parseTime(formatTime(1'700'000'000'500)), std::optional<qint64>(1'700'000'000'000));
        QVERIFY(!parseTime("2026-01-01T00:00:00"));
    }

    void aConditionKeepsItsTimeUntilItChanges()
    {
        QJsonObject pod;
        setCondition(pod, {{"type", "Ready"}, {"status", "True"}}, 1000);
        setCondition(pod, {{"type", "Ready"}, {"status", "True"}}, 5000);
        QCOMPARE(stringAt(findCondition(pod, "Ready"), "lastTransitionTime"), formatTime(1000));
        setCondition(pod, {{"type", "Ready"}, {"status", "False"}}, 9000);
        QCOMPARE(stringAt(findCondition(pod, "Ready"), "lastTransitionTime"), formatTime(9000));
        QCOMPARE(arrayAt(pod, "status.conditions").size(), 1);
    }

    void podsAreSummarized()
    {
        QJsonObject pod = parseJsonObject(R"({
            "spec": {"initContainers": [{"resources": {"requests": {"cpu": "2"}}}],
                     "containers": [{"resources": {"requests": {"cpu": "1", "memory": "1Ki"}}},
                                    {"resources": {"requests": {"memory": "1Ki"}}}]},
            "status": {"phase": "Pending", "initContainerStatuses": [{"state": {"running": {}}}],
                       "containerStatuses": [
                           {"ready": true, "state": {"running": {}}},
                           {"restartCount": 3,
                            "state": {"waiting": {"reason": "CrashLoopBackOff"}}}]}})")
                              .value();
        QCOMPARE(podRequests(pod).cpuMillicores, 2000);
        QCOMPARE(podRequests(pod).memoryBytes, 2048);
        QCOMPARE(summarizePod(pod).status, "Init:0/1");
        removeAt(pod, "status.initContainerStatuses");
        QCOMPARE(summarizePod(pod).status, "CrashLoopBackOff");
        QCOMPARE(summarizePod(pod).readyContainers, 1);
        QCOMPARE(summarizePod(pod).restarts, 3);
        setAt(pod, "metadata.deletionTimestamp", formatTime(0));
        QCOMPARE(summarizePod(pod).status, "Terminating");
    }

    void statusesSurviveTheWire()
    {
        const Error error = notFoundError({Kind::Deployment, "default", "web"});
        QCOMPARE(error.message, "deployments.apps \"web\" not found");
        QCOMPARE(toStatus(fromStatus(toStatus(error))), toStatus(error));
        QCOMPARE(httpCodeOf(error.during("Cannot scale")), 404);
        QCOMPARE(httpCodeOf({code::noLeader, "No leader"}), 503);
    }
};

QD_TEST_MAIN(TestKubeValues)
#include "tst_kube_values.moc"
