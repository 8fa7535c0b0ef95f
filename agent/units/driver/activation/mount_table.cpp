// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/activation/mount_table.h"

#include "shared/os/files.h"
#include "shared/os/mounts.h"
#include <QSocketNotifier>
#include <limits>
#include <poll.h>
#include <unistd.h>

namespace qd::units {

namespace {

constexpr char kPath[] = "/proc/self/mountinfo";

/// Those of the mount, then those of the file system that are not said yet.
QString joined(const QByteArray &ofMount, const QByteArray &ofSystem)
{
    QByteArrayList out = ofMount.split(',');
    for (const QByteArray &option : ofSystem.split(',')) {
        if (option != "rw" && option != "ro" && !option.isEmpty() && !out.contains(option))
            out.append(option);
    }
    return QString::fromUtf8(out.join(','));
}

} // namespace

QList<MountPoint> parseMountTable(const QByteArray &text)
{
    QList<MountPoint> out;
    for (const os::Mount &mount : os::parseMounts(text)) {
        if (mount.type.isEmpty() || mount.type == "autofs")
            continue; // waits to be mounted
        MountPoint point;
        point.where = QString::fromUtf8(mount.point);
        point.type = QString::fromUtf8(mount.type);
        point.what = QString::fromUtf8(mount.source);
        point.options = joined(mount.options, mount.fileSystemOptions);
        out.append(point);
    }
    return out;
}

MountTable::MountTable(QObject *parent)
    : QObject(parent)
    , m_file(openFile(kPath))
    , m_watched(openFile(kPath))
{
    if (!m_watched.isValid())
        return;
    m_notifier = std::make_unique<QSocketNotifier>(m_watched.get(), QSocketNotifier::Exception);
    connect(m_notifier.get(), &QSocketNotifier::activated, this, &MountTable::changed);
}

MountTable::~MountTable() = default;

bool MountTable::isStale() const
{
    pollfd state{m_file.get(), POLLPRI, 0};
    return !m_read || (poll(&state, 1, 0) > 0 && (state.revents & (POLLPRI | POLLERR)) != 0);
}

const QList<MountPoint> &MountTable::mounts()
{
    if (!m_file.isValid() || !isStale())
        return m_mounts;
    lseek(m_file.get(), 0, SEEK_SET);
    m_mounts = parseMountTable(readUpTo(m_file.get(), std::numeric_limits<qsizetype>::max()));
    m_read = true;
    return m_mounts;
}

} // namespace qd::units
