// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/alerts/catalog.h"
#include "agent/operations/alerts/engine/curl.h"
#include "agent/operations/alerts/engine/health_tracker.h"
#include "agent/operations/alerts/engine/requests.h"
#include "tests/support/proof.h"
#include "tests/support/single_store.h"

using namespace qd;
using namespace qd::alerts;
using health::Severity;

namespace {

const QDateTime kNow = QDateTime::fromSecsSinceEpoch(1'800'000'000, Qt::UTC);
const Origin kOrigin{"node-1", kNow, "ab12"};

Alert alert(const QString &key, const QString &severity = "error")
{
    return {
        .id = "s/r/" + key,
        .source = "s",
        .rule = "r",
        .key = key,
        .severity = severity,
        .summary = key,
        .since = kNow};
}

api::SetAlertReceiver receiver(const QString &kind)
{
    api::SetAlertReceiver settings;
    settings.name = "team";
    settings.kind = kind;
    settings.url = kind == u"smtp" ? "smtp://127.0.0.1" : "http://127.0.0.1/";
    if (kind == u"smtp") {
        settings.from = "qd@example.org";
        settings.to = QStringList{"ops@example.org"};
    }
    return settings;
}

QString keys(const Alerts &alerts)
{
    QStringList all;
    for (const Alert &each : alerts)
        all += each.key + (each.stale ? "?" : "");
    return all.join(u' ');
}

HealthProblem ofNode(health::RuleId rule, const QString &node, Severity severity = Severity::Error)
{
    return health::problemOf(rule, severity, health::Subject::ofNode(node, node), {});
}

} // namespace

class AlertEngineTest : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aSymptomLeavesItsIncidentOnlyIfItLasts()
    {
        const HealthProblem node = ofNode("node.lost", "a");
        const HealthProblem volume = ofNode("volume.lost", "v");
        HealthTracker tracker({});
        tracker.update({node, volume}, 0, {{.id = "node/a", .problems = {node.id, volume.id}}});
        const health::Incidents alone{{.id = "own", .problems = {volume.id}}};
        QCOMPARE(tracker.update({volume}, 1, alone).last().incident, "node/a");
        QCOMPARE(
            tracker.update({volume}, 1 + HealthTracker::kAftermathMs, alone).last().incident,
            "own");
    }

    void anIncidentIsOneAlertWhileItsProblemsComeAndGo()
    {
        const auto part = [](const char *key, const char *incident, bool isSymptom) {
            Alert made = alert(key);
            made.incident = incident;
            made.symptom = isSymptom;
            return made;
        };
        Delivery known;
        const auto news = [&known](const Alerts &firing) -> QString {
            const auto settings = receiver("webhook");
            const Plan plan = planDelivery(settings, known, byIncident(settings, known, firing));
            known = plan.after;
            return keys(plan.notification.fresh) + u'|' + keys(plan.notification.resolved);
        };
        Alert node = part("node", "n", false);
        const Alert app = part("app", "n", true);
        const Alert volume = part("volume", "n", true);
        QCOMPARE(news({node}), "node|");
        QCOMPARE(news({app, node, volume}), "|");
        QCOMPARE(news({volume, alert("other")}), "other|");
        QCOMPARE(news({part("app", "a", false)}), "app|other node"); // it has outlasted its cause
        QCOMPARE(news({app, node}), "node|"); // an older alert does not hide a new cause
        QCOMPARE(news({}), "|node app");
        QCOMPARE(news({node, app}), "node|");
        node.silenced = true;
        QCOMPARE(news({node, app, volume}), "|");
        QCOMPARE(news({}), "|node");
        QCOMPARE(news({node, app, volume}), "app|"); // planned work has taken an application down
        Alert disk = part("disk", "d", false);
        disk.severity = "warning";
        QCOMPARE(news({disk}), "disk|app");
        disk.silenced = true;
        QCOMPARE(news({disk, part("alarm", "d", true)}), "alarm|");

        auto router = receiver("webhook");
        router.everyProblem = true;
        for (const auto &settings : {router, receiver("alertmanager")})
            QCOMPARE(keys(byIncident(settings, {}, {app, volume})), "app volume");
    }

    void onlyDifferencesAreNews()
    {
        const auto settings = receiver("webhook");
        const Plan first = planDelivery(settings, {}, {alert("a"), alert("b"), alert("c", "info")});
        QCOMPARE(keys(first.notification.fresh), "a b");
        QVERIFY(
            !planDelivery(settings, first.after, {alert("a"), alert("b")}).notification.hasNews());
        const Plan next = planDelivery(settings, first.after, {alert("b", "warning"), alert("d")});
        QCOMPARE(keys(next.notification.fresh), "b d");
        QCOMPARE(keys(next.notification.resolved), "a");
        QCOMPARE(next.notification.superseded, Alerts{alert("b")});
    }

    void anAttemptOfUnknownOutcomeIsRepeatedOrResolved()
    {
        const auto settings = receiver("webhook");
        const Delivery saved = planDelivery(settings, {}, {alert("a")}).before;
        const Plan again = planDelivery(settings, saved, {alert("a")});
        QCOMPARE(keys(again.notification.fresh), "a");
        QCOMPARE(keys(again.before.unconfirmed), "a");
        QCOMPARE(keys(planDelivery(settings, saved, {}).notification.resolved), "a");
    }

    void aSilenceNeitherSendsNorResolves()
    {
        const auto settings = receiver("webhook");
        const Delivery known = planDelivery(settings, {}, {alert("db-1")}).after;
        const Alerts all{alert("db-1"), alert("db-2"), alert("db-"), alert("web-db-1")};
        const QList<AlertSilence> silences{{.rule = "*", .key = "d*-*", .until = kNow.addSecs(1)}};
        const Plan plan = planDelivery(settings, known, withSilences(all, silences, kNow));
        QCOMPARE(keys(plan.notification.fresh), "web-db-1");
        QCOMPARE(keys(plan.notification.muted), "db-1");
        QCOMPARE(keys(plan.notification.resolved), "");
        QVERIFY(!withSilences(all, silences, kNow.addSecs(1)).first().silenced);
        QVERIFY(!withSilences({alert("a")}, {{{}, "r", "a*a", kNow.addSecs(1)}}, kNow)
                     .first()
                     .silenced);
    }

    void groupWaitRetriesAndReminders()
    {
        const auto settings = receiver("slack");
        const Plan plan = planDelivery(settings, {}, {alert("a")});
        Schedule schedule;
        QVERIFY(!schedule.isDue(settings, plan, kNow, 0));
        QVERIFY(!schedule.isDue(settings, plan, kNow, 29'999));
        qint64 nowMs = 30'000;
        for (const int seconds : {2, 4, 8, 16, 32, 60, 60}) {
            QVERIFY(schedule.isDue(settings, plan, kNow, nowMs));
            schedule.finish(false, nowMs);
            nowMs += 1'000LL * seconds;
            QVERIFY(!schedule.isDue(settings, plan, kNow, nowMs - 1));
        }
        schedule.finish(true, nowMs);
        Delivery known = plan.after;
        known.lastSent = kNow;
        const Plan quiet = planDelivery(settings, known, {alert("a")});
        QVERIFY(!schedule.isDue(settings, quiet, kNow.addSecs(14'399), nowMs));
        QVERIFY(schedule.isDue(settings, quiet, kNow.addSecs(14'400), nowMs));

        const auto alertmanager = receiver("alertmanager");
        QVERIFY(!schedule.isDue(alertmanager, quiet, kNow, nowMs + 59'999));
        QVERIFY(schedule.isDue(alertmanager, quiet, kNow, nowMs + 60'000));
        QVERIFY(Schedule().isDue(alertmanager, quiet, kNow, 0)); // a new leader
    }

    void unknownStateResolvesNothing()
    {
        const auto disk = ofNode("disk.space", "n2");
        const QList<HealthProblem> unknowns{
            ofNode("check.node", "n2", Severity::Unknown),
            ofNode("node.silent", "n2"),
            ofNode("node.lost", "n2"),
            health::failedCheck("collections", {}),
            health::reportedBy(health::failedCheck("usage", {}), "n2", "n2"),
            health::problemOf("cluster.quorum", Severity::Error, {}, {}),
            health::unlistedProblems("disk.space", Severity::Error, 3)};
        const QString id = alertOf(disk).id;
        for (const HealthProblem &unknown : unknowns) {
            HealthTracker tracker({alertOf(disk)});
            tracker.update({unknown}, 0);
            const Alert *const held = findAlert(tracker.update({unknown}, 999'000), id);
            QVERIFY2(held && held->stale, qPrintable(unknown.id));
            QVERIFY(findAlert(tracker.update({}, 1'000'000), id));
            QVERIFY(!findAlert(tracker.update({}, 1'000'000 + HealthTracker::kClearMs), id));
        }
        HealthTracker tracker({alertOf(disk)});
        tracker.update({ofNode("node.lost", "n3")}, 0);
        QCOMPARE(keys(tracker.update({ofNode("node.lost", "n3")}, HealthTracker::kClearMs)), "n3");
    }

    void plannedWorkRaisesNoAlertAndEndsNone()
    {
        const HealthProblem node = ofNode("node.lost", "a");
        const health::Incidents planned{
            {.id = "work", .problems = {node.id}, .until = QDateTime::fromSecsSinceEpoch(1)}};
        HealthTracker tracker({});
        QCOMPARE(keys(tracker.update({node}, 0, planned)), "");
        QCOMPARE(keys(tracker.update({node}, 1)), "a");
        QCOMPARE(keys(tracker.update({node}, 999'000, planned)), "a");
    }

    void anUnsentAlertDoesNotOutlastItsProblem()
    {
        const auto route = health::problemOf("ingress.route", Severity::Warning, {"r", "r"}, {});
        const auto isUnsent = [](const Alert &) { return true; };
        HealthTracker tracker({alertOf(route)});
        tracker.update({}, 0, {}, isUnsent);
        QCOMPARE(keys(tracker.update({}, HealthTracker::kClearMs, {}, isUnsent)), "");
    }

    void anAlertKeepsItsIdentity()
    {
        QCOMPARE(alertOf(ofNode("node.silent", "n2")).id, alertOf(ofNode("node.lost", "n2")).id);
        const auto backup = health::problemOf("backup.failed", Severity::Error, {"b", "b"}, {});
        const Alert first = alertOf(health::reportedBy(backup, "n1", "n1"));
        QCOMPARE(alertOf(health::reportedBy(backup, "n2", "n2")), first);
        const auto restore = health::problemOf("trash.restore", Severity::Warning, {"b", "b"}, {});
        QCOMPARE(
            alertOf(health::reportedBy(restore, "n1", "n1")).id,
            alertOf(health::reportedBy(restore, "n2", "n2")).id);
        HealthTracker tracker({first});
        tracker.update({}, 0);
        QCOMPARE(keys(tracker.update({}, HealthTracker::kHandoverClearMs - 1)), "b");
        QCOMPARE(keys(tracker.update({}, HealthTracker::kHandoverClearMs)), "");
    }

    void textIsNeverSyntax()
    {
        Alert odd = alert("a");
        odd.summary = "<!channel> & é\r\nBcc: x@example.org =?";
        odd.details = "one\n.\nRESOLVED: two";
        const Notification message{.fresh = {odd}};
        const auto slack =
            QJsonDocument::fromJson(payloadFor(receiver("slack"), message, kOrigin).body);
        const QString text = slack[u"text"].toString();
        QVERIFY(text.contains(u"&lt;!channel&gt; &amp;") && !text.contains(u"\nRESOLVED"));
        QCOMPARE(slack[u"mrkdwn"], QJsonValue(false));
        for (const QByteArray &header : payloadFor(receiver("ntfy"), message, kOrigin).headers)
            QVERIFY(!header.contains('\n') && !header.contains("Bcc"));
        const QByteArray mail = payloadFor(receiver("smtp"), message, kOrigin).body;
        QVERIFY(!mail.contains("Bcc") && !mail.contains("\n."));
        for (const QByteArray &line : mail.split('\n'))
            QVERIFY2(line.size() <= 77, line.constData());
    }

    void discordGetsItsOwnFormatAndLimit()
    {
        Alert loud = alert("a");
        loud.summary = "``` @everyone " + QString(240, u'x');
        const QString url =
            "https://chat.example/api/webhooks/123456789012345678/" + QString(68, u't');
        for (const char *kind : {"webhook", "slack"}) {
            auto settings = receiver(kind);
            settings.url = url + (settings.kind == u"slack" ? "/slack" : "");
            const Origin origin{QString(253, u'n'), kNow};
            const QByteArray body = payloadFor(settings, {Alerts(500, loud)}, origin).body;
            const QString content = QJsonDocument::fromJson(body)[u"content"].toString();
            QVERIFY(content.size() <= 2'000 && content.contains(u"and 495 more"));
            QCOMPARE(content.count(u'`'), 6);
            QVERIFY(body.contains(R"("allowed_mentions":{"parse":[]})"));
            QVERIFY(curlConfig(settings, {}, {}, {}).contains(QString(url + u'"').toUtf8()));
        }
    }

    void aLongListIsCut()
    {
        Alert wide = alert("a");
        wide.details = QString(1'000, u'界');
        const QByteArray body = payloadFor(receiver("ntfy"), {Alerts(50, wide)}, kOrigin).body;
        QVERIFY(body.size() < 4'096 && body.startsWith("ERROR: a") && body.contains("and 49 more"));
    }

    void alertmanagerGetsEndTimes()
    {
        const Notification message{
            {alert("a")}, {}, {alert("b")}, {alert("c")}, {alert("a", "info")}};
        const auto sent =
            QJsonDocument::fromJson(payloadFor(receiver("alertmanager"), message, kOrigin).body);
        QStringList ends;
        for (const QJsonValue each : sent.array())
            ends += each[u"labels"][u"key"].toString() + each[u"endsAt"].toString().mid(10);
        QCOMPARE(ends.join(u' '), "aT08:04:00Z cT08:04:00Z bT08:00:00Z aT08:00:00Z");
    }

    void curlValuesAreQuoted()
    {
        auto settings = receiver("alertmanager");
        settings.password = "a\"b\\";
        const QByteArray config = curlConfig(settings, {"X: 1\nurl = x"}, {"/body", {}}, "node-1");
        QVERIFY(config.contains("url = \"http://127.0.0.1/api/v2/alerts\"\n"));
        QVERIFY(config.contains("header = \"Authorization: Bearer a\\\"b\\\\\"\n"));
        QCOMPARE(config.count("\nurl"), 1);
        QVERIFY(curlOutcome(0, 204) && !curlOutcome(0, 302) && !curlOutcome(28, 200));
    }

    void invalidReceiversAreRefusedWithoutTheirSecrets()
    {
        using Settings = api::SetAlertReceiver;
        const QList<std::function<void(Settings &)>> edits{
            [](Settings &s) { s.name = "../x"; },
            [](Settings &s) { s.url = "file://host/hunter2"; },
            [](Settings &s) { s.url = "smtp://u:hunter2@127.0.0.1"; },
            [](Settings &s) { s.password = "hunter2\n"; },
            [](Settings &s) { s.from += "\n"; },
            [](Settings &s) { s.to = QStringList{"a@b>\r\nDATA"}; },
            [](Settings &s) { s.allowPlaintext = true; },
            [](Settings &s) { s.repeatSeconds = 1; }};
        for (const auto &edit : edits) {
            Settings settings = receiver("smtp");
            settings.username = "u";
            settings.password = "hunter2";
            QVERIFY(checkReceiver(settings));
            edit(settings);
            const auto checked = checkReceiver(settings);
            QVERIFY(!checked && !checked.error().text().contains(u"hunter2"));
        }
    }

    void aRepeatedReportIsTheSameRecord()
    {
        const api::ReportedAlert a{"r", "a", "info"};
        const api::ReportedAlert b{"r", "b", "error"};
        const auto first = reportFrom({"s", {a, b}}, {}, kNow);
        QVERIFY(first);
        const auto second = reportFrom({"s", {b, a}}, first->alerts, kNow.addSecs(30));
        QCOMPARE(kFormat.encode(second.value_or(Report())), kFormat.encode(*first));
        QVERIFY(!reportFrom({"s", {a, a}}, {}, kNow));
        QVERIFY(!reportFrom({"health", {a}}, {}, kNow));
    }

    void anAutomationReportsOnlyItsOwnSource()
    {
        using security::Role;
        const auto person = [](Role role, const QString &name) {
            return rpc::Caller{{security::Identity::Kind::Person, {}, role, name}, role};
        };
        QVERIFY(checkReporter(person(Role::Operator, "anna"), "automation:a"));
        QVERIFY(!checkReporter(person(Role::Viewer, "anna"), "anna"));
        for (const Role role : {Role::Viewer, Role::Admin}) {
            const rpc::Caller direct = person(role, "automation:a");
            const rpc::Caller routed{{security::Identity::Kind::Node}, role, {}, direct.text()};
            for (const rpc::Caller &caller : {direct, routed}) {
                QVERIFY(checkReporter(caller, "automation:a"));
                QVERIFY(!checkReporter(caller, "automation:b"));
            }
        }
    }

    void version1IsReadAndANewerOneKeepsTheLastValue()
    {
        const auto team =
            kFormat.decode<Receiver>(R"({"version":1,"id":"1","settings":{"kind":"ntfy"}})");
        const auto known = kFormat.decode<Delivery>(R"({"version":1,"notified":[{"key":"a"}]})");
        const auto silence =
            kFormat.decode<AlertSilence>(R"({"version":1,"rule":"r","until":1800000000000})");
        QCOMPARE(team.value().settings.kind, "ntfy");
        QCOMPARE(keys(known.value().notified), "a");
        QCOMPARE(silence.value().until, kNow);

        const QTemporaryDir directory;
        test::SingleStore node(directory.path());
        QMap<QString, Report> reports;
        const auto mirror = mirrorInto(reports, node.store(), kReportsKey);
        const auto put = [&](const QByteArray &value) {
            node.store().write(store::putRequest(kReportsKey + "/s", value), ignore);
        };
        put(R"({"version":1,"alerts":[{"key":"a","since":1800000000000}]})");
        QTRY_COMPARE_WITH_TIMEOUT(reports.size(), 1, 60'000);
        const auto copy = kFormat.decode<Report>(kFormat.encode(reports.value("s")));
        QCOMPARE(copy.value().alerts.value(0).since, kNow);
        put(R"({"version":2})");
        QTRY_COMPARE_WITH_TIMEOUT(mirror->errors().size(), 1, 60'000);
        QCOMPARE(keys(reports.value("s").alerts), "a");
        mirror->remove("s").spawn(this, ignore);
        QTRY_VERIFY_WITH_TIMEOUT(mirror->errors().isEmpty() && reports.isEmpty(), 60'000);
    }
};

QD_TEST_MAIN(AlertEngineTest)
#include "tst_alert_engine.moc"
