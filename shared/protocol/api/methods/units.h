// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/journal_line.h"
#include "shared/protocol/model/placement.h"
#include "shared/protocol/model/unit.h"

namespace qd::api {

struct UnitFilter {
    std::optional<QStringList> names; ///< default: all units
    QD_FIELDS(names)
};

struct UnitSubmit {
    QString name;
    QString text;
    bool replace = false;        ///< even if the unit is launched
    Precondition<QString> known; ///< hash of the version to replace; empty: must be new
    QD_FIELDS(name, text, replace, known)
};

struct UnitCheck {
    QString name;
    QString text;
    QD_FIELDS(name, text)
};

struct UnitReply {
    Unit unit;
    QD_FIELDS(unit)
};

struct UnitSource {
    QString text;
    QString hash;
    QD_FIELDS(text, hash)
};

struct UnitDetails {
    Unit unit;
    QMap<QString, QString> properties;
    QList<JournalLine> lines;
    QD_FIELDS(unit, properties, lines)
};

struct UnitDiagnostics {
    QList<UnitDiagnostic> diagnostics;
    QD_FIELDS(diagnostics)
};

inline constexpr Method<UnitFilter, Listing<Unit>> kUnitList{
    "unit.list", Access::Viewer, "List fleet units."};
inline constexpr Method<UnitSubmit, UnitReply> kUnitSubmit{
    "unit.submit", Access::Operator, "Store a unit file in the cluster."};
inline constexpr Method<Name, UnitReply> kUnitLoad{
    "unit.load", Access::Operator, "Schedule a unit without starting it."};
inline constexpr Method<Name, UnitReply> kUnitStart{
    "unit.start", Access::Operator, "Schedule and start a unit."};
inline constexpr Method<Name, UnitReply> kUnitStop{"unit.stop", Access::Operator, "Stop a unit."};
inline constexpr Method<Name, UnitReply> kUnitRestart{
    "unit.restart", Access::Operator, "Restart a unit, or start it if it is not running."};
inline constexpr Method<Name, UnitReply> kUnitUnload{
    "unit.unload", Access::Operator, "Stop and unschedule a unit."};
inline constexpr Method<Name, void> kUnitDestroy{
    "unit.destroy", Access::Operator, "Remove a unit from the cluster."};
inline constexpr Method<Name, UnitSource> kUnitCat{"unit.cat", Access::Viewer, "Get a unit file."};
inline constexpr Method<Name, UnitDetails> kUnitStatus{
    "unit.status", Access::Viewer, "Get a unit's state and last log lines."};
inline constexpr Method<UnitCheck, UnitDiagnostics> kUnitCheck{
    "unit.check", Access::Viewer, "Validate a unit file."};
inline constexpr Method<Name, Placement> kUnitExplain{
    "unit.explain", Access::Viewer, "Explain a unit's placement."};
inline constexpr Collection<Unit> kUnits{"units", "name", "The fleet units."};

} // namespace qd::api
