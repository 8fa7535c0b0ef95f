// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/node_unit.h"

#include <QJsonObject>
#include <QList>

/// How a node came up, from when each unit began and was there: what systemd-analyze plots. Pure.
namespace qd::session {

struct StartupBar {
    QString name;
    QString activeState;
    qint64 beginUs = 0;  ///< since the first unit began
    qint64 tookUs = 0;   ///< until it was there, or had failed; until the end while it is starting
    QString waitedFor;   ///< the unit after which it could begin: the last of those before it
    qint64 waitedUs = 0; ///< between that one's end and its own beginning
    bool critical = false; ///< on the way that made the start as long as it was
    bool ended = true;
};

struct Startup {
    QList<StartupBar> bars; ///< by their beginning
    QStringList critical;   ///< first to last
    qint64 totalUs = 0;     ///< until the goal was reached
    QString goal;           ///< the unit whose start is explained; empty: none has been reached
    int later = 0;          ///< units that began after that, and are not among the bars
};

/// `goal`: such as default.target; when it has not been reached, the one that was there last.
Startup startupOf(const QList<UnitLinks> &units, const QString &goal);

/// {goal, totalUs, items: [{unit, beginUs, tookUs, waitedFor, critical}]}
QJsonObject startupJson(const Startup &plan);

/// "1.412 s", "86 ms", "0 ms"
QString spanText(qint64 us);

} // namespace qd::session
