// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QMap>
#include <QString>

/// The nodes' files are real, in a temporary directory. No power cut loses any.
namespace qd::opsim {

/// By relative path. That of a directory ends in a slash.
using Files = QMap<QString, QByteArray>;

Files readTree(const QString &directory);
/// Replaces the directory's contents.
void writeTree(const QString &directory, const Files &files);
/// Counts the calls that make a change durable.
void noteFileChange();
quint64 fileChanges();
/// Syncs a directory in a mounted image.
inline bool (*g_syncMounted)(const QString &path) = nullptr;

} // namespace qd::opsim
