// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/tree/tree.h"
#include "shared/protocol/api/wire.h"

/// The versions of one service's uploaded configuration files. An upload records what it replaces,
/// and the node gives each new pod the version that its template names. So whatever restores a
/// template, such as a rollback, restores its files. Pure.
///
/// Only paths that a later upload has changed are tracked, never the first copy of a data
/// directory.
namespace qd::uploads {

/// A pod's annotation, which names its version.
inline constexpr QLatin1String kChecksum("quarterdeck/checksum-uploads");
inline constexpr qsizetype kMaxHistoryBytes = 16 << 20;
inline constexpr qsizetype kMaxVersions = 12;
inline constexpr qsizetype kMaxTrackedFiles = 4000;

struct FileState {
    QString path;     ///< in the claim, such as "./project/app.conf"
    qint64 size = -1; ///< negative: there is no such file
    qint64 modifiedNs = 0;
    qint64 mode = 0, user = 0, group = 0;
    QString hash;
    QD_FIELDS(path, size, modifiedNs, mode, user, group, hash)

    tree::Stamp stamp() const { return {size, modifiedNs}; }
    bool exists() const { return size >= 0; }
};

struct Version {
    QString checksum;
    QList<FileState> files; ///< every version has the same paths, in the same order
    QD_FIELDS(checksum, files)
};

struct FileChange {
    FileState before, after;
};

/// What is on the disk at a path.
using Stamps = std::function<tree::Stamp(const QString &path)>;

struct History {
    int version = 1;
    QString current;                 ///< the checksum of what was last put in place
    QList<Version> versions;         ///< oldest first
    QMap<QString, QString> contents; ///< in Base64, by hash
    QD_FIELDS(version, current, versions, contents)

    /// In the claim.
    static QString pathOf(const QString &service) { return "./history." + service; }
    static Result<History> decode(const QByteArray &bytes);
    QByteArray encode() const;

    /// Null if there is none.
    const Version *find(const QString &checksum) const;
    /// The state of the tracked file at `index` that has this stamp. Null if the application has
    /// written or deleted the file.
    const FileState *recognize(qsizetype index, tree::Stamp stamp) const;
    /// Keeps a file's content.
    FileState store(const tree::Entry &entry, const QByteArray &content);
    /// Records an upload that leads from the pods' version to a new one.
    void
    add(const QString &from, const QString &to, const QList<FileChange> &changes,
        const Stamps &disk);
    /// The changes that put a known version in place. It can be repeated after an interruption.
    /// Fails with code::conflict if one would overwrite what the application has written.
    Result<QList<FileChange>> changesFor(const QString &checksum, const Stamps &disk) const;
};

} // namespace qd::uploads
