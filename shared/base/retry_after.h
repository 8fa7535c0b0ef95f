// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <algorithm>
#include <optional>

namespace qd {

/// The delay that a Retry-After header asks for, as seconds or as a date; at most a week.
inline std::optional<qint64> retryAfterSeconds(QString header, const QDateTime &now)
{
    constexpr qsizetype maxLength = 64;
    constexpr qint64 maxSeconds = 7 * 86'400;
    if (header.size() > maxLength)
        return {};
    bool isNumber = false;
    const qint64 seconds = header.toLongLong(&isNumber);
    const auto date = QDateTime::fromString(header.replace("GMT", "+0000"), Qt::RFC2822Date);
    if (!isNumber && !date.isValid())
        return {};
    return std::clamp<qint64>(isNumber ? seconds : now.secsTo(date), 0, maxSeconds);
}

} // namespace qd
