// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/node_unit.h"

#include <QHash>
#include <QJsonObject>
#include <QList>

namespace qd::session {

/// What ties the units of a node together: who pulls in whom. Pure.
class UnitWeb {
public:
    struct Tie {
        QString from; ///< it pulls in
        QString to;   ///< the other one
        QString kind; ///< "Requires", "Wants" ...
        bool isStrong() const { return kind != QLatin1String("Wants"); }
        bool operator==(const Tie &) const = default;
    };
    /// A part that fits on a picture.
    struct Part {
        QStringList units; ///< the root first
        QList<Tie> ties;
        int left = 0; ///< units that belong to it and were too many
    };
    struct Reach {
        int down = 2;   ///< steps towards what the root pulls in
        int up = 1;     ///< steps towards what pulls in the root
        int most = 120; ///< units
    };

    UnitWeb() = default;
    explicit UnitWeb(const QList<UnitLinks> &all);

    /// The unit that has this name among others, as multi-user.target has default.target; the name
    /// itself when none has.
    QString unitOf(const QString &name) const { return m_others.value(name, name); }
    /// What the node starts for.
    QString goal() const { return unitOf(QStringLiteral("default.target")); }
    bool contains(const QString &unit) const { return m_units.contains(unit); }
    /// Null: there is none.
    const UnitLinks *find(const QString &unit) const;
    qsizetype size() const { return m_units.size(); }
    /// What a unit pulls in, and what pulls it in; the stronger ties first, then by name.
    QList<Tie> pulledIn(const QString &unit) const { return m_down.value(unit); }
    QList<Tie> pulledBy(const QString &unit) const { return m_up.value(unit); }
    Part around(const QString &root, const Reach &reach) const;
    /// Why a unit is here: the shortest way from `from` to it. Empty: nothing there pulls it in.
    QList<Tie> chain(const QString &from, const QString &to) const;

private:
    QHash<QString, UnitLinks> m_units;
    QHash<QString, QString> m_others; ///< further names: the unit of each
    QHash<QString, QList<Tie>> m_down;
    QHash<QString, QList<Tie>> m_up;
};

/// {items: [{from, kind, to}]}
QJsonObject tiesJson(const QList<UnitWeb::Tie> &ties);

} // namespace qd::session
