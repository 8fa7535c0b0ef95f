// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/control/event_sink.h"
#include "agent/events/audit_log.h"
#include "agent/events/event_log.h"

namespace qd::events {

/// Connects the event and audit logs to the control protocol.
class Service final : public QObject, public control::EventSink {
    Q_OBJECT
public:
    struct Setup {
        QString machineId;
        QString nodeName;
        QString queueDirectory;
    };
    /// `methods` serves the collections `nodes` and `raft`. All three must outlive the service.
    Service(
        const Setup &setup, rpc::Methods &methods, store::StoreClient &store, const Clock &clock);
    ~Service() override;

    void start();
    void record(ClusterEvent event) override { m_events.record(std::move(event)); }
    /// Adds a request to the etcd or fleet API to the audit log.
    void audit(const HttpChange &change) { m_audit.record(change); }

private:
    QString machineName(const QString &machineId) const;
    QString memberName(const QString &raftId) const;
    void readRaftStatus();

    QString m_machineId;
    QString m_runId;
    rpc::Methods &m_methods;
    rpc::CollectionPtr m_nodes;
    rpc::CollectionPtr m_raft;
    EventLog m_events;
    AuditLog m_audit;
};

} // namespace qd::events
