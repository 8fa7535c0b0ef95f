// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/deployments/service.h"
#include "console/client/kube/transport.h"
#include "console/client/session/client.h"
#include "tests/simulation/operations/agent.h"

namespace qd::opsim {

/// An administrator's session, on which the product's client runs. Each request of the Kubernetes
/// API goes to the handlers of any live agent, without HTTP.
class AppSession final : public session::Client, public kubeclient::TransportProvider {
public:
    State state() const override { return State::Connected; }
    QCborMap welcome() const override { return {{"role", "admin"}}; }
    QFuture<Result<QCborMap>>
    call(const QString &method, const QCborMap &params, const session::CallOptions &) override;
    /// Only of the cluster's events.
    std::unique_ptr<session::Subscription> subscribe(const QString &, const QCborMap &) override;
    std::unique_ptr<session::ByteStream>
    open(const QString &method, const QCborMap &, const session::CallOptions &) override
    {
        violated("the session has no stream " + method);
    }
    std::shared_ptr<kubeclient::Transport> kubeTransport() override;
    Task<QByteArray> send(kubeclient::Request request);

    QHash<const Agent *, deployments::Handler> handlers;
    /// The warnings with which the cluster has accepted an order; none until it has.
    std::optional<QStringList> accepted;
    /// If set, it is called on acceptance, and all later requests fail.
    std::function<void()> vanish;
};

} // namespace qd::opsim
