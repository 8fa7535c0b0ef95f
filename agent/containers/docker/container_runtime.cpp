// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/docker/container_runtime.h"

#include "agent/containers/docker/wire.h"
#include "agent/containers/service/limit_support.h"

#include <QJsonDocument>

namespace qd::docker {
namespace {

QString containerPath(const QString &id)
{
    return QStringLiteral("/containers/") + encoded(id);
}

Result<Request> actionRequest(const QString &id, const api::ContainerAction &action)
{
    const QString &verb = action.verb;
    const QString path = containerPath(id);
    if (verb == u"remove")
        return Request("DELETE", path + QStringLiteral("?force=%1").arg(int(action.force)));
    if (verb == u"stop" || verb == u"restart")
        return Request(
            "POST", path + u'/' + verb + QStringLiteral("?t=%1").arg(action.timeoutSeconds));
    if (verb == u"start" || verb == u"kill" || verb == u"pause" || verb == u"unpause")
        return Request("POST", path + u'/' + verb);
    return fail(code::badInput, QStringLiteral("Unknown container action \"%1\"").arg(verb));
}

} // namespace

ContainerRuntime::ContainerRuntime(Daemon &daemon, Inventory &inventory, ImageStore &images)
    : m_daemon(daemon)
    , m_inventory(inventory)
    , m_images(images)
{
    connect(&inventory, &Inventory::containersChanged, this, &ContainerRuntime::changed);
}

Task<containers::Started> ContainerRuntime::run(api::ContainerRun request)
{
    QD_CO_TRY(co_await m_inventory.startDaemon());
    QD_CO_TRY_ASSIGN(created, co_await create(request));
    const QString id = (*created)[u"Id"].toString();
    auto started = co_await startCreated(*created, request.attach);
    if (!started) {
        const Request removal("DELETE", containerPath(id) + QStringLiteral("?force=1&v=1"));
        ignore(co_await m_daemon.call(removal));
    }
    const auto reloaded = co_await m_inventory.reloadContainer(id);
    if (!started || !reloaded)
        co_return fail(started ? reloaded.error() : started.error());
    for (const Container &container : containers()) {
        if (container.id != id)
            continue;
        containers::Started result{container, nullptr};
        if (std::optional<RunStreams> &streams = *started)
            result.output = attachToRun(std::move(*streams), int(container.pid));
        co_return std::move(result);
    }
    co_return fail(
        code::notFound,
        QStringLiteral("The container %1 was removed right after its start").arg(request.name));
}

Task<QJsonValue> ContainerRuntime::create(api::ContainerRun request)
{
    const QStringList dropped = containers::dropUnenforceable(request);
    auto settings = createRequest(request);
    QD_CO_TRY(settings);
    if (!dropped.isEmpty())
        settings->insert(u"Labels", QJsonObject{{kUnenforcedLabel, dropped.join(u'\n')}});
    const Request creation(
        "POST", QStringLiteral("/containers/create?name=") + encoded(request.name), *settings);
    if (request.pull != u"always") {
        const auto created = co_await m_daemon.call(creation);
        if (created || created.error().code != code::notFound || request.pull == u"never")
            co_return created;
    }
    auto pulling = m_images.pull(request.image, {});
    if (const auto pulled = co_await pulling; !pulled)
        co_return fail(pulled.error().during(QStringLiteral("Cannot pull %1").arg(request.image)));
    co_return co_await m_daemon.call(creation);
}

Task<std::optional<RunStreams>> ContainerRuntime::startCreated(QJsonValue created, bool attaches)
{
    // Docker only warns when it drops a limit that the kernel lacks.
    const QStringList warnings = created[u"Warnings"].toVariant().toStringList();
    if (const QStringList dropped = warnings.filter(u"discarded"); !dropped.isEmpty())
        co_return fail(
            code::unsupported,
            QStringLiteral("Docker cannot apply every setting: ") + dropped.join(u' '));
    const QString id = created[u"Id"].toString();
    std::optional<RunStreams> streams;
    if (attaches) {
        auto opened = co_await openRunStreams(m_daemon, id);
        QD_CO_TRY(opened);
        streams.emplace(std::move(*opened));
    }
    const Request start("POST", containerPath(id) + QStringLiteral("/start"));
    QD_CO_TRY(co_await m_daemon.call(start));
    co_return std::move(streams);
}

Task<> ContainerRuntime::act(QString id, api::ContainerAction action)
{
    QD_CO_TRY_ASSIGN(request, actionRequest(id, action));
    const auto timeout = Connection::kDefaultTimeout + std::chrono::seconds(action.timeoutSeconds);
    QD_CO_TRY(co_await m_daemon.call(*request, timeout));
    co_return co_await m_inventory.reloadContainer(id);
}

Task<QString> ContainerRuntime::inspect(QString id)
{
    const Request request("GET", containerPath(id) + QStringLiteral("/json"));
    QD_CO_TRY_ASSIGN(json, co_await m_daemon.call(request));
    co_return QString::fromUtf8(QJsonDocument(json->toObject()).toJson());
}

Task<std::unique_ptr<containers::Attachment>>
ContainerRuntime::logs(QString id, api::ContainerLogs request)
{
    return attachToLogs(m_daemon, std::move(id), std::move(request));
}

Task<std::unique_ptr<containers::Attachment>>
ContainerRuntime::exec(QString id, api::ContainerExec request)
{
    return attachToCommand(m_daemon, std::move(id), std::move(request));
}

Task<containers::Counters> ContainerRuntime::counters(QString id)
{
    const Request request("GET", containerPath(id) + QStringLiteral("/stats?stream=0&one-shot=1"));
    QD_CO_TRY_ASSIGN(stats, co_await m_daemon.call(request));
    if (!(*stats)[u"memory_stats"][u"usage"].isDouble() &&
        !(*stats)[u"pids_stats"][u"current"].isDouble())
        co_return fail(code::conflict, QStringLiteral("The container is not running"));
    co_return countersFromStats(stats->toObject(), sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE));
}

} // namespace qd::docker
