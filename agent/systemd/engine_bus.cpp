// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/systemd/engine_bus.h"

#include "agent/systemd/setting_types.h"
#include "agent/systemd/systemd1_wire.h"

#include <QDBusPendingCallWatcher>
#include <QDBusPendingReply>
#include <QMetaMethod>
#include <QPointer>
#include <QUrl>
#include <QUuid>

namespace qd::nodeunits {

namespace {

const QString kService = QStringLiteral("org.freedesktop.systemd1");
const QString kRoot = QStringLiteral("/org/freedesktop/systemd1");
const QString kManager = QStringLiteral("org.freedesktop.systemd1.Manager");
const QString kLocal = QStringLiteral("org.freedesktop.DBus.Local");
const QString kProperties = QStringLiteral("org.freedesktop.DBus.Properties");

Error errorOf(const QDBusMessage &reply)
{
    const QString name = reply.errorName();
    QString is = code::conflict; // what an engine refuses does not fit its state
    if (name.endsWith(QLatin1String(".NoReply")) || name.endsWith(QLatin1String(".Disconnected")))
        return noEngine();
    if (name.endsWith(QLatin1String(".NoSuchUnit")) || name.endsWith(QLatin1String(".NoSuchJob")) ||
        name.endsWith(QLatin1String(".FileNotFound")))
        is = code::notFound;
    else if (name.endsWith(QLatin1String(".InvalidArgs")))
        is = code::badInput;
    else if (name.endsWith(QLatin1String(".UnknownMethod")))
        is = code::unsupported;
    return {is, reply.errorMessage(), {{QStringLiteral("dbus"), name}}, nullptr};
}

/// QtDBus takes the receiver of a signal by its text alone.
QByteArray receiver()
{
    return QByteArray::number(QSIGNAL_CODE) +
           QMetaMethod::fromSignal(&EngineEar::heard).methodSignature();
}

} // namespace

Error noEngine()
{
    return {
        code::nodeUnreachable,
        QStringLiteral("The unit engine of this node cannot be reached."),
        {},
        nullptr};
}

EngineBus::EngineBus(Setup setup, QObject *parent)
    : QObject(parent)
    , m_setup(std::move(setup))
{
    fleet::registerClientTypes();
    registerSettingTypes();
    connect(&m_retry, &QTimer::timeout, this, [this] {
        if (!isOpen())
            open();
    });
}

EngineBus::~EngineBus()
{
    m_told = false;
    drop();
}

void EngineBus::keepOpen()
{
    m_retry.start(m_setup.retryMs);
    open();
}

bool EngineBus::open()
{
    const QPointer<EngineBus> self(this);
    drop();
    if (!self)
        return false; // who heard that it is lost has let go of it
    m_name = QStringLiteral("qd-nodeunits-") + QUuid::createUuid().toString(QUuid::Id128);
    const QString address = QStringLiteral("unix:path=") +
                            QString::fromLatin1(QUrl::toPercentEncoding(m_setup.socket, "/"));
    m_bus = std::make_unique<QDBusConnection>(
        m_setup.socket.isEmpty() ? QDBusConnection::connectToBus(QDBusConnection::SystemBus, m_name)
                                 : QDBusConnection::connectToPeer(address, m_name));
    if (!m_bus->isConnected())
        return false;
    listen();
    m_told = true;
    Q_EMIT connected();
    return true;
}

void EngineBus::listen()
{
    const bool onBus = m_setup.socket.isEmpty();
    const QString from = onBus ? kService : QString();
    const QByteArray here = receiver();
    m_ear = std::make_unique<EngineEar>();
    connect(m_ear.get(), &EngineEar::heard, this, &EngineBus::take);
    for (const char *member :
         {"UnitNew", "UnitRemoved", "JobNew", "JobRemoved", "UnitFilesChanged", "Reloading"})
        m_bus->connect(from, kRoot, kManager, QLatin1String(member), m_ear.get(), here.constData());
    m_bus->connect(
        from, QString(), kProperties, QStringLiteral("PropertiesChanged"), m_ear.get(),
        here.constData());
    // The library's own word that the connection has ended.
    m_bus->connect(
        QString(), QStringLiteral("/org/freedesktop/DBus/Local"), kLocal,
        QStringLiteral("Disconnected"), m_ear.get(), here.constData());
    if (onBus)
        manager(QStringLiteral("Subscribe"), {}, [](const Result<QVariantList> &) {});
}

void EngineBus::drop()
{
    if (m_bus) {
        // First, which waits for QtDBus' own thread: each signal that this hands over takes a share
        // of the connection, even of one that has just lost its last, and is freed a second time.
        m_ear.reset();
        m_bus.reset();
        if (m_setup.socket.isEmpty())
            QDBusConnection::disconnectFromBus(m_name);
        else
            QDBusConnection::disconnectFromPeer(m_name);
    }
    if (std::exchange(m_told, false))
        Q_EMIT lost();
}

void EngineBus::take(const QDBusMessage &message)
{
    const QString member = message.member();
    if (message.interface() == kLocal)
        return drop();
    const QVariantList all = message.arguments();
    const auto text = [&all](qsizetype i) { return all.value(i).toString(); };
    if (member == QLatin1String("PropertiesChanged"))
        Q_EMIT changed(message.path(), text(0), qdbus_cast<QVariantMap>(all.value(1)));
    else if (member == QLatin1String("UnitNew"))
        Q_EMIT unitNew(text(0));
    else if (member == QLatin1String("UnitRemoved"))
        Q_EMIT unitRemoved(text(0));
    else if (member == QLatin1String("JobNew"))
        Q_EMIT jobNew(all.value(0).toUInt(), text(2));
    else if (member == QLatin1String("JobRemoved"))
        Q_EMIT jobRemoved(all.value(0).toUInt(), text(2), text(3));
    else if (member == QLatin1String("UnitFilesChanged"))
        Q_EMIT filesChanged();
    else if (member == QLatin1String("Reloading") && !all.value(0).toBool())
        Q_EMIT reloaded();
}

void EngineBus::call(const QDBusMessage &message, Answer done)
{
    if (!isOpen()) {
        QTimer::singleShot(0, this, [done = std::move(done)] { done(fail(noEngine())); });
        return;
    }
    // No child of this: what is done last may hold the last share of this bus, and goes with the
    // watcher.
    auto *watcher = new QDBusPendingCallWatcher(m_bus->asyncCall(message, m_setup.callMs));
    connect(watcher, &QDBusPendingCallWatcher::finished, watcher, &QObject::deleteLater);
    connect(
        watcher, &QDBusPendingCallWatcher::finished, this,
        [done = std::move(done)](QDBusPendingCallWatcher *finished) {
            const QDBusMessage reply = finished->reply();
            if (reply.type() == QDBusMessage::ErrorMessage)
                done(fail(errorOf(reply)));
            else
                done(reply.arguments());
        });
}

void EngineBus::manager(const QString &method, const QVariantList &arguments, Answer done)
{
    QDBusMessage message = QDBusMessage::createMethodCall(kService, kRoot, kManager, method);
    message.setArguments(arguments);
    call(message, std::move(done));
}

void EngineBus::properties(const QString &path, const QString &interface, Properties done)
{
    QDBusMessage message =
        QDBusMessage::createMethodCall(kService, path, kProperties, QStringLiteral("GetAll"));
    message.setArguments({interface});
    call(message, [done = std::move(done)](const Result<QVariantList> &answer) {
        if (answer)
            done(qdbus_cast<QVariantMap>(answer->value(0)));
        else
            done(fail(answer.error()));
    });
}

} // namespace qd::nodeunits
