// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QVersionNumber>

namespace qd::update {

/// Parses "MAJOR.MINOR.PATCH" in canonical form. Error: code::badInput.
Result<QVersionNumber> parseVersion(const QString &text);

/// Compares the leading numbers, so that it accepts whatever an Omaha client reports.
bool isNewer(const QString &version, const QString &than);

} // namespace qd::update
