// SPDX-License-Identifier: GPL-3.0-or-later
#include "store_events.h"

#include "console/client/api/store_event_lines.h"
#include "console/models/common/value_text.h"
#include "console/models/common/words.h"
#include "shared/async/while_alive.h"

namespace qd::models {
namespace {

using session::isRemoval;

constexpr int kFrameMs = 16;

Tone::Value toneOf(const session::StoreEvent &event)
{
    if (isRemoval(event))
        return event.action == QLatin1String("expire") ? Tone::Warn : Tone::Bad;
    return event.previous ? Tone::Busy : Tone::Good;
}

QString briefOf(const StoreEntry &entry)
{
    return entry.dir ? StoreEvents::tr("directory") : previewOf(entry.value);
}

QString wholeOf(const StoreEntry &entry)
{
    if (entry.dir)
        return StoreEvents::tr("directory");
    const QByteArray shown = entry.value.left(kShownBytes);
    return isText(entry.value) ? QString::fromUtf8(shown) : hexDump(entry.value);
}

qsizetype memoryOf(const session::StoreEvent &event)
{
    constexpr qsizetype kOverhead = 400;
    return kOverhead + event.entry.key.size() * 4 + event.entry.value.size() +
           (event.previous ? event.previous->value.size() : 0);
}

} // namespace

StoreEvents::StoreEvents(QObject *parent)
    : QAbstractListModel(parent)
    , m_frame([this] { showPending(); }, kFrameMs)
{
}

StoreEvents::~StoreEvents() = default;

void StoreEvents::setClient(session::Client *client)
{
    stop();
    m_client = client;
    m_key.clear();
    m_remembered.clear();
    m_rememberedBytes = 0;
    clear();
    setPhase(Idle);
}

void StoreEvents::setPhase(Phase phase, const QString &errorText)
{
    m_phase = phase;
    m_errorText = errorText;
    Q_EMIT stateChanged();
}

void StoreEvents::begin(const QString &key, bool recursive, Phase phase)
{
    ++m_round;
    m_stream.reset();
    m_rest.clear();
    m_key = key;
    m_recursive = recursive;
    m_paused = false;
    m_from = m_to = 0;
    clear();
    setPhase(phase);
}

void StoreEvents::load(const QString &key, bool recursive)
{
    if (!m_client)
        return;
    begin(key, recursive, Loading);
    session::ClusterApi(*m_client)
        .storeHistory(key, recursive)
        .then(
            whileAlive(this, [this, round = m_round](const Result<session::StoreHistory> &history) {
                if (round != m_round)
                    return;
                if (!history) {
                    setPhase(Failed, history.error().text());
                    return;
                }
                m_from = history->from;
                m_to = history->to;
                m_pending = withRemembered(history->events);
                showPending();
                setPhase(Loaded);
            }));
}

void StoreEvents::remember(const session::StoreEvent &event)
{
    QList<session::StoreEvent> &events = m_remembered[event.entry.key];
    events.append(event);
    m_rememberedBytes += memoryOf(event);
    if (size_t(events.size()) > kMaxRememberedPerKey)
        m_rememberedBytes -= memoryOf(events.takeFirst());
    while (m_rememberedBytes > kMaxRememberedBytes)
        forgetOlderHalf(event.index);
}

void StoreEvents::forgetOlderHalf(qint64 newestIndex)
{
    qint64 oldest = newestIndex;
    for (const auto &[key, events] : m_remembered)
        oldest = std::min(oldest, events.first().index);
    for (auto &[key, events] : m_remembered) {
        while (!events.isEmpty() && events.first().index <= oldest + (newestIndex - oldest) / 2)
            m_rememberedBytes -= memoryOf(events.takeFirst());
    }
    std::erase_if(m_remembered, [](const auto &each) { return each.second.isEmpty(); });
}

std::deque<session::StoreEvent>
StoreEvents::withRemembered(const QList<session::StoreEvent> &events) const
{
    std::map<qint64, const session::StoreEvent *> byIndex;
    const QString below = m_key.endsWith(u'/') ? m_key : m_key + u'/';
    for (const auto &[key, remembered] : m_remembered) {
        if (key != m_key && !(m_recursive && key.startsWith(below)))
            continue;
        for (const session::StoreEvent &event : remembered)
            byIndex[event.index] = &event;
    }
    for (const session::StoreEvent &event : events)
        byIndex[event.index] = &event;
    std::deque<session::StoreEvent> merged;
    for (auto it = byIndex.rbegin(); it != byIndex.rend() && merged.size() < kMost; ++it)
        merged.push_front(*it->second);
    return merged;
}

std::optional<StoreEntry> StoreEvents::restorable(int row, bool old) const
{
    if (row < 0 || row >= count())
        return std::nullopt;
    const session::StoreEvent &event = m_events[size_t(row)];
    if (!old && isRemoval(event))
        return std::nullopt;
    const std::optional<StoreEntry> entry = old ? event.previous : event.entry;
    return entry && !entry->dir && entry->value.size() < kShownBytes ? entry : std::nullopt;
}

void StoreEvents::watch(const QString &key, bool recursive)
{
    if (!m_client)
        return;
    begin(key, recursive, Watching);
    m_stream = session::ClusterApi(*m_client).storeWatch(key, recursive);
    connect(m_stream.get(), &session::ByteStream::received, this, &StoreEvents::take);
    connect(m_stream.get(), &session::ByteStream::ended, this, [this](const Error &error) {
        m_stream.release()->deleteLater(); // it is the sender
        setPhase(error.code.isEmpty() ? Ended : Failed, error.text());
    });
}

void StoreEvents::stop()
{
    ++m_round;
    m_stream.reset();
    if (m_phase == Watching)
        setPhase(Ended);
}

void StoreEvents::clear()
{
    m_frame.stop();
    beginResetModel();
    m_events.clear();
    m_pending.clear();
    m_dropped = 0;
    endResetModel();
    Q_EMIT stateChanged();
}

void StoreEvents::setPaused(bool paused)
{
    if (m_paused == paused)
        return;
    m_paused = paused;
    if (!paused)
        showPending();
    Q_EMIT stateChanged();
}

void StoreEvents::take(const QByteArray &bytes)
{
    for (const session::StoreEvent &event : session::takeEventLines(m_rest, bytes))
        m_pending.push_back(event);
    while (m_pending.size() > kMost) {
        m_pending.pop_front();
        ++m_dropped;
    }
    if (m_paused)
        Q_EMIT stateChanged();
    else
        m_frame.start();
}

void StoreEvents::showPending()
{
    m_frame.stop();
    if (m_pending.empty())
        return;
    const int more = int(m_pending.size());
    beginInsertRows({}, 0, more - 1);
    for (session::StoreEvent &event : m_pending)
        m_events.push_front(std::move(event));
    m_pending.clear();
    endInsertRows();
    if (m_events.size() > kMost) {
        beginRemoveRows({}, int(kMost), count() - 1);
        m_dropped += int(m_events.size() - kMost);
        m_events.resize(kMost);
        endRemoveRows();
    }
    Q_EMIT stateChanged();
}

QVariantMap StoreEvents::at(int row) const
{
    if (row < 0 || row >= count())
        return {};
    const session::StoreEvent &event = m_events[size_t(row)];
    return {
        {QStringLiteral("index"), event.index},
        {QStringLiteral("action"), event.action},
        {QStringLiteral("key"), event.entry.key},
        {QStringLiteral("hasBefore"), event.previous.has_value()},
        {QStringLiteral("canRestoreBefore"), restorable(row, true).has_value()},
        {QStringLiteral("canRestoreAfter"), restorable(row, false).has_value()},
        {QStringLiteral("hasAfter"), !isRemoval(event)},
        {QStringLiteral("before"), event.previous ? wholeOf(*event.previous) : QString()},
        {QStringLiteral("after"), isRemoval(event) ? QString() : wholeOf(event.entry)}};
}

int StoreEvents::rowCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : count();
}

QVariant StoreEvents::data(const QModelIndex &index, int role) const
{
    if (!index.isValid() || index.row() >= count())
        return {};
    const session::StoreEvent &event = m_events[size_t(index.row())];
    switch (role) {
    case IndexRole:
        return event.index;
    case ActionRole:
    case Qt::DisplayRole:
        return event.action;
    case KeyRole:
        return event.entry.key;
    case BeforeRole:
        return event.previous ? briefOf(*event.previous) : QString();
    case AfterRole:
        return isRemoval(event) ? QString() : briefOf(event.entry);
    case ToneRole:
        return int(toneOf(event));
    default:
        return {};
    }
}

QHash<int, QByteArray> StoreEvents::roleNames() const
{
    return {{IndexRole, "eventIndex"}, {ActionRole, "action"}, {KeyRole, "key"},
            {BeforeRole, "before"},    {AfterRole, "after"},   {ToneRole, "tone"}};
}

} // namespace qd::models
