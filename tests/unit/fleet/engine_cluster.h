// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/reconcile.h"

/// A small cluster for tests of the engine's decisions.
namespace qd::test {

using namespace qd::fleet;

inline const QString kA = QStringLiteral("aaaaaaaa11111111aaaaaaaa11111111");
inline const QString kB = QStringLiteral("bbbbbbbb22222222bbbbbbbb22222222");
inline const QString kC = QStringLiteral("cccccccc33333333cccccccc33333333");

inline Requirements need(const QString &name, const QByteArray &lines)
{
    return readRequirements(name, unitfile::parse("[X-Fleet]\n" + lines));
}

/// Three machines with tags, as AF-8 has them.
inline QMap<QString, Machine> threeMachines()
{
    const QString region = QStringLiteral("region");
    return {
        {kA, {kA, QStringLiteral("core-01"), {{region, QStringLiteral("us-east-1")}}}},
        {kB, {kB, QStringLiteral("core-02"), {{region, QStringLiteral("us-west-1")}}}},
        {kC,
         {kC,
          QStringLiteral("core-03"),
          {{region, QStringLiteral("us-east-1")},
           {QStringLiteral("disk"), QStringLiteral("ssd")}}}}};
}

/// A cluster whose engine's writes are carried out as the store would.
struct EngineCluster {
    ClusterView view{threeMachines(), {}, {}};
    QMap<QString, QString> reasons;

    PlannedUnit &
    add(const QString &name, const QByteArray &fleet = {},
        Unit::Target desired = Unit::Target::Launched)
    {
        view.units.insert(name, {name, need(name, fleet), desired, {}});
        return view.units[name];
    }
    EngineRound round()
    {
        const EngineRound out = reconcile(view);
        for (const TargetWrite &write : out.writes) {
            PlannedUnit &unit = view.units[write.unit];
            if (write.kind == TargetWrite::Assign && unit.target.isEmpty())
                unit.target = write.machine; // prevExist=false
            else if (write.kind == TargetWrite::Unassign && unit.target == write.machine)
                unit.target.clear(); // prevValue
        }
        for (auto it = out.reasons.begin(); it != out.reasons.end(); ++it)
            reasons.insert(it.key(), it.value());
        return out;
    }
    void settle()
    {
        for (int i = 0; i < 20 && !round().writes.isEmpty(); ++i) {
        }
    }
    QString of(const QString &name) const { return view.units.value(name).target; }
    int load(const QString &machine) const
    {
        int out = 0;
        for (const PlannedUnit &unit : view.units)
            out += unit.target == machine;
        return out;
    }
};

inline QString u(int i)
{
    return QStringLiteral("u%1.service").arg(i);
}

} // namespace qd::test
