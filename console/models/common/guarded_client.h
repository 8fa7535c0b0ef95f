// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/transport.h"
#include "console/client/session/client.h"

namespace qd::models {

/// Enforces read-only mode. Every model of a session reaches the cluster and its Kubernetes API
/// through this client. A method that shared/protocol/api does not declare as a read counts as a
/// change.
class GuardedClient : public session::Client, public kubeclient::TransportProvider {
    Q_OBJECT
public:
    explicit GuardedClient(std::unique_ptr<session::Client> inner);
    ~GuardedClient() override;

    session::Client &inner() const { return *m_inner; }
    bool isReadOnly() const { return m_readOnly; }
    /// Turning it on also ends the open streams that it would refuse, such as shells.
    void setReadOnly(bool readOnly);
    /// The number of calls that change the cluster and have no response yet.
    int pendingChanges() const;

    State state() const override { return m_inner->state(); }
    QCborMap welcome() const override { return m_inner->welcome(); }
    QFuture<Result<QCborMap>> call(
        const QString &method, const QCborMap &params,
        const session::CallOptions &options = {}) override;
    std::unique_ptr<session::Subscription>
    subscribe(const QString &collection, const QCborMap &params = {}) override;
    std::unique_ptr<session::ByteStream> open(
        const QString &method, const QCborMap &params,
        const session::CallOptions &options = {}) override;
    std::shared_ptr<kubeclient::Transport> kubeTransport() override;

Q_SIGNALS:
    void becameReadOnly();
    /// A change has succeeded, or a stream that makes changes has been accepted.
    void changeMade(const QString &method, const QCborMap &params, const QString &node);
    void changeOpened(const QString &method, const QCborMap &params, const QString &node);
    void kubeChangeMade(const qd::kubeclient::Request &request);

private:
    std::unique_ptr<session::Client> m_inner;
    QList<QFuture<Result<QCborMap>>> m_changes;
    bool m_readOnly = false;
};

} // namespace qd::models
