// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/docker/owners.h"

#include "shared/async/async.h"
#include "shared/os/cgroup.h"
#include "shared/os/proc.h"

#include <QJsonArray>
#include <QThreadPool>
#include <QVariant>
#include <algorithm>
#include <ctime>
#include <unistd.h>

namespace qd::docker {
namespace {

constexpr qint64 kMaxProcFileBytes = 256 * 1024;

/// Whether the next argument is the value of `option`. `switches` are the short options that have
/// no value.
bool needsValue(const QString &option, QStringView switches)
{
    static const QStringList longSwitches =
        QStringLiteral("debug detach disable-content-trust help init interactive no-healthcheck "
                       "no-stdin oom-kill-disable privileged publish-all quiet read-only rm "
                       "sig-proxy tls tlsverify tty use-api-socket")
            .split(u' ');
    if (option.contains(u'=') || option == u"--")
        return false;
    if (option == u"--attach")
        return !switches.contains(u'a');
    if (option.startsWith(u"--"))
        return !longSwitches.contains(option.sliced(2));
    for (qsizetype i = 1; i < option.size(); ++i) { // as in "-itp 80" and "-p80"
        if (!switches.contains(option[i]))
            return i == option.size() - 1;
    }
    return false;
}

/// Removes the leading options. Returns the value of --name.
QString takeOptions(QStringList &arguments, QStringView switches)
{
    QString name;
    while (!arguments.isEmpty() && arguments.first().startsWith(u'-')) {
        const QString option = arguments.takeFirst();
        const bool hasValue = needsValue(option, switches) && !arguments.isEmpty();
        const QString value = hasValue ? arguments.takeFirst() : option.section(u'=', 1);
        if (option.section(u'=', 0, 0) == u"--name")
            name = value;
    }
    return name;
}

bool namesContainer(const ClientCommand &command, const QJsonObject &inspect)
{
    constexpr qsizetype kShortIdLength = 12;
    const QString name = inspect[u"Name"].toString().section(u'/', -1);
    const QString id = inspect[u"Id"].toString();
    return std::ranges::any_of(command.containers, [&](const QString &word) {
        return word.section(u'/', -1) == name ||
               (word.size() >= kShortIdLength && id.startsWith(word));
    });
}

bool mayHaveCreated(const ClientProcess &client, const QJsonObject &inspect)
{
    const QJsonValue config = inspect[u"Config"];
    const ClientCommand &command = client.command;
    return !command.image.isEmpty() && command.image == config[u"Image"].toString() &&
           (command.command.isEmpty() ||
            command.command == config[u"Cmd"].toVariant().toStringList()) &&
           client.started <=
               QDateTime::fromString(inspect[u"Created"].toString(), Qt::ISODateWithMs);
}

QDateTime processStartTime(qint64 ticks)
{
    timespec uptime{};
    clock_gettime(CLOCK_BOOTTIME, &uptime);
    const qint64 uptimeMs = uptime.tv_sec * 1000 + uptime.tv_nsec / 1'000'000;
    return QDateTime::currentDateTimeUtc().addMSecs(ticks * 1000 / sysconf(_SC_CLK_TCK) - uptimeMs);
}

Result<QList<ClientProcess>> scanClientProcesses()
{
    QList<ClientProcess> clients;
    for (const pid_t pid : allProcesses()) {
        const auto stat = procStat(pid);
        if (!stat || stat->name != "docker")
            continue;
        QStringList arguments =
            QString::fromStdString(procFile(pid, "cmdline", kMaxProcFileBytes).toStdString())
                .split(u'\0');
        arguments.removeLast(); // every argument ends with a NUL
        if (const auto command = parseClientCommand(arguments))
            clients.append(
                {pid, processStartTime(stat->startTicks),
                 serviceFromCgroups(procFile(pid, "cgroup")), *command});
    }
    return clients;
}

} // namespace

std::optional<ClientCommand> parseClientCommand(const QStringList &arguments)
{
    QStringList rest = arguments.mid(1);
    takeOptions(rest, u"D");
    if (rest.value(0) == u"container")
        rest.removeFirst();
    const QString verb = rest.isEmpty() ? QString() : rest.takeFirst();
    if (verb == u"start" || verb == u"attach") {
        takeOptions(rest, u"ai");
        return ClientCommand{rest, {}, {}};
    }
    if (verb != u"run" && verb != u"create")
        return std::nullopt;
    if (const QString name = takeOptions(rest, u"diPqt"); !name.isEmpty())
        return ClientCommand{{name}, {}, {}};
    return ClientCommand{{}, rest.value(0), rest.mid(1)};
}

QString serviceFromCgroups(const QByteArray &text)
{
    for (const CgroupMembership &cgroup : parseProcCgroups(text)) {
        const QString &controllers = cgroup.controllers;
        const QStringList path = cgroup.path.split(u'/');
        if ((!controllers.isEmpty() && controllers != u"name=systemd") || path.contains(u".."))
            continue; // ".." leaves this node's cgroup namespace
        // The innermost unit counts: the unit engine may itself be a service.
        for (auto name = path.crbegin(); name != path.crend() && !name->endsWith(u".scope");
             ++name) {
            if (name->endsWith(u".service"))
                return name->startsWith(u'_') ? name->sliced(1) : *name;
        }
    }
    return {};
}

const ClientProcess *findClient(
    const QJsonObject &inspect, const QList<ClientProcess> &clients, const QSet<qint32> &taken)
{
    const ClientProcess *found = nullptr;
    for (const ClientProcess &client : clients) {
        if (namesContainer(client.command, inspect) && (!found || found->unit.isEmpty()))
            found = &client;
    }
    if (found)
        return found;
    for (const ClientProcess &client : clients) {
        if (taken.contains(client.pid) || !mayHaveCreated(client, inspect))
            continue;
        if (found && found->unit != client.unit)
            return nullptr;
        found = &client;
    }
    return found;
}

Task<QList<ClientProcess>> listClientProcesses()
{
    return inWorker(*QThreadPool::globalInstance(), scanClientProcesses);
}

} // namespace qd::docker
