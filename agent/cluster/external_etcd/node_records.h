// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/interfaces.h"
#include "agent/cluster/external_etcd/external_store.h"
#include "agent/cluster/membership/identity.h"

namespace qd::externalstore {

inline constexpr qsizetype kMaxNodes = 100;

/// The value of /_qd/nodes: the nodes that use etcd directly. Workers have their own records.
struct NodeList {
    QList<node::MemberInfo> members; ///< `learner` marks one that has not started yet
    QList<quint64> removed;

    /// The write that creates the key.
    store::WriteRequest creation() const;
};

/// The membership of a cluster on an external etcd.
class NodeRecords final : public QObject, public control::Membership {
    Q_OBJECT
public:
    /// `options` are passed on to the nodes that join.
    NodeRecords(
        const node::NodeIdentity &identity, ExternalStore &store,
        node::ExternalEtcdOptions options);

    /// Before the store is loaded, the nodes that the identity names.
    const NodeList &list() const;

    QList<control::Member> members() const override;
    void admit(const control::NewMember &who, std::function<void(Result<control::Admitted>)> done)
        override;
    void remove(const QString &nodeId, std::function<void(Result<void>)> done) override;
    void promote(const QString &nodeId, std::function<void(Result<void>)> done) override;
    void
    transferLeadership(const QString &nodeId, std::function<void(Result<QString>)> done) override;
    Task<> removeMember(quint64 id);

Q_SIGNALS:
    void changed();
    /// The list names this node as removed.
    void removed();

private:
    using Edit = std::function<Result<void>(NodeList &)>;
    /// An atomic read-modify-write. `edit` may run several times.
    Task<> update(Edit edit);
    Task<QString> transfer(QString nodeId);
    Result<node::MemberInfo> find(const QString &nodeId) const;
    Result<node::MemberInfo> successor() const;
    void review();

    node::MemberInfo m_self;
    ExternalStore &m_store;
    node::ExternalEtcdOptions m_options;
    mutable NodeList m_list;
    mutable quint64 m_storeIndex = 0; ///< when m_list was last compared with the store
    mutable QByteArray m_value;
    QByteArray m_reviewedValue;
    TaskHandle m_announcing;
    QObject m_tasks;
};

} // namespace qd::externalstore
