// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/scheduler/scheduler.h"
#include "agent/kube/scheduling/engine/pod_needs.h"
#include "agent/kube/scheduling/engine/volume_needs.h"

#include <QHash>
#include <QSet>
#include <map>

namespace qd::kube::scheduling {

/// A node and what occupies it. Pods can be bound to a name that has no Node.
struct NodeAccount {
    quint64 version = 0; ///< changes with any other field, and is unique in the ledger
    bool exists = false;
    NodeTraits traits; ///< includes the taint that a missing Ready condition implies
    bool unschedulable = false;
    qint64 maxPods = 0;
    QMap<QString, qint64> otherCapacity;
    /// The capacity and the pods' requests. The ID is empty unless the node is a member.
    fleet::Machine machine;
    fleet::Tenants units; ///< one entry for all of them

    qint64 pods = 0;
    QMap<QString, qint64> otherRequests;
    QList<HostPort> hostPorts;
    QHash<QString, qint64> replicas; ///< by the controller's UID, without terminating pods
};

/// The placed pods that a filter matches. It is kept current for as long as a pod refers to it.
struct PodCounter {
    using ByNode = QHash<QString, qint64>;

    PodFilter filter;
    ByNode matching;
    ByNode terminating; ///< a subset of `matching`
    /// By topology key: the pods that have a required anti-affinity to the filter's pods.
    QMap<QString, ByNode> repelling;
};

struct CountedRule {
    TopologyRule rule;
    std::shared_ptr<PodCounter> counter;
};

/// Incremental accounting of what is on each node, including binds in flight.
class Ledger {
public:
    /// What has happened since the last call of takeNews().
    struct News {
        bool mayFit = false;    ///< a pod that did not fit before may fit now
        bool podsAdded = false; ///< which can satisfy affinity and spread rules
        QSet<QString> machines; ///< the members whose pods' requests may have changed
    };

    class Trial;

    /// Follows namespaces, nodes and pods.
    void apply(const Change &change);
    /// Counts an unbound pod on a node, until its bind appears in apply() or forget() is called.
    void assume(const Object &pod, const QString &nodeName);
    void forget(const QString &uid);
    bool isPlaced(const QString &uid) const { return m_placed.contains(uid); }
    bool hasPodsBelow(qint64 priority) const
    {
        return !m_priorities.isEmpty() && m_priorities.firstKey() < priority;
    }
    /// Fleet's side of a member.
    void setUnits(const QString &machineId, const fleet::Tenants &units, bool cordoned);

    const std::map<QString, NodeAccount> &nodes() const { return m_nodes; }
    const ClaimUsers &claimUsers() const { return m_claimUsers; }
    bool hasMesh() const { return !m_meshNodes.isEmpty(); }
    QStringList machineIds() const { return m_members.keys(); }
    fleet::Resources podRequestsOn(const QString &machineId) const;
    News takeNews() { return std::exchange(m_news, {}); }

    QList<CountedRule> countedRulesOf(const Object &pod);
    /// The counters that match the pod and that record an anti-affinity.
    std::vector<const PodCounter *> repellersOf(const Object &pod) const;

private:
    struct Placed {
        QString nodeName;
        QString ns;
        StringMap labels;
        QString controllerUid;
        bool deleting = false;
        bool assumed = false;
        Footprint footprint;
        QList<CountedRule> rules;
        qint64 priority = 0;
    };

    void applyNamespace(const QString &name, const Object *ns);
    void recount(PodCounter &counter) const;
    void applyNode(const QString &name, const Object *node);
    void applyPod(const Change &change);
    void place(const Object &pod, const QString &nodeName, bool assumed);
    void release(const QString &uid);
    void count(const Placed &pod, int sign);
    void dropIfUnused(const QString &nodeName);
    static void countIn(PodCounter &counter, const Placed &pod, int sign);

    std::map<QString, NodeAccount> m_nodes;                  ///< by name
    QHash<QString, QString> m_members;                       ///< node names by machine ID
    QHash<QString, Placed> m_placed;                         ///< by UID
    std::map<QString, std::weak_ptr<PodCounter>> m_counters; ///< by PodFilter::id()
    ClaimUsers m_claimUsers;
    QSet<QString> m_meshNodes;
    std::map<QString, StringMap> m_namespaces; ///< their labels
    quint64 m_lastVersion = 0;
    QMap<qint64, qint64> m_priorities; ///< the number of pods with each
    News m_news;
};

/// Hypothetical changes to a ledger, which end with the trial and leave no news. Meanwhile, only a
/// nested trial may change the ledger.
class Ledger::Trial {
public:
    explicit Trial(Ledger &ledger)
        : m_ledger(ledger)
        , m_news(ledger.takeNews())
    {
    }
    ~Trial();
    Q_DISABLE_COPY_MOVE(Trial)

    /// The node must be in nodes().
    void
    add(const Object &pod, const QString &nodeName, const Footprint &footprint,
        const QList<CountedRule> &rules);
    /// The pod must be placed.
    void setAbsent(const QString &uid, bool isAbsent);

private:
    Ledger &m_ledger;
    News m_news;
    std::vector<Placed> m_added;
    QSet<QString> m_absent;
};

} // namespace qd::kube::scheduling
