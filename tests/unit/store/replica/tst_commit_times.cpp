// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/replica/commit_times.h"
#include "tests/support/proof.h"

#include <QTest>

using qd::store::CommitTimes;

/// How long a leader waits for a majority.
class TestCommitTimes : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void eachEntryIsTimedFromItsOwnProposal()
    {
        CommitTimes commits;
        commits.proposed(7, 1'000);
        commits.proposed(8, 1'400);
        commits.proposed(9, 1'500);
        commits.committed(8, 3'000); // one answer of a majority commits both
        QCOMPARE(commits.times().count, 2U);
        QCOMPARE(commits.times().totalUs, 2'000 + 1'600);
        commits.committed(8, 9'000); // said again
        QCOMPARE(commits.times().count, 2U);
        commits.committed(20, 9'500);
        QCOMPARE(commits.times().count, 3U);
        QCOMPARE(commits.times().totalUs, 3'600 + 8'000);
    }

    void whatWasUnderWayWhenItLostTheLeadIsNoTimeOfIts()
    {
        CommitTimes commits;
        commits.proposed(7, 1'000);
        commits.lost();
        commits.proposed(7, 5'000); // it leads again, and this is another entry
        commits.committed(7, 6'000);
        QCOMPARE(commits.times().count, 1U);
        QCOMPARE(commits.times().totalUs, 1'000);
    }

    void aClockThatIsSetBackCountsForNothing()
    {
        CommitTimes commits;
        commits.proposed(7, 1'000);
        commits.proposed(8, 500);
        commits.committed(8, 700);
        QCOMPARE(commits.times().count, 1U);
        QCOMPARE(commits.times().totalUs, 200);
    }
};

QD_TEST_MAIN(TestCommitTimes)
#include "tst_commit_times.moc"
