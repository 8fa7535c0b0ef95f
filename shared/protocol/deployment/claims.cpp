// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/deployment/claims.h"

#include "shared/formats/kube/compose_pod.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod.h"

#include <QJsonDocument>

namespace qd::deploy {
namespace {

using kube::stringAt;

/// Going back ignores the claims that a later revision has added, because the backup lacks them.
bool concernsClaim(const Change &change, const QJsonObject &claim, bool goesBack)
{
    if (goesBack && (change.action == Change::Delete || change.action == Change::Keep))
        return false;
    const QString name = stringAt(claim, "metadata.name");
    return nameOf(change.object) == nameOf(claim) || usesClaim(change.object, name) ||
           (!goesBack && usesClaim(change.before, name));
}

bool endsBeforeRestore(const Change &change, const QJsonObject &pod, bool goesBack)
{
    const bool isErased = change.action == Change::Delete || change.action == Change::Replace;
    if (podOf(change.before).isEmpty() || change.action == Change::Keep ||
        (!isScalable(change.before) && (goesBack || !isErased)))
        return false;
    const auto selector = kube::podSelectorOf(change.before);
    return nameOf(change.before) == nameOf(pod) ||
           (selector && selector->matches(kube::stringMapAt(pod, "metadata.labels")));
}

Result<void>
checkRestorable(const Order &order, const QStringList &claims, const QList<QJsonObject> &pods)
{
    for (const Change &change : order.plan.changes) {
        QD_TRY(checkStoppable(change.before));
        QD_TRY(checkStoppable(change.object));
    }
    for (const QJsonObject &pod : pods) {
        const auto ends = [&](const Change &change) {
            return endsBeforeRestore(change, pod, !order.options.restoreFrom.isEmpty());
        };
        if (kube::isPodTerminal(pod) || !stringAt(pod, "metadata.deletionTimestamp").isEmpty())
            continue;
        const auto used = std::ranges::find_if(claims, std::bind_front(usesClaim, pod));
        if (used != claims.end() && std::ranges::none_of(order.plan.changes, ends))
            return fail(
                code::conflict,
                "Cannot restore " + *used + " while " + nameOf(pod) + " runs; stop it first");
    }
    return {};
}

/// A Compose project's directory is "project" in its claim, and that one's parent is "_parent".
QString shownPathOf(const QString &subPath)
{
    QStringList parts = subPath.split(u'/');
    if (parts.first() != u"project")
        return subPath;
    parts.first() = ".";
    std::ranges::replace(parts, QStringLiteral("_parent"), QStringLiteral(".."));
    return parts.mid(int(parts.value(1) == u"..")).join(u'/');
}

int countMounts(const QList<QJsonObject> &objects, const QString &claim)
{
    int count = 0;
    for (const QJsonObject &object : objects) {
        const QJsonObject pod = podOf(object);
        kube::StringMap claims;
        for (const QJsonObject &each : kube::objectsAt(pod, "spec.volumes"))
            claims[stringAt(each, "name")] = stringAt(each, "persistentVolumeClaim.claimName");
        for (const QJsonObject &container : containersOf(pod)) {
            for (const QJsonObject &mount : kube::objectsAt(container, "volumeMounts"))
                count += int(claims.value(stringAt(mount, "name")) == claim);
        }
    }
    return count;
}

} // namespace

bool usesClaim(const QJsonObject &workload, const QString &claim)
{
    const QJsonObject pod = podOf(workload);
    for (const QJsonObject &volume : kube::objectsAt(pod, "spec.volumes")) {
        if (stringAt(volume, "persistentVolumeClaim.claimName") == claim)
            return true;
    }
    QStringList prefixes{kube::composepod::ownClaimPrefix(pod)};
    for (const QJsonObject &each : kube::objectsAt(workload, "spec.volumeClaimTemplates"))
        prefixes +=
            stringAt(each, "metadata.name") + u'-' + stringAt(workload, "metadata.name") + u'-';
    const qsizetype ordinal = claim.lastIndexOf(u'-') + 1;
    return prefixes.contains(claim.left(ordinal)) && matchesWhole(claim.mid(ordinal), R"(\d+)");
}

QStringList
upgradedDirectories(const QList<QJsonObject> &objects, const QString &claim, QStringList paths)
{
    // A later service of a Compose project can add its own directory to the claim.
    const bool isShared = claim == u"project-directories" || countMounts(objects, claim) > 1;
    if (!isShared || paths.contains(QString()))
        return {};

    paths.sort(); // a parent comes first
    QStringList outermost;
    for (const QString &path : std::as_const(paths)) {
        if (std::ranges::none_of(outermost, std::bind_front(isPathWithin, path)))
            outermost += path;
    }
    return outermost;
}

QStringList directoriesOfPoint(const QList<QJsonObject> &revisions, const QString &id)
{
    for (const QJsonObject &secret : revisions) {
        const QString list = kube::annotationOf(secret, kDirectoriesPrefix + id);
        if (!list.isEmpty())
            return QJsonDocument::fromJson(list.toUtf8()).toVariant().toStringList();
    }
    return {};
}

QString directoriesText(const QStringList &directories)
{
    QStringList shown;
    std::ranges::transform(directories, std::back_inserter(shown), shownPathOf);
    return shown.join(", ");
}

Result<void> checkStoppable(const QJsonObject &workload)
{
    if (stringAt(workload, "spec.persistentVolumeClaimRetentionPolicy.whenScaled") != u"Delete" ||
        kube::arrayAt(workload, "spec.volumeClaimTemplates").isEmpty())
        return {};
    return fail(
        code::conflict, "Stopping " + nameOf(workload) +
                            " would delete its volumes; set its "
                            "persistentVolumeClaimRetentionPolicy.whenScaled to Retain");
}

Task<> findClaims(Target *target, Order order, Execution *run)
{
    const bool goesBack = !order.options.restoreFrom.isEmpty();
    if (!goesBack && !order.options.backsUp)
        co_return {};
    // The restore of named claims waits for their pods itself, or fences a node that is down.
    if (!order.data.kind.isEmpty()) {
        QD_CO_TRY_ASSIGN(
            pods, co_await target->list(referenceTo("Pod", run->deployment.ns), QString()));
        co_return checkRestorable(order, order.data.claims, *pods);
    }
    Deployment &record = run->deployment;
    auto listing = target->list(referenceTo("PersistentVolumeClaim", record.ns), {});
    QD_CO_TRY_ASSIGN(claims, co_await listing);
    if (claims->size() >= kMaxListed)
        co_return fail(code::limit, "The namespace has too many claims; use qdctl app backup");
    run->claims.clear();
    for (const QJsonObject &claim : *claims) {
        const auto concerns = [&](const Change &change) {
            return target->namespaceOf(change.object) == record.ns &&
                   concernsClaim(change, claim, goesBack);
        };
        const QString holder = kube::sharing::holderOf(claim);
        if ((stringAt(claim, "spec.volumeName").isEmpty() && holder.isEmpty()) ||
            std::ranges::none_of(order.plan.changes, concerns))
            continue;
        const QString name = stringAt(claim, "metadata.name");
        if (const QString users = kube::annotationOf(claim, kube::sharing::kWith);
            !users.isEmpty() && (goesBack || order.options.restoresData))
            co_return fail(
                code::conflict, "Cannot restore " + name +
                                    " with a deployment, because it is shared with " + users);
        if (const QString owner = holder.isEmpty() ? ownerOf(claim) : holder.section(u'/', 0, 0);
            owner.isEmpty() || owner == record.ns + u'/' + record.name)
            run->claims += name;
        else
            record.notes += "The volume " + name + " belongs to " + owner +
                            ", and is not backed up or restored";
    }
    if (!goesBack && !order.options.restoresData)
        co_return {};
    auto users = target->list(referenceTo("Pod", record.ns), {});
    QD_CO_TRY_ASSIGN(pods, co_await users);
    co_return checkRestorable(order, run->claims, *pods);
}

} // namespace qd::deploy
