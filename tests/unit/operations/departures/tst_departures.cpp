// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/access/grants.h"
#include "agent/operations/departures/engine/plan.h"
#include "tests/support/proof.h"

#include <QTest>

using namespace qd;
using departures::keysToRevoke;

namespace {

access::KeyRecord voter(int number, const QString &name, const QStringList &rootKeys)
{
    return {
        .kind = access::kNodeKind,
        .name = name,
        .ca = "ca1",
        .raftId = QString::number(number),
        .machineId = "m" + QString::number(number),
        .rootKeys = rootKeys};
}

access::KeyRecord admin(const QString &name)
{
    return {
        .kind = access::kConsoleKind,
        .name = name,
        .role = "admin",
        .ca = "ca1",
        .expiry = 100,
        .verified = true,
        .paired = 1};
}

/// node-2 was removed. Both machines have the same host name.
departures::Cluster afterRemoval()
{
    access::State state{.roster = {{{1, "m1", "node-1"}}, {2}}, .currentCa = "ca1"};
    state.keys = {
        {"n1", voter(1, "node-1", {"r1"})},
        {"n2", voter(2, "node-2", {"r2"})},
        {"r1", admin("root@debian")},
        {"r2", admin("root@debian")}};
    return {state};
}

/// The same, as an earlier release has recorded it.
departures::Cluster upgradedAfterRemoval()
{
    departures::Cluster cluster = afterRemoval();
    auto &keys = cluster.access.keys;
    keys["n2"].machineId.reset();
    keys["n2"].rootKeys.reset();
    keys["r2"].name = "root@node-2";
    keys["r2"].paired.reset();
    return cluster;
}

} // namespace

class TestDepartures : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void onlyTheRootOfTheRemovedVoterIsRevoked()
    {
        for (departures::Cluster cluster : {afterRemoval(), upgradedAfterRemoval()}) {
            cluster.access.keys["later"] = admin("root@node-2");
            QCOMPARE(keysToRevoke(cluster), QStringList{"r2"});
            cluster.access.keys["r2"].revoked = true;
            QCOMPARE(keysToRevoke(cluster), QStringList());
        }
    }

    void theLastAdminStaysUntilThereIsAnother()
    {
        departures::Cluster cluster = afterRemoval();
        cluster.access.keys["r1"].revoked = true;
        cluster.access.keys["session"] = admin("sso:ann");
        QCOMPARE(keysToRevoke(cluster), QStringList());
        QVERIFY(exposures(cluster).value(0).cause.contains("until you pair another"));
        cluster.access.keys["ann"] = admin("ann");
        QCOMPARE(keysToRevoke(cluster), QStringList{"r2"});
    }

    void aDemotedVoterHasNotLeft()
    {
        for (departures::Cluster cluster : {afterRemoval(), upgradedAfterRemoval()}) {
            cluster.workers = {{"m2", "node-2"}};
            QCOMPARE(keysToRevoke(cluster), QStringList());
            QVERIFY(exposures(cluster).value(0).cause.contains("worker"));
        }
    }

    void aVoterThatHasJoinedAgainKeepsOnlyTheKeysThatItLists()
    {
        for (departures::Cluster cluster : {afterRemoval(), upgradedAfterRemoval()}) {
            cluster.access.roster.members.append({3, "m2", "node-2"});
            QCOMPARE(keysToRevoke(cluster), QStringList());
            cluster.access.keys["n3"] = voter(3, "node-2", {"r2"});
            QCOMPARE(keysToRevoke(cluster), QStringList());
            cluster.access.keys["n3"].rootKeys = QStringList();
            QCOMPARE(keysToRevoke(cluster), QStringList{"r2"});
        }
    }

    void theAdviceEndsWithTheCaOrTheDisk()
    {
        departures::Cluster cluster = afterRemoval();
        QCOMPARE(exposures(cluster).value(0).rule, "ca.exposed");
        cluster.access.nextCa = "ca2";
        QCOMPARE(exposures(cluster).size(), 1);
        cluster.access.currentCa = std::exchange(cluster.access.nextCa, {});
        QCOMPARE(exposures(cluster).size(), 0);
        cluster.access.keys["n2"].stagedCa = "ca2"; // it was removed during the rotation
        QCOMPARE(exposures(cluster).size(), 1);

        QCOMPARE(departures::keysToMarkWiped(cluster.access, "m1"), QStringList());
        QCOMPARE(departures::keysToMarkWiped(cluster.access, "m2"), QStringList{"n2"});
        cluster.access.keys["n2"].wiped = true;
        QCOMPARE(exposures(cluster).size(), 0);
    }

    void onlyAnAdminsRevocationEndsWorkerTokensAndNamespaceUsers()
    {
        using enum access::Grant::Kind;
        access::KeyRecord root = admin("root@node-2");
        QVERIFY(!endsWith({.kind = Token, .issuer = "k"}, "k", root));
        root.revoked = true;
        QVERIFY(endsWith({.kind = Token, .issuer = "k"}, "k", root));
        for (const auto kind : {WorkerToken, NamespaceUser})
            QVERIFY(!endsWith({.kind = kind, .issuer = "k"}, "k", root));
        root.dismissed = 50;
        for (const auto kind : {Token, WorkerToken, NamespaceUser}) {
            QVERIFY(endsWith({.kind = kind, .issuer = "k"}, "k", root));
            QVERIFY(!endsWith({.kind = kind, .issuer = "j", .issuerName = root.name}, "k", root));
        }
    }

    void revokingASessionEndsTheGrantsOfEarlierSessions()
    {
        access::KeyRecord ann = admin("sso:ann");
        ann.revoked = true;
        ann.dismissed = 50;
        QVERIFY(endsWith({.issuer = "old", .issuerName = "sso:ann", .created = 40}, "k", ann));
        QVERIFY(!endsWith({.issuer = "new", .issuerName = "sso:ann", .created = 60}, "k", ann));
        QVERIFY(!endsWith({.issuer = "old", .issuerName = "sso:bob", .created = 40}, "k", ann));
    }

    void aReplacementWithTheSameNameDoesNotEndTheWarning()
    {
        departures::Cluster cluster = upgradedAfterRemoval();
        cluster.access.roster.members.append({3, "m3", "node-2"});
        QCOMPARE(exposures(cluster).size(), 1);
    }
};

QD_TEST_MAIN(TestDepartures)
#include "tst_departures.moc"
