// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/node_view.h"
#include "agent/kube/policy/engine/model.h"
#include "agent/store/client/key_mirror.h"

namespace qd::policy {

/// The inputs of the model, kept current. NetworkPolicies are read from their keys, because the
/// cache omits an object that it cannot decode.
class Sources : public QObject {
    Q_OBJECT
public:
    Sources(store::StoreClient &store, kube::Cache &cache, const kube::NodeView &view);

    /// Everything has been read through a quorum once, or restored from the node's checkpoint.
    /// Until then, the inputs may be old or empty.
    bool isCurrent() const { return m_isCurrent; }
    /// As far as is known, also before isCurrent().
    bool hasNetworkPolicies() const;
    /// The cluster has an isolated application or a confined namespace.
    bool isolates() const;
    const Calico &calico() const;
    quint64 calicoIndex() const { return m_calicoMirror.index(); }
    /// The same pod in the API; null if there is none.
    const Pod *find(const Pod &pod) const;
    /// `local` replaces the API's versions of these pods.
    Inputs inputs(const QMap<QString, Pod> &local) const;

Q_SIGNALS:
    void changed();

private:
    /// A deleted isolation policy or member of a network, which lasts while its pods are stopping.
    struct Removed {
        Service subject; ///< of a policy, only the namespace and the selector
        QString policy;
        QDeadlineTimer grace; ///< for the garbage collector to get from the workloads to the pods
    };

    Task<> load();
    void restore();
    void retain(const Service &subject, const QString &policy);
    const Pod &summaryOf(const kube::Object &pod) const;
    void noteChange(const kube::Change &change);
    store::KeyMirror::Handlers handlers();
    void put(const store::Node &node);
    void removeBelow(const QString &key);

    store::StoreClient &m_store;
    kube::Cache &m_cache;
    const kube::NodeView &m_view;
    bool m_isCurrent = false;
    mutable QMap<kube::Key, Pod> m_pods;         ///< those that have been asked for
    QMap<QString, NetworkPolicy> m_policies;     ///< by store key
    mutable QMap<kube::Key, Service> m_services; ///< as m_pods
    QMap<QString, network::NodeRecord> m_nodes;  ///< by store key
    mutable QList<Removed> m_removed;
    Keys m_calicoKeys;
    mutable std::optional<Calico> m_calico; ///< parsed on demand
    store::KeyMirror m_policyMirror;
    store::KeyMirror m_calicoMirror;
    store::KeyMirror m_nodeMirror;
};

} // namespace qd::policy
