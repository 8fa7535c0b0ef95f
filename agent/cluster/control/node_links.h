// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/interfaces.h"
#include "shared/net/rpc/dial.h"
#include "shared/net/rpc/methods.h"
#include "shared/net/security/tls.h"

namespace qd::control {

/// This agent's connections to the other agents, one each, made when needed and kept. Calls that
/// name another node go through them with the caller's role and identity.
class NodeLinks : public QObject {
    Q_OBJECT
public:
    NodeLinks(
        security::Credentials credentials, QString self, Membership &membership,
        QObject *parent = nullptr);
    ~NodeLinks() override;

    /// As rpc::Connection::call, to another node. code::unreachable, code::notFound for no member.
    void call(
        const QString &nodeId, const QString &method, const QCborMap &params, int deadlineMs,
        rpc::Answer done);
    using Opened = std::function<void(Result<std::shared_ptr<rpc::Stream>>)>;
    /// Calls a streaming method as this node. Connect to the stream inside `done`, or its first
    /// bytes are lost. code::nodeUnreachable if there is no connection.
    void open(
        const QString &nodeId, const QString &method, const QCborMap &params, int deadlineMs,
        const Opened &done);
    /// Passes the call on and its answer back; a stream goes on as a stream. The caller hears
    /// code::nodeUnreachable when the node cannot be reached, or is lost on the way.
    void route(const rpc::CallPtr &call) { route(call, call->node()); }
    /// The same, to a node that the call does not name.
    void route(const rpc::CallPtr &call, const QString &nodeId);
    /// What comes of a live collection of another node, and the end of the link, after which
    /// nothing comes any more.
    struct Feed {
        std::function<void(const QCborMap &frame)> take;
        std::function<void()> lost;
    };
    /// `answer`: what the node says to a `subscribe` with these params. Errors as of route().
    /// The other node checks `role`.
    void subscribe(
        const QString &nodeId, const QCborMap &params, const Feed &feed, const rpc::Answer &answer,
        security::Role role = security::Role::Viewer);
    void unsubscribe(const QString &nodeId, qint64 sub);
    void setCredentials(const security::Credentials &credentials) { m_credentials = credentials; }

private:
    using Ready = std::function<void(Result<std::shared_ptr<rpc::Connection>>)>;
    struct Link {
        std::shared_ptr<rpc::Connection> connection;
        QList<Ready> waiting; ///< not empty: an attempt runs
        QHash<qint64, Feed> feeds;
    };
    void withConnection(const QString &nodeId, Ready ready);
    void closeWhenIdle(const QString &nodeId);
    void dialled(const QString &nodeId, const Result<rpc::Dialled> &result);
    void
    pass(const rpc::CallPtr &call, const QString &name, const std::shared_ptr<rpc::Connection> &to);
    void bridge(
        const std::shared_ptr<rpc::Stream> &near, const std::shared_ptr<rpc::Stream> &far,
        const QString &name);
    QString nameOf(const QString &nodeId) const;
    void ended(const QString &nodeId);

    security::Credentials m_credentials;
    QString m_self;
    Membership &m_membership;
    QHash<QString, Link> m_links;
    QSet<QString> m_expiring; ///< workers whose link has an idle timer
};

} // namespace qd::control
