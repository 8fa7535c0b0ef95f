// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <QVersionNumber>

/// A release is the first two numbers of the programs' version, such as 0.5.
namespace qd {

/// The oldest release whose agents and clients this one works with, for the time of a rolling
/// upgrade. Stored data of every release opens.
inline const QVersionNumber kOldestRelease{0, 5};

/// Null, and so older than any release, if `version` does not start with a number.
inline QVersionNumber releaseOf(const QString &version)
{
    const QVersionNumber number = QVersionNumber::fromString(version);
    return number.isNull() ? number : QVersionNumber(number.majorVersion(), number.minorVersion());
}

inline QVersionNumber thisRelease()
{
    return releaseOf(QStringLiteral(QD_VERSION));
}

/// What to do with a cluster that has a node before kOldestRelease.
inline QString adviceForOldRelease()
{
    return QStringLiteral("Upgrade every node to %1 first, with the qdctl or console of %1. Or "
                          "stop all nodes and upgrade them together, or restore a backup on %2.")
        .arg(kOldestRelease.toString(), thisRelease().toString());
}

} // namespace qd
