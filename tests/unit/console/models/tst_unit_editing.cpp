// SPDX-License-Identifier: GPL-3.0-or-later
// What an editor of unit files knows: what can be written where, what a line is for, what a change
// is; and how it is written without losing what others wrote.
#include "console/models/clusters/console_session.h"
#include "console/models/clusters/demo_connector.h"
#include "console/models/common/chart_series.h"
#include "console/models/common/line_diff.h"
#include "console/models/units/unit_completion.h"
#include "tests/support/proof.h"

using namespace qd;
using namespace qd::models;

namespace {

QString s(const char *text)
{
    return QString::fromUtf8(text);
}

/// The cursor is where the text has a bar.
QStringList offered(const char *text, const UnitContext &context = {s("a.service"), {}, false})
{
    QString all = s(text);
    const int cursor = int(all.indexOf(u'|'));
    all.remove(cursor, 1);
    QStringList out;
    for (const Suggestion &one : suggestAt(all, cursor, context).items)
        out.append(one.insert);
    return out;
}

QString drawn(const QList<DiffLine> &lines)
{
    static const QString signs = s(" -+~");
    QString out;
    for (const DiffLine &line : lines)
        out += signs.at(line.kind) + line.text + u'\n';
    return out;
}

} // namespace

class TestUnitEditing : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void optionsAreOfferedBySection()
    {
        QVERIFY(offered("[Service]\nRest|").startsWith(s("Restart=")));
        QVERIFY(offered("[Service]\nRest|").contains(s("RestartSec=")));
        QVERIFY(!offered("[Unit]\nRest|").contains(s("Restart=")));
        QCOMPARE(offered("[Timer]\noncal|"), QStringList(s("OnCalendar=")));
        // Also by what is in the middle of a name.
        QVERIFY(offered("[Service]\nSec|").contains(s("TimeoutStopSec=")));
        QVERIFY(offered("[Nowhere]\nA|").isEmpty());
    }

    void sectionsFitTheUnitsType()
    {
        QCOMPARE(offered("[|"), QStringList({s("[Service]"), s("[Unit]"), s("[Install]")}));
        const QStringList ofTimer = offered("[|", {s("a.timer"), {}, true});
        QVERIFY(ofTimer.contains(s("[Timer]")));
        QVERIFY(ofTimer.contains(s("[X-Fleet]")));
        QVERIFY(!ofTimer.contains(s("[Service]")));
        QVERIFY(offered("[Service]|").isEmpty());
    }

    void valuesFollowFromTheOption()
    {
        QCOMPARE(offered("[Service]\nRestart=on-f|"), QStringList(s("on-failure")));
        QCOMPARE(offered("[Service]\nPrivateTmp=|"), QStringList({s("yes"), s("no")}));
        QVERIFY(offered("[Service]\nKillSignal=SIGK|").contains(s("SIGKILL")));
        QCOMPARE(offered("[Service]\nProtectSystem=st|"), QStringList(s("strict")));
        const UnitContext known{s("a.service"), {s("db.service"), s("web.socket")}, true};
        QCOMPARE(offered("[Unit]\nAfter=x.service d|", known), QStringList(s("db.service")));
        QCOMPARE(offered("[Service]\nSockets=|", known), QStringList(s("web.socket")));
        QCOMPARE(offered("[X-Fleet]\nMachineOf=d|", known), QStringList(s("db.service")));
        QVERIFY(offered("[Service]\nExecStart=/bin/echo %|").contains(s("%i")));
        QVERIFY(offered("[Service]\nExecStart=/bin/echo %%|").isEmpty());
        // The next line of a value is a value.
        QCOMPARE(offered("[Unit]\nAfter=x.service \\\n  d|", known), QStringList(s("db.service")));
        QVERIFY(offered("[Service]\n# Rest|").isEmpty());
        QVERIFY(offered("[Service]\nRestart=always|").isEmpty()); // it stands there already
    }

    void theWholeWordIsReplaced()
    {
        const auto replaced = [](const char *text) {
            QString all = s(text);
            const int cursor = int(all.indexOf(u'|'));
            all.remove(cursor, 1);
            const Suggestions found = suggestAt(all, cursor, {s("a.service"), {}, false});
            return all.mid(found.from, found.to - found.from);
        };
        QCOMPARE(replaced("[Service]\nRest|artSec=5\n"), s("RestartSec="));
        QCOMPARE(replaced("[Service]\nRest|\nNice=5\n"), s("Rest"));
        QCOMPARE(replaced("[Service]\nRestart=on-|failure\n"), s("on-failure"));
        QCOMPARE(replaced("[Ser|vice]\n"), s("[Service]"));
    }

    void aLineSaysWhatItIsFor()
    {
        const QString text = s("[Service]\nProtectHome=yes\n[Unit]\nDescription=x\nBogus=1\n");
        const QVariantMap home = optionAt(text, 12);
        QCOMPARE(home.value(s("name")).toString(), s("ProtectHome"));
        QVERIFY(home.value(s("text")).toString().contains(s("/home")));
        QVERIFY(optionAt(text, 3).isEmpty());
        QVERIFY(
            optionAt(text, int(text.indexOf(s("Bogus")))).value(s("text")).toString().isEmpty());
    }

    void aDiffIsTheShortestWay()
    {
        const QString before = s("a\nb\nc\nd\ne\nf\ng\nh\ni\n");
        const QString after = s("a\nb\nc\nd\nE\nf\ng\nh\ni\nj\n");
        QCOMPARE(drawn(diffLines(s("a\nb\n"), s("a\nc\nb\n"))), s(" a\n+c\n b\n"));
        QCOMPARE(drawn(folded(diffLines(before, after), 1)), s("~\n d\n-e\n+E\n f\n~\n i\n+j\n"));
        const QList<DiffLine> lines = diffLines(before, after);
        QCOMPARE(lines.last().after, 10);
        QCOMPARE(lines.at(8).before, 8); // h, after the change
        QCOMPARE(folded(lines, 1).first().before, 3);
        QVERIFY(folded(diffLines(before, before)).size() == 1);
        QCOMPARE(drawn(diffLines({}, s("a\n"))), s("+a\n"));
        QCOMPARE(drawn(diffLines(s("a\n"), {})), s("-a\n"));
    }

    void bytesAreShownInAUnitThatFits()
    {
        const auto line = [](const QList<double> &values) {
            return QVariantList{QVariantMap{{s("values"), QVariant::fromValue(values)}}};
        };
        const QVariantMap small = inBytes(line({-1, 512}), true);
        QCOMPARE(small.value(s("unit")).toString(), s("B/s"));
        const QVariantMap large = inBytes(line({-1, 3 * 1'048'576.0}), false);
        QCOMPARE(large.value(s("unit")).toString(), s("MiB"));
        const auto values = large.value(s("series")).toList().first().toMap().value(s("values"));
        QCOMPARE(values.value<QList<double>>(), QList<double>({-1, 3}));
    }

    void aProcessStaysChosenWhileOthersComeAndGo()
    {
        const auto process = [](int pid, int parent) {
            NodeProcess out;
            out.pid = pid;
            out.parent = parent;
            out.id = QString::number(pid);
            return out;
        };
        ProcessList list;
        list.setProcesses({process(10, 1), process(12, 10), process(30, 1)});
        QCOMPARE(list.data(list.index(1), ProcessList::BranchRole).toString(), s("└─"));
        list.setCurrentPid(30);
        QCOMPARE(list.currentRow(), 2);
        list.setProcesses({process(30, 1), process(10, 1), process(12, 10), process(11, 10)});
        QCOMPARE(list.currentPid(), 30);
        QCOMPARE(list.currentRow(), 3);
        QCOMPARE(list.pidAt(1), 11);
        list.setProcesses({process(10, 1)});
        QCOMPARE(list.currentPid(), 0);
        QCOMPARE(list.count(), 1);
    }

    void aNodesUnitIsOverriddenAndNothingOfOthersIsLost()
    {
        demo::DemoConnector connector(s("normal"));
        demo::DemoClock clock;
        ConsoleSession session(connector, clock);
        session.connectTo(s("harbour"));
        QTRY_COMPARE(session.nodes()->phase(), LiveTable::Ready);
        const QString node = session.nodes()->keyAt(0);
        session.engine()->setNodeId(node);
        UnitDraft &draft = *session.draft();
        draft.openOnNode(node, s("ssh.service"), false);
        QTRY_COMPARE(draft.name(), s("ssh.service"));
        QCOMPARE(draft.text(), s("[Service]\n"));
        QCOMPARE(draft.path(), s("/etc/systemd/system/ssh.service.d/override.conf"));
        QCOMPARE(draft.files().size(), 1);
        // What the service must have stands in its unit file.
        draft.setText(s("[Service]\nNice=5\nNicest=1\n"));
        QTRY_COMPARE(draft.diagnostics().size(), 1);
        QCOMPARE(draft.diagnostics().first().toMap().value(s("line")).toInt(), 3);
        draft.setText(s("[Service]\nNice=5\nIPAccounting=yes\n"));
        QTRY_COMPARE(
            draft.diagnostics().value(0).toMap().value(s("message")).toString(),
            s("IPAccounting= is not supported, ignoring."));
        draft.setText(s("[Service]\nNice=5\n"));
        draft.review();
        QTRY_VERIFY(draft.isReviewing());
        QVERIFY(!draft.isOvertaken());
        QCOMPARE(draft.changes().size(), 2);
        // Somebody is quicker, after the review.
        connector.client()->engine().write(draft.path(), s("[Service]\nNice=1\n"));
        draft.submit(false);
        QTRY_VERIFY(draft.isOvertaken());
        QCOMPARE(draft.text(), s("[Service]\nNice=5\n"));
        QCOMPARE(draft.theirChanges().size(), 2);
        draft.submit(false); // seen, and wanted all the same
        QTRY_VERIFY(!draft.isReviewing());
        QCOMPARE(connector.client()->engine().textAt(draft.path()).text, s("[Service]\nNice=5\n"));
        QVERIFY(!draft.isDirty());
    }

    void aNewUnitOfANodeMayBecomeTheClusters()
    {
        demo::DemoConnector connector(s("normal"));
        demo::DemoClock clock;
        ConsoleSession session(connector, clock);
        session.connectTo(s("harbour"));
        QTRY_COMPARE(session.nodes()->phase(), LiveTable::Ready);
        UnitDraft &draft = *session.draft();
        draft.openNewOnNode(session.nodes()->keyAt(0));
        QVERIFY(draft.fitsCluster());
        draft.setName(s("data.mount")); // the node's own affair
        QVERIFY(!draft.fitsCluster());
        draft.setName(s("web.service"));
        QVERIFY(draft.fitsCluster());
        draft.setText(
            s("[Service]\nExecStart=/bin/web\n\n[Install]\nWantedBy=multi-user.target\n"));
        draft.giveToCluster();
        QVERIFY(!draft.isOfNode());
        QVERIFY(!draft.fitsCluster());
        QVERIFY(draft.isDirty());
        QCOMPARE(draft.name(), s("web.service"));
        QCOMPARE(draft.text(), s("[Service]\nExecStart=/bin/web\n\n[X-Fleet]\n"));
        draft.submit(false);
        QTRY_VERIFY(session.units()->rowOf(s("web.service")) >= 0);
        // A file that is on the node already stays there.
        draft.openOnNode(session.nodes()->keyAt(0), s("ssh.service"), true);
        QTRY_COMPARE(draft.name(), s("ssh.service"));
        QVERIFY(!draft.fitsCluster());
    }

    void aClustersUnitIsReplacedOnlyAsItWasSeen()
    {
        demo::DemoConnector connector(s("normal"));
        demo::DemoClock clock;
        ConsoleSession session(connector, clock);
        session.connectTo(s("harbour"));
        QTRY_COMPARE(session.nodes()->phase(), LiveTable::Ready);
        UnitDraft &draft = *session.draft();
        draft.openExisting(s("hello.service"));
        QTRY_COMPARE(draft.name(), s("hello.service"));
        draft.setText(draft.text() + s("# mine\n"));
        draft.review();
        QTRY_VERIFY(draft.isReviewing());
        QVERIFY(!draft.isOvertaken());
        const QString theirs = s("[Service]\nExecStart=/bin/theirs\n");
        session::ClusterApi(*connector.client()).unitSubmit(draft.name(), theirs, true);
        draft.submit(false);
        QTRY_VERIFY(draft.isOvertaken());
        draft.submit(false);
        QTRY_VERIFY(!draft.isReviewing());
        QVERIFY(!draft.isDirty());
    }
};

QD_TEST_MAIN(TestUnitEditing)
#include "tst_unit_editing.moc"
