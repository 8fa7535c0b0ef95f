// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/unitd/host_service.h"

#include "agent/units/driver/cgroups/control_groups.h"

#include "shared/os/cgroup.h"
#include "shared/os/files.h"
#include "shared/os/mounts.h"
#include "shared/os/proc.h"
#include <QDBusConnection>
#include <QDBusMessage>
#include <QDBusVariant>
#include <QDir>
#include <QFile>
#include <unistd.h>

namespace qd::units {
namespace {

constexpr int kReexecuteTimeoutMs = 60'000;

Result<void> moveIntoCgroup(const QString &directory)
{
    if (!enterCgroup(directory))
        return errnoFailure("cannot enter the cgroup " + directory);
    return {};
}

/// This process's cgroup in each mounted hierarchy in which it is a service's.
QStringList ownServiceCgroups()
{
    const QByteArray cgroups = procFile(getpid(), "cgroup");
    const QByteArray mounts = os::readMountInfo();
    QStringList directories;
    for (const QByteArray &line : cgroups.split('\n')) {
        const QByteArray controller = line.split(':').value(1).split(',').value(0);
        const auto place = controller.isEmpty() ? findGroupPlace(line, mounts)
                                                : findHierarchy(line, mounts, controller);
        if (place && place->ownPath.endsWith(u".service"))
            directories.append(place->folderOf(place->ownPath));
    }
    return directories;
}

QDBusMessage callEngine(
    const QString &socket, const QString &interface, const QString &method,
    const QVariantList &arguments)
{
    QDBusMessage request = QDBusMessage::createMethodCall(
        QStringLiteral("org.freedesktop.systemd1"), QStringLiteral("/org/freedesktop/systemd1"),
        interface, method);
    request.setArguments(arguments);
    const QDBusConnection bus =
        QDBusConnection::connectToPeer(QStringLiteral("unix:path=") + socket, method);
    return bus.isConnected() ? bus.call(request, QDBus::Block, kReexecuteTimeoutMs)
                             : QDBusMessage::createError(bus.lastError());
}

} // namespace

Result<void> CgroupVisit::enter(const QString &service)
{
    if (service.isEmpty())
        return {};
    const QStringList origins = ownServiceCgroups();
    if (origins.isEmpty())
        return fail(code::unsupported, QStringLiteral("this process is not a systemd service"));
    for (const QString &origin : origins) {
        // Once controllers are enabled for the units, the service's processes are in a leaf.
        const QString target = QDir::cleanPath(origin + QStringLiteral("/../") + service);
        const QString leaf = target + QStringLiteral("/init.scope");
        QD_TRY(moveIntoCgroup(QFile::exists(leaf) ? leaf : target));
        m_origins.append(origin);
    }
    return {};
}

Result<void> CgroupVisit::leave()
{
    for (const QString &origin : std::exchange(m_origins, {})) {
        QD_TRY(moveIntoCgroup(origin));
    }
    return {};
}

Result<QString> reexecuteEngine(const QString &socket)
{
    const QString manager = QStringLiteral("org.freedesktop.systemd1.Manager");
    // As in systemd, there is no reply: the new program closes the connection when it is ready.
    QDBusMessage reply = callEngine(socket, manager, QStringLiteral("Reexecute"), {});
    if (reply.errorName().endsWith(u".Disconnected") || reply.errorName().endsWith(u".NoReply"))
        reply = callEngine(
            socket, QStringLiteral("org.freedesktop.DBus.Properties"), QStringLiteral("Get"),
            {manager, QStringLiteral("Version")});
    if (reply.type() != QDBusMessage::ReplyMessage)
        return fail(
            code::unreachable, QStringLiteral("cannot re-execute the unit engine at %1: %2")
                                   .arg(socket, reply.errorMessage()));
    return reply.arguments().value(0).value<QDBusVariant>().variant().toString();
}

} // namespace qd::units
