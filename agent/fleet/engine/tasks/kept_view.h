// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/reconcile.h"

#include <QSet>

namespace qd::fleet {

/// A ClusterView with what is placed on each machine, kept up from one change to the next: for who
/// looks at the cluster again and again.
class KeptView {
public:
    explicit KeptView(const ClusterView &view);
    Q_DISABLE_COPY_MOVE(KeptView)

    const ClusterView &view() const { return m_view; }
    void setNames(const QMap<QString, QString> &names) { m_view.names = names; }
    void setPods(const QMap<QString, DrainedPods> &pods) { m_view.pods = pods; }
    void setMachine(const Machine &machine);
    void removeMachine(const QString &id);
    void setUnit(const PlannedUnit &unit);
    void removeUnit(const QString &name);

private:
    void noteKind(const PlannedUnit &unit);
    void put(const PlannedUnit &unit);
    void takeOff(const QString &unit);
    void renewGlobals(const QString &machineId);

    ClusterView m_view;
    QSet<QString> m_globals;
};

} // namespace qd::fleet
