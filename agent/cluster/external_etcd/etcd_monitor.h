// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/external_etcd/etcd_client.h"
#include "shared/protocol/model/raft_status.h"

namespace qd::externalstore {

/// Samples the status of etcd's members. It contacts only the configured endpoints.
class EtcdMonitor final : public QObject {
    Q_OBJECT
public:
    explicit EtcdMonitor(EtcdClient &client);

    /// By name. An endpoint that has never answered has a row of its own.
    QList<EtcdMember> members() const;

private:
    struct Probe {
        kv::StatusResponse status; ///< the last one received
        bool isReachable = false;
        QString limitedState; ///< replaces `status` if the user may not call Status
        TaskHandle task;
    };
    void sample();
    Task<> probe(qsizetype endpoint);
    Task<> probeByReading(qsizetype endpoint);

    EtcdClient &m_client;
    std::vector<Probe> m_probes;
    std::vector<kv::Member> m_members;
    QTimer m_timer;
    QObject m_tasks;
};

} // namespace qd::externalstore
