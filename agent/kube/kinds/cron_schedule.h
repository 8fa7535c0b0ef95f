// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QTimeZone>
#include <array>
#include <optional>

namespace qd::kube::kinds {

/// The schedule of a CronJob. Times are milliseconds since 1970.
class CronSchedule {
public:
    static constexpr qsizetype kMaxLength = 1024;

    /// Five fields, a macro such as "@daily", or "@every 1h30m". Errors are code::badInput.
    static Result<CronSchedule> parse(const QString &text);

    /// The first time after `afterMs`; empty if there is none within eight years. A local time that
    /// the zone skips does not occur, and one that it repeats occurs twice.
    std::optional<qint64> next(qint64 afterMs, const QTimeZone &zone) const;
    /// The last time after `afterMs` that is not after `untilMs`.
    std::optional<qint64> latest(qint64 afterMs, qint64 untilMs, const QTimeZone &zone) const;

private:
    enum Part { Minute, Hour, Day, Month, Weekday };
    bool has(Part part, int value) const { return ((m_values[part] >> value) & 1) != 0; }
    bool includes(QDate date) const;

    std::array<quint64, 5> m_values{}; ///< a bit for each value
    qint64 m_intervalMs = 0;
};

} // namespace qd::kube::kinds
