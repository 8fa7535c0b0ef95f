// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/logs/log_reading.h"

#include "console/client/session/calls.h"
#include "shared/formats/codec/codec.h"
#include "shared/protocol/api/methods/journal.h"

namespace qd::logs {
namespace {

/// A node answers this many at once; an agent takes 128 questions of one connection.
constexpr int kOpening = 64;
/// Of a node whose entries wait for others no more than this is taken.
constexpr qsizetype kMostQueued = 256 * 1024;
constexpr int kMostAtOnce = 2'000;
constexpr int kWatchMs = 250;
constexpr int kPatienceMs = 3'000;
constexpr int kPatienceWithLostMs = 500;
constexpr int kFirstPauseMs = 1'000;
constexpr int kLongestPauseMs = 10'000;

/// The question itself is wrong: no node will answer it.
bool isFinal(const Error &error)
{
    return error.code == code::badInput || error.code == code::denied;
}

} // namespace

LogReading::LogReading(
    session::Client &client, JournalQuery query, LogPosition from, QObject *parent)
    : QObject(parent)
    , m_client(client)
    , m_query(std::move(query))
    , m_position(std::move(from))
    , m_merge(m_query.newestFirst)
    , m_left(m_query.lines)
{
    m_silence.setInterval(kWatchMs);
    connect(&m_silence, &QTimer::timeout, this, &LogReading::watchSilence);
    connect(&client, &session::Client::stateChanged, this, [this](session::Client::State state) {
        // It was the connection that was lost, not they.
        for (size_t i = 0; i < m_streams.size() && m_query.follow; ++i) {
            if (state == session::Client::State::Connected && !m_streams[i].bytes)
                openAgain(int(i));
        }
    });
}

LogReading::~LogReading() = default;

bool LogReading::hasNode(const QString &nodeId) const
{
    return std::any_of(m_sources.begin(), m_sources.end(), [&](const LogSource &source) {
        return source.node.id == nodeId;
    });
}

void LogReading::addNode(const LogNode &node)
{
    m_merge.addJournal();
    m_sources.append({node, LogSource::State::Reading, {}});
    m_streams.emplace_back();
    m_toOpen.append(int(m_sources.size()) - 1);
    if (m_started)
        openSome();
}

void LogReading::start()
{
    m_started = true;
    openSome();
    flushSoon();
}

void LogReading::openSome()
{
    while (!m_toOpen.isEmpty() && m_opening < kOpening)
        open(m_toOpen.takeFirst());
}

JournalQuery LogReading::queryFor(const QString &nodeId) const
{
    JournalQuery query = m_query;
    query.nodes.clear();
    const LogStart start = m_position.of(nodeId);
    query.cursor = start.cursor;
    query.afterCursor = !start.included;
    if (start.timeUs > 0 && query.newestFirst)
        query.untilUs = query.untilUs > 0 ? qMin(query.untilUs, start.timeUs) : start.timeUs;
    else if (start.timeUs > 0)
        query.sinceUs = qMax(query.sinceUs, start.timeUs);
    return query;
}

void LogReading::open(int source)
{
    const QString id = m_sources[source].node.id;
    Stream &stream = m_streams[size_t(source)];
    ++m_opening;
    stream.reader = {};
    stream.unused = 0;
    stream.heard = false;
    stream.sinceMs = m_clock.monotonicMs();
    stream.bytes = session::openStream(m_client, api::kJournalRead, {queryFor(id)}, {10'000, id});
    stream.bytes->setPaced();
    connect(
        stream.bytes.get(), &session::ByteStream::received, this,
        [this, source](const QByteArray &bytes) { take(source, bytes); });
    connect(
        stream.bytes.get(), &session::ByteStream::ended, this,
        [this, source](const Error &error) { streamEnded(source, error); });
    m_silence.start();
}

void LogReading::take(int source, const QByteArray &bytes)
{
    Stream &stream = m_streams[size_t(source)];
    if (!std::exchange(stream.heard, true)) {
        --m_opening;
        openSome();
    }
    stream.sinceMs = m_clock.monotonicMs();
    stream.pauseMs = 0;
    stream.unused += bytes.size();
    stream.reader.add(bytes);
    if (m_sources[source].state == LogSource::State::Away) {
        m_merge.behind(source);
        setState(source, LogSource::State::Reading);
    }
    for (;;) {
        auto told = stream.reader.next();
        if (!told) {
            stream.bytes.release()->deleteLater(); // it is the sender
            loseSource(source, told.error());
            break;
        }
        if (!*told)
            break;
        takeTold(source, **told);
    }
    flushSoon();
}

void LogReading::takeTold(int source, journal::Told &told)
{
    using Kind = journal::Told::Kind;
    const qint64 us = told.record.realtimeUs;
    if (told.kind == Kind::Entry) {
        m_merge.push(source, std::move(told.record), m_clock.monotonicMs());
    } else if (told.kind == Kind::Searched) {
        m_merge.searched(source, us);
    } else {
        m_merge.live(source, us);
        setState(source, LogSource::State::Live);
    }
}

void LogReading::streamEnded(int source, const Error &error)
{
    Stream &stream = m_streams[size_t(source)];
    if (!stream.heard)
        --m_opening;
    stream.bytes.release()->deleteLater(); // it is the sender
    const bool noJournal = error.code == code::notFound && !m_query.follow;
    if (isFinal(error)) {
        finish(error);
        return;
    }
    if (error.code.isEmpty() || noJournal) {
        m_merge.ended(source);
        setState(source, LogSource::State::Done, error);
    } else {
        loseSource(source, error);
    }
    openSome();
    flushSoon();
}

void LogReading::loseSource(int source, const Error &error)
{
    m_merge.away(source);
    setState(source, LogSource::State::Away, error);
    if (!m_query.follow)
        return;
    Stream &stream = m_streams[size_t(source)];
    stream.pauseMs = qBound(kFirstPauseMs, stream.pauseMs * 2, kLongestPauseMs);
    QTimer::singleShot(stream.pauseMs, this, [this, source] { openAgain(source); });
}

void LogReading::openAgain(int source)
{
    if (m_over || m_streams[size_t(source)].bytes || m_toOpen.contains(source))
        return;
    m_toOpen.append(source);
    openSome();
}

void LogReading::setState(int source, LogSource::State state, const Error &trouble)
{
    LogSource &it = m_sources[source];
    if (it.state == state && it.trouble.code == trouble.code)
        return;
    it.state = state;
    it.trouble = trouble;
    Q_EMIT sourcesChanged();
}

void LogReading::flushSoon()
{
    if (!m_over)
        m_flush.start(0);
}

void LogReading::flush()
{
    QList<LogLine> lines;
    const qint64 nowMs = m_clock.monotonicMs();
    while (lines.size() < kMostAtOnce && m_left != 0) {
        auto taken = m_merge.take(nowMs);
        if (!taken)
            break;
        const LogNode &node = m_sources.at(taken->journal).node;
        m_position.nodes.insert(node.id, {QString::fromLatin1(taken->record.cursor), 0, false});
        lines.append({node, std::move(taken->record)});
        m_left -= m_left > 0 ? 1 : 0;
    }
    loosen();
    if (!m_silence.isActive() && !m_merge.awaited().isEmpty())
        m_silence.start();
    const bool more = lines.size() == kMostAtOnce;
    const QPointer<LogReading> self(this);
    if (!lines.isEmpty())
        Q_EMIT arrived(lines);
    if (!self || m_over)
        return;
    if (m_left == 0 || (!m_query.follow && m_toOpen.isEmpty() && m_merge.isOver()))
        finish({});
    else if (more)
        flushSoon();
    else if (const auto due = m_merge.dueMs())
        m_flush.start(int(qMax(qint64(1), *due - m_clock.monotonicMs())));
}

/// Lets those go on whose entries have been taken. An entry that is larger than all that a node may
/// send without a word comes, too: nothing of it is in the queue yet.
void LogReading::loosen()
{
    for (size_t source = 0; source < m_streams.size(); ++source) {
        Stream &stream = m_streams[source];
        if (stream.unused == 0 || !stream.bytes || m_merge.queuedBytes(int(source)) > kMostQueued)
            continue;
        stream.bytes->consumed(std::exchange(stream.unused, 0));
    }
}

void LogReading::watchSilence()
{
    const QList<int> awaited = m_merge.awaited();
    const qint64 now = m_clock.monotonicMs();
    for (const int source : awaited) {
        Stream &stream = m_streams[size_t(source)];
        const bool lost = m_sources[source].node.lost && !stream.heard;
        const int patience = lost ? kPatienceWithLostMs : kPatienceMs;
        if (m_toOpen.contains(source) || now - stream.sinceMs < patience)
            continue;
        m_merge.away(source);
        const QString name = m_sources[source].node.name;
        setState(
            source, LogSource::State::Away,
            {code::nodeUnreachable,
             QStringLiteral("%1 is not responding.").arg(name),
             {},
             nullptr});
        if (!m_query.follow) {
            m_opening -= stream.heard ? 0 : 1;
            stream.bytes.reset();
            openSome();
        }
        flushSoon();
    }
    if (awaited.isEmpty())
        m_silence.stop();
}

void LogReading::finish(const Error &error)
{
    if (std::exchange(m_over, true))
        return;
    m_flush.stop();
    m_silence.stop();
    for (Stream &stream : m_streams)
        stream.bytes.reset();
    Q_EMIT ended(error);
}

} // namespace qd::logs
