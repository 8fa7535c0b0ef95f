// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/options/loader.h"

namespace qd::units {

/// A unit on its way into memory.
struct Loading {
    Unit &unit;
    unitfile::SpecifierContext context;
    Loaded out;
    QList<ExecCommand> stopPre; ///< ExecStopPre=, run before ExecStop= (D4)
    QString wrong;              ///< why the unit is refused; empty while it is not
    MachineSizes sizes = {};
    QString unreadable = {}; ///< why the file counts for nothing; empty when it is one
};

/// Takes one option in; its value has been checked. Options that we know but do not act on change
/// nothing.
void applyOption(Loading &loading, const unitfile::Option &option);

/// Whether applyOption() does something with such an option. Those of which it does not are marked
/// in shared/formats/unitfile/directives.txt.
bool isActedOn(const QString &section, const QString &name);

/// "1024", "1024:4096", "1h": what LimitNOFILE= or its kin says; `name` is "NOFILE".
std::optional<Limit> limitFrom(const QString &name, const QString &value);

} // namespace qd::units
