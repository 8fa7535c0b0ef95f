// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_transfers/run_mounts.h"

#include "console/client/compose/host.h"
#include "console/client/compose/workload.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/os/paths.h"

#include <QDir>

namespace qd::project {
namespace {

struct ClaimPath {
    QString claim;
    QString path;
};

/// The cluster's copies, by their local paths. An inner one follows the outer one.
std::map<QString, ClaimPath> clusterCopiesOf(const compose::Project &project)
{
    namespace sharing = kube::sharing;
    std::map<QString, ClaimPath> copies;
    for (const compose::Upload &each : project.uploads)
        copies[each.source] = {compose::kProjectClaim, each.path};
    for (const QJsonObject &claim : project.objects) {
        const QJsonObject paths =
            sharing::objectIn(kube::annotationOf(claim, sharing::kDirectories));
        const bool isLink = !sharing::holderOf(claim).isEmpty();
        for (const QString &path : paths.keys())
            copies[compose::localPathOf(project.directory, path)] = {
                kube::stringAt(claim, "metadata.name"), isLink ? paths[path].toString() : path};
    }
    return copies;
}

/// By its key in the file, or by Docker's name for it.
Result<QString> claimOfVolume(const compose::Project &project, const QString &name)
{
    const QJsonObject volumes = kube::objectAt(project.model, "volumes");
    for (const QString &key : volumes.keys()) {
        const QJsonValue given = volumes[key]["name"];
        if (name == key || compose::objectName(name) ==
                               compose::objectName(given.toString(project.name + u'_' + key)))
            return compose::objectName(given.toString(key));
    }
    return invalid("Unknown volume \"" + name + "\". Available: " + volumes.keys().join(u", "));
}

void mountVolume(
    QJsonObject &workload, const QJsonObject &volume, const RunMount &mount, const QString &subPath)
{
    QJsonObject pod = kube::objectAt(workload, "spec.template.spec");
    if (!kube::arrayAt(pod, "volumes").contains(volume))
        compose::append(pod, "volumes", volume);
    QJsonObject container = kube::objectsAt(pod, "containers").value(0);
    QMap<QString, QJsonValue> byTarget; // an outer mount must come first
    for (const auto &each : container.take(u"volumeMounts").toArray())
        byTarget[kube::stringAt(each.toObject(), "mountPath")] = each;
    byTarget[mount.target] = QJsonObject{
        {"name", volume["name"]},
        {"mountPath", mount.target},
        {"subPath", subPath},
        {"readOnly", mount.isReadOnly}};
    for (const QJsonValue &each : std::as_const(byTarget))
        compose::append(container, "volumeMounts", each);
    pod["containers"] = QJsonArray() << container;
    kube::setAt(workload, "spec.template.spec", pod);
}

void mountClaim(QJsonObject &workload, const ClaimPath &source, const RunMount &mount)
{
    QJsonObject volume{{"name", source.claim}};
    kube::setAt(volume, "persistentVolumeClaim.claimName", source.claim);
    mountVolume(workload, volume, mount, source.path);
}

Result<void> mountNodePath(QJsonObject &workload, const RunMount &mount, const QString &node)
{
    constexpr const char *selector = "spec.template.spec.nodeSelector";
    const QString key = QStringLiteral("kubernetes.io/hostname");
    QD_TRY(require(
        !node.isEmpty() && kube::stringMapAt(workload, selector).value(key, node) == node,
        "Cannot mount " + mount.source +
            ": this machine is not the service's node. Run the "
            "command there, redirect its input or output, or use compose cp"));
    kube::setEntry(workload, selector, key, node);
    QJsonObject volume{{"name", QString("0-run-" + sha256Hex(mount.source.toUtf8()).left(8))}};
    kube::setAt(volume, "hostPath.path", mount.source);
    mountVolume(workload, volume, mount, {});
    return {};
}

} // namespace

Result<RunMount> parseRunMount(const QString &text, const QString &directory)
{
    const QStringList parts = os::splitMount(directory, text);
    QD_TRY(require(
        !parts[0].isEmpty() &&
            matchesWhole(text.mid(parts[0].size()), ":/[^:]+(:(r[ow]|[zZ])(,(r[ow]|[zZ]))?)?"),
        "Invalid mount \"" + text + "\"; expected SOURCE:/TARGET[:ro]"));
    const bool isPath = text.startsWith(u'.') || os::isAbsolutePath(parts[0]);
    return RunMount{
        isPath ? os::joinPath(directory, parts[0]) : parts[0], QDir::cleanPath(parts[1]),
        parts.value(2).contains(u"ro")};
}

Result<void> addRunMount(
    QJsonObject &workload, const RunMount &mount, const compose::Project &project,
    const QString &localNode)
{
    if (!os::isAbsolutePath(mount.source)) {
        QD_TRY_ASSIGN(claim, claimOfVolume(project, mount.source));
        mountClaim(workload, {*claim, {}}, mount);
        return {};
    }
    bool isCopied = false;
    for (const auto &[local, copy] : clusterCopiesOf(project)) {
        if (isPathWithin(mount.source, local)) {
            mountClaim(workload, {copy.claim, copy.path + mount.source.mid(local.size())}, mount);
            isCopied = true;
        } else if (isPathWithin(local, mount.source)) { // a backup of "." must get the real data
            const QString below = os::relativePath(mount.source, local);
            mountClaim(workload, copy, {local, mount.target + u'/' + below, mount.isReadOnly});
        }
    }
    return isCopied ? Result<void>() : mountNodePath(workload, mount, localNode);
}

} // namespace qd::project
