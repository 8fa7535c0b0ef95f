// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/rkt/engine/errors.h"

#include <QHash>
#include <QStringList>

/// Decides which entries of several archives make up one root file system.
namespace qd::appc {

struct Entry {
    QByteArray path; ///< clean and relative: "manifest", "rootfs" or below "rootfs"
    bool isDirectory = false;
    qsizetype linkTarget = -1; ///< of a hard link: the earlier entry that has the content
};

struct Layer {
    QString file;          ///< a tar archive, or a directory
    bool isDocker = false; ///< the archive holds only the root, and may have whiteouts
    QList<Entry> entries;
    QList<QStringList> whitelists; ///< a path must be in each of them
};

struct Placement {
    QByteArray path;
    QByteArray linkTarget; ///< empty unless it is a hard link
};

/// For each layer, the entries to write, by index. Each path occurs once, and none is below
/// anything but directories, so that writing them never follows a symbolic link.
using MergePlan = QList<QHash<qsizetype, Placement>>;

/// Later layers replace the files of earlier ones.
MergePlan planMerge(const QList<Layer> &layers);
bool isWhiteout(const Entry &entry);
/// Without empty and "." components.
QByteArray cleanEntryPath(const QByteArray &path);
/// Checks the entries of an ACI.
Result<void> checkLayout(const QList<Entry> &entries);

} // namespace qd::appc
