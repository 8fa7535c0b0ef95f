// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/unitd/machine_facts.h"

#include "agent/units/driver/conditions.h"
#include "agent/units/driver/exec/users.h"
#include "shared/formats/unitfile/environment.h"

#include "shared/os/files.h"
#include "shared/os/proc.h"
#include <QFile>
#include <QSysInfo>
#include <sys/utsname.h>
#include <unistd.h>

namespace qd::units {

namespace {

constexpr qint64 kMostBytes = 64 * 1024;

QString architecture(const utsname &machine)
{
    const QString name = QString::fromLatin1(machine.machine);
    if (name == u"x86_64")
        return QStringLiteral("x86-64");
    return name == u"aarch64" ? QStringLiteral("arm64") : name;
}

} // namespace

unitfile::SpecifierContext machineSpecifiers()
{
    unitfile::SpecifierContext out;
    utsname machine{};
    uname(&machine);
    out.machineId = QString::fromLatin1(readOrEmpty("/etc/machine-id", kMostBytes).trimmed());
    out.bootId = QString::fromLatin1(kernelBootId().replace('-', ""));
    out.hostName = QSysInfo::machineHostName();
    out.kernel = QString::fromLatin1(machine.release);
    out.architecture = architecture(machine);
    out.osRelease = unitfile::environmentMap(
        unitfile::parseEnvironmentFile(readOrEmpty("/etc/os-release", kMostBytes)));
    if (const auto user = findUser(QString::number(geteuid()))) {
        out.user = user->name;
        out.userId = QString::number(user->uid);
        out.group = user->group;
        out.groupId = QString::number(user->gid);
        out.home = user->home;
        out.shell = user->shell;
    }
    return out;
}

quint64 bootUs()
{
    const auto ticks = quint64(procStat(1).value_or(ProcStat()).startTicks);
    return ticks * 1'000'000 / quint64(sysconf(_SC_CLK_TCK));
}

QStringList serviceEnvironment()
{
    const QStringList out{QStringLiteral(
        "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/bin")};
    const QString usual = QStringLiteral("/etc/locale.conf");
    const QString path = QFile::exists(usual) ? usual : QStringLiteral("/etc/default/locale");
    return out + unitfile::languageVariables(kernelWords(), readOrEmpty(path, kMostBytes));
}

} // namespace qd::units
