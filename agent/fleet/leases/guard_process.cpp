// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/leases/guard_process.h"

#include "agent/fleet/leases/lease_file.h"
#include "shared/base/log.h"
#include "shared/os/replace_file.h"

#include <QDir>
#include <QFile>
#include <QProcess>
#include <fcntl.h>
#include <unistd.h>

namespace qd::fleet {

namespace {

int openLock(const QString &folder)
{
    const QByteArray path = QFile::encodeName(folder + QStringLiteral("/guard.lock"));
    return open(path.constData(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
}

struct flock wholeFile()
{
    struct flock out {};
    out.l_type = F_WRLCK;
    out.l_whence = SEEK_SET;
    return out;
}

} // namespace

GuardProcess::GuardProcess(Setup setup)
    : m_setup(std::move(setup))
{
}

LeaseEnds GuardProcess::ends() const
{
    return LeaseFile(fileIn(m_setup.folder)).ends();
}

bool GuardProcess::arm(const LeaseEnds &ends)
{
    QDir().mkpath(m_setup.folder);
    // Another file each time, as LeaseFile expects.
    if (const auto saved = replaceFile(fileIn(m_setup.folder), encode(ends)); !saved) {
        qCWarning(lcFleet).noquote() << saved.error().text();
        return false;
    }
    if (isWatched())
        return true;
    // It is there the next time.
    QProcess::startDetached(
        m_setup.program, {QStringLiteral("guard"), m_setup.folder, m_setup.engine});
    return false;
}

/// The name comes from the engine: a specifier is not unescaped.
QString GuardProcess::check() const
{
    return QStringLiteral("\"+%1\" lease \"%2\" %n").arg(m_setup.program, m_setup.folder);
}

bool GuardProcess::isWatched() const
{
    const int file = openLock(m_setup.folder);
    struct flock lock = wholeFile();
    const bool isTaken = file >= 0 && fcntl(file, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    if (file >= 0)
        close(file);
    return isTaken;
}

bool GuardProcess::takePlace(const QString &folder)
{
    struct flock lock = wholeFile();
    return fcntl(openLock(folder), F_SETLK, &lock) == 0; // open, and locked, for good
}

} // namespace qd::fleet
