// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/adoption/claims.h"

#include "console/client/app_transfers/file_tool.h"
#include "console/client/app_transfers/upload_plan.h"
#include "shared/async/file_worker.h"
#include "shared/base/string_utils.h"
#include "shared/base/visible.h"
#include "shared/formats/kube/status.h"
#include "shared/os/node_calls.h"

#include <QFileInfo>
#include <filesystem>

namespace qd::adoption {
namespace {

using Entries = std::vector<tree::Entry>;
using project::FileTool;

/// It is applied like the rest of the claim, so a deployment of that claim removes it too.
const QString kProvisional = QStringLiteral("quarterdeck/adopting");

Result<Entries> scanCopy(const VolumeCopy &copy, const CancelFlag &isCancelled)
{
    Entries entries;
    const auto add = [&](tree::Entry entry) -> tree::Failure {
        if (isCancelled || entries.size() >= project::kMaxUploadEntries)
            return {copy.label.toStdString() + " has more than 2,000,000 files"};
        entry.replaces = {}; // so the receiver overwrites nothing
        entries.push_back(entry);
        return {};
    };
    QD_TRY(project::resultOf(tree::scan(copy.source.toStdString(), copy.path.toStdString(), add)));
    return entries;
}

Task<Entries> entriesOf(const VolumeCopy &copy)
{
    return onWorker<Entries>(std::bind_front(scanCopy, copy));
}

/// Names the first extended attribute in the tree, or is empty. A security module's labels and
/// those of Docker's storage driver are not the application's.
Result<QString> findAttribute(const VolumeCopy &copy, const CancelFlag &isCancelled)
{
    if (!QFileInfo::exists(copy.source))
        return QString();
    QD_TRY_ASSIGN(entries, scanCopy(copy, isCancelled));
    for (const tree::Entry &entry : *entries) {
        const QString path = QString::fromStdString(entry.source);
        QD_TRY_ASSIGN(names, os::extendedAttributes(entry.source));
        for (const QByteArray &name : *names) {
            const QString text = QString::fromUtf8(name);
            if (!matchesWhole(text, R"(|security\.(selinux|ima|evm)|(btrfs|\w+\.overlay)\..*)"))
                return visible(text + " of " + path);
        }
    }
    return QString();
}

QString mountPathOf(const QString &claim)
{
    return "/claims/" + claim;
}

/// A replicated claim has its own size. The others share the node's disk.
Task<> checkRoom(DataPlan plan, FileTool tool)
{
    QMap<QString, qint64> needed;
    QString firstLocal;
    for (const VolumeCopy &copy : plan.volumes + plan.directories) {
        QD_CO_TRY_ASSIGN(entries, co_await entriesOf(copy));
        const bool isLocal =
            kube::annotationOf(plan.claims[copy.claim], "quarterdeck/replicated") != u"true";
        if (isLocal && firstLocal.isEmpty())
            firstLocal = copy.claim;
        needed[isLocal ? firstLocal : copy.claim] += project::roomFor(*entries);
    }
    for (const QString &claim : needed.keys())
        QD_CO_TRY(co_await tool.checkRoom(mountPathOf(claim), needed[claim]));
    co_return {};
}

Task<> copyVolumes(DataPlan plan, project::Progress progress, FileTool tool)
{
    // An upload skips an empty directory, which would lose its owner.
    plan.directories.removeIf([](const VolumeCopy &each) {
        std::error_code error; // the upload reports it
        return !QFileInfo(each.source).isDir() ||
               !std::filesystem::is_empty(each.source.toStdString(), error);
    });
    for (const VolumeCopy &copy : plan.volumes + plan.directories) {
        auto entries = co_await entriesOf(copy);
        QD_CO_TRY(entries);
        const tree::Entry root = entries->front(); // a directory that exists keeps its owner
        entries->push_back({{tree::Type::NewAccess, root.access, {0, 0}}, root.path});
        const QStringList arguments{mountPathOf(copy.claim), ".", "upload"};
        const project::Progress labelled = [&](const QString &, qint64 done, qint64 total) {
            progress("Copying " + copy.label, done, total);
        };
        const auto sent = co_await tool.send(arguments, std::move(*entries), labelled);
        if (!sent)
            co_return fail(sent.error().during("Cannot copy " + copy.label));
    }
    co_return {};
}

/// The first pod also decides the claims' node.
Task<> withAllMounted(Claims claims, std::function<Task<>(FileTool)> work)
{
    if (claims.plan.claims.isEmpty())
        co_return {};
    QJsonArray volumes;
    QJsonArray mounts;
    for (const QString &claim : claims.plan.claims.keys()) {
        const QString name = QString::number(volumes.size());
        volumes += QJsonObject{
            {"name", name}, {"persistentVolumeClaim", QJsonObject{{"claimName", claim}}}};
        mounts += QJsonObject{{"name", name}, {"mountPath", mountPathOf(claim)}};
    }
    QJsonObject spec{{"volumes", volumes}};
    if (!claims.plan.node.isEmpty())
        kube::setEntry(spec, "nodeSelector", "kubernetes.io/hostname", claims.plan.node);
    co_return co_await project::withToolPod(claims.client, claims.ns, spec, mounts, work);
}

} // namespace

Task<QStringList> Claims::kept() const
{
    auto listing = client.list(deploy::claimResource(), {ns});
    QD_CO_TRY_ASSIGN(stored, co_await listing);
    QStringList names;
    for (const QJsonObject &claim : stored->items) {
        const QString name = kube::stringAt(claim, "metadata.name");
        if (plan.claims.contains(name) && kube::annotationOf(claim, kProvisional).isEmpty())
            names += name;
    }
    co_return names;
}

Task<QStringList> Claims::lostAttributes() const
{
    QStringList losses;
    for (const VolumeCopy &copy : plan.volumes + plan.directories) {
        auto scanning = onWorker<QString>(std::bind_front(findAttribute, copy));
        QD_CO_TRY_ASSIGN(found, co_await scanning);
        if (!found->isEmpty())
            losses += copy.label + " would lose its extended attributes, such as " + *found;
    }
    co_return losses;
}

Task<> Claims::create() const
{
    QD_CO_TRY(co_await discard());
    for (QJsonObject claim : plan.claims) {
        kube::setEntry(claim, "metadata.annotations", kProvisional, "true");
        auto applying = client.apply(claim, {ns});
        QD_CO_TRY(co_await applying);
    }
    auto checking = withAllMounted(*this, std::bind_front(checkRoom, plan));
    co_return co_await checking;
}

Task<> Claims::fill(project::Progress progress) const
{
    return withAllMounted(*this, std::bind_front(copyVolumes, plan, std::move(progress)));
}

Task<> Claims::keep() const
{
    QJsonObject patch;
    kube::setEntry(patch, "metadata.annotations", kProvisional, QJsonValue::Null);
    const QByteArray body = kube::toCompactJson(patch);
    for (const QString &name : plan.claims.keys())
        QD_CO_TRY(
            co_await client.patch(deploy::claimResource(), ns, name, kube::PatchType::Merge, body));
    co_return {};
}

Task<> Claims::discard() const
{
    QD_CO_TRY(co_await project::removeToolPods(client, ns));
    const QDeadlineTimer deadline(std::chrono::minutes(2));
    for (QStringList names = plan.claims.keys(); !names.isEmpty();) {
        auto removal = client.remove(deploy::claimResource(), ns, names.last());
        const auto removed = co_await removal;
        if (!removed && kube::hasReason(removed.error(), "NotFound")) {
            names.removeLast();
            continue;
        }
        QD_CO_TRY(removed);
        if (deadline.hasExpired())
            co_return fail(code::conflict, "The claim " + names.last() + " is still in use");
        co_await sleepFor(std::chrono::milliseconds(100));
    }
    co_return {};
}

} // namespace qd::adoption
