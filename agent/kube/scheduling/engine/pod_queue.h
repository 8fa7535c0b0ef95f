// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/scheduling/engine/choice.h"

#include <deque>
#include <set>

namespace qd::kube::scheduling {

inline const QString kSchedulerName = QStringLiteral("default-scheduler");

/// One write to a pod: a bind, or the reason why it stays pending.
struct Decision {
    ObjectPtr pod;
    QString nodeName; ///< empty: it stays pending
    QString reason;   ///< "Scheduled", "Unschedulable" or "SchedulingGated"
    QString message;

    /// Edits the current version of the pod. Fails if it is bound or being deleted by now.
    Result<void> applyTo(QJsonObject &current, qint64 nowMs) const;
};

/// The unbound pods. Pods with the same namespace, labels and spec form a class, which is tested
/// once for all of them. A class that fits nowhere is parked until the ledger has news.
class PodQueue {
public:
    PodQueue(Ledger &ledger, const State &state)
        : m_ledger(ledger)
        , m_state(state)
    {
    }

    /// Call it after Ledger::apply().
    void apply(const Change &change);
    /// Does nothing unless the pod waits for this scheduler.
    void add(const ObjectPtr &pod);
    void wake(const Ledger::News &news);
    /// Binds come first, and are assumed in the ledger. If a write fails, call Ledger::forget()
    /// and add() the pod again.
    std::optional<Decision> next(fleet::Policy policy);
    /// The number of calls of chooseNode().
    quint64 attempts() const { return m_attempts; }

private:
    struct PodClass {
        QByteArray id;
        PodNeeds needs;
        qint64 priority = 0;
        bool isGated = false;
        bool isActive = false;
        bool isReporting = false;
        std::map<quint64, ObjectPtr> pods; ///< by order of arrival
        QString failure;
        std::set<quint64> unreported; ///< pods whose condition may not show `failure` yet
    };
    using ClassPtr = std::shared_ptr<PodClass>;

    void remove(const QString &uid);
    void activate(const ClassPtr &podClass);
    void park(const ClassPtr &podClass, const QString &failure);
    std::optional<Decision> nextReport();

    Ledger &m_ledger;
    const State &m_state;
    QHash<QByteArray, ClassPtr> m_classes;
    QHash<QString, std::pair<ClassPtr, quint64>> m_pods;      ///< by UID
    std::multimap<qint64, ClassPtr, std::greater<>> m_active; ///< by priority, then by arrival
    std::deque<ClassPtr> m_reporting;
    QHash<QByteArray, ClassPtr> m_withRules; ///< a subset of m_classes
    quint64 m_arrivals = 0;
    quint64 m_attempts = 0;
};

} // namespace qd::kube::scheduling
