// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/unit_leases.h"

#include <QFile>

namespace qd::fleet {

/// The file in which an agent tells of its leases (GuardProcess::arm). It may be asked for them at
/// any time: the file is read once, for it never changes, but is replaced by another one.
class LeaseFile {
public:
    explicit LeaseFile(const QString &path)
        : m_file(path)
    {
    }
    /// As they stand there now; nothing where there is no such file.
    LeaseEnds ends();

private:
    bool isLatest() const;

    QFile m_file; ///< stays open: its number on the disk is no other file's meanwhile
    LeaseEnds m_ends;
};

} // namespace qd::fleet
