// SPDX-License-Identifier: GPL-3.0-or-later
#include "service_board.h"

#include "console/client/api/store_event_lines.h"
#include "console/models/common/value_text.h"
#include "shared/async/while_alive.h"
#include "shared/protocol/model/etcd_error.h"

#include <algorithm>

namespace qd::models {
namespace {

constexpr qint64 kSecondMs = 1'000;

QString nameIn(const QString &key)
{
    return key.section(u'/', -1);
}

} // namespace

ServiceBoard::ServiceBoard(const Clock &clock, QObject *parent)
    : QAbstractListModel(parent)
    , m_clock(clock)
{
    m_second.setInterval(kSecondMs);
    connect(&m_second, &QTimer::timeout, this, &ServiceBoard::tick);
}

ServiceBoard::~ServiceBoard() = default;

void ServiceBoard::setClient(session::Client *client)
{
    if (m_client)
        m_client->disconnect(this);
    m_client = client;
    clear();
    if (!client)
        return;
    connect(client, &session::Client::stateChanged, this, [this](session::Client::State state) {
        if (state == session::Client::State::Connected)
            begin();
    });
    m_second.start();
    begin();
}

void ServiceBoard::clear()
{
    ++m_round;
    m_watch.reset();
    m_second.stop();
    m_isReading = false;
    beginResetModel();
    m_services.clear();
    m_keys.clear();
    endResetModel();
    m_currentKey.clear();
    m_phase = Idle;
    m_errorText.clear();
    Q_EMIT changed();
}

void ServiceBoard::setFolder(const QString &folder)
{
    const QString clean = u'/' + folder.split(u'/', Qt::SkipEmptyParts).join(u'/');
    if (clean == m_folder)
        return;
    m_folder = clean;
    setClient(m_client);
}

/// The watch first: what happens while the folder is read comes through it.
void ServiceBoard::begin()
{
    if (m_phase == Idle)
        m_phase = Loading;
    Q_EMIT changed();
    if (m_client->state() != session::Client::State::Connected)
        return;
    m_begun.clear();
    m_watch = session::ClusterApi(*m_client).storeWatch(m_folder, true);
    connect(m_watch.get(), &session::ByteStream::received, this, [this](const QByteArray &bytes) {
        for (const session::StoreEvent &event : session::takeEventLines(m_begun, bytes))
            takeEvent(event);
        Q_EMIT changed();
    });
    connect(m_watch.get(), &session::ByteStream::ended, this, [this](const Error &error) {
        m_watch.release()->deleteLater(); // it is the sender
        lose(error.text());
        if (session::hasMissedEvents(error) && m_client)
            begin();
    });
    read();
}

/// Nobody tells what happens from here on.
void ServiceBoard::lose(const QString &why)
{
    for (auto &[key, service] : m_services)
        service.seen.lose(m_clock.monotonicMs());
    m_errorText = why;
    refresh();
}

void ServiceBoard::read()
{
    m_isReading = true;
    session::ClusterApi(*m_client)
        .storeRead({m_folder, true})
        .then(
            whileAlive(this, [this, round = ++m_round](const Result<session::StoreAnswer> &answer) {
                if (round != m_round)
                    return;
                m_isReading = false;
                takeReading(answer);
                refresh();
            }));
}

void ServiceBoard::takeReading(const Result<session::StoreAnswer> &answer)
{
    const bool isMissing = isKeyNotFound(answer); // nobody came yet
    if (!answer && !isMissing) {
        m_errorText = answer.error().text();
        m_phase = m_phase == Ready ? Ready : Failed;
        return;
    }
    m_phase = Ready;
    if (m_watch)
        m_errorText.clear();
    if (isMissing) {
        // With its folder everybody is gone of whom the new watch has not told.
        for (auto &[key, service] : m_services) {
            if (service.seen.secondsLeft(m_clock.monotonicMs()) < 0)
                service.seen.end(tr("missing"), m_clock.monotonicMs());
        }
        return;
    }
    QSet<QString> there;
    for (const StoreEntry &entry : answer->children) {
        there.insert(entry.key);
        renew(entry, answer->index);
    }
    for (auto &[key, service] : m_services) {
        if (!there.contains(key) && service.index <= answer->index)
            service.seen.end(tr("missing"), m_clock.monotonicMs());
    }
}

void ServiceBoard::takeEvent(const session::StoreEvent &event)
{
    if (!session::isRemoval(event)) {
        renew(event.entry, event.index);
        return;
    }
    const bool ranOut = event.action == QLatin1String("expire");
    endBelow(event.entry.key, ranOut ? tr("expired") : tr("removed"), event.index);
}

void ServiceBoard::renew(const StoreEntry &entry, qint64 index)
{
    if (entry.dir)
        return;
    const auto known = m_services.find(entry.key);
    // A reading may be older than what an event has told meanwhile.
    if (known != m_services.end() && index < known->second.index)
        return;
    if (entry.ttl <= 0 && !entry.expiration.isValid()) {
        drop(entry.key); // it stays, whatever becomes of its maker
        return;
    }
    if (known == m_services.end()) {
        const auto place = std::lower_bound(m_keys.begin(), m_keys.end(), entry.key);
        const int row = int(place - m_keys.begin());
        beginInsertRows({}, row, row);
        m_keys.insert(row, entry.key);
        m_services[entry.key];
        endInsertRows();
    }
    Service &service = m_services[entry.key];
    service.entry = entry;
    service.index = index;
    service.seen.renew(entry.ttl, m_clock.monotonicMs());
}

/// A key is gone, or a folder with all that is in it.
void ServiceBoard::endBelow(const QString &key, const QString &how, qint64 index)
{
    const QString below = key + u'/';
    for (auto &[name, service] : m_services) {
        if ((name != key && !name.startsWith(below)) || index < service.index)
            continue;
        service.index = index;
        service.seen.end(how, m_clock.monotonicMs());
    }
}

void ServiceBoard::drop(const QString &key)
{
    const int row = int(m_keys.indexOf(key));
    if (row < 0)
        return;
    beginRemoveRows({}, row, row);
    m_keys.removeAt(row);
    m_services.erase(key);
    endRemoveRows();
    if (key == m_currentKey)
        m_currentKey.clear();
}

void ServiceBoard::refresh()
{
    if (!m_keys.isEmpty())
        Q_EMIT dataChanged(index(0), index(count() - 1));
    Q_EMIT changed();
}

void ServiceBoard::tick()
{
    const qint64 now = m_clock.monotonicMs();
    bool isRenewedUnseen = false;
    const QStringList keys = m_keys;
    for (const QString &key : keys) {
        const Registration &seen = m_services[key].seen;
        if (!seen.isUp() && now - seen.sinceMs() > kForgetMs)
            drop(key);
        // A renewal without a new value is no event: whose time is over and who is not gone is
        // asked for.
        isRenewedUnseen |= m_services.contains(key) && seen.secondsLeft(now) == 0;
    }
    if (isRenewedUnseen && m_watch && !m_isReading)
        read();
    refresh();
}

int ServiceBoard::upCount() const
{
    return int(std::count_if(m_services.begin(), m_services.end(), [](const auto &service) {
        return service.second.seen.isUp();
    }));
}

void ServiceBoard::setCurrentKey(const QString &key)
{
    if (m_currentKey == key)
        return;
    m_currentKey = key;
    Q_EMIT changed();
}

QString ServiceBoard::stateOf(const Service &service) const
{
    const Registration &seen = service.seen;
    if (!seen.isUp())
        return seen.changes().empty() ? tr("down") : seen.changes().back().how;
    return seen.isLate(m_clock.monotonicMs()) ? tr("late") : tr("up");
}

Tone::Value ServiceBoard::toneOf(const Service &service) const
{
    if (!service.seen.isUp())
        return Tone::Bad;
    return service.seen.isLate(m_clock.monotonicMs()) ? Tone::Warn : Tone::Good;
}

QVariantMap ServiceBoard::current() const
{
    const auto found = m_services.find(m_currentKey);
    if (found == m_services.end())
        return {};
    const Service &service = found->second;
    const qint64 now = m_clock.monotonicMs();
    QVariantList changes;
    for (auto it = service.seen.changes().rbegin(); it != service.seen.changes().rend(); ++it)
        changes.append(QVariantMap{
            {QStringLiteral("up"), it->isUp},
            {QStringLiteral("how"), it->how},
            {QStringLiteral("lasted"), double(it->lastedMs) / kSecondMs},
            {QStringLiteral("ago"), double(now - it->atMs) / kSecondMs}});
    const QByteArray value = service.entry.value.left(kShownBytes);
    const QString json = prettyJson(value);
    return {
        {QStringLiteral("key"), m_currentKey},
        {QStringLiteral("name"), nameIn(m_currentKey)},
        {QStringLiteral("record"), json.isEmpty() ? previewOf(value) : json},
        {QStringLiteral("state"), stateOf(service)},
        {QStringLiteral("tone"), int(toneOf(service))},
        {QStringLiteral("since"), double(now - service.seen.sinceMs()) / kSecondMs},
        {QStringLiteral("left"), service.seen.secondsLeft(now)},
        {QStringLiteral("ttl"), service.entry.ttl},
        {QStringLiteral("flaps"), service.seen.flaps()},
        {QStringLiteral("changes"), changes}};
}

int ServiceBoard::rowCount(const QModelIndex &parent) const
{
    return parent.isValid() ? 0 : count();
}

QVariant ServiceBoard::data(const QModelIndex &index, int role) const
{
    if (!index.isValid() || index.row() >= count())
        return {};
    const QString &key = m_keys.at(index.row());
    const Service &service = m_services.at(key);
    const qint64 now = m_clock.monotonicMs();
    switch (role) {
    case KeyRole:
        return key;
    case NameRole:
    case Qt::DisplayRole:
        return nameIn(key);
    case ServiceRole:
        return key.section(u'/', 0, -2);
    case RecordRole:
        return previewOf(service.entry.value);
    case StateRole:
        return stateOf(service);
    case ToneRole:
        return int(toneOf(service));
    case SinceRole:
        return double(now - service.seen.sinceMs()) / kSecondMs;
    case LeftRole:
        return service.seen.secondsLeft(now);
    case FlapsRole:
        return service.seen.flaps();
    case TeethRole:
        return QVariant::fromValue(service.seen.samples(now));
    default:
        return {};
    }
}

QHash<int, QByteArray> ServiceBoard::roleNames() const
{
    return {{KeyRole, "key"},         {NameRole, "name"},        {ServiceRole, "service"},
            {StateRole, "stateText"}, {ToneRole, "tone"},        {RecordRole, "record"},
            {SinceRole, "since"},     {LeftRole, "secondsLeft"}, {FlapsRole, "flaps"},
            {TeethRole, "teeth"}};
}

} // namespace qd::models
