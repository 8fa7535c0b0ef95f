// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/node_process.h"
#include "shared/protocol/model/node_unit.h"
#include "shared/protocol/model/unit_text.h"

#include <QCborMap>
#include <QList>

namespace qd::demo {

/// The units of an invented node's own engine, as after a boot; with a job queue under way.
struct DemoEngine {
    QList<NodeUnit> units;
    QList<NodeJob> jobs;
    QList<UnitLinks> links;
    QMap<QString, QString> texts; ///< of files that were written, by path

    /// "normal", "hostile" (names of 250 characters, markup, other scripts), "empty", or a number:
    /// that many units.
    static DemoEngine make(const QString &kind);
    /// What it would tell of a unit, as nodeunit.status does.
    static QCborMap properties(const NodeUnit &unit);
    /// The processes of a unit, and what it uses, in some second.
    QList<NodeProcess> processes(const QString &unit, int second) const;
    UnitUse use(const QString &unit, int second) const;
    /// The unit file as it was shipped.
    UnitText fileOf(const QString &unit) const;
    /// A file that was written; without a sum: there is none.
    UnitText textAt(const QString &path) const;
    /// An empty text removes it.
    void write(const QString &path, const QString &text);
    /// Null when there is no such unit.
    NodeUnit *unit(const QString &name);
    const NodeUnit *unit(const QString &name) const;
    /// What an engine would do at once, and the row as it is then. False: it has no such unit.
    bool act(const QString &verb, const QString &name);
};

} // namespace qd::demo
