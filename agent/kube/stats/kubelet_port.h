// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/stats/node_pages.h"
#include "shared/base/single_shot_timer.h"
#include "shared/net/http/server.h"

namespace qd::kube::stats {

/// Serves this node's pages over TLS once it has a Node, and publishes the port there.
class KubeletPort : public QObject {
public:
    static constexpr quint16 kUsualPort = 10250; ///< if it is taken, the kernel chooses another

    /// What only a voter can do.
    struct Voter {
        std::function<Task<api::KubeletCertificate>()> certify;
        std::function<Task<>(api::KubeletAccess)> authorize;
    };

    KubeletPort(const Context &context, NodePages &pages, Voter voter);

private:
    void update();
    Task<> open();
    Task<> renew();
    void renewIfOlderThan(qint64 ageMs);
    void accept(const http::Request &request, const http::Answer &answer);
    Task<http::Response> serve(api::KubeletAccess access, http::Method method);

    Context m_context;
    NodePages &m_pages;
    Voter m_voter;
    const Key m_node;
    http::TlsContext m_tls;
    qint64 m_renewedMs = 0;
    int m_failures = 0;
    quint16 m_wantedPort = 0;
    std::unique_ptr<http::Server> m_http;
    SingleShotTimer m_timer{[this] { update(); }};
    TaskHandle m_opening;
    QObject m_tasks; ///< last, so that the tasks are cancelled first
};

} // namespace qd::kube::stats
