// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QVersionNumber>

namespace qd::update {

/// Parses "MAJOR.MINOR.PATCH" in canonical form. Error: code::badInput.
Result<QVersionNumber> parseVersion(const QString &text);

/// Also allows a suffix, as in "0.2.0+git20261226.101500". Error: code::badInput.
Result<void> checkPackageVersion(const QString &text);

/// Compares the leading numbers, and then the rest, with each run of digits as a number. It accepts
/// whatever an Omaha client reports.
bool isNewer(const QString &version, const QString &than);

} // namespace qd::update
