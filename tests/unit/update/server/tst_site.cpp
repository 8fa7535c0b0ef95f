// SPDX-License-Identifier: GPL-3.0-or-later
// Channels that follow an upstream server, and clusters with several architectures.
#include "agent/update/disk/board.h"
#include "agent/update/server/engine/catalog.h"
#include "agent/update/server/engine/policy.h"
#include "agent/update/server/engine/site.h"
#include "tests/support/proof.h"

using namespace qd;
using namespace qd::update;
using namespace qd::update::server;

namespace {

const QString kAmd = QStringLiteral("quarterdeck-amd64");
const QString kArm = QStringLiteral("quarterdeck-arm64");
const QString kUrl = QStringLiteral("http://127.0.0.1:1/v1/update/");

ReleaseRecord fileOf(const QString &version, const QString &board)
{
    const QString hash(64, board == kArm ? u'a' : u'b');
    return {version, board, kNativeFormat, 1, hash, {}, 1, {}, {}, {"n1"}};
}

omaha::Response checkFrom(const Catalog &catalog, const QString &board)
{
    const omaha::Request request{
        .version = "1.0.0",
        .track = "stable",
        .board = board,
        .machineId = "a",
        .hasUpdateCheck = true};
    Ledger ledger = currentLedger(catalog.groups.last(), {});
    return decide(catalog, catalog.groups.last(), ledger, {request, Origin::Member, "a"}, 1);
}

State followingState()
{
    State state;
    state.catalog.channels.last().upstream = {kUrl, "seed"};
    state.members.instances = {
        {"a", {"a", "a", "stable", kAmd, "1.10.0"}},
        {"b", {"b", "b", "stable", kAmd, "1.9.0"}},
        {"c", {"c", "c", "stable", kArm, "1.10.0"}},
        {"d", {"d", "d", "stable", kPackageBoard, "0.2.0"}},
        {"e", {"e", "e", "beta", kAmd, "1.0.0"}}};
    return state;
}

} // namespace

class TstSite : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aBoardNamesItsArchitecture()
    {
        QCOMPARE(boardFor(kAmd, "arm64"), kArm);
        QCOMPARE(boardFor(kArm, "arm64"), kArm);
        QCOMPARE(boardFor(kArm, "amd64"), kAmd);
        QCOMPARE(boardFor("quarterdeck-local", "amd64"), "quarterdeck-local");
        QCOMPARE(boardFor("quarterdeck-local", "arm64"), "quarterdeck-local-arm64");
        QCOMPARE(boardFor(boardFor("own", "riscv64"), "riscv64"), "own-riscv64");
    }

    void eachArchitectureGetsItsOwnFileOrAFault()
    {
        Catalog catalog;
        QVERIFY(addRelease(catalog, fileOf("2.0.0", kAmd), "stable"));
        // A package version of the same name used to hide the missing file.
        for (const QString &board : {kAmd, QString(kPackageBoard)}) {
            QVERIFY(addRelease(catalog, fileOf("2.0.0", board), "stable"));
            const omaha::Response response = checkFrom(catalog, kArm);
            QVERIFY(!response.update && response.isFault);
            QCOMPARE(response.reason, "Version 2.0.0 has no file for the board " + kArm);
        }
        QVERIFY(addRelease(catalog, fileOf("2.0.0", kArm), {}));
        QCOMPARE(checkFrom(catalog, kArm).update->sha256.toHex(), QByteArray(64, 'a'));
        QCOMPARE(checkFrom(catalog, kAmd).update->sha256.toHex(), QByteArray(64, 'b'));
    }

    void aDeltaAloneStartsNoRollout()
    {
        Catalog catalog;
        ReleaseRecord delta = fileOf("2.0.0", kAmd + "+from-1.0.0.gz");
        delta.format = kDeltaFormat;
        Catalog refused = catalog;
        QVERIFY(!addRelease(refused, delta, "stable"));
        QVERIFY(addRelease(catalog, delta, {}));
        QVERIFY(addRelease(catalog, fileOf("2.0.0", kAmd), "stable"));
        QCOMPARE(checkFrom(catalog, kAmd).update->extraFiles.first().name, "from-1.0.0.gz");
    }

    void theUpstreamIsValidatedAndKeepsItsSeed()
    {
        Catalog catalog;
        for (const char *url : {"file:///etc/passwd", "host", "http://me:secret@127.0.0.1/"})
            QCOMPARE(followUpstream(catalog, "stable", url, "a", 1).error().code, code::badInput);
        QVERIFY(!isInUse(catalog));
        QVERIFY(followUpstream(catalog, "stable", kUrl, "a", 1));
        QVERIFY(followUpstream(catalog, "stable", kUrl, "b", 2));
        QVERIFY(isInUse(catalog));
        QCOMPARE(catalog.channels.last().upstream->seed, "a");
        QVERIFY(decodeRecord<Catalog>(encodeRecord(catalog)).value() == catalog);
        QVERIFY(followUpstream(catalog, "stable", {}, "a", 3));
        QVERIFY(catalog == Catalog());
    }

    void eachBoardIsOneMachineWithItsOldestVersion()
    {
        const State state = followingState();
        const QList<Site> sites = sitesOf(state, state.catalog.channels.last());
        QCOMPARE(sites.size(), 2);
        QCOMPARE(sites[0].request.version, "1.9.0");
        QCOMPARE(sites[0].versions.join(u' '), "1.9.0 1.10.0");
        QCOMPARE(sites[1].request.board, kArm);
        QVERIFY(sites[0].request.machineId != sites[1].request.machineId);
    }

    void aVersionThatFailedOrWasWithdrawnIsSkipped()
    {
        State state = followingState();
        const auto wants = [&state](const QString &version) {
            const ChannelRecord &channel = state.catalog.channels.last();
            return wantsVersion(sitesOf(state, channel).first(), channel, version);
        };
        QVERIFY(wants("2.0.0") && !wants("1.9.0"));
        QVERIFY(addRelease(state.catalog, fileOf("2.0.0", kAmd), "stable"));
        QVERIFY(wants("2.0.0") && !wants("1.11.0"));
        state.members.instances["a"].skippedVersions = QStringList{"2.0.0"};
        QVERIFY(!wants("2.0.0"));
        state.members.instances["a"].skippedVersions.clear();
        QVERIFY(withdraw(
            state.catalog, "2.0.0", [](const QString &) { return true; }, 1));
        QVERIFY(!wants("2.0.0") && wants("2.0.1"));
    }

    void anOperatorsChangeWinsOverACheck()
    {
        Catalog catalog = followingState().catalog;
        const ChannelRecord before = catalog.channels.last();
        QVERIFY(addRelease(catalog, fileOf("2.0.0", kAmd), {}));
        Catalog changed = catalog;
        QVERIFY(followUpstream(changed, "stable", {}, {}, 1));
        QVERIFY(concludeCheck(changed, before, "2.0.0", {}, 2));
        QCOMPARE(changed.groups.last().targetVersion, "");
        QVERIFY(concludeCheck(catalog, before, "2.0.0", {}, 2));
        QCOMPARE(catalog.groups.last().targetVersion, "2.0.0");
    }
};

QD_TEST_MAIN(TstSite)
#include "tst_site.moc"
