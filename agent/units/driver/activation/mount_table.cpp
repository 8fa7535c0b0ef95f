// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/activation/mount_table.h"

#include "agent/units/driver/proc.h"

#include "shared/os/files.h"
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
    return unescapedTableField(out.join(','));
}

} // namespace

QList<MountPoint> parseMountTable(const QByteArray &text)
{
    QList<MountPoint> out;
    for (const QByteArray &line : text.split('\n')) {
        const qsizetype dash = line.indexOf(" - ");
        const QByteArrayList before = line.left(dash).split(' ');
        const QByteArrayList after = line.mid(dash + 3).split(' ');
        if (dash < 0 || before.size() < 6 || after.size() < 2)
            continue;
        MountPoint point;
        point.where = unescapedTableField(before[4]);
        point.type = unescapedTableField(after[0]);
        point.what = unescapedTableField(after[1]);
        if (point.type == u"autofs")
            continue; // waits to be mounted
        point.options = joined(before[5], after.value(2));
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
