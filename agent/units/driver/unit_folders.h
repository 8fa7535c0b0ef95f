// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/driver/folder_names.h"
#include "agent/units/engine/unit_source.h"

#include <functional>

namespace qd::units {

/// Unit files in folders, as systemd finds them (S13, S90; ch3-systemd.md 3.3): links to /dev/null
/// mask, links to another unit in the folders are aliases, templates serve their instances,
/// drop-ins of every folder are added, also those of the aliases.
class UnitFolders : public UnitSource {
public:
    /// Highest priority first.
    explicit UnitFolders(QStringList folders);

    FoundUnit find(const QString &name) const override;
    QByteArray stamp(const QString &name) const override;
    Result<QByteArray> read(const QString &path) const override;
    QStringList fitting(const QString &pattern) const override;
    QStringList folders() const override { return m_folders; }

private:
    struct Place {
        QString path; ///< empty: there is none
        QString id;
        bool masked = false;
        QString origin = {}; ///< what the path leads to, if that lies outside the folders
    };

    Place locate(const QString &name, int depth = 0) const;
    Place locateFile(const QString &name, int depth) const;
    QStringList namesOf(const QString &id) const;
    QStringList dropInPaths(const QStringList &names) const;
    QStringList linkedNames(const QStringList &names, const QString &suffix) const;
    bool isInFolders(const QString &path) const;

    static QByteArray stampOf(const Place &place, const QStringList &dropIns);

    QStringList m_folders;
    mutable FolderNames m_names; ///< what lies there, read when it has changed
};

/// The last part of a path.
QString baseName(const QString &path);

} // namespace qd::units
