// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/docker/inventory.h"

#include "agent/containers/docker/wire.h"
#include "shared/base/log.h"

#include <QDeadlineTimer>

namespace qd::docker {

using namespace std::chrono_literals;

Inventory::Inventory(Daemon &daemon)
    : m_daemon(daemon)
{
    connect(&daemon, &Daemon::processFound, this, &Inventory::startFollowing);
}

Inventory::~Inventory()
{
    m_following.cancel();
    m_refreshing.cancel();
}

Task<> Inventory::startDaemon()
{
    QD_CO_TRY(co_await m_daemon.start());
    startFollowing();
    const QDeadlineTimer deadline(Connection::kDefaultTimeout);
    while (!m_isLoaded && m_following.isRunning() && !deadline.hasExpired())
        co_await sleepFor(20ms);
    if (m_isLoaded)
        co_return {};
    if (!m_following.isRunning())
        co_return fail(
            code::unreachable, QStringLiteral("Docker stopped right after its start. See the "
                                              "journal of docker.service on this node."));
    co_return fail(
        m_lastError.code.isEmpty() ? code::deadline : m_lastError.code,
        QStringLiteral("Docker does not respond. ") + m_lastError.text());
}

Task<> Inventory::reloadContainer(const QString &id)
{
    m_changes.containers.append(id);
    return awaitRefresh();
}

Task<> Inventory::reloadImages()
{
    m_changes.images = true;
    return awaitRefresh();
}

void Inventory::startFollowing()
{
    if (!m_following.isRunning())
        m_following = followDaemon().spawn(this, ignore);
}

/// Retries only while there is a dockerd process: one that starts, stops or does not respond.
Task<> Inventory::followDaemon()
{
    std::chrono::milliseconds delay = 50ms;
    while (m_daemon.hasProcess()) {
        const auto ended = co_await followEvents();
        if (!ended)
            m_lastError = ended.error();
        delay = m_isLoaded ? 500ms : std::min<std::chrono::milliseconds>(delay + 10ms, 5s);
        reset();
        co_await sleepFor(delay);
    }
    co_return {};
}

Task<> Inventory::followEvents()
{
    auto forEvents = co_await m_daemon.open();
    QD_CO_TRY(forEvents);
    auto forQueries = co_await m_daemon.open();
    QD_CO_TRY(forQueries);
    m_events = std::make_unique<Connection>(std::move(*forEvents));
    m_queries = std::make_unique<Connection>(std::move(*forQueries));
    // The daemon responds before it subscribes. `since` closes that gap.
    const Request request(
        "GET", QStringLiteral("/events?since=%1").arg(QDateTime::currentSecsSinceEpoch() - 1));
    QD_CO_TRY(co_await m_events->begin(request));
    m_events->setTimeout(Connection::kNoTimeout);
    QD_CO_TRY(co_await markAllChanged());
    LineDecoder decoder;
    for (;;) {
        startRefresh();
        QD_CO_TRY_ASSIGN(bytes, co_await m_events->read());
        if (bytes->isEmpty())
            co_return {};
        QD_CO_TRY_ASSIGN(events, decoder.feed(*bytes));
        for (const QJsonObject &event : *events)
            markChanged(event);
    }
}

Task<> Inventory::markAllChanged()
{
    const Request request("GET", QStringLiteral("/containers/json?all=1"));
    QD_CO_TRY_ASSIGN(list, co_await m_queries->call(request));
    m_changes = Changes{{}, true, true};
    const QJsonArray newestFirst = list->toArray();
    for (const QJsonValue container : newestFirst)
        m_changes.containers.prepend(container[u"Id"].toString());
    m_isListed = true;
    co_return {};
}

void Inventory::markChanged(const QJsonObject &event)
{
    static const QStringList stateActions =
        QStringLiteral("create start restart die stop pause unpause rename destroy").split(u' ');
    const QString type = event[u"Type"].toString();
    const QString action = event[u"Action"].toString();
    QString id;
    if (type == u"image" || action == u"commit")
        m_changes.images = true;
    else if (type == u"network")
        id = event[u"Actor"][u"Attributes"][u"container"].toString();
    else if (type == u"container" && stateActions.contains(action))
        id = event[u"Actor"][u"ID"].toString();
    if (id.isEmpty())
        return;
    if (!m_changes.containers.contains(id))
        m_changes.containers.append(id);
    if (action == u"create" || action == u"start")
        m_changes.owners = true;
    if (action != u"create" || !m_refreshing.isRunning())
        return;
    // The refresh may wait for a container that is starting, and `docker run -d` exits soon.
    listClientProcesses().spawn(this, [this](const Result<QList<ClientProcess>> &found) {
        if (!found || !m_changes.owners)
            return; // the refresh has its own scan
        for (const ClientProcess &client : *found)
            m_changes.earlierClients.insert(client.pid, client);
    });
}

Task<> Inventory::awaitRefresh()
{
    return fromCallback<void>([this](const auto &done) {
        if (!m_isListed)
            return done(fail(code::unreachable, QStringLiteral("Docker has stopped")));
        m_waiters.append(done);
        startRefresh();
    });
}

void Inventory::startRefresh()
{
    if (m_refreshing.isRunning())
        return;
    m_refreshing = refresh().spawn(this, [this](const Result<void> &refreshed) {
        if (refreshed)
            return;
        if (refreshed.error().code != code::unreachable)
            qCWarning(lcNode).noquote()
                << "Cannot read Docker's state:" << refreshed.error().text();
        m_isListed = false;
        m_events->abort(); // followDaemon() starts over
    });
}

Task<> Inventory::refresh()
{
    while (m_isListed &&
           (m_changes.images || !m_changes.containers.isEmpty() || !m_waiters.isEmpty())) {
        const qsizetype served = m_waiters.size();
        auto reading = readChanges(std::exchange(m_changes, {}));
        QD_CO_TRY(co_await reading);
        m_isLoaded = true;
        publish();
        for (qsizetype i = 0; i < served; ++i)
            m_waiters.takeFirst()({});
    }
    co_return {};
}

Task<> Inventory::readChanges(Changes changes)
{
    const Changes wanted = std::move(changes);
    QList<ClientProcess> clients;
    if (wanted.owners) {
        const auto found = co_await listClientProcesses();
        clients = found.value_or(clients) + wanted.earlierClients.values();
    }
    for (const QString &id : wanted.containers) {
        const Request request("GET", QStringLiteral("/containers/%1/json").arg(encoded(id)));
        const auto inspect = co_await m_queries->call(request);
        if (inspect) {
            store(inspect->toObject(), clients);
            continue;
        }
        // A container that is being removed, or is damaged, must not hide the others.
        if (inspect.error().code == code::io)
            qCWarning(lcNode).noquote()
                << "Cannot inspect the Docker container" << id << ':' << inspect.error().text();
        else if (inspect.error().code != code::notFound)
            co_return fail(inspect.error());
        m_entries.remove(id);
    }
    if (!wanted.images)
        co_return {};
    const Request request("GET", QStringLiteral("/images/json"));
    QD_CO_TRY_ASSIGN(list, co_await m_queries->call(request));
    m_images = imagesFromList(list->toArray());
    co_return {};
}

void Inventory::store(const QJsonObject &inspect, const QList<ClientProcess> &clients)
{
    Container row = containerFromInspect(inspect);
    Entry &entry = m_entries[row.id];
    row.unit = entry.row.unit; // it outlasts the client
    QSet<qint32> taken;
    for (const Entry &other : std::as_const(m_entries)) {
        if (!clients.isEmpty() && &other != &entry)
            taken.insert(other.clientPid);
    }
    const ClientProcess *client = findClient(inspect, clients, taken);
    // A match by image is a guess, which must not replace an earlier match.
    if (client && (entry.clientPid == 0 || client->command.image.isEmpty())) {
        entry.clientPid = client->pid;
        row.unit = client->unit;
    }
    entry.row = std::move(row);
    entry.imageId = inspect[u"Image"].toString();
    constexpr qsizetype kMaxLabelChars = 1024; // an image can have the label too
    const QString label = inspect[u"Config"][u"Labels"][kUnenforcedLabel].toString();
    entry.unenforced = label.left(kMaxLabelChars).split(u'\n', Qt::SkipEmptyParts);
}

QMultiMap<QString, QString> Inventory::unenforcedLimits() const
{
    QMultiMap<QString, QString> names;
    for (const Entry &entry : m_entries) {
        if (entry.row.state != Container::State::Running)
            continue;
        for (const QString &cause : entry.unenforced)
            names.insert(cause, entry.row.name);
    }
    return names;
}

void Inventory::publish()
{
    QList<Container> containers;
    QHash<QString, qint32> users;
    for (const Entry &entry : std::as_const(m_entries)) {
        containers.append(entry.row);
        ++users[entry.imageId];
    }
    for (Image &image : m_images)
        image.containers = users.value(image.digest);
    const auto images = m_isLoaded ? std::optional(m_images) : std::nullopt;
    const bool haveImagesChanged = std::exchange(m_publishedImages, images) != images;
    if (std::exchange(m_publishedContainers, containers) != containers)
        Q_EMIT containersChanged();
    if (haveImagesChanged)
        Q_EMIT imagesChanged();
}

void Inventory::reset()
{
    m_refreshing.cancel();
    m_events.reset();
    m_queries.reset();
    m_isListed = false;
    m_isLoaded = false;
    m_changes = {};
    m_entries.clear();
    m_images.clear();
    publish();
    for (const auto &done : std::exchange(m_waiters, {}))
        done(fail(code::unreachable, QStringLiteral("Docker has stopped")));
}

} // namespace qd::docker
