// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QDateTime>
#include <optional>

namespace qd::update {

inline constexpr qsizetype kMaxDurationLength = 64;

/// Parses a Go duration such as "1h30m", rounded to seconds.
std::optional<qint64> parseDurationSeconds(const QString &text);

/// A daily or weekly maintenance window, as locksmith defines it. Pure.
struct Window {
    std::optional<int> dayOfWeek; ///< 1 is Monday; none: daily
    QTime start;
    qint64 lengthSeconds = 0;

    /// "HH:MM" or "Ddd HH:MM", and a Go duration. No window if both are empty.
    static Result<std::optional<Window>> parse(const QString &start, const QString &length);
    /// `now` if the window is open, otherwise when it opens next, in the time zone of `now`.
    QDateTime nextOpen(const QDateTime &now) const;
};

} // namespace qd::update
