// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/chart_series.h"

namespace qd::models {

namespace {

const QString kValues = QStringLiteral("values");

} // namespace

QVariantMap chartLine(const QString &name, const QList<double> &values)
{
    return {{"name", name}, {kValues, QVariant::fromValue(values)}};
}

QVariantMap chartData(const QVariantList &series, const QString &unit)
{
    return {{"series", series}, {"unit", unit}};
}

QVariantMap inBytes(const QVariantList &series, bool perSecond)
{
    static const QStringList units{
        QStringLiteral("B"), QStringLiteral("KiB"), QStringLiteral("MiB"), QStringLiteral("GiB"),
        QStringLiteral("TiB")};
    double most = 0;
    for (const QVariant &one : series) {
        for (const double value : one.toMap().value(kValues).value<QList<double>>())
            most = qMax(most, value);
    }
    int unit = 0;
    double divisor = 1;
    for (; most / divisor >= 1024 && unit < units.size() - 1; ++unit)
        divisor *= 1024;
    QVariantList scaled;
    for (const QVariant &one : series) {
        QVariantMap map = one.toMap();
        auto values = map.value(kValues).value<QList<double>>();
        for (double &value : values)
            value = value < 0 ? value : value / divisor;
        map.insert(kValues, QVariant::fromValue(values));
        scaled.append(map);
    }
    return chartData(scaled, units.at(unit) + (perSecond ? QStringLiteral("/s") : QString()));
}

} // namespace qd::models
