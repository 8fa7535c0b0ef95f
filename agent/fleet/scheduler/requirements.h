// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/formats/unitfile/unit_file.h"

#include <QMap>
#include <QStringList>
#include <optional>

/// What a unit asks of the machine that is to run it: its section [X-Fleet] (F29, F30, F35 to F41,
/// F77; peer-contracts.md 3.6).
namespace qd::fleet {

/// Memory and processors: what a machine has, what of it is left, what a unit uses.
struct Resources {
    qint64 memory = 0; ///< bytes
    qint64 cpu = 0;    ///< thousandths of a core

    bool operator==(const Resources &) const = default;
};

struct Requirements {
    QString machineId;                   ///< full id or its first 8 characters; empty = any
    QStringList peers;                   ///< MachineOf: exact unit names, all of them
    QMap<QString, QStringList> metadata; ///< each key: one of the values
    QStringList conflicts;               ///< globs
    QStringList replaces;                ///< globs
    bool global = false;                 ///< on every machine that has the metadata
    // Ours, beyond fleet's own:
    bool single = false;       ///< SingleInstance: never two copies, whatever happens to a machine
    bool runOnce = false;      ///< a job: when it has ended well, it is not started again
    bool isOver = false;       ///< it has: it asks for nothing any more
    Resources uses;            ///< Memory, CPU; 0: it does not say
    qint64 weight = 1;         ///< what it counts for where loads are compared
    qint64 maxPerNode = 0;     ///< instances of its template on one machine; 0: any number
    qint64 movesOnFailure = 0; ///< to so many other machines at most, when it fails where it is
    qint64 moveDelay = 10;     ///< seconds from the first failure to the move
    std::optional<bool> autonomous = {}; ///< runs without a quorum; empty: the cluster setting
    QStringList stateDirectories = {};   ///< StateDirectory=; their files do not move with it

    bool operator==(const Requirements &) const = default;
};

/// Shell globs as fleet knows them: `*` and `?` (both not `/`), `[a-z]`, `[^a]`, `\`; the whole
/// name. A broken pattern matches nothing.
bool globMatches(const QString &pattern, const QString &name);

/// Reads the section for a unit of this name; `%n %N %p %i` are replaced. What is odd about it goes
/// to `problems` when given: an unknown or old key, what Global makes void.
Requirements readRequirements(
    const QString &unitName, const unitfile::UnitFile &file,
    QList<unitfile::Problem> *problems = nullptr);

/// Why the unit needs a quorum even if the cluster setting enables autonomy; empty if it does not.
QString whyNotAutonomous(const Requirements &need);
bool isAutonomous(const Requirements &need, bool isDefault);

/// code::badInput when the requirements contradict each other (F78).
Result<void> validate(const Requirements &need);

/// Fleet's own rules for names (ch4-6-fleet-cases.md 2.5.5). code::badInput says what is wrong.
Result<void> validateName(const QString &name);

/// `foo@.service`: can be stored, not started (F41).
bool isTemplate(const QString &name);

} // namespace qd::fleet
