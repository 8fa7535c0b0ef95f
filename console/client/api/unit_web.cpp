// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/unit_web.h"

#include <QJsonArray>
#include <QSet>
#include <algorithm>

namespace qd::session {
namespace {

/// From the strongest on. Triggers counts: a timer is why its service runs.
const QString kKinds[] = {QStringLiteral("Requires"),  QStringLiteral("BindsTo"),
                          QStringLiteral("Requisite"), QStringLiteral("Upholds"),
                          QStringLiteral("Wants"),     QStringLiteral("Triggers")};

int rankOf(const QString &kind)
{
    return int(std::find(std::begin(kKinds), std::end(kKinds), kind) - std::begin(kKinds));
}

void sortTies(QHash<QString, QList<UnitWeb::Tie>> &of, QString UnitWeb::Tie::*other)
{
    for (QList<UnitWeb::Tie> &ties : of)
        std::sort(ties.begin(), ties.end(), [other](const auto &a, const auto &b) {
            return std::pair(rankOf(a.kind), a.*other) < std::pair(rankOf(b.kind), b.*other);
        });
}

} // namespace

UnitWeb::UnitWeb(const QList<UnitLinks> &all)
{
    for (const UnitLinks &unit : all) {
        m_units.insert(unit.name, unit);
        const QString names = unit.links.value(QStringLiteral("Names"));
        for (const QString &name : names.split(u' ', Qt::SkipEmptyParts))
            m_others.insert(name, unit.name);
    }
    for (const UnitLinks &unit : all) {
        QSet<QString> tied; // one tie a pair: the strongest
        for (const QString &kind : kKinds) {
            const QStringList names = unit.links.value(kind).split(u' ', Qt::SkipEmptyParts);
            for (const QString &name : names) {
                if (name == unit.name || tied.contains(name))
                    continue;
                tied.insert(name);
                const Tie tie{unit.name, name, kind};
                m_down[unit.name].append(tie);
                m_up[name].append(tie);
            }
        }
    }
    sortTies(m_down, &Tie::to);
    sortTies(m_up, &Tie::from);
}

const UnitLinks *UnitWeb::find(const QString &unit) const
{
    const auto it = m_units.constFind(unit);
    return it == m_units.constEnd() ? nullptr : &*it;
}

UnitWeb::Part UnitWeb::around(const QString &root, const Reach &reach) const
{
    Part out{{root}, {}, 0};
    QSet<QString> taken{root};
    const auto walk = [&](const QHash<QString, QList<Tie>> &ties, QString Tie::*next, int steps) {
        QStringList edge{root};
        for (int step = 0; step < steps && !edge.isEmpty(); ++step) {
            QStringList beyond;
            for (const QString &unit : std::as_const(edge)) {
                for (const Tie &tie : ties.value(unit)) {
                    if (taken.contains(tie.*next))
                        continue;
                    taken.insert(tie.*next);
                    if (out.units.size() >= reach.most) {
                        ++out.left;
                        continue;
                    }
                    out.units.append(tie.*next);
                    beyond.append(tie.*next);
                }
            }
            edge = beyond;
        }
    };
    walk(m_up, &Tie::from, reach.up);
    walk(m_down, &Tie::to, reach.down);
    const QSet<QString> shown(out.units.begin(), out.units.end());
    for (const QString &unit : std::as_const(out.units)) {
        for (const Tie &tie : m_down.value(unit)) {
            if (shown.contains(tie.to))
                out.ties.append(tie);
        }
    }
    return out;
}

QList<UnitWeb::Tie> UnitWeb::chain(const QString &from, const QString &to) const
{
    QHash<QString, Tie> cameBy;
    QStringList edge{from};
    QSet<QString> seen{from};
    while (!edge.isEmpty() && !seen.contains(to)) {
        QStringList beyond;
        for (const QString &unit : std::as_const(edge)) {
            for (const Tie &tie : m_down.value(unit)) {
                if (seen.contains(tie.to))
                    continue;
                seen.insert(tie.to);
                cameBy.insert(tie.to, tie);
                beyond.append(tie.to);
            }
        }
        edge = beyond;
    }
    QList<Tie> out;
    for (QString at = to; at != from; at = out.first().from) {
        const auto tie = cameBy.constFind(at);
        if (tie == cameBy.constEnd())
            return {};
        out.prepend(*tie);
    }
    return out;
}

QJsonObject tiesJson(const QList<UnitWeb::Tie> &ties)
{
    QJsonArray items;
    for (const UnitWeb::Tie &tie : ties)
        items.append(QJsonObject{
            {QStringLiteral("from"), tie.from},
            {QStringLiteral("kind"), tie.kind},
            {QStringLiteral("to"), tie.to}});
    return {{QStringLiteral("items"), items}};
}

} // namespace qd::session
