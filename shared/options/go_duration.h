// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <optional>

namespace qd::options {

/// Parses an unsigned duration in Go's syntax, such as "1h30m" or "1.5s", into milliseconds. Each
/// number needs a unit and has at most nine digits before the point.
std::optional<double> parseGoDurationMs(const QString &text);

} // namespace qd::options
