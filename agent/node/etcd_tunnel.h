// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "shared/net/http/server.h"

namespace qd::etcd {
class Service;
}

/// The etcd API of a worker. Each client connection is a stream of the worker's control
/// connection, which ends at the voter's HTTP server. The worker does not parse what it forwards.
namespace qd::node {

/// Concurrent client connections per worker.
inline constexpr int kMaxEtcdTunnels = 256;

/// The voter's end. `etcd` must outlive the result.
control::Feature serveEtcdTunnels(rpc::Methods &methods, etcd::Service &etcd);

/// The worker's end.
class EtcdTunnelListener final : public QObject {
    Q_OBJECT
public:
    /// Returns null while no voter is connected.
    using Voter = std::function<std::shared_ptr<rpc::Connection>()>;
    explicit EtcdTunnelListener(Voter voter);

    Result<void> listen(const http::Place &place);

private:
    void open(QTcpSocket *client, bool encrypted, int attempts);

    Voter m_voter;
};

} // namespace qd::node
