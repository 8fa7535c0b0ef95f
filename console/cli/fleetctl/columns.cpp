// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/columns.h"

#include <algorithm>

namespace qd::fleetctl {

namespace {

constexpr qsizetype kStop = 8;

qsizetype widthOf(const QString &text)
{
    return text.toUcs4().size();
}

} // namespace

QString inColumns(const QList<QStringList> &rows)
{
    QList<qsizetype> widths;
    for (const QStringList &row : rows) {
        for (qsizetype i = 0; i + 1 < row.size(); ++i) {
            if (i == widths.size())
                widths.append(0);
            widths[i] = std::max(widths[i], widthOf(row[i]));
        }
    }
    QString out;
    for (const QStringList &row : rows) {
        for (qsizetype i = 0; i < row.size(); ++i) {
            out += row[i];
            if (i + 1 == row.size())
                continue;
            const qsizetype end = (widths[i] + kStop) / kStop * kStop; // at least one blank between
            out += QString((end - widthOf(row[i]) + kStop - 1) / kStop, QLatin1Char('\t'));
        }
        out += QLatin1Char('\n');
    }
    return out;
}

} // namespace qd::fleetctl
