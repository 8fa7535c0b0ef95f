// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <QString>

/// Where the copies of volumes are.
namespace qd::opsim {

/// On the nodes' disks: current, fenced and in the trash.
QStringList copiesOnDisks();

/// A copy that a user can find.
struct ListedCopy {
    enum Place { Current, Fenced, Trash };

    Place place;
    QString name; ///< of the volume, or the ID in the trash
    QString directory;
};
/// In the list of volumes or of the trash.
QList<ListedCopy> listedCopies();

/// The file "rows" of a copy, which may be a disk image.
QByteArray rowsIn(const QString &directory);

} // namespace qd::opsim
