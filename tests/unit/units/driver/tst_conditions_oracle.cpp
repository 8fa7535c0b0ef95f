// SPDX-License-Identifier: GPL-3.0-or-later
// Condition...= on this machine, asked of Debian's systemd-analyze and of the engine.
#include "agent/units/driver/conditions.h"
#include "tests/support/proof.h"

#include <QProcess>
#include <QStandardPaths>
#include <QTest>

using namespace qd::units;

namespace {

constexpr const char *kConditions[] = {
    "OSRelease=ID=debian",
    "OSRelease=ID=ubuntu",
    "OSRelease=VERSION_ID>=12",
    "OSRelease=VERSION_ID>=13",
    "OSRelease=VERSION_ID==12",
    "OSRelease=VERSION_ID<>12",
    "OSRelease=ID$=deb*",
    "OSRelease=ID!$=deb*",
    "OSRelease=ID!=debian",
    "OSRelease=ID=debian VERSION_ID=13",
    "OSRelease=ID=debian VERSION_ID=12",
    "OSRelease=NONE=",
    "OSRelease=NONE=x",
    "OSRelease=ID",
    "OSRelease=VERSION_ID >= 12",
    "OSRelease=\"PRETTY_NAME=Debian GNU/Linux 12 (bookworm)\"",
    "KernelVersion=>=5",
    "KernelVersion=>= 5",
    "KernelVersion=>=5 <7",
    "KernelVersion=>=5 <6",
    "KernelVersion=6.*",
    "KernelVersion=5.* 6.*",
    "KernelVersion=!$=5.*",
    "KernelVersion=$=6.*",
    "KernelVersion==6.18",
    "KernelVersion=<>6.18",
    "KernelVersion=!=6.18",
    "CPUFeature=sse2",
    "CPUFeature=nosuch",
    "CPUFeature=lm",
    "CPUFeature=fma3",
    "CPUFeature=pclmul",
    "MemoryPressure=100%",
    "MemoryPressure=50%/10sec",
    "MemoryPressure=50%/7sec",
    "CPUPressure=100%/1min",
    "CPUPressure=nonsense",
    "IOPressure=system.slice:50%/5min",
    "IOPressure=none.slice:0%",
    "Security=tpm2",
    "Security=audit",
    "Security=selinux",
    "Security=ima",
    "Security=apparmor",
    "Security=uefi-secureboot",
    "Firmware=uefi",
    "Firmware=device-tree",
    "Firmware=device-tree-compatible(x)",
    "Firmware=smbios-field(sys_vendor = Amazon)",
    "Firmware=smbios-field(sys_vendor $= *)",
    "Firmware=bogus",
    "ControlGroupController=v1",
    "ControlGroupController=v2",
    "ControlGroupController=cpu memory",
    "ControlGroupController=cpu pids io",
    "ControlGroupController=nosuch",
    "ControlGroupController=cpuset",
    "PathIsEncrypted=/",
    "PathIsEncrypted=/none",
    "Credential=x",
    "Credential=/x",
    "Memory=>=1G",
    "Memory=== 1G",
    "Memory=<> 1G",
    "CPUs=<>7",
    "CPUs===2",
    "ACPower=yes",
    "ACPower=false",
    "ACPower=bogus",
    "FirstBoot=no",
    "FirstBoot=yes",
    "Capability=CAP_SYS_ADMIN",
    "Capability=cap_sys_admin",
    "Capability=SYS_ADMIN",
    "Architecture=native",
    "Architecture=x86",
    "User=root",
    "User=0",
    "User=@system",
    "Group=root",
    "PathIsReadWrite=/proc",
    "PathIsReadWrite=/none",
    "PathIsMountPoint=/proc",
    "DirectoryNotEmpty=/none",
    "FileNotEmpty=/etc/passwd"};

} // namespace

class TestConditionsOracle : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void theMachineIsJudgedTheSame_data();
    void theMachineIsJudgedTheSame();
};

void TestConditionsOracle::theMachineIsJudgedTheSame_data()
{
    QTest::addColumn<QString>("condition");
    for (const char *condition : kConditions)
        QTest::newRow(condition) << QString::fromLatin1(condition);
}

void TestConditionsOracle::theMachineIsJudgedTheSame()
{
    const QString tool = QStandardPaths::findExecutable(QStringLiteral("systemd-analyze"));
    if (tool.isEmpty())
        QSKIP("systemd-analyze is not installed");
    QFETCH(QString, condition);
    QProcess analyze;
    analyze.start(tool, {QStringLiteral("condition"), QStringLiteral("Condition") + condition});
    QVERIFY(analyze.waitForFinished());
    Condition asked;
    asked.type = QStringLiteral("Condition") + condition.section(u'=', 0, 0);
    asked.parameter = condition.section(u'=', 1);
    QCOMPARE(holds(asked), analyze.exitCode() == 0);
}

QD_TEST_MAIN(TestConditionsOracle)
#include "tst_conditions_oracle.moc"
