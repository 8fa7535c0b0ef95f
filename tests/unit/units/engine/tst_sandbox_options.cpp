// SPDX-License-Identifier: GPL-3.0-or-later
// The lines of a unit file that shut its processes in (systemd.exec(5)).
#include "agent/units/engine/options/sandbox_setters.h"
#include "agent/units/engine/own_folders.h"
#include "shared/formats/unitfile/syscall_groups.h"
#include "tests/support/proof.h"
#include "tests/unit/units/engine/world.h"

#include <linux/capability.h>
#include <linux/sched.h>

using namespace qd::units;
using namespace qd::units::test;

namespace {

/// What a service with these lines has.
ExecSettings execOf(const QByteArray &lines)
{
    World world;
    world.file("a.service", "[Service]\nExecStart=/bin/true\n" + lines);
    return (*world.manager.load(QStringLiteral("a.service")))->exec;
}

quint64 set(std::initializer_list<int> numbers)
{
    quint64 out = 0;
    for (const int number : numbers)
        out |= quint64(1) << number;
    return out;
}

} // namespace

class TestSandboxOptions : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void pathsWithTheirMarks()
    {
        const Sandbox sandbox =
            execOf("ReadWritePaths=/a -/b\nReadWritePaths=+/c/ relative\nReadOnlyPaths=/x\n"
                   "ReadOnlyPaths=\nInaccessibleDirectories=-/old\n")
                .sandbox;
        QCOMPARE(
            sandbox.readWrite, (QList<SandboxPath>{{"/a", false}, {"/b", true}, {"/c", false}}));
        QVERIFY(sandbox.readOnly.isEmpty());
        QCOMPARE(sandbox.inaccessible, (QList<SandboxPath>{{"/old", true}}));
    }
    void bindsHaveFourForms()
    {
        const Sandbox sandbox = execOf("BindPaths=/a /b:/c -/d:/e:norbind /f:/g:wrong\n"
                                       "BindReadOnlyPaths=/h::rbind\n")
                                    .sandbox;
        QCOMPARE(
            sandbox.binds, (QList<BindMount>{
                               {"/a", "/a", false, true, false},
                               {"/b", "/c", false, true, false},
                               {"/d", "/e", true, false, false},
                               {"/h", "/h", false, true, true}}));
    }
    void wordsAndSwitches()
    {
        const Sandbox sandbox =
            execOf("ProtectSystem=strict\nProtectHome=read-only\nPrivateTmp=on\n"
                   "ProtectProc=invisible\nProcSubset=pid\nMountFlags=slave\n"
                   "ProtectSystem=bogus\nTemporaryFileSystem=/var:ro,size=1m /x\n")
                .sandbox;
        QCOMPARE(sandbox.system, ProtectSystem::Strict);
        QCOMPARE(sandbox.home, ProtectHome::ReadOnly);
        QVERIFY(sandbox.privateTmp);
        QCOMPARE(sandbox.protectProc, "invisible");
        QCOMPARE(sandbox.mountFlags, "slave");
        QCOMPARE(sandbox.memory, (QList<MemoryFolder>{{"/var", "ro,size=1m"}, {"/x", ""}}));
    }
    void aPrivateTmpNeedsItsMounts()
    {
        World world;
        world.file("a.service", "[Service]\nExecStart=/bin/true\nPrivateTmp=yes\n");
        const Unit &unit = **world.manager.load(QStringLiteral("a.service"));
        QCOMPARE(unit.settings.requiresMountsFor, QStringList{"/var/tmp"});
        QVERIFY(unit.dependencyNames(Dependency::Wants).contains("tmp.mount"));
        QVERIFY(unit.dependencyNames(Dependency::After).contains("tmp.mount"));
    }
    void capabilitiesAddUp_data()
    {
        QTest::addColumn<QByteArray>("lines");
        QTest::addColumn<quint64>("bounding");
        const auto row = [](const char *lines, quint64 bounding) {
            QTest::newRow(lines) << QByteArray(lines) << bounding;
        };
        const auto line = [](const QByteArray &value) {
            return "CapabilityBoundingSet=" + value + '\n';
        };
        row("", kAllCapabilities);
        row(line("CAP_CHOWN cap_kill"), set({CAP_CHOWN, CAP_KILL}));
        row(line("CAP_CHOWN") + line("CAP_KILL"), set({CAP_CHOWN, CAP_KILL}));
        row(line("CAP_CHOWN CAP_NOT_THERE"), set({CAP_CHOWN}));
        row(line("~CAP_SYS_ADMIN"), kAllCapabilities & ~set({CAP_SYS_ADMIN}));
        row(line("~CAP_SYS_ADMIN") + line("~CAP_CHOWN"),
            kAllCapabilities & ~set({CAP_SYS_ADMIN, CAP_CHOWN}));
        row(line("CAP_CHOWN CAP_KILL") + line("~CAP_KILL"), set({CAP_CHOWN}));
        row(line(""), 0);
        row(line("~"), kAllCapabilities);
        row("PrivateDevices=yes\n", kAllCapabilities & ~set({CAP_MKNOD, CAP_SYS_RAWIO}));
        row("ProtectKernelLogs=yes\n" + line("CAP_SYSLOG CAP_KILL"), set({CAP_KILL}));
    }
    void capabilitiesAddUp()
    {
        QFETCH(QByteArray, lines);
        QFETCH(quint64, bounding);
        QCOMPARE(boundingSet(execOf(lines).sandbox), bounding);
    }
    void aListOfCallsAllowsOrForbids_data()
    {
        QTest::addColumn<QByteArray>("lines");
        QTest::addColumn<bool>("allows");
        QTest::addColumn<QStringList>("named");
        const auto row = [](const char *lines, bool allows, const char *named) {
            QTest::newRow(lines) << QByteArray(lines) << allows
                                 << QString::fromLatin1(named).split(u' ', Qt::SkipEmptyParts);
        };
        row("SystemCallFilter=~chmod @swap\n", false, "chmod swapoff swapon");
        row("SystemCallFilter=~chmod:EPERM swapon:7\n", false, "chmod:EPERM swapon:E2BIG");
        row("SystemCallFilter=~@swap\nSystemCallFilter=swapon\n", false, "swapoff");
        row("SystemCallFilter=~chmod\nSystemCallFilter=\nSystemCallFilter=~kill\n", false, "kill");
        row("SystemCallFilter=~no-such @no-such chmod:NOERROR\n", false, "");
        row("SystemCallFilter=~chmod:kill\tkill:0\n", false, "chmod:kill kill:0");
        row("SystemCallLog=chmod\n", true, "");
    }
    void aListOfCallsAllowsOrForbids()
    {
        QFETCH(QByteArray, lines);
        QFETCH(bool, allows);
        QFETCH(QStringList, named);
        const SyscallRules rules = execOf(lines).sandbox.syscalls;
        const bool isLog = lines.startsWith("SystemCallLog");
        QCOMPARE((isLog ? rules.log : rules.filter).allows, allows);
        QCOMPARE(toTexts(rules.filter), named);
        QCOMPARE(toTexts(rules.log), isLog ? QStringList{QStringLiteral("chmod")} : QStringList());
    }
    void aListThatAllowsHasWhatEveryProgramNeeds()
    {
        const auto filter =
            execOf("SystemCallFilter=@file-system\nSystemCallFilter=~@chown mkdir\n")
                .sandbox.syscalls.filter;
        QVERIFY(filter.isSet && filter.allows);
        for (const char *const call : {"execve", "exit_group", "openat", "chmod"})
            QVERIFY2(filter.named.contains(QLatin1String(call)), call);
        for (const char *const call : {"mkdir", "chown", "socket"})
            QVERIFY2(!filter.named.contains(QLatin1String(call)), call);
    }
    void everyMemberOfAGroupIsKnown()
    {
        for (const char *const group :
             {"@default", "@system-service", "@privileged", "@resources"}) {
            const QStringList *const members = qd::unitfile::syscallGroup(QLatin1String(group));
            QVERIFY2(members != nullptr && members->size() > 5, group);
            for (const QString &member : *members)
                QVERIFY2(
                    qd::unitfile::isSyscall(member) ||
                        qd::unitfile::syscallGroup(member) != nullptr,
                    qPrintable(member));
        }
    }
    void familiesAndNamespaces()
    {
        const auto rules = [](const QByteArray &lines) { return execOf(lines).sandbox.syscalls; };
        QVERIFY(!rules("").families.isSet);
        const auto two = rules("RestrictAddressFamilies=AF_UNIX AF_INET AF_NONE\n").families;
        QVERIFY(two.allows);
        QCOMPARE(toTexts(two), (QStringList{"AF_INET", "AF_UNIX"}));
        const auto none = rules("RestrictAddressFamilies=none\n").families;
        QVERIFY(none.isSet && none.allows && none.named.isEmpty());
        QVERIFY(!restrictsNamespaces(rules("")));
        QVERIFY(!restrictsNamespaces(rules("RestrictNamespaces=no\n")));
        QCOMPARE(rules("RestrictNamespaces=yes\n").namespaces, 0u);
        QCOMPARE(
            rules("RestrictNamespaces=net\nRestrictNamespaces=uts\n").namespaces,
            quint64(CLONE_NEWNET | CLONE_NEWUTS));
        QCOMPARE(rules("RestrictNamespaces=~net\n").namespaces & CLONE_NEWNET, 0u);
        QCOMPARE(
            rules("RestrictNamespaces=~net\nRestrictNamespaces=nonsense\n").namespaces,
            rules("RestrictNamespaces=~net\n").namespaces);
    }
    void aUserOfTheMomentLeavesNothingBehind()
    {
        const ExecSettings exec = execOf("DynamicUser=yes\nStateDirectory=x\nCacheDirectory=y:z\n"
                                         "RuntimeDirectory=r\n");
        QCOMPARE(exec.user, "a");
        QCOMPARE(exec.group, "a");
        QVERIFY(exec.sandbox.privateTmp && exec.sandbox.noNewPrivileges);
        QVERIFY(exec.sandbox.syscalls.noSuidSgid);
        QCOMPARE(exec.sandbox.system, ProtectSystem::Strict);
        QCOMPARE(exec.sandbox.home, ProtectHome::ReadOnly);
        QCOMPARE(ownFolders(exec, FolderKind::State), QStringList{"/var/lib/private/x"});
        QCOMPARE(shownFolders(exec, FolderKind::State), QStringList{"/var/lib/x"});
        QCOMPARE(ownFolders(exec, FolderKind::Runtime), QStringList{"/run/r"}); // goes with it
        QCOMPARE(exec.folders[size_t(FolderKind::Cache)].links, (QList<FolderLink>{{"y", "z"}}));
        QCOMPARE(execOf("DynamicUser=yes\nUser=me\nProtectHome=yes\n").user, "me");
    }
    void traitsOfAProcess()
    {
        const ProcessTraits traits =
            execOf("IOSchedulingClass=idle\nCPUSchedulingPolicy=rr\nCPUSchedulingPriority=50\n"
                   "CPUAffinity=0 2-3\nTimerSlackNSec=1us\nKeyringMode=shared\n"
                   "IOSchedulingPriority=9\n")
                .traits;
        QCOMPARE(traits.ioClass.value_or(-1), 3);
        QCOMPARE(traits.ioPriority, 4);
        QCOMPARE(traits.cpuPolicy.value_or(-1), SCHED_RR);
        QCOMPARE(traits.cpuPriority, 50);
        QCOMPARE(traits.cpus, (QList<int>{0, 2, 3}));
        QCOMPARE(traits.timerSlackNs.value_or(0), 1000u);
        QCOMPARE(traits.keyring, Keyring::Shared);
        QCOMPARE(execOf("CPUSchedulingPriority=50\n").traits.cpuPriority, 0); // only for realtime
        QCOMPARE(execOf("CPUSchedulingPolicy=fifo\n").traits.cpuPriority, 1);
    }
    void memoryOfMachinesWithSeveral()
    {
        const auto traits = [](const QByteArray &lines) { return execOf(lines).traits; };
        QCOMPARE(traits("").memoryPolicy, std::nullopt);
        QCOMPARE(
            traits("NUMAPolicy=bind\nNUMAMask=1 3\nNUMAMask=0\n").memoryPolicy, std::optional(2));
        QCOMPARE(traits("NUMAMask=1 3\nNUMAMask=0\n").memoryNodes, (QList<int>{0, 1, 3}));
        QCOMPARE(traits("NUMAMask=all\n").memoryNodes, (QList<int>{0, 1, 2, 3}));
        QVERIFY(traits("CPUAffinity=1\nCPUAffinity=numa\n").cpusOfNodes);
        const ProcessTraits named = traits("CPUAffinity=numa\nCPUAffinity=1\nCPUAffinity=x\n");
        QCOMPARE(named.cpus, QList<int>{1});
        QVERIFY(!named.cpusOfNodes);
    }
    void flagsOfTheKernel()
    {
        const auto dumped = [](const QByteArray &lines) {
            return execOf(lines).traits.coredumpFilter;
        };
        QCOMPARE(dumped(""), std::nullopt);
        QCOMPARE(dumped("CoredumpFilter=default private-file-backed\n"), std::optional(0x37ULL));
        QCOMPARE(dumped("CoredumpFilter=0x10\nCoredumpFilter=3\n"), std::optional(0x13ULL));
        QCOMPARE(dumped("CoredumpFilter=all\nCoredumpFilter=some\n"), std::optional(0xffffffffULL));
        QCOMPARE(dumped("CoredumpFilter=all\nCoredumpFilter=\n"), std::nullopt);
        const auto bits = [](const QByteArray &lines) { return execOf(lines).sandbox.secureBits; };
        QCOMPARE(bits("SecureBits=noroot noroot-locked\n"), 3);
        QCOMPARE(bits("SecureBits=noroot\nSecureBits=keep-caps nonsense\n"), 16);
        QCOMPARE(bits("SecureBits=noroot\nSecureBits=\n"), 0);
    }
    void dataToReadAndSecrets()
    {
        const ExecSettings exec =
            execOf("StandardInputText=say \"hi\"\\tthere\nStandardInputData=YWJj\n"
                   "LoadCredential=key:/etc/key\nLoadCredential=one\nSetCredential=two:a\\nb\n"
                   "LoadCredential=../x:/etc/x\n");
        QCOMPARE(exec.standardInput, "data");
        QCOMPARE(exec.inputData, QByteArray("say \"hi\"\tthere\nabc"));
        QCOMPARE(
            exec.credentials,
            (QList<Credential>{{"key", "/etc/key", {}}, {"one", "one", {}}, {"two", {}, "a\nb"}}));
    }
    void whatIsNotObeyedIsSaidOrRefused()
    {
        World world;
        const QByteArray service = "[Service]\nExecStart=/bin/true\n";
        world.file(
            "a.service", service + "LogNamespace=a\nIPAccounting=no\nPAMName=systemd-user\n");
        QCOMPARE((*world.manager.load(QStringLiteral("a.service")))->load, LoadState::Loaded);
        const auto where = QStringLiteral("/etc/systemd/system/a.service:%1] %2");
        const QString sentence = QStringLiteral("%1= is not supported, ignoring.");
        QVERIFY(world.wasSaid(where.arg(3).arg(sentence.arg("LogNamespace"))));
        QVERIFY(!world.wasSaid(sentence.arg("IPAccounting"))); // it asks for what is so
        QVERIFY(world.wasSaid(where.arg(5).arg(sentence.arg("PAMName"))));

        world.file("b.service", service + "RootImage=/x\nPAMName=login\n");
        const Unit *refused = *world.manager.load(QStringLiteral("b.service"));
        QCOMPARE(refused->load, LoadState::BadSetting);
        QCOMPARE(refused->refusals.size(), 2);
    }
    void valuesOfOtherSystems()
    {
        const Sandbox sandbox = execOf("PrivateTmp=disconnected\nAppArmorProfile=-%p\n").sandbox;
        QVERIFY(sandbox.privateTmp && sandbox.isAppArmorOptional);
        QCOMPARE(sandbox.appArmorProfile, "a");
    }
    void ambientOnesBeginWithNone()
    {
        QCOMPARE(execOf("").sandbox.ambient, 0u);
        QCOMPARE(
            execOf("AmbientCapabilities=CAP_NET_RAW\nAmbientCapabilities=CAP_KILL\n")
                .sandbox.ambient,
            set({CAP_NET_RAW, CAP_KILL}));
        QCOMPARE(
            execOf("AmbientCapabilities=CAP_KILL\nAmbientCapabilities=\n").sandbox.ambient, 0u);
    }
};

QD_TEST_MAIN(TestSandboxOptions)
#include "tst_sandbox_options.moc"
