// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/scheduling/engine/preemption.h"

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
    /// Sets or clears the pod's nominated node. Delete the victims after the write, and then call
    /// PodQueue::endPreemption(), also after a failure.
    std::optional<Preemption> preemption = {};

    /// Edits the current version of the pod. Fails if it is bound or being deleted by now.
    Result<void> applyTo(QJsonObject &current, qint64 nowMs) const;
};

/// The unbound pods. Pods with the same namespace, labels and spec form a class, which is tested
/// once for all of them. A class that fits nowhere is parked until the ledger has news.
/// A nominee, which waits for its victims to stop, is a class of its own.
class PodQueue {
public:
    /// Each attempt to place a pod visits them all.
    static constexpr qsizetype kMaxNominees = 64;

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
    /// One preemption is in flight at a time, so that each sees the deletions of the previous one.
    void endPreemption();
    bool isEmpty() const { return m_pods.isEmpty(); }
    /// The number of calls of chooseNode().
    quint64 attempts() const { return m_attempts; }

private:
    struct PodClass {
        QByteArray id;
        QByteArray digest; ///< of `id`
        PodNeeds needs;
        qint64 priority = 0;
        QString nominatedNode;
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
    void reserveForNominees(Ledger::Trial &trial, const PodClass &other) const;
    Ranking &rankingFor(const Object &pod, const PodClass &podClass, fleet::Policy policy);
    NodeChoice choose(const Object &pod, const PodClass &podClass, fleet::Policy policy);
    std::optional<Decision> preemptOrPark(const ClassPtr &podClass, QString failure);
    std::optional<Decision> nextReport();

    Ledger &m_ledger;
    const State &m_state;
    QHash<QByteArray, ClassPtr> m_classes;
    QHash<QString, std::pair<ClassPtr, quint64>> m_pods;      ///< by UID
    std::multimap<qint64, ClassPtr, std::greater<>> m_active; ///< by priority, then by arrival
    std::deque<ClassPtr> m_reporting;
    QHash<QByteArray, ClassPtr> m_withRules;      ///< a subset of m_classes
    QHash<QByteArray, ClassPtr> m_nominees;       ///< likewise
    QHash<QByteArray, ClassPtr> m_withoutVictims; ///< likewise; their last search found no node
    /// A ranking outlives its class, which ends whenever the scheduler has caught up.
    QHash<QByteArray, Ranking> m_rankings;
    QSet<QString> m_overfullSets; ///< the UIDs of the controllers of parked surplus replicas
    bool m_isPreempting = false;
    quint64 m_arrivals = 0;
    quint64 m_attempts = 0;
};

} // namespace qd::kube::scheduling
