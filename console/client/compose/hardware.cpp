// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/host.h"
#include "console/client/compose/workload.h"

namespace qd::compose {
namespace {

QList<HostNode> knownNodes(const Context &context)
{
    return context.options.host ? context.options.host->nodes : QList<HostNode>();
}

/// Nodes emulate no other architecture.
void convertPlatform(Workload &w)
{
    const Value &platform = w.service["platform"];
    if (platform.text().isEmpty() || platform.accept("linux"))
        return;
    const QString given = platform.text().toLower().remove("linux/").section(u'/', 0, 0);
    const QString wanted = architectureName(given);
    const QList<HostNode> nodes = knownNodes(w.context);
    const auto count = std::ranges::count(nodes, wanted, &HostNode::architecture);
    if (count == 0 && !nodes.isEmpty())
        w.context.reject(platform, "No node has the platform " + platform.text());
    kube::setEntry(w.pod, "nodeSelector", "kubernetes.io/arch", wanted);
}

/// `all` is what a request without a count gets.
qint64 gpusOf(Context &context, const Value &request, qint64 all)
{
    const bool isNvidia = request["driver"] ? request["driver"].accept("nvidia")
                                            : !request["capabilities"] ||
                                                  request["capabilities"].texts().contains(u"gpu");
    request["capabilities"].texts();
    if (!isNvidia || request["device_ids"])
        context.reject(request, "Only a count of NVIDIA GPUs can be reserved; use \"devices\"");
    return request["count"].accept("all|-1") ? all : context.number(request["count"], all);
}

void convertGpus(Workload &w)
{
    const Value &requests =
        w.service["gpus"].otherwise(w.service["deploy"]["resources"]["reservations"]["devices"]);
    const QList<HostNode> nodes = knownNodes(w.context);
    const qint64 offered = nodes.isEmpty() ? 0 : std::ranges::max(nodes, {}, &HostNode::gpus).gpus;
    const qint64 all = std::max<qint64>(offered, 1);
    qint64 count = 0;
    if (requests.accept("all")) {
        count = all;
    } else {
        for (const Value &request : requests.list())
            count += gpusOf(w.context, request, all);
    }
    if (count > offered && !nodes.isEmpty())
        w.context.reject(
            requests, QStringLiteral("No node offers %1 of %2. Install NVIDIA's device plug-in, or "
                                     "remove the reservation")
                          .arg(count)
                          .arg(kGpuResource));
    if (count > 0)
        kube::setEntry(w.container, "resources.limits", kGpuResource, QString::number(count));
}

} // namespace

QString architectureName(const QString &name)
{
    return Variables{{"x86_64", "amd64"}, {"aarch64", "arm64"}}.value(name, name);
}

void convertHardware(Workload &workload)
{
    if (workload.context.isPortable)
        return; // the audit warns of these settings
    convertPlatform(workload);
    convertGpus(workload);
}

} // namespace qd::compose
