// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/event_sink.h"
#include "agent/node/events/audit_log.h"
#include "agent/node/events/event_log.h"

namespace qd::events {

/// Connects the event and audit logs to the control protocol.
class Service final : public QObject, public control::EventSink {
    Q_OBJECT
public:
    struct Setup {
        QString machineId;
        QString nodeName;
        QString queueDirectory;
        std::function<QMap<QString, QString>()> memberNames; ///< by machine ID
        bool isWorker = false; ///< it records only what its own features report
    };
    /// `methods` serves the collection `raft`. All three references must outlive the service.
    Service(
        const Setup &setup, rpc::Methods &methods, store::StoreClient &store, const Clock &clock);
    ~Service() override;

    void start();
    void record(ClusterEvent event) override { m_events.record(std::move(event)); }
    /// Adds a request to the etcd or fleet API to the audit log.
    void audit(const http::Change &change) { m_audit.record(change); }

private:
    QString machineName(const QString &machineId);
    QString memberName(const QString &raftId);
    void readRaftStatus();

    QString m_machineId;
    bool m_isWorker;
    std::function<QMap<QString, QString>()> m_readNames;
    QMap<QString, QString> m_names; ///< includes members that were removed
    QMap<QString, QString> m_currentNames;
    QString m_runId;
    rpc::Methods &m_methods;
    rpc::CollectionPtr m_raft;
    EventLog m_events;
    AuditLog m_audit;
};

} // namespace qd::events
