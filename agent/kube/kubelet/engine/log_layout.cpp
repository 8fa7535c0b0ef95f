// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/log_layout.h"

#include "shared/base/string_utils.h"

#include <algorithm>

namespace qd::kube::kubelet {

bool collectsLogs(const QJsonObject &pod)
{
    return std::ranges::any_of(objectsAt(pod, "spec.volumes"), [](const QJsonObject &volume) {
        return matchesWhole(
            stringAt(volume, "hostPath.path") + u'/', "/+var/+log/+((pods|containers)/.*)?");
    });
}

LogPaths
logPathsOf(const QJsonObject &pod, const QString &container, int attempt, const QString &runId)
{
    constexpr qsizetype kMaxFileNameLength = 255;
    constexpr qsizetype kCollectorIdLength = 64; // their patterns insist on it
    const auto aroundName = [&pod](const QString &before, const QString &after) -> QString {
        return before +
               stringAt(pod, "metadata.name")
                   .left(kMaxFileNameLength - before.size() - after.size()) +
               after;
    };
    const QString ns = stringAt(pod, "metadata.namespace");
    const QString directory = aroundName(ns + u'_', u'_' + stringAt(pod, "metadata.uid"));
    const QString id = runId.rightJustified(kCollectorIdLength, u'0');
    return {
        QStringLiteral("pods/%1/%2/%3.log").arg(directory, container, QString::number(attempt)),
        "containers/" + aroundName({}, QStringLiteral("_%1_%2-%3.log").arg(ns, container, id))};
}

bool isOwnLog(const LogPaths &paths)
{
    return matchesWhole(paths.file, R"(pods/\w[\w.-]*/[\w-]+/\d+\.log)") &&
           matchesWhole(paths.link, R"(containers/[\w.-]+-0{32}[0-9a-f]{32}\.log)");
}

} // namespace qd::kube::kubelet
