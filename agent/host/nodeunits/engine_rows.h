// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/systemd/systemd1_wire.h"
#include "shared/protocol/model/node_unit.h"

#include <QHash>
#include <QVariantMap>

/// What org.freedesktop.systemd1 says, as rows. Pure.
namespace qd::nodeunits {

/// This moment by both clocks, to turn the one into the other.
struct Moment {
    qint64 wallUs = 0;
    qint64 monotonicUs = 0;
};

struct FileRow {
    QString unit; ///< the file's name
    QString state;
};

NodeUnit rowOf(const fleet::UnitListRow &row);
/// A unit of which there is a file only, or a template; another name of one makes no row.
std::optional<NodeUnit> rowOf(const FileRow &file);
/// Takes over what the properties tell; what they do not name stays.
void apply(NodeUnit &row, const QVariantMap &properties, const Moment &now);
UnitLinks linksOf(const QString &unit, const QVariantMap &properties);

/// From the engine's answers a(ss), a(usssoo), a(sss) and a(sus).
QList<FileRow> filesFrom(const QVariant &answer);
QList<NodeJob> jobsFrom(const QVariant &answer);
struct FileChange {
    QString type; ///< "symlink", "unlink" ...
    QString path;
    QString target;
};
QList<FileChange> changesFrom(const QVariant &answer);
struct UnitProcess {
    QString group;
    quint32 pid = 0;
    QString command;
};
QList<UnitProcess> processesFrom(const QVariant &answer);

} // namespace qd::nodeunits
