// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/access/node_releases.h"
#include "agent/cluster/access/policy.h"
#include "shared/base/random.h"
#include "shared/net/security/pki_folder.h"
#include "shared/net/security/verify.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QTemporaryDir>
#include <QTest>

using namespace qd;
using namespace qd::access;
using security::Authority;
using security::Identity;
using security::Peer;
using security::Role;

namespace {

Peer nodePeer(const QString &machine, const QString &key, const QString &ca = "ca1")
{
    return {{Identity::Kind::Node, machine, Role::None, machine}, key, "digest", ca, ca, {}};
}

Peer adminPeer(const QString &key, const QString &digest)
{
    return {{Identity::Kind::Person, {}, Role::Admin, "anna"}, key, digest, "ca1", "ca1", {}};
}

/// Members 1 to 3 on the machines m1 to m3 with the keys k1 to k3. Member 9 was removed.
State threeMembers()
{
    State state;
    state.ownKey = "k1";
    state.currentCa = "ca1";
    state.roster.removed = {9};
    for (const quint64 id : {1, 2, 3}) {
        const QString number = QString::number(id);
        state.roster.members.append({id, "m" + number, "node-" + number, false});
        state.keys["k" + number].kind = kNodeKind;
        state.keys["k" + number].raftId = number;
    }
    return state;
}

template <class T>
QString verdict(const Result<T> &result)
{
    return result ? "accepted" : result.error().detail.value("reason");
}

QSslCertificate certificateOf(const Authority &authority)
{
    return QSslCertificate(authority.certificatePem());
}

security::Subject nodeSubject()
{
    return {{Identity::Kind::Node, "0a", Role::None, "node"}, {}};
}

} // namespace

class TestAccess : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aRemovedNodeWithoutARecordCannotSendAsAnyone()
    {
        const State state = threeMembers();
        const Peer removed = nodePeer("m9", "k9");
        QCOMPARE(verdict(checkControl(state, removed)), "not_member");
        QCOMPARE(verdict(checkFrames(state, removed, 9, 1)), "revoked");
        QCOMPARE(verdict(checkFrames(state, removed, 2, 1)), "not_member");
        QCOMPARE(checkFrames(state, removed, 7, 1).value(), false);
    }

    void aNodeWithoutARecordedReleaseCountsAsOld()
    {
        State state = threeMembers();
        state.keys["k1"].release = "0.6";
        state.keys.remove("k3");
        state.roster.members.append({4, {}, "reserved", true});
        state.roster.members.append({5, "m5", "promoted", true});
        const QMap<QString, control::WorkerRecord> workers{
            {"m1", {.name = "demoted"}},
            {"m5", {.name = "promoted", .release = "0.6"}},
            {"m6", {.name = "old"}}};

        const QList<NodeRelease> expected{
            {"node-1", {0, 6}}, {"node-2", {}}, {"node-3", {}}, {"promoted", {0, 6}}, {"old", {}}};
        QCOMPARE(nodeReleases(state, workers), expected);
    }

    void aWorkerPassesNeitherAsNodeNorAsConsole()
    {
        const auto authority = Authority::create("test");
        const security::Subject subject{{Identity::Kind::Worker, "m2", Role::Admin, "w"}, {}};
        const QSslCertificate worker(*authority->issueForKey(*security::makeKey(), subject));
        const QSslCertificate root = certificateOf(*authority);
        const auto peer = security::identify({worker}, root);
        QCOMPARE(peer->identity, Identity({Identity::Kind::Worker, "m2", Role::None, "w"}));
        QCOMPARE(verdict(security::verifyNode(worker, root)), "wrong_kind");
        QCOMPARE(verdict(security::verifyRole(worker, root, Role::None)), "wrong_kind");
        QCOMPARE(verdict(security::requireNode(*peer)), "wrong_kind");
        QCOMPARE(verdict(checkControl(threeMembers(), *peer)), "not_member");
    }

    void anUnknownMemberIsHeardWhileItMayBeTheLeader()
    {
        const State state = threeMembers();
        QCOMPARE(checkFrames(state, nodePeer("m4", "k4"), 4, 0).value(), true);
        QCOMPARE(checkFrames(state, nodePeer("m4", "k4"), 4, 4).value(), true);
    }

    void theOldDiskOfAMachineThatJoinedAgainIsRefused()
    {
        QCOMPARE(verdict(checkControl(threeMembers(), nodePeer("m2", "old"))), "revoked");
    }

    void onlyRecordedKeysPassFromTheStartOfARotation()
    {
        State state = threeMembers();
        KeyRecord admin;
        admin.kind = kConsoleKind;
        admin.role = "admin";
        admin.certificates = QStringList{"issued"};
        state.keys["unverified"] = admin;
        admin.verified = true;
        state.keys["paired"] = admin;
        QCOMPARE(verdict(checkControl(state, adminPeer("unknown", "forged"))), "accepted");

        for (const bool switched : {false, true}) {
            state.currentCa = switched ? "ca2" : "ca1";
            state.nextCa = switched ? "" : "ca2";
            QCOMPARE(verdict(checkControl(state, adminPeer("paired", "issued"))), "accepted");
            QCOMPARE(verdict(checkControl(state, nodePeer("m2", "k2"))), "accepted");
            for (const Peer &peer :
                 {adminPeer("unknown", "forged"), adminPeer("paired", "forged"),
                  adminPeer("unverified", "issued"), nodePeer("m2", "forged"),
                  nodePeer("m2", "k3")})
                QCOMPARE(verdict(checkControl(state, peer)), "replaced_authority");
            QCOMPARE(
                verdict(checkFrames(state, nodePeer("m2", "forged"), 2, 1)), "replaced_authority");
            QVERIFY(!checkControl(state, nodePeer("m7", "forged")));
        }
    }

    void theCaSwitchesWhenAQuorumHasItsKey()
    {
        State state = threeMembers();
        state.nextCa = state.keys["k1"].stagedCa = "ca2";
        QVERIFY(!isNextCaDistributed(state));
        state.keys["k2"].stagedCa = "ca2";
        QVERIFY(isNextCaDistributed(state));
        state.keys.remove("k3");
        QVERIFY(!isNextCaDistributed(state));
    }

    void onlyACrossSignedCaIsASuccessor()
    {
        const Authority first = *Authority::create("deck");
        const Authority second = *Authority::create("deck");
        const QSslCertificate node(*second.issueForKey(*security::makeKey(), nodeSubject()));
        const QSslCertificate crossSigned(*first.crossSign(second));
        const QSslCertificate root = certificateOf(first);
        QVERIFY(security::identify({node, certificateOf(second), root, crossSigned}, root));
        QVERIFY(!security::identify({node, certificateOf(second), root}, root));
        const QSslCertificate leaf(*first.issueForKey(second.keyPem(), nodeSubject()));
        QVERIFY(!security::isSuccessor(leaf, root));

        CaRecord record{root, {root}, certificateOf(second), crossSigned};
        QCOMPARE(decodeCaRecord(encode(record)).value(), record);
        QVERIFY(decodeCaRecord(encode(switchedToNext(record))));
        record.nextCrossSigned = record.next;
        QVERIFY(!decodeCaRecord(encode(record)));
    }

    void anInterruptedInstallIsCompleted()
    {
        const QTemporaryDir directory;
        const security::PkiFolder pki(directory.path());
        const security::Credentials before = *pki.create("deck", nodeSubject());
        const Authority next = *Authority::create("deck");
        const QList history{before.authority, QSslCertificate(*pki.authority()->crossSign(next))};
        // The last file cannot be written.
        QDir files(directory.path());
        QVERIFY(files.remove("node.crt") && files.mkdir("node.crt"));
        QVERIFY(!pki.installAuthority(next, history, nodeSubject()));
        QVERIFY(files.rmdir("node.crt"));

        QVERIFY(pki.finishInstall(nodeSubject()));
        const security::Credentials after = pki.node().value();
        QVERIFY(security::verifyNode(after.certificate, certificateOf(next)));
        QCOMPARE(after.history, history);
        QCOMPARE(after.key, before.key);
        QCOMPARE(pki.authority()->keyPem(), next.keyPem());
    }

    void damagedRecordsAreRefusedOrRoundTrip()
    {
        KeyRecord record;
        record.kind = kConsoleKind;
        record.expiry = 4'000'000'000;
        record.certificates = QStringList{"a", "b"};
        const QByteArray json = encode(record);
        QVERIFY(decodeKeyRecord(json).value() == record);
        QVERIFY(!decodeKeyRecord(QByteArray(json).replace("\"version\":1", "\"version\":2")));
        QVERIFY(!decodeKeyRecord(json + QByteArray(kMaxRecordBytes, ' ')));
        SeededRandom random(1);
        for (int i = 0; i < 2'000; ++i) {
            QByteArray damaged = json;
            damaged[qsizetype(random.next() % quint64(json.size()))] = char(random.next());
            if (const auto decoded = decodeKeyRecord(damaged))
                QVERIFY(decodeKeyRecord(encode(*decoded)).value() == *decoded);
        }
    }
};

QD_TEST_MAIN(TestAccess)
#include "tst_access.moc"
