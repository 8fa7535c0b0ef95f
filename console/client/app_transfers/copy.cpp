// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_transfers/file_tool.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"
#include "shared/os/paths.h"

#include <QDir>

namespace qd::project {
namespace {

/// "." if only the contents are meant.
QString copiedName(const QString &source)
{
    const QString name = source.section(u'/', -1, -1, QString::SectionSkipEmpty);
    return name.isEmpty() || name == u".." ? "." : name;
}

Task<> copyWith(Copy request, Progress progress, qint64 *skipped, FileTool tool)
{
    if (request.isUpload) {
        std::vector<tree::Entry> entries;
        const auto add = [&](const tree::Entry &entry) {
            *skipped += entry.type == tree::Type::Special;
            entries.push_back(entry);
            return tree::Failure();
        };
        QD_CO_TRY(resultOf(tree::scan(request.local.toStdString(), ".", add)));
        const QStringList arguments{
            request.remote, copiedName(request.local), request.keepsOwners ? "archive" : "copy"};
        co_return co_await tool.send(arguments, entries, progress);
    }
    tree::Unpacker unpacker(
        {request.local.toStdString(), copiedName(request.remote).toStdString(),
         request.keepsOwners});
    const FileTool::Sink sink = [&, received = qint64(0)](std::string_view bytes) mutable {
        if (progress)
            progress("Downloading", received += std::ssize(bytes), 0);
        return unpacker.feed(bytes);
    };
    QD_CO_TRY(co_await tool.receive("read", request.remote, sink));
    *skipped = unpacker.skipped();
    co_return unpacker.hasEnded() ? Result<void>() : fail(code::io, "The download is incomplete");
}

/// Mounts the service's claims where the service has them.
Task<> withVolumesOf(kubeclient::Client client, Copy request, std::function<Task<>(FileTool)> work)
{
    auto workload =
        co_await client.get(kube::resourceOf(kube::Kind::Deployment), request.ns, request.service);
    if (!workload)
        workload =
            co_await client.get(kube::resourceOf(kube::Kind::Job), request.ns, request.service);
    if (!workload)
        co_return fail(workload.error().during("Cannot find the service " + request.service));
    const QJsonObject pod = kube::objectAt(*workload, "spec.template.spec");
    QJsonArray volumes;
    QJsonArray mounts;
    bool isInVolume = false;
    for (const QJsonObject &volume : kube::objectsAt(pod, "volumes")) {
        if (!volume.contains(u"persistentVolumeClaim"))
            continue;
        volumes += volume;
        for (const QJsonObject &mount :
             kube::objectsAt(kube::objectsAt(pod, "containers").value(0), "volumeMounts")) {
            if (mount["name"] != volume["name"])
                continue;
            mounts += mount;
            isInVolume |=
                isPathWithin(os::cleanLinuxPath(request.remote), mount["mountPath"].toString());
        }
    }
    if (!isInVolume)
        co_return fail(
            code::conflict, request.service + " is not running, and " + request.remote +
                                " is in none of its volumes");
    const QJsonObject spec{
        {"volumes", volumes}, {"nodeSelector", kube::objectAt(pod, "nodeSelector")}};
    co_return co_await withToolPod(client, request.ns, spec, mounts, work);
}

} // namespace

Task<QStringList> runningPods(kubeclient::Client client, QString ns, QString service, int index)
{
    auto listing = client.list(
        kube::resourceOf(kube::Kind::Pod), {ns, compose::kServiceLabel + u'=' + service});
    QD_CO_TRY_ASSIGN(pods, co_await listing);
    QStringList names;
    for (const QJsonObject &pod : pods->items) {
        const QJsonObject status = kube::objectsAt(pod, "status.containerStatuses").value(0);
        if (kube::valueAt(status, "state.running").isObject() &&
            kube::stringAt(pod, "metadata.deletionTimestamp").isEmpty())
            names += kube::stringAt(pod, "metadata.name");
    }
    names.sort();
    if (index > names.size())
        co_return fail(
            code::notFound, QStringLiteral("The service %1 has %2 running replicas")
                                .arg(service)
                                .arg(names.size()));
    co_return index > 0 ? names.mid(index - 1, 1) : names;
}

Task<QStringList> copy(kubeclient::Client client, Copy request, Progress progress)
{
    if (!request.remote.startsWith(u'/'))
        request.remote.prepend(u'/');
    QD_CO_TRY_ASSIGN(
        pods, co_await runningPods(client, request.ns, request.service, request.index));
    qint64 skipped = 0;
    const std::function<Task<>(FileTool)> work =
        std::bind_front(copyWith, request, progress, &skipped);
    if (pods->isEmpty())
        QD_CO_TRY(co_await withVolumesOf(client, request, work));
    for (const QString &pod : pods->mid(0, request.isUpload ? -1 : 1)) {
        const FileTool tool{client, request.ns, pod, request.service};
        QD_CO_TRY(co_await work(tool));
    }
    co_return skipped > 0 ? QStringList("Sockets, pipes and devices were not copied")
                          : QStringList();
}

} // namespace qd::project
