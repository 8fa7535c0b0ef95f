// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/events/engine/fleet_events.h"
#include "agent/node/events/engine/repeat_limiter.h"
#include "agent/node/events/replicated_log.h"
#include "shared/net/http/change.h"
#include "shared/protocol/model/audit_record.h"

namespace qd::events {

/// The `audit` collection. The node that receives a request records it.
///
/// An authorized control call is recorded before it runs, and the record is completed with the
/// result. A call that crashes, restarts or removes its own node therefore leaves a record too.
class AuditLog : public QObject {
    Q_OBJECT
public:
    struct Setup {
        QString nodeName;
        QString runId;
        QString queueDirectory;
        NodeNames machineNames;
    };
    AuditLog(Setup setup, store::StoreClient &store, const Clock &clock);
    ~AuditLog() override;

    void start() { m_log.start(); }
    /// The result may be reported after this object is gone.
    rpc::ResultObserver observe(const rpc::ChangeAttempt &attempt);
    void record(const http::Change &change);
    void subscribe(rpc::CollectionDone done) { m_log.subscribe(std::move(done)); }

private:
    QString accessIdOf(const QByteArray &certificatePem);
    AuditRecord newRecord(const QString &caller, const QString &protocol, const QString &action);
    void finish(const AuditRecord &record, bool isAuthorized);
    void summarize(bool all);
    void append(int partition, AuditRecord record);

    Setup m_setup;
    std::pair<QByteArray, QString> m_lastCertificate; ///< and its access ID
    const Clock &m_clock;
    qint64 m_recorded = 0;
    RepeatLimiter<AuditRecord> m_refusals;
    QTimer m_summaryTimer;
    ReplicatedLog m_log;
};

} // namespace qd::events
