// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/live_table_model.h"
#include "shared/protocol/model/node_unit.h"

namespace qd::models {

Tone::Value toneOf(const NodeUnit &unit);
Tone::Value toneOf(const NodeJob &job);

/// Collection `nodeUnits`. Columns: State, Name, Sub state, File, Job, Next, Since, Description; of
/// sockets Listens, Starts, Accepted; of mounts Where, What, File system, Size, Used.
class NodeUnitsModel : public QD_LIVE_TABLE(NodeUnit) {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(int failedCount READ failedCount NOTIFY applied)
public:
    enum Columns {
        State,
        Name,
        SubState,
        File,
        Job,
        Next,
        Since,
        Description,
        Listens,
        Starts,
        Accepted,
        Where,
        What,
        FileSystem,
        Size,
        Used
    };
    Q_ENUM(Columns)
    explicit NodeUnitsModel(QObject *parent = nullptr);
    int failedCount() const { return countOf(Tone::Bad); }
    /// Whether a verb of systemctl fits the unit's state.
    Q_INVOKABLE bool allows(const QVariantMap &unit, const QString &verb) const;

protected:
    Tone::Value toneOfRow(const NodeUnit &row) const override { return toneOf(row); }
};

/// Collection `nodeJobs`. Columns: State, Unit, Type, Waits for, Id.
class NodeJobsModel : public QD_LIVE_TABLE(NodeJob) {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(int runningCount READ runningCount NOTIFY applied)
public:
    enum Columns { State, UnitName, Type, WaitsFor, Id };
    Q_ENUM(Columns)
    explicit NodeJobsModel(QObject *parent = nullptr);
    int runningCount() const { return countOf(Tone::Busy); }

protected:
    Tone::Value toneOfRow(const NodeJob &row) const override { return toneOf(row); }
};

} // namespace qd::models
