// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/nodeunits/engine_rows.h"
#include "agent/host/nodeunits/process_figures.h"
#include "shared/protocol/model/node_process.h"

#include <QHash>
#include <functional>

namespace qd::nodeunits {

/// The unit that a control group belongs to: the last name in its path that is one, or the slice.
QString unitOfGroup(const QString &group);

/// Turns samples of processes into rows with rates: what each process uses, and each unit. Pure.
class UseMeter {
public:
    using Figures = std::function<std::optional<ProcessFigures>(quint32 pid)>;
    struct Rows {
        QList<NodeProcess> processes;
        QList<UnitUse> units;
    };

    /// `unit`: whose rows are wanted, with its `properties` as the engine tells them; empty: a row
    /// for each unit that has processes, by these alone.
    Rows take(
        const QString &unit, const QVariantMap &properties, const QList<UnitProcess> &processes,
        const Figures &figures, const Moment &now);

private:
    /// Amounts that only grow; -1: not known.
    struct Counts {
        double cpuMs = -1;
        double readBytes = -1;
        double writtenBytes = -1;
        /// What has come to them since `before`; from the beginning where that is not known.
        Counts since(const Counts &before) const;
        void add(const Counts &more);
    };
    struct Seen {
        qint64 begun = 0;
        Counts counts;
    };
    struct Sum {
        UnitUse row;
        Counts grown;
        void add(const ProcessFigures &process, const Counts &more);
    };
    void takeGroup(Sum &sum, const QVariantMap &properties);

    QHash<quint32, Seen> m_seen;
    Counts m_group;    ///< of the unit's control group
    qint64 m_atUs = 0; ///< of the sample before, by the monotonic clock
};

} // namespace qd::nodeunits
