// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/options/go_duration.h"

#include <QMap>
#include <QRegularExpression>

namespace qd::options {

std::optional<double> parseGoDurationMs(const QString &text)
{
    static const QRegularExpression part(R"(\G(\d{1,9}(?:\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h))");
    static const QMap<QString, double> units{{"ns", 1e-6}, {"us", 1e-3}, {"µs", 1e-3}, {"ms", 1},
                                             {"s", 1e3},   {"m", 6e4},   {"h", 36e5}};
    double total = 0;
    qsizetype end = -1;
    for (const QRegularExpressionMatch &match : part.globalMatch(text)) {
        total += match.captured(1).toDouble() * units[match.captured(2)];
        end = match.capturedEnd();
    }
    return end == text.size() ? std::optional(total) : std::nullopt;
}

} // namespace qd::options
