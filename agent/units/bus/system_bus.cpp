// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/bus/system_bus.h"

#include "agent/units/bus/errors.h"
#include "agent/units/bus/object_path.h"
#include "agent/units/driver/activation/path_watch.h"
#include "shared/base/log.h"
#include "shared/os/unix_address.h"

#include <QDBusPendingCallWatcher>
#include <QDBusPendingReply>
#include <QFile>
#include <QFileInfo>
#include <QMetaMethod>
#include <QThread>
#include <array>
#include <sys/socket.h>
#include <unistd.h>

namespace qd::units::bus {

namespace {

const QString kConnection = QStringLiteral("quarterdeck-system-bus");
constexpr int kCheckMs = 2'000;
constexpr int kAnswerSeconds = 2;
const QString kDaemon = QStringLiteral("org.freedesktop.DBus");
const QString kDaemonPath = QStringLiteral("/org/freedesktop/DBus");
const QString kActivator = QStringLiteral("org.freedesktop.systemd1.Activator");
/// The bus' signals that are heard, by interface.
const QMap<QString, QString> kHeard{
    {kDaemon, QStringLiteral("NameOwnerChanged")},
    {kActivator, QStringLiteral("ActivationRequest")}};

/// Whether a daemon takes what comes there. A socket that the engine keeps for one that ends or has
/// ended takes it as well, and the answer would never come: QtDBus waits for it with all of its
/// connections, also those over which the engine is asked to start the daemon.
bool isAnswered(const QByteArray &path)
{
    const auto address = unixAddress(path);
    if (!address)
        return false;
    const int connection = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const timeval patience{kAnswerSeconds, 0};
    setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    setsockopt(connection, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    const QByteArray hello =
        '\0' + ("AUTH EXTERNAL " + QByteArray::number(geteuid()).toHex() + "\r\n");
    std::array<char, 3> answer{};
    const bool isOk =
        connect(connection, reinterpret_cast<const sockaddr *>(&*address), sizeof *address) == 0 &&
        write(connection, hello.constData(), size_t(hello.size())) == hello.size() &&
        read(connection, answer.data(), answer.size()) == 3 && answer[0] == 'O';
    close(connection);
    return isOk;
}

/// QtDBus takes the receiver of a signal by its text alone.
QByteArray receiver()
{
    return QByteArray::number(QSIGNAL_CODE) +
           QMetaMethod::fromSignal(&SystemBus::heard).methodSignature();
}

} // namespace

SystemBus::SystemBus(QDBusVirtualObject *object, QObject *parent)
    : QDBusVirtualObject(parent)
    , m_object(object)
{
    m_check.setInterval(kCheckMs);
    connect(&m_check, &QTimer::timeout, this, &SystemBus::look);
    connect(this, &SystemBus::heard, this, &SystemBus::takeSignal);
    m_clients.setWatchMode(QDBusServiceWatcher::WatchForUnregistration);
    connect(
        &m_clients, &QDBusServiceWatcher::serviceUnregistered, this, [this](const QString &name) {
            m_clients.removeWatchedService(name);
            m_known.remove(name);
            Q_EMIT clientGone(name);
        });
}

SystemBus::~SystemBus()
{
    if (m_open)
        leave();
}

/// First nobody hears the bus any more: QtDBus' own thread takes a share of the connection for each
/// message that it hands over, even of one that has just lost its last, which is then freed twice.
void SystemBus::leave()
{
    QDBusConnection bus(kConnection);
    bus.unregisterObject(QStringLiteral("/"), QDBusConnection::UnregisterTree);
    const QByteArray here = receiver();
    for (auto it = kHeard.begin(); it != kHeard.end(); ++it)
        bus.disconnect({}, kDaemonPath, it.key(), it.value(), this, here.constData());
    m_clients.setConnection(QDBusConnection(QString())); // it would take the next one for this
    QDBusConnection::disconnectFromBus(kConnection);
    m_open = false;
}

void SystemBus::join(const QString &socket, const QSet<QString> &names)
{
    m_names = names;
    m_socket = socket;
    m_check.start();
    watch();
}

/// A watch sees no further than the folders that are there when it begins. As a glob: so that it is
/// the folder that is watched.
void SystemBus::watch()
{
    m_watch = std::make_unique<PathWatch>(
        QList<PathLine>{PathLine{PathKind::ExistsGlob, m_socket, false}});
    connect(m_watch.get(), &PathWatch::changed, this, &SystemBus::watch, Qt::QueuedConnection);
    look();
}

/// On a thread of its own: a bus that is started by its socket needs the engine for its start.
void SystemBus::look()
{
    if (m_open && !QDBusConnection(kConnection).isConnected()) {
        leave();
        forgetClients();
    }
    if (m_open || m_connecting || !QFileInfo::exists(m_socket) || !m_runs())
        return;
    m_connecting = true;
    QThread *thread = QThread::create([socket = m_socket] {
        if (isAnswered(QFile::encodeName(socket)))
            QDBusConnection::connectToBus(QStringLiteral("unix:path=") + socket, kConnection);
    });
    connect(thread, &QThread::finished, this, &SystemBus::connected);
    connect(thread, &QThread::finished, thread, &QObject::deleteLater);
    thread->start();
}

void SystemBus::connected()
{
    m_connecting = false;
    forgetClients();
    QDBusConnection bus(kConnection);
    if (bus.name().isEmpty())
        return; // nobody answers there: look() comes again
    m_open = bus.isConnected() &&
             bus.registerVirtualObject(QStringLiteral("/"), this, QDBusConnection::SubPath);
    m_clients.setConnection(bus);
    if (m_open)
        follow(bus); // first: with the name come the requests that wait for it
    if (m_open && bus.registerService(kService))
        return;
    qCWarning(lcUnits).noquote() << "cannot connect to the bus at" << m_socket << ':'
                                 << bus.lastError().message();
    leave();
}

void SystemBus::follow(QDBusConnection bus)
{
    const QByteArray here = receiver();
    for (auto it = kHeard.begin(); it != kHeard.end(); ++it)
        bus.connect({}, kDaemonPath, it.key(), it.value(), this, here.constData());
    const QDBusMessage call =
        QDBusMessage::createMethodCall(kDaemon, kDaemonPath, kDaemon, QStringLiteral("ListNames"));
    auto *watcher = new QDBusPendingCallWatcher(bus.asyncCall(call), this);
    connect(
        watcher, &QDBusPendingCallWatcher::finished, this, [this](QDBusPendingCallWatcher *done) {
            done->deleteLater();
            const QDBusPendingReply<QStringList> names = *done;
            if (names.isValid())
                takeNames(names.value());
        });
}

void SystemBus::takeNames(const QStringList &names)
{
    QSet<QString> now;
    for (const QString &name : names) {
        if (!name.startsWith(u':'))
            now.insert(name);
    }
    const QSet<QString> before = std::exchange(m_names, now);
    for (const QString &name : before - now)
        Q_EMIT nameChanged(name, false);
    for (const QString &name : now - before)
        Q_EMIT nameChanged(name, true);
}

void SystemBus::takeSignal(const QDBusMessage &message)
{
    if (message.service() != kDaemon) // anybody may send one that looks like it
        return;
    const QString name = message.arguments().value(0).toString();
    if (message.interface() == kActivator)
        Q_EMIT serviceWanted(name);
    if (message.interface() == kActivator || name.startsWith(u':'))
        return;
    const bool isOwned = !message.arguments().value(2).toString().isEmpty();
    if (isOwned)
        m_names.insert(name);
    else
        m_names.remove(name);
    Q_EMIT nameChanged(name, isOwned);
}

void SystemBus::refuseService(const QString &unit, const Error &error)
{
    QDBusMessage answer = QDBusMessage::createTargetedSignal(
        kDaemon, QStringLiteral("/org/freedesktop/systemd1"), kActivator,
        QStringLiteral("ActivationFailure"));
    answer << unit << error.code << error.message;
    broadcast(answer);
}

void SystemBus::forgetClients()
{
    const QStringList clients = m_known.keys();
    m_known.clear();
    m_waiting.clear();
    m_clients.setWatchedServices({});
    for (const QString &client : clients)
        Q_EMIT clientGone(client);
}

void SystemBus::broadcast(const QDBusMessage &message)
{
    if (m_open)
        QDBusConnection(kConnection).send(message);
}

bool SystemBus::handleMessage(const QDBusMessage &message, const QDBusConnection &connection)
{
    if (message.type() != QDBusMessage::MethodCallMessage)
        return false;
    const QString client = message.service();
    if (m_known.contains(client) && !m_waiting.contains(client)) {
        answer(message, connection);
        return true;
    }
    const bool isAsked = m_waiting.contains(client);
    m_waiting[client].append(message);
    if (!isAsked)
        ask(client, connection);
    return true;
}

void SystemBus::ask(const QString &client, const QDBusConnection &connection)
{
    QDBusMessage call = QDBusMessage::createMethodCall(
        kDaemon, kDaemonPath, kDaemon, QStringLiteral("GetConnectionUnixUser"));
    call << client;
    auto *watcher = new QDBusPendingCallWatcher(connection.asyncCall(call), this);
    connect(
        watcher, &QDBusPendingCallWatcher::finished, this,
        [this, client, connection](QDBusPendingCallWatcher *done) {
            done->deleteLater();
            const QDBusPendingReply<uint> uid = *done;
            m_clients.addWatchedService(client);
            m_known.insert(client, uid.isValid() && (uid.value() == 0 || uid.value() == geteuid()));
            const QList<QDBusMessage> waiting = m_waiting.take(client);
            for (const QDBusMessage &message : waiting)
                answer(message, connection);
        });
}

void SystemBus::answer(const QDBusMessage &message, const QDBusConnection &connection)
{
    if (m_known.value(message.service())) {
        m_object->handleMessage(message, connection);
    } else if (message.isReplyRequired()) {
        connection.send(message.createErrorReply(
            error::accessDenied, QStringLiteral("Only root may access the unit engine.")));
    }
}

} // namespace qd::units::bus
