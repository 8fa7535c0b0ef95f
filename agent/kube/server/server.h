// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/cluster/control/floating_listener.h"
#include "agent/kube/core/pod_access.h"
#include "agent/kube/server/authenticator.h"
#include "agent/kube/server/engine/request_metrics.h"
#include "agent/kube/server/gateway.h"
#include "shared/net/http/access.h"
#include "shared/net/http/change.h"
#include "shared/net/http/server.h"

namespace qd::kube::server {

/// The Kubernetes API over HTTP. A port that is taken is reported, and does not stop the agent.
class Server : public QObject {
public:
    struct Setup {
        QString address;          ///< the node's cluster address
        quint16 port = 0;         ///< with TLS; 0: off
        quint16 insecurePort = 0; ///< plain HTTP on loopback; 0: off
        http::AccessPolicy localAccess;
        AccessControl access;
        std::function<void(const http::Change &)> audit;
        std::function<bool()> hasLeader;
        /// A page of a node's kubelet.
        std::function<Task<http::Response>(QString nodeName, QString path)> nodePage;
        std::function<security::Credentials()> credentials;
        QStringList outsideAddresses;
        bool listensOnAll = false; ///< with TLS, on every IPv4 and IPv6 address of the machine
    };
    /// `pods` may be null, which makes logs, streams and metrics unavailable.
    Server(
        const Context &context, const control::FeatureContext &agent, Setup setup, PodAccess *pods);

    /// Closes the watches and streams of the certificates that are no longer accepted.
    void recheck();
    Authenticator &authenticator() { return m_authenticator; }

    /// Serves and authorizes /quarterdeck-deployments/v1, given the caller's certificate, if any.
    std::function<Task<http::Response>(CallPtr, QByteArray)> deployments;
    /// The paths of Git webhooks, whose requests prove themselves with a signature.
    std::function<bool(QByteArrayView path)> isWebhook = [](QByteArrayView) { return false; };
    std::function<Task<http::Response>(const http::Request &)> serveWebhook;

private:
    struct Credentials {
        QByteArray certificate;
        std::optional<User> localUser;
    };
    struct OpenStream {
        security::Peer peer;
        http::Answer answer;
    };

    void listen(const control::FeatureContext &agent);
    void accept(const http::Request &request, const http::Answer &answer);
    Task<> serve(CallPtr call, Credentials credentials);
    Task<std::optional<security::Peer>> authenticate(CallPtr call, Credentials credentials);
    Task<> impersonate(CallPtr call);
    Task<> authorize(CallPtr call, rbac::Action action);
    Task<http::Response> serveNonResource(CallPtr call, QStringList path);
    Task<http::Response> serveRestricted(CallPtr call, QString path);
    Task<> serveDeployments(CallPtr call, QStringList path, QByteArray certificate);
    Task<> serveNodeProxy(CallPtr call);
    Task<> forward(CallPtr call, QStringList path, ObjectPtr apiService);
    Result<void> trackStream(const Call &call, const std::optional<security::Peer> &peer);
    Task<> serveStream(CallPtr call, std::optional<security::Peer> peer);
    Task<http::Response> dispatch(CallPtr call);
    void countResponse(Call &call);
    void auditResponse(const CallPtr &call, const rbac::Action &request);
    Task<> awaitActivation();
    Task<> activate();
    Task<> createDnsService();

    const Context m_context;
    const control::Membership &m_membership;
    Setup m_setup;
    PodAccess *m_pods;
    Authenticator m_authenticator;
    Gateway m_gateway;
    RequestMetrics m_metrics;
    Result<void> m_listening;
    bool m_isActivated = false;
    std::vector<std::function<void(Result<void>)>> m_activationWaiters;
    std::vector<OpenStream> m_streams;
    http::Server m_http;
    std::unique_ptr<control::FloatingListener> m_floating;
    std::optional<store::KeyMirror> m_floatingKey; ///< in its place, with `listensOnAll`
    QObject m_calls; ///< owns the running requests; declared last, so they are cancelled first
};

} // namespace qd::kube::server
