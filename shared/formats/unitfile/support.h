// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/unitfile/unit_file.h"

/// What the built-in unit engine does with the settings that it cannot apply. A setting that
/// affects data, placement or confinement works, or the unit is refused. systemd ignores such a
/// line.
namespace qd::unitfile {

struct UnappliedOption {
    Option option;
    bool refusesUnit = false; ///< otherwise it is harmless
    QString message;
};

/// `options` are those of the unit file and its drop-ins, in order, so that a drop-in can reset
/// one.
QList<UnappliedOption> unappliedOptions(const QString &unit, const QList<Option> &options);

/// The same for one file. `refusal` is a warning where the unit may be meant for systemd itself.
QList<Problem> checkSupport(const QString &unit, const UnitFile &file, Problem::Severity refusal);

} // namespace qd::unitfile
