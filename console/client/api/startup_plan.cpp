// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/startup_plan.h"

#include <QHash>
#include <QJsonArray>
#include <QSet>
#include <algorithm>
#include <limits>

namespace qd::session {
namespace {

/// When a start had come to its end, by the node's clock; 0: it has not.
qint64 endOf(const UnitLinks &unit)
{
    if (unit.activeUs >= unit.activatingUs && unit.activeUs > 0)
        return unit.activeUs;
    const bool hasFailed = unit.inactiveUs >= unit.activatingUs && unit.inactiveUs > 0;
    return hasFailed ? unit.inactiveUs : 0;
}

/// The one of those before it that was there last, and not after it began.
const UnitLinks *waitedFor(const UnitLinks &unit, const QHash<QString, const UnitLinks *> &all)
{
    const UnitLinks *out = nullptr;
    const QStringList names =
        unit.links.value(QStringLiteral("After")).split(u' ', Qt::SkipEmptyParts);
    for (const QString &name : names) {
        const UnitLinks *other = all.value(name);
        if (!other || other == &unit)
            continue;
        const qint64 end = endOf(*other);
        if (end == 0 || end > unit.activatingUs)
            continue;
        if (!out || end > endOf(*out) || (end == endOf(*out) && other->name < out->name))
            out = other;
    }
    return out;
}

const UnitLinks *goalOf(const QHash<QString, const UnitLinks *> &all, const QString &wanted)
{
    const UnitLinks *goal = all.value(wanted);
    if (goal && endOf(*goal) > 0)
        return goal;
    const UnitLinks *last = nullptr;
    for (const UnitLinks *unit : all) {
        if (endOf(*unit) == 0 || !unit->name.endsWith(QLatin1String(".target")))
            continue;
        if (!last || std::pair(endOf(*unit), unit->name) > std::pair(endOf(*last), last->name))
            last = unit;
    }
    return last;
}

StartupBar barOf(const UnitLinks &unit, qint64 first, qint64 last)
{
    StartupBar bar;
    bar.name = unit.name;
    bar.activeState = unit.activeState;
    bar.beginUs = unit.activatingUs - first;
    const qint64 end = endOf(unit);
    bar.ended = end > 0;
    bar.tookUs = (bar.ended ? end : last) - unit.activatingUs;
    return bar;
}

/// From the goal back, each time to what was waited for.
void markCritical(Startup &startup, const QHash<QString, QString> &before)
{
    QSet<QString> seen;
    for (QString at = startup.goal; !at.isEmpty() && !seen.contains(at); at = before.value(at)) {
        seen.insert(at);
        startup.critical.prepend(at);
    }
    for (StartupBar &bar : startup.bars)
        bar.critical = seen.contains(bar.name);
}

} // namespace

Startup startupOf(const QList<UnitLinks> &units, const QString &goal)
{
    Startup out;
    QHash<QString, const UnitLinks *> all;
    for (const UnitLinks &unit : units) {
        if (unit.activatingUs > 0)
            all.insert(unit.name, &unit);
    }
    const UnitLinks *reached = goalOf(all, goal);
    if (reached) // what began later, or anew, is no part of how the node came up
        out.later = int(all.removeIf([end = endOf(*reached)](const auto &unit) {
            return unit.value()->activatingUs > end;
        }));
    qint64 first = std::numeric_limits<qint64>::max();
    qint64 last = 0;
    for (const UnitLinks *unit : std::as_const(all)) {
        first = qMin(first, unit->activatingUs);
        last = qMax(last, qMax(unit->activatingUs, endOf(*unit)));
    }
    QHash<QString, QString> before;
    for (const UnitLinks *unit : std::as_const(all)) {
        StartupBar bar = barOf(*unit, first, last);
        if (const UnitLinks *other = waitedFor(*unit, all)) {
            bar.waitedFor = other->name;
            bar.waitedUs = unit->activatingUs - endOf(*other);
            before.insert(unit->name, other->name);
        }
        out.bars.append(bar);
    }
    if (reached) {
        out.goal = reached->name;
        out.totalUs = endOf(*reached) - first;
        markCritical(out, before);
    }
    std::sort(out.bars.begin(), out.bars.end(), [](const StartupBar &a, const StartupBar &b) {
        return std::tuple(a.beginUs, a.beginUs + a.tookUs, a.name) <
               std::tuple(b.beginUs, b.beginUs + b.tookUs, b.name);
    });
    return out;
}

QJsonObject startupJson(const Startup &plan)
{
    QJsonArray items;
    for (const StartupBar &bar : plan.bars)
        items.append(QJsonObject{
            {QStringLiteral("unit"), bar.name},
            {QStringLiteral("beginUs"), bar.beginUs},
            {QStringLiteral("tookUs"), bar.tookUs},
            {QStringLiteral("waitedFor"), bar.waitedFor},
            {QStringLiteral("critical"), bar.critical}});
    return {
        {QStringLiteral("goal"), plan.goal},
        {QStringLiteral("totalUs"), plan.totalUs},
        {QStringLiteral("items"), items}};
}

QString spanText(qint64 us)
{
    if (us < 1'000'000)
        return QStringLiteral("%1 ms").arg(us / 1'000);
    if (us < 60'000'000)
        return QStringLiteral("%1 s").arg(double(us) / 1e6, 0, 'f', 3);
    return QStringLiteral("%1 min %2 s")
        .arg(us / 60'000'000)
        .arg(double(us % 60'000'000) / 1e6, 0, 'f', 1);
}

} // namespace qd::session
