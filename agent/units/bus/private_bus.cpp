// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/bus/private_bus.h"

#include "agent/units/bus/dispatcher.h"

#include <QDBusError>
#include <QDBusMessage>
#include <QDBusVirtualObject>
#include <QFile>
#include <QFileInfo>
#include <QUrl>
#include <algorithm>
#include <sys/stat.h>

namespace qd::units::bus {

namespace {

constexpr int kLookMs = 250;
/// A peer that only listens gets its signals after this time.
constexpr int kFirstCallMs = 2'000;

/// ~QDBusServer lets QtDBus' own thread free what the destructor still holds the lock of; once in
/// some hundred times that thread then waits for ever, and with it the end of the process. So what
/// has listened is never destroyed: without its path nobody finds it.
void keepUntilTheEnd(std::unique_ptr<QDBusServer> server)
{
    static auto &kept = *new std::vector<std::unique_ptr<QDBusServer>>;
    kept.push_back(std::move(server));
}

/// Its calls are heard no more: QtDBus' own thread takes a share of the connection for each that it
/// hands over, even of one that has just lost its last, and that is freed a second time.
void letGo(QDBusConnection peer)
{
    peer.unregisterObject(QStringLiteral("/"), QDBusConnection::UnregisterTree);
    QDBusConnection::disconnectFromPeer(peer.name());
}

} // namespace

PrivateBus::PrivateBus(QDBusVirtualObject *object, QObject *parent)
    : QObject(parent)
    , m_object(object)
{
    m_look.setInterval(kLookMs);
    connect(&m_look, &QTimer::timeout, this, &PrivateBus::dropGone);
    if (const auto *dispatcher = qobject_cast<Dispatcher *>(object))
        connect(dispatcher, &Dispatcher::called, this, &PrivateBus::releaseSignals);
}

void PrivateBus::lookForGone(bool look)
{
    if (look && !m_look.isActive())
        m_look.start();
    else if (!look)
        m_look.stop();
}

PrivateBus::~PrivateBus()
{
    for (const QDBusConnection &peer : m_peers)
        letGo(peer);
    for (Listener &listener : m_listeners) {
        disconnect(listener.server.get(), nullptr, this, nullptr);
        QFile::remove(listener.path);
        keepUntilTheEnd(std::move(listener.server));
    }
}

Result<void> PrivateBus::listen(const QString &path)
{
    // QDBusServer never reports a peer that connects while its constructor runs, so the socket gets
    // its name afterwards. The temporary name is no longer, because socket paths are limited.
    const QString temporary = path.chopped(1) + u'~';
    const QString address = QStringLiteral("unix:path=") +
                            QString::fromLatin1(QUrl::toPercentEncoding(temporary, "/", "~"));
    // libdbus makes the socket open to all: nobody may slip in before the mode is set.
    const mode_t before = umask(0177);
    auto server = std::make_unique<QDBusServer>(address);
    umask(before);
    if (!server->isConnected())
        return fail(
            code::io,
            QStringLiteral("cannot listen on %1: %2").arg(path, server->lastError().message()));
    QFile::setPermissions(temporary, QFileDevice::ReadOwner | QFileDevice::WriteOwner);
    connect(server.get(), &QDBusServer::newConnection, this, [this](const QDBusConnection &peer) {
        welcome(peer);
    });
    if (::rename(QFile::encodeName(temporary).constData(), QFile::encodeName(path).constData()) !=
        0) {
        const QString reason = qt_error_string(errno);
        QFile::remove(temporary);
        keepUntilTheEnd(std::move(server));
        return fail(code::io, QStringLiteral("cannot listen on %1: %2").arg(path, reason));
    }
    m_listeners.push_back({path, std::move(server)});
    return {};
}

void PrivateBus::welcome(const QDBusConnection &connection)
{
    dropGone();
    QDBusConnection peer = connection;
    if (qobject_cast<Dispatcher *>(m_object) != nullptr) {
        m_held.insert(peer.name(), {++m_lastSerial});
        QTimer::singleShot(kFirstCallMs, this, [this, name = peer.name(), serial = m_lastSerial] {
            if (m_held.value(name).serial == serial)
                releaseSignals(name);
        });
    }
    peer.registerVirtualObject(QStringLiteral("/"), m_object, QDBusConnection::SubPath);
    m_peers.push_back(peer);
}

void PrivateBus::releaseSignals(const QString &connection)
{
    for (const QDBusMessage &message : m_held.take(connection).messages) {
        for (const QDBusConnection &peer : m_peers) {
            if (peer.name() == connection)
                peer.send(message);
        }
    }
}

void PrivateBus::dropGone()
{
    QStringList gone;
    std::erase_if(m_peers, [&gone](const QDBusConnection &peer) {
        if (peer.isConnected())
            return false;
        gone.append(peer.name());
        letGo(peer);
        return true;
    });
    for (const QString &name : std::as_const(gone))
        Q_EMIT peerGone(name);
}

void PrivateBus::broadcast(const QDBusMessage &message)
{
    dropGone();
    for (const QDBusConnection &peer : m_peers) {
        if (const auto held = m_held.find(peer.name()); held != m_held.end())
            held->messages.append(message);
        else
            peer.send(message);
    }
}

} // namespace qd::units::bus
