// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/bench/fleet/table.h"

#include <QLocale>
#include <algorithm>
#include <cstdio>

namespace qd::bench {

namespace {

QString text(double value)
{
    static const QLocale english(QLocale::English, QLocale::UnitedStates);
    return english.toString(value, 'f', value < 1 ? 3 : value < 100 ? 1 : 0);
}

/// How many times as much the next size costs.
QString growth(const std::vector<double> &values)
{
    QStringList out;
    for (size_t i = 1; i < values.size(); ++i)
        out.append(QStringLiteral("x%1").arg(values[i] / values[i - 1], 0, 'f', 1));
    return out.join(u' ');
}

void line(const QString &name, const QStringList &cells, const QString &rest)
{
    QString out = name.leftJustified(46);
    for (const QString &cell : cells)
        out += cell.rightJustified(12);
    printf("%s  %s\n", qPrintable(out), qPrintable(rest));
}

} // namespace

void printTable(const std::vector<int> &sizes, const std::vector<Figure> &figures)
{
    QStringList heads;
    for (const int size : sizes)
        heads.append(text(size));
    line(QStringLiteral("nodes, each with ten units"), heads, QStringLiteral("grows by"));
    for (const Figure &figure : figures) {
        QStringList cells;
        for (const double value : figure.values)
            cells.append(text(value));
        line(figure.name, cells, growth(figure.values));
    }
}

} // namespace qd::bench
