// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/reboot/run_files.h"

#include "shared/base/string_utils.h"
#include "shared/os/files.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QFile>
#include <csignal>
#include <cstring>
#include <unistd.h>
#include <utmp.h>

namespace qd::update {

Q_LOGGING_CATEGORY(lcLocksmithd, "qd.locksmithd")

namespace {

constexpr int kRebootFlagPollMs = 60'000;

bool saveRunFile(const QString &path, const QByteArray &content)
{
    return QDir().mkpath(QFileInfo(path).path()) && replaceFile(path, content);
}

/// The group utmp can write that file, so a line must not name any other device or file.
void writeToTerminal(const QString &line, const QByteArray &text)
{
    if (!matchesWhole(line, R"(pts/\d+|tty[A-Za-z]*\d+|hvc\d+|console)"))
        return;
    const QByteArray path = "/dev/" + line.toLatin1();
    const FileDescriptor device(
        ::open(path.constData(), O_WRONLY | O_NOCTTY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
    if (!device.isValid() || !isatty(device.get()) ||
        ::write(device.get(), text.constData(), size_t(text.size())) < 0)
        qCWarning(lcLocksmithd).noquote() << "Cannot write the reboot notice to" << path;
}

} // namespace

RunFiles::RunFiles(const QString &runDirectory)
    : m_run(QFileInfo(QDir::cleanPath(runDirectory)).path())
    , m_cancelFile(runDirectory + QStringLiteral("/reboot-cancelled"))
    , m_wasRequired(isRebootRequired())
{
    connect(&m_timer, &QTimer::timeout, this, &RunFiles::check);
    m_timer.start(kRebootFlagPollMs);
}

bool RunFiles::isRebootRequired() const
{
    const QFileInfo flag(m_run + QStringLiteral("/reboot-required"));
    const QFileInfo cancelled(m_cancelFile);
    return flag.exists() && (!cancelled.exists() || flag.lastModified() > cancelled.lastModified());
}

bool RunFiles::isPackageManagerBusy() const
{
    const QString directory = QFileInfo(m_run).path() + QStringLiteral("/var/lib/dpkg/");
    for (const char *name : {"lock-frontend", "lock"}) {
        const FileDescriptor file = openFile(directory + QLatin1String(name));
        struct flock lock {};
        lock.l_type = F_WRLCK;
        if (file.isValid() && fcntl(file.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK)
            return true;
    }
    return false;
}

void RunFiles::check()
{
    const bool isRequired = isRebootRequired();
    if (std::exchange(m_wasRequired, isRequired) != isRequired)
        Q_EMIT rebootRequiredChanged();
}

void RunFiles::setWatching(bool isWatching)
{
    if (isWatching == bool(m_watcher))
        return;
    m_watcher = isWatching ? std::make_unique<QFileSystemWatcher>(QStringList{m_run}) : nullptr;
    if (m_watcher)
        connect(m_watcher.get(), &QFileSystemWatcher::directoryChanged, this, &RunFiles::check);
    check();
}

void RunFiles::cancel(const QString &stagedVersion)
{
    if (!saveRunFile(m_cancelFile, stagedVersion.toUtf8()))
        qCWarning(lcLocksmithd).noquote() << "Cannot write" << m_cancelFile;
    check();
}

QString RunFiles::cancelledVersion() const
{
    return QString::fromUtf8(readFileBytes(m_cancelFile, kMaxConfigFileBytes).value_or(""));
}

void RunFiles::forgetCancelledVersion()
{
    if (isRebootRequired())
        QFile::remove(m_cancelFile);
    else
        cancel({});
}

void RunFiles::publishState(const QString &strategy, const QString &state)
{
    const QByteArray text =
        QStringLiteral("NAME=locksmithd\nSTRATEGY=%1\nSTATE=%2\n").arg(strategy, state).toUtf8();
    // An agent that does not run as root cannot write it, and nothing in the agent reads it.
    if (std::exchange(m_published, text) != text)
        saveRunFile(m_run + QStringLiteral("/update-engine/coordinator.conf"), text);
}

bool RunFiles::broadcast(int delaySeconds, const QDateTime &now) const
{
    const bool inMinutes = delaySeconds > 0 && delaySeconds % 60 == 0;
    const int count = inMinutes ? delaySeconds / 60 : delaySeconds;
    const QByteArray text =
        QStringLiteral("\r\nBroadcast message from locksmithd at %1 +0000 UTC:\r\n"
                       "System reboot in %2 %3%4!\r\n")
            .arg(
                now.toUTC().toString(QStringLiteral("yyyy-MM-dd HH:mm:ss.zzz")),
                QString::number(count), QLatin1String(inMinutes ? "minute" : "second"),
                QLatin1String(count == 1 ? "" : "s"))
            .toUtf8();
    const QByteArray records =
        readFileBytes(m_run + QStringLiteral("/utmp"), kMaxUtmpBytes).value_or("");
    bool hasUsers = false;
    utmp record{};
    for (size_t at = 0; at + sizeof record <= size_t(records.size()); at += sizeof record) {
        std::memcpy(&record, records.constData() + at, sizeof record);
        if (record.ut_type != USER_PROCESS || record.ut_pid <= 0 ||
            (::kill(record.ut_pid, 0) != 0 && errno == ESRCH))
            continue;
        hasUsers = true;
        const QByteArray line(record.ut_line, sizeof record.ut_line);
        writeToTerminal(QString::fromLatin1(line.constData()), text);
    }
    return hasUsers;
}

} // namespace qd::update
