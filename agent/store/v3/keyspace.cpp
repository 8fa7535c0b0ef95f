// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/v3/keyspace.h"

#include "agent/store/client/store_client.h"
#include "agent/store/v3/requests.h"
#include "agent/store/v3/transaction.h"

namespace qd::kv {
namespace {

constexpr qint64 kUsPerSecond = 1'000'000;

qint64 leaseDeadline(qint64 clockUs, qint64 ttl)
{
    return std::clamp<qint64>(clockUs, 0, store::kEndOfTimeUs) + ttl * kUsPerSecond;
}

} // namespace

template <class Message>
Result<Response> Keyspace::run(const Message &request, const Context &context)
{
    return Transaction(m_history, m_leases, m_watchers, context.wantsResponse).run(request);
}

Result<Response> Keyspace::execute(const Request &request, const Context &context)
{
    return std::visit([&](const auto &message) { return run(message, context); }, request);
}

Result<Response> Keyspace::run(const CompactionRequest &request, const Context &)
{
    if (request.revision <= m_history.compacted())
        return etcdError("mvcc: required revision has been compacted");
    if (request.revision > m_history.revision())
        return etcdError("mvcc: required revision is a future revision");
    m_watchers.beforeCompaction();
    m_history.compact(request.revision);
    return CompactionResponse{header()};
}

Result<Response> Keyspace::run(const LeaseGrantRequest &request, const Context &context)
{
    if (m_leases.find(request.id))
        return etcdError("lease already exists");
    qint64 id = request.id;
    for (quint64 attempt = 0; id == 0 || m_leases.find(id); ++attempt)
        id = qint64(store::mixed(context.seed, attempt) >> 1);
    const qint64 ttl = std::max(request.ttl, kMinLeaseSeconds);
    m_leases.set(id, ttl, leaseDeadline(context.clockUs, ttl));
    return LeaseGrantResponse{header(), id, ttl, {}};
}

Result<Response> Keyspace::run(const LeaseRevokeRequest &request, const Context &)
{
    if (!m_leases.find(request.id))
        return etcdError("requested lease not found");
    Transaction(m_history, m_leases, m_watchers, false).revoke(request.id);
    return LeaseRevokeResponse{header()};
}

Result<Response> Keyspace::run(const LeaseKeepAliveRequest &request, const Context &context)
{
    const Lease *const lease = m_leases.find(request.id);
    if (lease)
        m_leases.set(request.id, lease->ttl, leaseDeadline(context.clockUs, lease->ttl));
    return LeaseKeepAliveResponse{header(), request.id, lease ? lease->ttl : 0};
}

Result<Response> Keyspace::run(const LeaseTimeToLiveRequest &request, const Context &context)
{
    LeaseTimeToLiveResponse response{header(), request.id, -1, 0, {}};
    if (const Lease *const lease = m_leases.find(request.id)) {
        // Rounded down, and some time has always passed since the last renewal.
        const qint64 leftUs = lease->deadlineUs - leaseDeadline(context.clockUs, 0);
        response.ttl = std::clamp<qint64>(leftUs / kUsPerSecond, 0, lease->ttl - 1);
        response.grantedTtl = lease->ttl;
        if (request.keys)
            std::transform(
                lease->keys.begin(), lease->keys.end(), std::back_inserter(response.keys), bytesOf);
    }
    return response;
}

Result<Response> Keyspace::run(const LeaseLeasesRequest &, const Context &)
{
    LeaseLeasesResponse response{header(), {}};
    for (const auto &each : m_leases.byDeadline())
        response.leases.push_back({each.second});
    return response;
}

Result<TxnCost> Keyspace::checkCost(const Request &request) const
{
    if (const auto *txn = std::get_if<TxnRequest>(&request))
        return checkTxnCost(m_history, *txn);
    return TxnCost{.puts = std::holds_alternative<PutRequest>(request) ? 1 : 0};
}

Result<void> Keyspace::walk(const RangeRequest &range, const Visitor &visit) const
{
    const qint64 revision = range.revision > 0 ? range.revision : m_history.revision();
    return checkRevision(m_history, revision).map([&] {
        m_history.forEach(rangeOf(range), revision, visit);
    });
}

void Keyspace::expire(qint64 clockUs)
{
    const Leases::Deadlines &deadlines = m_leases.byDeadline();
    while (!deadlines.empty() && deadlines.begin()->first <= clockUs)
        Transaction(m_history, m_leases, m_watchers, false).revoke(deadlines.begin()->second);
}

Status Keyspace::status() const
{
    return {
        .revision = m_history.revision(),
        .compactRevision = std::max<qint64>(0, m_history.compacted()),
        .keys = m_history.keyCount(),
        .leases = m_leases.count(),
        .watchers = m_watchers.count(),
        .bytes = byteCount()};
}

qint64 Keyspace::byteCount() const
{
    constexpr qint64 kLeaseBytes = 160;
    return m_history.byteCount() + m_leases.count() * kLeaseBytes;
}

SnapshotRecords Keyspace::saveHead(ByteWriter &out) const
{
    out.number<qint64>(m_leases.count());
    for (const auto &[deadlineUs, id] : m_leases.byDeadline()) {
        for (const qint64 part : {id, m_leases.find(id)->ttl, deadlineUs})
            out.number<qint64>(part);
    }
    return m_history.saveHead(out);
}

bool Keyspace::read(ByteReader &in)
{
    const auto count = in.number<qint64>();
    for (qint64 i = 0; i < count; ++i) {
        const auto id = in.number<qint64>();
        const auto ttl = in.number<qint64>();
        const auto deadlineUs = in.number<qint64>();
        if (id == 0 || m_leases.find(id) || ttl < kMinLeaseSeconds || ttl > kMaxLeaseSeconds ||
            deadlineUs < 0)
            return false;
        m_leases.set(id, ttl, deadlineUs);
    }
    if (count < 0 || !m_history.restore(in) || !in.atEnd())
        return false;
    bool leasesExist = true;
    const KeyRange all{{}, std::string_view("\0", 1)};
    m_history.forEach(all, m_history.revision(), [&](const Record &record) {
        if (m_leases.find(record.lease()))
            m_leases.attach(record.lease(), record.key());
        else if (record.lease() != 0)
            leasesExist = false;
    });
    return leasesExist;
}

Result<void> Keyspace::restore(QByteArrayView bytes)
{
    m_watchers.beforeRestore();
    m_leases = {};
    ByteReader in(bytes);
    if (read(in))
        return {};
    m_leases = {};
    m_history.clear();
    return fail(code::corrupt, QStringLiteral("cannot decode the v3 keyspace"));
}

} // namespace qd::kv
