// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/unitfile/unit_file.h"

#include <optional>

/// Warnings about the values of options that checkOption() accepts. They never refuse a unit, not
/// even a transient one.
namespace qd::unitfile {

struct ValueWarning {
    Problem problem;
    bool dropsLine = false; ///< otherwise the valid part of the value applies
    bool isInvalid = false; ///< the line, or a part of it, does not apply
};

/// `unit` is the unit's or the template's name.
std::optional<ValueWarning> checkValue(const QString &unit, const Option &option);

/// The name in StateDirectory= and its like, simplified: "./shop/" is "shop". Nothing if it does
/// not lead below its base directory.
std::optional<QString> parseDirectoryName(const QString &text);

} // namespace qd::unitfile
