// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/random.h"
#include "tests/unit/operations/volumes/replicated_cluster.h"

using namespace qd;
using namespace qd::test::replicas;

namespace {

using Disk = Device::Disk;
using Wire = Device::Link;
using Op = Operation;

/// One call of the planner.
struct Situation {
    DeviceInput input;
    DeviceMemory before = {};
    DeviceMemory after = {};
    DevicePlan plan = {};

    Device &device = input.device;
    Assignment &role = *input.assignment;
    kinds::Replication &record = role.record;
    const ReplicaReport &report = after.report;

    Situation &run()
    {
        after = before;
        plan = planDevice(input, after);
        return *this;
    }
    bool does(Op operation) const { return plan.control == operation || plan.files == operation; }
    bool isConnected() const
    {
        return device.link >= Wire::Connected && device.endpoints == role.endpoints();
    }
    bool hasPeer() const { return isConnected() && device.peerDisk == Disk::UpToDate; }
    bool isDeclared() const { return role.isPrimary && record.newest == Newest::Declared; }
    bool isActive() const { return device.isUp && device.name == role.name(); }
    /// Nothing more urgent is due.
    bool isSettled() const
    {
        return isActive() && !device.hasGrant &&
               (device.link == Wire::StandAlone || device.endpoints == role.endpoints());
    }
};

void randomize(Situation &s, SeededRandom &random)
{
    const auto oneIn = [&random](int count) { return random.below(count) == 0; };
    const auto anyDisk = [&] { return oneIn(4) ? Disk::UpToDate : Disk(random.below(5)); };
    s.role.isPrimary = !oneIn(3);
    s.record.newest = Newest(random.below(5));
    s.record.phase = Phase(random.below(4));
    s.record.grant = oneIn(2) ? "token" : "earlier";
    s.device.isUp = !oneIn(10);
    s.device.link = Wire(random.below(5));
    s.device.isPrimary = s.device.isUp && oneIn(2);
    s.device.isPeerPrimary = oneIn(3);
    s.device.disk = anyDisk();
    s.device.peerDisk = anyDisk();
    s.device.isSuspended = oneIn(3);
    s.device.hasGrant = oneIn(4);
    s.device.isSplit = oneIn(4);
    s.device.isMounted = s.device.isPrimary && !oneIn(3);
    s.device.bytes -= oneIn(3) ? 1 : 0;
    if (oneIn(8))
        s.device.endpoints = "of an earlier peer";
    if (oneIn(12))
        s.device.name = "another copy";
    if (oneIn(12))
        s.role.secret.clear();
    s.input.hasImage = s.device.isUp || oneIn(3);
    s.input.nowMs = oneIn(2) ? 0 : 100'000;
    s.before.report.isSuspect = oneIn(4);
    s.before.isBusy = oneIn(5);
    s.before.hasDetached = oneIn(4);
    s.before.fileSystemBytes = oneIn(2) ? 0 : s.device.bytes;
}

/// Whenever `when` holds, `then` must.
struct Rule {
    const char *name;
    bool (*when)(const Situation &);
    bool (*then)(const Situation &);
};

// clang-format off
#define RULE(name, when, then) \
    Rule{name, [](const Situation &s) -> bool { return when; }, \
         [](const Situation &s) -> bool { return then; }}

const QList<Rule> kGrantRules{
    RULE("only a primary with its current peer, and without a grant, vouches",
         s.report.link == Link::Mirroring,
         s.role.isPrimary && s.hasPeer() && !s.device.hasGrant && s.report.request.isEmpty()),
    RULE("a node vouches only if it knows the newest data",
         s.report.link == Link::Mirroring,
         s.device.isPrimary || s.device.disk == Disk::UpToDate),
    RULE("a replaced peer is not reported as connected",
         s.report.isConnected(),
         s.isConnected()),
    RULE("only a usable primary without its peer asks for a grant",
         !s.report.request.isEmpty(),
         s.role.isPrimary && s.report.isUsable() && !s.hasPeer() && !s.device.hasGrant),
    RULE("a new primary has cut the link for good before it asks",
         !s.report.request.isEmpty() && !s.device.isPrimary,
         s.device.link == Wire::StandAlone && !s.before.isBusy && !s.does(Op::Connect)),
    RULE("a grant needs this request's token, and an outdated peer",
         s.does(Op::Grant),
         s.report.request == s.record.grant && !s.record.isPeerCurrent()),
    RULE("a grant ends when the peer is back or current",
         s.isActive() && s.device.hasGrant && (s.hasPeer() || s.record.isPeerCurrent()),
         s.does(Op::Revoke) && s.plan.files == Op::None),
    RULE("I/O resumes only under a grant, after the handler has had its time",
         s.does(Op::Resume),
         s.role.isPrimary && s.device.hasGrant && !s.record.isPeerCurrent() && s.input.nowMs > 0),
    RULE("only a usable primary is promoted",
         s.does(Op::Promote),
         s.role.isPrimary && s.report.isUsable()),
    RULE("a promotion needs a secondary peer or a grant",
         s.does(Op::Promote),
         s.hasPeer() ? !s.device.isPeerPrimary : s.device.hasGrant && !s.record.isPeerCurrent())};

const QList<Rule> kDataRules{
    RULE("an inconsistent disk has no data",
         s.report.hasData(),
         s.isActive() && s.device.disk >= Disk::Outdated),
    RULE("only a user makes an outdated or suspect copy usable",
         s.report.isUsable() && !s.isDeclared(),
         s.device.disk >= Disk::Consistent && !s.report.isSuspect),
    RULE("a user's choice is usable",
         s.isActive() && s.isDeclared() && s.device.disk >= Disk::Outdated,
         s.report.isUsable()),
    RULE("after a recovery, a copy needs its peer unless it is writing",
         s.report.isUsable() && s.record.isUncertain(),
         s.hasPeer() || (s.device.isPrimary && !s.device.isSuspended)),
    RULE("after a boot, a copy first waits for a current peer",
         s.report.isUsable() && s.device.disk == Disk::Consistent && s.record.isPeerCurrent(),
         s.hasPeer() || s.input.nowMs > 0),
    RULE("a disk that fails beside a current peer is suspect",
         s.isActive() && s.device.disk == Disk::None && !s.before.hasDetached &&
             (s.hasPeer() || s.record.isPeerCurrent()),
         s.report.isSuspect && s.after.notBeforeMs.value(Op::Attach) > s.input.nowMs),
    RULE("no other disk becomes suspect",
         s.report.isSuspect && !s.before.report.isSuspect,
         s.device.disk == Disk::None && !s.before.hasDetached &&
             (s.hasPeer() || s.record.isPeerCurrent())),
    RULE("only its peer or a user clears a suspect copy",
         s.before.report.isSuspect && !s.report.isSuspect,
         s.isActive() && s.device.disk == Disk::UpToDate && (s.hasPeer() || s.isDeclared())),
    RULE("only a complete file system on a working disk counts as mounted",
         s.report.isMounted(),
         s.device.isMounted && s.device.disk != Disk::None &&
             (!s.record.isNew() || s.before.fileSystemBytes > 0)),
    RULE("an empty image never replaces one that has data",
         s.does(Op::Create),
         !s.input.hasImage &&
             (s.record.isNew() || (!s.role.isPrimary && !s.record.isPeerCurrent()))),
    RULE("only a primary declares two images equal, and only new ones",
         s.does(Op::Initialize),
         s.role.isPrimary && s.record.isNew() && s.isConnected() &&
             s.device.disk == Disk::Inconsistent && s.device.peerDisk == Disk::Inconsistent),
    RULE("only a peer reports a split brain",
         s.isActive() && s.device.isSplit && !s.isConnected(),
         (s.report.link == Link::Diverged) == !s.role.isPrimary)};

const QList<Rule> kDeviceRules{
    RULE("the link to a replaced peer is cut",
         s.isActive() && !s.device.hasGrant && !s.isSettled(),
         s.does(Op::Disconnect)),
    RULE("a primary without its role or its disk stops serving",
         s.isSettled() && s.device.isPrimary && (!s.role.isPrimary || s.device.disk == Disk::None),
         s.does(Op::Release) && s.report.needsRelease() && !s.report.isUsable()),
    RULE("a release fails the suspended writes, and only those",
         s.does(Op::Release),
         s.does(Op::Abort) == s.device.isSuspended),
    RULE("a device without a disk is taken down",
         s.isSettled() && !s.device.isPrimary && s.device.disk == Disk::None,
         s.does(Op::Down)),
    RULE("another copy in the slot is only retired, and not while a primary needs it",
         s.device.name != s.role.name(),
         !s.report.hasData() && s.does(Op::Release) == s.device.isPrimary &&
             s.does(Op::Down) == (!s.device.isPrimary && !s.device.isPeerPrimary)),
    RULE("a diverged peer stays away",
         s.does(Op::Connect),
         s.role.isPrimary || !s.device.isSplit),
    RULE("a connection needs the shared secret",
         s.does(Op::Connect),
         !s.role.secret.isEmpty() && s.device.link == Wire::StandAlone),
    RULE("a rebooted current peer does not meet a primary that may be suspended",
         s.does(Op::Connect) && !s.role.isPrimary && s.device.disk == Disk::Consistent,
         s.record.newest != Newest::Both || !s.record.isMounted()),
    RULE("the file system is touched only by a primary that can write",
         s.does(Op::Mount) || s.does(Op::Grow) || s.does(Op::Resize),
         s.role.isPrimary && s.device.isPrimary && !s.device.isSuspended),
    RULE("the device grows only beside its idle peer",
         s.does(Op::Resize),
         s.hasPeer() && s.device.link == Wire::Connected && !s.before.isBusy)};
#undef RULE
// clang-format on

} // namespace

/// The rules by which a node protects its copy of a replicated volume.
class TestDeviceRules : public QObject {
    Q_OBJECT
    const DeviceInput m_serving = ReplicatedCluster().servingDevice();

private Q_SLOTS:
    void everyRuleHoldsInRandomStates()
    {
        constexpr int kStates = 20'000;
        const QList<Rule> rules = kGrantRules + kDataRules + kDeviceRules;
        QList<int> uses(rules.size());
        SeededRandom random(1);
        for (int state = 0; state < kStates; ++state) {
            Situation situation{m_serving};
            randomize(situation, random);
            situation.run();
            for (qsizetype i = 0; i < rules.size(); ++i) {
                if (!rules[i].when(situation))
                    continue;
                ++uses[i];
                if (!rules[i].then(situation))
                    QFAIL(qPrintable(QString("State %1: %2").arg(state).arg(rules[i].name)));
            }
        }
        for (qsizetype i = 0; i < rules.size(); ++i)
            QVERIFY2(uses[i] >= 10, rules[i].name);
    }

    void aRequestKeepsItsTokenUntilItIsGranted()
    {
        Situation s{m_serving};
        s.device.link = Wire::Waiting;
        s.before.report.request = "first";
        QCOMPARE(s.run().report.request, "first");
        s.device.link = Wire::Connected;
        QCOMPARE(s.run().report.request, "");
    }

    void aReportNamesItsCopyAndEpoch()
    {
        Situation s{m_serving};
        s.before.report = {.id = "earlier", .epoch = 7};
        s.run();
        QCOMPARE(s.report.id, "r0");
        QCOMPARE(s.report.epoch, 1);
    }

    void aCopyWithoutAnAssignmentIsReleased()
    {
        DeviceInput input = m_serving;
        input.assignment.reset();
        DeviceMemory memory;
        QCOMPARE(planDevice(input, memory).files, Op::Release);
    }

    void anOrderlyHandoverWaitsLongerForTheUnmount()
    {
        Situation s{m_serving};
        s.device.isPrimary = s.device.isMounted = false;
        s.device.isPeerPrimary = true;
        s.input.nowMs = 59'000;
        QCOMPARE(s.run().plan.control, Op::None);
        s.input.nowMs = 60'000;
        QCOMPARE(s.run().plan.control, Op::Disconnect);
    }

    void theMemoryFollowsTheOperations()
    {
        DeviceMemory memory{.fileSystemBytes = 1};
        memory.noteStart(Op::Attach, 5);
        QVERIFY(memory.isBusy && memory.hasDetached);
        QCOMPARE(memory.attachedMs, 5);
        memory.noteStart(Op::Mount, 6);
        memory.noteEnd(Op::Mount, {}, 7);
        QVERIFY(memory.isBusy);
        QCOMPARE(memory.fileSystemBytes, 0);
        memory.noteEnd(Op::Attach, {}, 8);
        QVERIFY(!memory.isBusy && !memory.hasDetached); // so a failure of the disk is seen
        for (const Op deliberate : {Op::Abort, Op::Down}) {
            DeviceMemory detached;
            detached.noteStart(deliberate, 0);
            QVERIFY(detached.hasDetached);
        }
    }

    void onlyAnImageThatStaysDifferentReportsItsSize()
    {
        Situation s{m_serving};
        QVERIFY(!s.run().report.imageBytes);
        s.record.bytes *= 2;
        QVERIFY(!s.run().report.imageBytes);
        QCOMPARE(s.plan.control, Op::Extend);
        s.record.bytes /= 4;
        QCOMPARE(s.run().report.imageBytes, 1 << 30);
    }

    void aFailedDiskRests()
    {
        Situation s{m_serving};
        s.device.isUp = false;
        s.before.notBeforeMs[Op::Attach] = 1;
        QCOMPARE(s.run().plan.control, Op::None);
        s.input.nowMs = 1;
        QCOMPARE(s.run().plan.control, Op::Attach);
    }

    void writesToOneDiskNeedAGrant()
    {
        Device device = m_serving.device;
        QVERIFY(!device.writesToOneDiskUngranted());
        device.peerDisk = Disk::None;
        QVERIFY(device.writesToOneDiskUngranted());
        device.hasGrant = true;
        QVERIFY(!device.writesToOneDiskUngranted());
        device.disk = Disk::None;
        QVERIFY(device.writesToOneDiskUngranted());
    }

    void onlyTheTwoMachinesOfARecordHaveARole()
    {
        ReplicatedCluster cluster;
        QVERIFY(Assignment::of(*cluster.volume(), "a")->isPrimary);
        QVERIFY(!Assignment::of(*cluster.volume(), "b")->isPrimary);
        QVERIFY(!Assignment::of(*cluster.volume(), "c"));
        for (const int slot : {-1, kMaxReplicatedVolumes}) {
            cluster.editRecord([slot](kinds::Replication &record) { record.slot = slot; });
            QVERIFY(!Assignment::of(*cluster.volume(), "a"));
        }
    }

    /// The planners assume these.
    void drbdIsSynchronousAndFenced()
    {
        Assignment role = *m_serving.assignment;
        const QByteArray file = resourceFile(role, "/run/0").value();
        for (const char *line :
             {"protocol C;", "fencing resource-and-stonith;", "on-io-error detach;",
              "fence-peer \"exec sh /run/0.sh fence 1000\";", "split-brain \"touch /run/0.split\";",
              "cram-hmac-alg", "shared-secret \"00\";"})
            QVERIFY2(file.contains(line), line);
        QVERIFY(!file.contains("after-sb") && !file.contains("allow-two-primaries"));
        role.secret += "\";";
        QVERIFY(!resourceFile(role, "/run/0"));
    }

    void anUnknownOrPassingDiskStateIsNotTrusted()
    {
        for (const QByteArray state : {"Failed", "Attaching", "Negotiating", "Unheard"}) {
            const QByteArray line = "1000: cs:Unheard ro:Secondary/Primary ds:" + state + '/' +
                                    state + " C r-----\n    ns:0 oos:0\n";
            const Device device = parseProcDrbd(line).value(0);
            QVERIFY(device.isUp && !device.isPrimary && device.isPeerPrimary);
            QCOMPARE(device.link, Wire::Waiting);
            QVERIFY(device.disk <= Disk::Inconsistent && device.peerDisk <= Disk::Inconsistent);
        }
    }
};

QD_TEST_MAIN(TestDeviceRules)
#include "tst_device_rules.moc"
