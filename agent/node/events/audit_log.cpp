// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/events/audit_log.h"

#include "agent/node/events/engine/audit_rules.h"
#include "shared/formats/codec/codec.h"
#include "shared/net/security/access_id.h"
#include "shared/net/security/trust.h"

#include <QPointer>

namespace qd::events {
namespace {

enum AuditPartition { Changes, KeyWrites, Refusals };

constexpr qsizetype kMaxAuditField = 256;
constexpr qsizetype kMaxAuditDetails = 1'024;
constexpr int kRefusalBurst = 20;

QCborMap auditGapRow(const QString &node, const QString &id, const QDateTime &since, qint64 count)
{
    AuditRecord gap{id, since};
    gap.node = node;
    gap.action = QStringLiteral("log.gap");
    gap.details = "lost=" + (count > 0 ? QString::number(count) : QStringLiteral("unknown"));
    gap.result = AuditRecord::Outcome::Unknown;
    gap.error = QStringLiteral("records_lost");
    return codec::toCbor(gap);
}

AuditPartition partitionOf(const AuditRecord &record)
{
    if (record.action == u"access.renew") // viewers can call it, and must not displace changes
        return Refusals;
    return isOrdinaryKeyWrite(record) ? KeyWrites : Changes;
}

} // namespace

AuditLog::AuditLog(Setup setup, store::StoreClient &store, const Clock &clock)
    : m_setup(std::move(setup))
    , m_clock(clock)
    , m_log(
          {QStringLiteral("audit"),
           {{QStringLiteral("changes"), 2048LL * 1024},
            {QStringLiteral("keys"), 1024LL * 1024},
            {QStringLiteral("refusals"), 512LL * 1024}},
           m_setup.runId,
           m_setup.queueDirectory,
           std::bind_front(auditGapRow, m_setup.nodeName)},
          store, clock)
{
    m_summaryTimer.setInterval(RepeatLimiter<AuditRecord>::kFirstSummaryMs / 2);
    connect(&m_summaryTimer, &QTimer::timeout, this, [this] { summarize(false); });
}

AuditLog::~AuditLog()
{
    summarize(true); // they reach the queue file
}

AuditRecord
AuditLog::newRecord(const QString &caller, const QString &protocol, const QString &action)
{
    return {
        m_setup.runId + QStringLiteral("-%1").arg(++m_recorded, 8, 10, QChar(u'0')),
        QDateTime::fromMSecsSinceEpoch(m_clock.wallUs() / 1000, Qt::UTC),
        caller,
        protocol,
        m_setup.nodeName,
        action};
}

/// Parsing a certificate costs more than most calls, and one client often makes many in a row.
QString AuditLog::accessIdOf(const QByteArray &certificatePem)
{
    auto &[pem, id] = m_lastCertificate;
    if (std::exchange(pem, certificatePem) != certificatePem || id.isEmpty())
        id = security::accessId(security::keyId(QSslCertificate(certificatePem)));
    return id;
}

rpc::ResultObserver AuditLog::observe(const rpc::ChangeAttempt &attempt)
{
    const rpc::Call &call = attempt.call;
    const bool isAnonymous = call.caller().identity.kind == security::Identity::Kind::Nobody;
    AuditRecord record = newRecord(
        isAnonymous ? QStringLiteral("anonymous") : call.caller().text(), QStringLiteral("control"),
        call.method());
    if (call.caller().identity.kind == security::Identity::Kind::Person)
        record.certificate = accessIdOf(call.caller().certificatePem);
    describeRequest(record, call.params(), attempt.fields, m_setup.machineNames);
    QString node = m_setup.nodeName;
    if (!call.node().isEmpty()) {
        node = m_setup.machineNames(call.node().left(kMaxAuditField));
        record.details = ("node=" + node + u' ' + record.details).trimmed();
    }
    if (record.target.isEmpty())
        record.target = impliedTarget(record, node);
    if (attempt.isAuthorized) {
        record.result = AuditRecord::Outcome::Unknown;
        record.error = AuditRecord::kNoResult;
        append(partitionOf(record), record);
        // Such a call can remove this node from the cluster, after which it cannot write.
        if (attempt.needed == security::Role::Admin)
            m_log.writer(partitionOf(record)).flush();
    }
    return [self = QPointer(this), record,
            isAuthorized = attempt.isAuthorized](const Result<QCborMap> &reply) mutable {
        describeResult(record, reply);
        if (self && reply && record.action == u"raft.transfer") // the request may name no node
            record.target =
                self->m_setup.machineNames(reply->value(QLatin1String("nodeId")).toString());
        if (self)
            self->finish(record, isAuthorized);
    };
}

void AuditLog::record(const http::Change &change)
{
    if (change.action.startsWith(u"key.") && change.target == u"/")
        return; // the root is read-only for every caller
    AuditRecord record = newRecord(change.caller, change.protocol, change.action);
    record.target = change.target.section(u'?', 0, 0);
    record.certificate = change.certificate;
    describeStatus(record, change.status);
    finish(record, false); // only success proves that the caller was authorized
}

void AuditLog::finish(const AuditRecord &record, bool isAuthorized)
{
    if (isAuthorized || record.result == AuditRecord::Outcome::Ok)
        return append(partitionOf(record), record);
    const QString series =
        record.caller + record.certificate + u' ' + record.action + u' ' + record.error;
    if (m_refusals.admit(series, record, kRefusalBurst, m_clock.monotonicMs()))
        append(Refusals, record);
    else if (!m_summaryTimer.isActive())
        m_summaryTimer.start();
}

void AuditLog::summarize(bool all)
{
    const QList<AuditRecord> summaries = m_refusals.takeSummaries(m_clock.monotonicMs(), all);
    for (const AuditRecord &summary : summaries)
        append(Refusals, summary);
    if (!m_refusals.hasFoldedRows())
        m_summaryTimer.stop();
}

void AuditLog::append(int partition, AuditRecord record)
{
    for (QString *text :
         {&record.caller, &record.protocol, &record.node, &record.action, &record.target,
          &record.error})
        *text = elided(*text, kMaxAuditField);
    record.details = elided(record.details, kMaxAuditDetails);
    m_log.writer(partition).append(
        makeEntry(codec::toCbor(record), record.error == AuditRecord::kNoResult));
}

} // namespace qd::events
