// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/file_mirror.h"
#include "agent/operations/backup/tree_walk.h"
#include "shared/async/file_worker.h"

#include <map>

namespace qd::backup {

/// Copies trees in passes, so that the last one, for which their writers are paused, is short.
///
/// A pass copies only files' data, by inode, and notes names and attributes in memory. Renames and
/// deletions therefore cost nothing. assemble() then builds the trees that the last pass saw.
/// The methods block. After code::conflict or code::deadline, another pass may follow.
class TreeCopy {
public:
    struct Setup {
        QStringList roots;
        QString directory;         ///< receives the copy; the caller removes it
        qint64 allocatedBytes = 0; ///< the room that it needs without reflinks
        FileMirror::Admit checkRoom;
    };
    explicit TreeCopy(Setup setup)
        : m_setup(std::move(setup))
    {
    }

    Result<void> pass(const CancelFlag &cancelled);
    /// Errors: code::deadline; code::conflict if something still writes.
    Result<void> lastPass(QDeadlineTimer deadline, const CancelFlag &cancelled);
    /// Returns the copy of each root, which has the root's name.
    Result<QStringList> assemble(const CancelFlag &cancelled);

private:
    struct Inode {
        struct stat status {};
        QByteArray linkTarget;
        QMap<QByteArray, QByteArray> attributes;
        FileMirror data;
        qint64 indexBytes = 0;  ///< the memory that the fields above take, roughly
        bool isTracked = false; ///< it is unchanged while its ctime is
        int pass = 0;           ///< the last one that saw it
    };
    struct Name {
        QByteArray path; ///< of the copy
        const Inode *inode;
    };

    Result<void> walk(const CancelFlag &cancelled);
    Result<void> visit(const TreeEntry &entry, const QByteArray &prefix);
    Result<void> refresh(Inode &inode, const TreeEntry &entry);
    Result<void> copyData(Inode &inode, int source);
    Result<void> admit(qint64 bytes);
    Result<void> checkStill(int file) const;
    QString copyOf(qsizetype root) const;
    QString dataPath(const Inode &inode) const;
    bool create(const Name &name) const;
    static bool applyAttributes(const Name &name);

    Setup m_setup;
    /// By device, number and type, because numbers are reused.
    std::map<std::array<quint64, 3>, Inode> m_inodes;
    std::vector<Name> m_names; ///< a directory follows its entries
    std::atomic<qint64> m_uncheckedBytes = 0;
    bool m_hasCopiedData = false;

    // Of the current pass:
    int m_pass = 0;
    const CancelFlag *m_cancelled = nullptr;
    QDeadlineTimer m_deadline{QDeadlineTimer::Forever};
    qint64 m_pausedAtNs = 0; ///< 0: the writers run
    qint64 m_indexBytes = 0;
};

} // namespace qd::backup
