// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/leases/lease_file.h"

#include <sys/stat.h>

namespace qd::fleet {

LeaseEnds LeaseFile::ends()
{
    if (isLatest())
        return m_ends;
    m_file.close();
    const QByteArray text = m_file.open(QIODevice::ReadOnly) ? m_file.readAll() : QByteArray();
    if (text.isEmpty()) // it could not be read: perhaps the next time
        m_file.close();
    m_ends = readLeaseEnds(text);
    return m_ends;
}

bool LeaseFile::isLatest() const
{
    struct stat there {};
    struct stat known {};
    return m_file.isOpen() && fstat(m_file.handle(), &known) == 0 &&
           stat(QFile::encodeName(m_file.fileName()).constData(), &there) == 0 &&
           there.st_ino == known.st_ino && there.st_dev == known.st_dev;
}

} // namespace qd::fleet
