// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/conditions.h"

#include "agent/units/driver/exec/users.h"
#include "agent/units/driver/machine_conditions.h"
#include "shared/formats/unitfile/values.h"

#include "shared/os/files.h"
#include "shared/os/proc.h"
#include <QDateTime>
#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QHash>
#include <QRegularExpression>
#include <QSysInfo>
#include <QThread>
#include <cstring>
#include <functional>
#include <glob.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

namespace qd::units {

namespace {

QString firstLine(const QString &path)
{
    return QString::fromUtf8(readOrEmpty(path)).section(u'\n', 0, 0).trimmed();
}

bool matches(const QString &text, const QString &pattern)
{
    return QRegularExpression(QRegularExpression::wildcardToRegularExpression(pattern))
        .match(text)
        .hasMatch();
}

bool globHolds(const QString &pattern)
{
    glob_t found{};
    const int result = glob(QFile::encodeName(pattern).constData(), GLOB_NOSORT, nullptr, &found);
    globfree(&found);
    return result == 0;
}

bool isMountPoint(const QString &path)
{
    struct stat own {};
    struct stat above {};
    const QByteArray name = QFile::encodeName(QDir::cleanPath(path));
    if (stat(name.constData(), &own) != 0 || stat((name + "/..").constData(), &above) != 0)
        return false;
    return own.st_dev != above.st_dev || own.st_ino == above.st_ino;
}

bool isFilledDirectory(const QString &path)
{
    return !QDir(path)
                .entryList(QDir::AllEntries | QDir::Hidden | QDir::System | QDir::NoDotAndDotDot)
                .isEmpty();
}

bool isUser(const QString &name)
{
    if (name == QLatin1String("@system"))
        return getuid() < 1000 || getuid() == 65534;
    const auto user = findUser(name);
    return user && user->uid == getuid();
}

bool isInGroup(const QString &name)
{
    const auto gid = findGroup(name);
    if (!gid)
        return false;
    const int count = getgroups(0, nullptr);
    std::vector<gid_t> own(size_t(std::max(count, 0)));
    if (count > 0 && getgroups(count, own.data()) < 0)
        return false;
    return *gid == getgid() || std::find(own.begin(), own.end(), *gid) != own.end();
}

bool isHost(const QString &pattern)
{
    return firstLine(QStringLiteral("/etc/machine-id")) == pattern ||
           matches(QSysInfo::machineHostName(), pattern);
}

bool isOnKernelCommandLine(const QString &wanted)
{
    const QStringList words = kernelWords();
    return std::any_of(words.begin(), words.end(), [&](const QString &word) {
        return word == wanted ||
               (!wanted.contains(QLatin1Char('=')) && word.startsWith(wanted + QLatin1Char('=')));
    });
}

bool isArchitecture(const QString &wanted)
{
    static const QHash<QString, QString> names{
        {QStringLiteral("x86_64"), QStringLiteral("x86-64")},
        {QStringLiteral("aarch64"), QStringLiteral("arm64")},
        {QStringLiteral("i686"), QStringLiteral("x86")}};
    utsname machine{};
    uname(&machine);
    const QString own = QString::fromLatin1(machine.machine);
    return wanted == QLatin1String("native") || wanted == names.value(own, own);
}

/// In a container, a virtual machine, or neither. A node of a local cluster is a container.
QString virtualization()
{
    QFile container(QStringLiteral("/run/systemd/container"));
    if (container.open(QIODevice::ReadOnly))
        return QString::fromUtf8(container.readAll()).trimmed();
    if (firstLine(QStringLiteral("/proc/sys/kernel/osrelease")).contains(QLatin1String("WSL")))
        return QStringLiteral("wsl");
    return isVirtualMachine(QStringLiteral("/")) ? QStringLiteral("vm-other") : QString();
}

bool isVirtualized(const QString &wanted)
{
    const QString kind = virtualization();
    const bool container = !kind.isEmpty() && !kind.startsWith(QStringLiteral("vm"));
    if (wanted == QLatin1String("yes") || wanted == QLatin1String("true"))
        return !kind.isEmpty();
    if (wanted == QLatin1String("no") || wanted == QLatin1String("false"))
        return kind.isEmpty();
    if (wanted == QLatin1String("container"))
        return container;
    if (wanted == QLatin1String("vm"))
        return !kind.isEmpty() && !container;
    return wanted == kind;
}

bool environmentHas(const QString &wanted)
{
    const QString name = wanted.section(QLatin1Char('='), 0, 0);
    const QByteArray key = name.toLocal8Bit();
    if (!qEnvironmentVariableIsSet(key.constData()))
        return false;
    return name.size() == wanted.size() ||
           qEnvironmentVariable(key.constData()) == wanted.mid(name.size() + 1);
}

/// "4", ">=4", "< 8" against a number.
bool compares(const QString &expression, quint64 number)
{
    static const QRegularExpression form(QStringLiteral("^(<=|>=|!=|<>|==|<|>|=)?\\s*(\\d+)$"));
    const auto match = form.match(expression.trimmed());
    if (!match.hasMatch())
        return false;
    const quint64 wanted = match.captured(2).toULongLong();
    const QString sign = match.captured(1);
    if (sign == QLatin1String("<"))
        return number < wanted;
    if (sign == QLatin1String("<="))
        return number <= wanted;
    if (sign == QLatin1String(">"))
        return number > wanted;
    if (sign == u"=" || sign == u"==")
        return number == wanted;
    if (sign == u"!=" || sign == u"<>")
        return number != wanted;
    return number >= wanted;
}

quint64 memoryBytes()
{
    return quint64(sysconf(_SC_PHYS_PAGES)) * quint64(sysconf(_SC_PAGE_SIZE));
}

/// "1G", ">=512M" against the machine's memory.
bool hasMemory(const QString &expression)
{
    static const QRegularExpression form(QStringLiteral("^(\\D*)(\\d.*)$"));
    const auto match = form.match(expression.trimmed());
    const auto bytes = unitfile::parseLimit(match.captured(2).trimmed(), true);
    return bytes && compares(match.captured(1) + QString::number(*bytes), memoryBytes());
}

/// Whether a process of this machine may have the capability: it is in the bounding set.
bool hasCapability(const QString &wanted)
{
    static const QStringList names = // as the kernel numbers them
        QStringLiteral("CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID "
                       "SETPCAP LINUX_IMMUTABLE NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW "
                       "IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT SYS_PTRACE SYS_PACCT "
                       "SYS_ADMIN SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD "
                       "LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG "
                       "WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF CHECKPOINT_RESTORE")
            .split(u' ');
    const QString name = wanted.toUpper();
    const qsizetype number = name.startsWith(u"CAP_") ? names.indexOf(name.mid(4)) : -1;
    const QByteArray set = wordsAfter(readOrEmpty("/proc/self/status"), "CapBnd:").value(0);
    return number >= 0 && (set.toULongLong(nullptr, 16) >> number & 1U) != 0;
}

/// Whether /usr is newer than what was made of it in /etc or /var.
bool needsUpdate(const QString &folder)
{
    const QFileInfo made(folder + QStringLiteral("/.updated"));
    if (access(QFile::encodeName(folder).constData(), W_OK) != 0)
        return false;
    return !made.exists() || QFileInfo(QStringLiteral("/usr")).lastModified() > made.lastModified();
}

const QHash<QString, ConditionTest> &tests()
{
    static const QHash<QString, ConditionTest> all{
        {QStringLiteral("PathExists"), [](const QString &p) { return QFileInfo::exists(p); }},
        {QStringLiteral("PathExistsGlob"), globHolds},
        {QStringLiteral("PathIsDirectory"), [](const QString &p) { return QFileInfo(p).isDir(); }},
        {QStringLiteral("PathIsSymbolicLink"),
         [](const QString &p) { return QFileInfo(p).isSymLink(); }},
        {QStringLiteral("PathIsMountPoint"), isMountPoint},
        {QStringLiteral("PathIsReadWrite"),
         [](const QString &p) { return access(QFile::encodeName(p).constData(), W_OK) == 0; }},
        {QStringLiteral("DirectoryNotEmpty"), isFilledDirectory},
        {QStringLiteral("FileNotEmpty"),
         [](const QString &p) { return QFileInfo(p).isFile() && QFileInfo(p).size() > 0; }},
        {QStringLiteral("FileIsExecutable"),
         [](const QString &p) { return QFileInfo(p).isFile() && QFileInfo(p).isExecutable(); }},
        {QStringLiteral("User"), isUser},
        {QStringLiteral("Group"), isInGroup},
        {QStringLiteral("Host"), isHost},
        {QStringLiteral("KernelCommandLine"), isOnKernelCommandLine},
        {QStringLiteral("Architecture"), isArchitecture},
        {QStringLiteral("Virtualization"), isVirtualized},
        {QStringLiteral("Environment"), environmentHas},
        {QStringLiteral("CPUs"),
         [](const QString &p) { return compares(p, quint64(QThread::idealThreadCount())); }},
        {QStringLiteral("Memory"), hasMemory},
        {QStringLiteral("Capability"), hasCapability},
        {QStringLiteral("NeedsUpdate"), needsUpdate},
        {QStringLiteral("FirstBoot"),
         [](const QString &p) { return unitfile::parseBool(p) == std::optional(false); }}};
    return all;
}

} // namespace

bool holds(const Condition &condition)
{
    QString kind = condition.type;
    for (const QString &prefix : {QStringLiteral("Condition"), QStringLiteral("Assert")}) {
        if (kind.startsWith(prefix))
            kind.remove(0, prefix.size());
    }
    const ConditionTest test = tests().value(kind, machineConditions().value(kind));
    return test && test(condition.parameter);
}

QStringList kernelWords()
{
    const bool isContainer = QFile::exists(QStringLiteral("/run/systemd/container"));
    return firstLine(
               isContainer ? QStringLiteral("/proc/1/cmdline") : QStringLiteral("/proc/cmdline"))
        .replace(QChar(0), u' ')
        .split(u' ', Qt::SkipEmptyParts);
}

bool isDevice(const QString &path)
{
    struct stat found {};
    if (stat(QFile::encodeName(path).constData(), &found) != 0)
        return false;
    return S_ISBLK(found.st_mode) || S_ISCHR(found.st_mode) ||
           path.startsWith(QLatin1String("/sys/"));
}

} // namespace qd::units
