// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/external_etcd/log_state.h"

namespace qd::externalstore {
namespace {

constexpr quint8 kHasNextLeader = 1;
constexpr quint8 kHasAhead = 2;

tl::unexpected<Error> undecodable()
{
    return fail(code::corrupt, QStringLiteral("it is damaged, or was written by a newer version"));
}

} // namespace

QByteArray encodeEntry(const Entry &entry)
{
    QByteArray out;
    ByteWriter writer(out);
    writer.u8(kLayoutVersion);
    writer.u8((entry.nextLeader ? kHasNextLeader : 0) | (entry.aheadUs ? kHasAhead : 0));
    writer.number(entry.writer);
    writer.number(entry.sequence);
    writer.number(entry.candidate);
    writer.number(entry.clockUs);
    if (entry.nextLeader)
        writer.number(*entry.nextLeader);
    if (entry.aheadUs)
        writer.number(*entry.aheadUs);
    for (const store::WriteRequest &request : entry.writes)
        writer.bytes(store::encodeRequest(request));
    return out;
}

Result<Entry> decodeEntry(QByteArrayView bytes)
{
    ByteReader reader(bytes);
    if (bytes.size() > kMaxEntryBytes || reader.u8() != kLayoutVersion)
        return undecodable();
    const quint8 flags = reader.u8();
    Entry entry;
    entry.writer = reader.number<quint64>();
    entry.sequence = reader.number<quint64>();
    entry.candidate = reader.number<quint64>();
    entry.clockUs = reader.number<qint64>();
    if (flags & kHasNextLeader)
        entry.nextLeader = reader.number<quint64>();
    if (flags & kHasAhead)
        entry.aheadUs = reader.number<qint64>();
    while (!reader.atEnd()) {
        auto request = store::decodeRequest(reader.view());
        if (!request)
            return undecodable();
        entry.writes.push_back(std::move(*request));
    }
    if (!reader.ok() || flags > (kHasNextLeader | kHasAhead) || !store::isTime(entry.clockUs) ||
        !store::isTime(entry.aheadUs.value_or(0)))
        return undecodable();
    return entry;
}

quint64 LogState::lastSequence(quint64 writer) const
{
    const auto found = m_writers.find(writer);
    return found == m_writers.end() ? 0 : found->second.sequence;
}

std::optional<std::vector<Result<store::Event>>>
LogState::apply(qint64 revision, const Entry &entry)
{
    if (entry.sequence <= lastSequence(entry.writer))
        return std::nullopt;
    m_writers[entry.writer] = {entry.sequence, revision};
    if (m_writers.size() > kMaxWriters)
        m_writers.erase(std::ranges::min_element(
            m_writers, {}, [](const auto &writer) { return writer.second.revision; }));

    store::Command command;
    command.type = store::CommandType::Sync;
    command.clockUs = std::max(entry.clockUs, clockUs());
    command.aheadUs = entry.aheadUs;
    (void)m_keyspace.apply(quint64(revision), m_term, command);
    elect(entry);

    std::vector<Result<store::Event>> outcomes;
    command.type = store::CommandType::Write;
    for (const store::WriteRequest &request : entry.writes) {
        command.write = request;
        command.expirationUs.reset();
        if (request.ttl) {
            const auto ttl = std::clamp<qint64>(*request.ttl, 0, store::kEndOfTimeUs / 1'000'000);
            command.expirationUs = std::min(store::kEndOfTimeUs, command.clockUs + ttl * 1'000'000);
        }
        outcomes.push_back(m_keyspace.apply(quint64(revision), m_term, command));
    }
    return outcomes;
}

void LogState::elect(const Entry &entry)
{
    quint64 leader = m_leader;
    if (entry.nextLeader && (*entry.nextLeader != 0 || entry.candidate == m_leader))
        leader = *entry.nextLeader;
    else if (!entry.nextLeader && (leader == 0 || clockUs() - m_leaderSeenUs > kLeaderTimeoutUs))
        leader = entry.candidate;
    if (leader != m_leader || leader == entry.candidate)
        m_leaderSeenUs = clockUs();
    if (leader != m_leader && leader != 0)
        ++m_term;
    m_leader = leader;
}

QByteArray LogState::save() const
{
    QByteArray out;
    ByteWriter writer(out);
    writer.u8(kLayoutVersion);
    writer.number(m_leader);
    writer.number(m_term);
    writer.number(m_leaderSeenUs);
    writer.number(quint32(m_writers.size()));
    for (const auto &[id, last] : m_writers) {
        writer.number(id);
        writer.number(last.sequence);
        writer.number(last.revision);
    }
    writer.section([this](ByteWriter &section) { m_keyspace.save(section); });
    return out;
}

Result<void> LogState::restore(QByteArrayView bytes)
{
    ByteReader reader(bytes);
    const quint8 version = reader.u8();
    m_leader = reader.number<quint64>();
    m_term = reader.number<quint64>();
    m_leaderSeenUs = reader.number<qint64>();
    const auto writers = reader.number<quint32>();
    if (version != kLayoutVersion || writers > kMaxWriters || !store::isTime(m_leaderSeenUs))
        return undecodable();
    m_writers.clear();
    for (quint32 i = 0; i < writers; ++i) {
        Writer &last = m_writers[reader.number<quint64>()];
        last.sequence = reader.number<quint64>();
        last.revision = reader.number<qint64>();
    }
    const QByteArrayView keyspace = reader.view();
    if (!reader.ok() || !reader.atEnd())
        return undecodable();
    return m_keyspace.restore(keyspace);
}

Result<QByteArray> initialState(
    QByteArrayView keyspace, const std::vector<store::WriteRequest> &writes, qint64 clockUs)
{
    LogState state([](const std::function<void()> &) {}); // it has no watchers
    if (!keyspace.isEmpty()) {
        QD_TRY(state.keyspace().restore(keyspace));
        QD_TRY(state.keyspace().dropReservations());
    }
    Entry entry;
    entry.sequence = 1;
    entry.clockUs = clockUs;
    entry.writes = writes;
    const auto outcomes = state.apply(0, entry).value_or(std::vector<Result<store::Event>>());
    for (const Result<store::Event> &outcome : outcomes) {
        QD_TRY(outcome);
    }
    return state.save();
}

} // namespace qd::externalstore
