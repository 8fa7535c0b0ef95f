// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QMap>

/// The nodes' files are real, in a temporary directory. disk.h has what a disk does to them.
namespace qd::opsim {

/// By relative path. That of a directory ends in a slash.
using Files = QMap<QString, QByteArray>;

Files readTree(const QString &directory);
/// Replaces the directory's contents. It always succeeds, and no power cut undoes it.
void writeTree(const QString &directory, const Files &files);
/// Replaces them as a program on the current node would: without a sync, and until the disk is
/// full.
Result<void> copyTree(const QString &directory, const Files &files);
/// What a copy has written when it is halfway: the first half of the bytes.
Files firstHalfOf(const Files &files);
/// Counts the calls that make a change durable, and the power cuts.
void noteFileChange();
quint64 fileChanges();
/// Syncs a directory in a mounted image.
inline bool (*g_syncMounted)(const QString &path) = nullptr;

} // namespace qd::opsim
