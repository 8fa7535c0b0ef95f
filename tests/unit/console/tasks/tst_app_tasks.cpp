// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/automation/checkout.h"
#include "console/cli/automation/task_run.h"
#include "console/client/app_methods/tried_images.h"
#include "shared/base/git_url.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QUrl>

using namespace qd;
using namespace qd::applications;

namespace {

/// The first note is that of revision 1.
QList<deploy::Revision> historyOf(const QStringList &notes)
{
    QList<deploy::Revision> history;
    for (const QString &note : notes)
        history.prepend({.number = int(history.size()) + 1, .application = {.note = note}});
    return history;
}

} // namespace

class TestAppTasks : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aFollowerOfTheLastReleaseKeepsItsName()
    {
        QCOMPARE(
            automationNameOf({"shop", "a-name-of-over-nineteen", "git"}),
            "git-a-name-of-over-nine-a0d934d9be1314bf");
        const api::AutomationDefinition stored{
            .file = "(follow Git)", .arguments = {"shop", "web", "deploy"}};
        QCOMPARE(taskOf(stored).value_or(api::AppTask()).task, "git");
        QCOMPARE(repositoryOf(stored).path, "deploy");
        QVERIFY(!taskOf({.file = "backup.js"}));
    }

    void storedTasksAreReadAndWrittenAlike()
    {
        for (const api::AutomationDefinition &stored : QList<api::AutomationDefinition>{
                 {.file = "(update images)", .arguments = {"a", "b", "restore", "60", "web"}},
                 {.file = "(update images)", .arguments = {"a", "b", "none", "5"}},
                 {.file = "(run a command)",
                 .arguments = {"a", "b", "c", "web", "echo", "", "x y"}}}) {
            const auto again = automationOf(taskOf(stored).value_or(api::AppTask())).value();
            QCOMPARE(again.file, stored.file);
            QCOMPARE(again.arguments, stored.arguments);
        }
    }

    void anUpdateStartsOnlyInItsWindow()
    {
        const auto isOpen = [](const QString &time) {
            return cli::isInUpdateWindow(
                {.schedule = "Fri 23:30 Europe/Berlin", .windowMinutes = 60},
                QDateTime::fromString(time + "+01:00", Qt::ISODate).toMSecsSinceEpoch());
        };
        QVERIFY(isOpen("2027-01-01T23:30:00") && isOpen("2027-01-02T00:29:00"));
        QVERIFY(!isOpen("2027-01-01T23:20:00") && !isOpen("2027-01-02T00:31:00"));
        QVERIFY(!isOpen("2027-01-02T23:30:00"));
    }

    void onlyAnAttemptThatHasChangedNothingIsRepeated()
    {
        const auto settled = [](const QString &id, const QString &phase) {
            auto tried =
                kTriedImagesFormat
                    .decode<TriedImages>(
                        R"({"version":1,"items":[{"service":"web","digests":"d","after":"old"}]})")
                    .value();
            const deploy::Options update{.pullsNewest = true};
            tried.settle(
                {{.id = id, .phase = phase, .options = update, .finishedMs = 1, .cause = "boom"}});
            tried.settle({{.id = "later", .phase = "Refused", .finishedMs = 2}});
            return tried.items;
        };
        QVERIFY(settled("old", "RolledBack").isEmpty());
        QVERIFY(settled("new", "Refused").isEmpty());
        QVERIFY(settled("new", "RolledBack").at(0).error.contains("boom"));
        QVERIFY(settled("new", "Succeeded").at(0).error.isEmpty());
    }

    void theHistoryOutlastsTheRecordOfADeployment()
    {
        using enum deploy::RevisionFate;
        const auto fate = [](const QStringList &notes) {
            return deploy::fateOf(historyOf(notes), 1, "Update");
        };
        QCOMPARE(fate({"Update"}), Unrecorded);
        QCOMPARE(fate({"Update", "Commit a", "Automatic rollback to 1"}), Unrecorded);
        QCOMPARE(fate({"", "Update"}), Newest);
        QCOMPARE(fate({"", "Update", "Rollback to 1"}), Superseded);
        QCOMPARE(fate({"", "Update", "Commit a", "Automatic rollback to 2"}), Superseded);
        QCOMPARE(fate({"", "Update", "Automatic rollback to 1", "Commit a"}), RolledBack);
    }

    void anotherDeploymentIsNotTheOutcomeOfAnAttempt()
    {
        const auto settled = [](const deploy::Deployment &last, const QStringList &notes) {
            TriedImages tried;
            tried.begin("web", "d", {{.id = "old", .finishedMs = 1}, historyOf({"Update"})});
            tried.settle({last, historyOf(QStringList("Update") + notes)});
            return tried.items;
        };
        const deploy::Deployment succeeded{.id = "other", .phase = "Succeeded", .finishedMs = 2};
        const deploy::Deployment refused{.id = "other", .phase = "Refused", .finishedMs = 2};
        for (const deploy::Deployment &last : {succeeded, refused, deploy::Deployment()}) {
            QVERIFY(settled(last, {"Commit a"}).isEmpty());
            QCOMPARE(settled(last, {"Update", "Commit a"}).at(0).error, "");
            QCOMPARE(
                settled(last, {"Update", "Automatic rollback to 1"}).at(0).error, "Rolled back");
        }
    }

    void sshUrls()
    {
        QCOMPARE(sshServerOf("git@example.org:a/b.git").value_or(GitSshServer()).port, 22);
        QCOMPARE(sshServerOf("ssh://git@example.org:23/~a").value_or(GitSshServer()).port, 23);
        for (const char *url :
             {"git@-x:a", "-x@h:a", "git@h:-a", "ssh://g@h:65536/a", "ssh://g:pw@h/a", "g@h:a\n",
              "/a"})
            QVERIFY2(!sshServerOf(url), url);
    }

    void noRedirectTakesThePasswordElsewhere()
    {
        const QStringList parts{"https://",   "http://", "//", "/",    "git.test",
                                "other.test", ":8",      "@",  "?",    "#",
                                "..",         "%2f",     "\\", "a.git"};
        QRandomGenerator random(1);
        int accepted = 0;
        for (int round = 0; round < 20'000; ++round) {
            QString location;
            for (int count = random.bounded(6); count >= 0; --count)
                location += parts[random.bounded(parts.size())];
            const auto next = cli::redirectedRepository(
                "https://git.test/a", location + "/info/refs?service=git-upload-pack", true);
            if (!next)
                continue;
            ++accepted;
            QVERIFY2(QString(*next + u'/').startsWith("https://git.test/"), qPrintable(*next));
            QVERIFY(!next->contains(u'?') && !next->contains(u'#'));
        }
        QVERIFY(accepted > 1'000);
    }
};

QD_TEST_MAIN(TestAppTasks)
#include "tst_app_tasks.moc"
