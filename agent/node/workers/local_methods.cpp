// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/workers/local_methods.h"

#include <QSet>

namespace qd::workers {

Result<void> checkServedByWorker(const QString &name)
{
    static const QSet<QString> groups{
        "agent", "cloudconfig", "container", "doctor", "journal",
        "pod",   "rebootlock",  "trace",     "update", "worker",
    };
    static const QSet<QString> clusterWide{"container.list", "rebootlock.queues",
                                           "update.history", "update.instances",
                                           "update.status",  "pod.logNodes"};
    static const QSet<QString> local{
        "cluster.quorum", "containerUsage", "image.collect", "image.delete", "image.fetch",
        "image.pull",     "image.readBlob", "image.sync",    "localUsage",   "metrics.history",
        "network.test",   "node.shell",     "quorum",        "raft.local",   "unit.status",
        "address.keep",   "rebootProgress"};
    static const QSet<QString> merged{"nodes", "nodeUpdates", "nodeUsage"};
    // Collections such as nodeImages, and groups such as nodeunit, concern one node.
    const QString group = name.section(u'.', 0, 0);
    const bool isLocal = (name.contains(u'.') && groups.contains(group)) ||
                         (group.startsWith(u"node") && group != u"node" && !merged.contains(name));
    if (local.contains(name) || (isLocal && !clusterWide.contains(name)))
        return {};
    return fail(
        code::unsupported,
        QStringLiteral("A worker does not serve %1, which concerns the whole cluster. Use a voter.")
            .arg(name));
}

} // namespace qd::workers
