// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_orders/deploy.h"
#include "console/client/app_orders/deployment.h"
#include "console/client/app_transfers/file_tool.h"
#include "console/client/app_transfers/replaced_files.h"
#include "console/client/app_transfers/upload_history.h"
#include "console/client/app_transfers/upload_manifest.h"
#include "shared/async/file_worker.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/upload_mark.h"
#include "shared/formats/tree/disk.h"
#include "shared/os/file_status.h"
#include "shared/os/files.h"
#include "shared/os/system.h"

#include <QCryptographicHash>
#include <QFileInfo>

namespace qd::project {
namespace {

using kube::stringAt;

using kube::kUploadedMark;
constexpr const char *kLedgerPath = "./uploads";
constexpr qint64 kMaxHashedBytes = 256 << 10;
const QString kOneNode = "Those that mount uploaded files must share a node with their volumes; "
                         "small files with :ro need no upload";

struct Scan {
    LocalFiles files;
    QString digest;
    QStringList warnings;
};

/// What a stored claim says about its files.
struct ClaimState {
    QString mark;                     ///< empty: they must be compared
    std::optional<Manifest> manifest; ///< none: they are unknown
};

ClaimState stateOf(const QJsonObject &claim)
{
    if (claim.isEmpty())
        return {{}, Manifest()};
    const QString mark = kube::annotationOf(claim, kUploadedMark);
    const auto manifest = Manifest::decode(kube::annotationOf(claim, kManifestAnnotation));
    // A claim that was created from a saved one may have older data, or none.
    if (manifest && manifest->claimUid != stringAt(claim, "metadata.uid"))
        return {};
    return {mark, manifest && !mark.isEmpty() && manifest->mark == mark ? manifest : std::nullopt};
}

Result<void> scanSource(
    Scan &found, const compose::Upload &source, const QString &directory,
    const CancelFlag &isCancelled)
{
    const std::string root = "./" + source.path.toStdString();
    const auto add = [&](tree::Entry entry) -> tree::Failure {
        // There is no owner to keep, and the service may run as any user. But MySQL ignores
        // a configuration that all can write.
        if (os::kHasWindowsFiles && source.isWritable && !entry.path.ends_with(".cnf") &&
            (entry.path != root || entry.type == tree::Type::Directory))
            entry.access.mode |= 0222;
        if (isCancelled || found.files.size() >= kMaxUploadEntries)
            return {"More than 2,000,000 files"};
        if (entry.type == tree::Type::Special)
            found.warnings +=
                shownPath(entry.path) + " is a socket, pipe or device, and is not uploaded";
        // An empty source may be a disk that is not mounted, which must delete nothing.
        else if (entry.path != root || entry.type != tree::Type::Directory || entry.stamp.size > 0)
            found.files[entry.path] = {entry, root, source.isWritable};
        return {};
    };
    if (os::isMissing(source.source))
        return {};
    // A checkout has only the placeholder of an ignored directory, which counts as empty too.
    if (!source.isWritable && QFileInfo(source.source).isDir()) {
        const auto names = compose::localFiles().list(source.source);
        const auto isPlaceholder = [](const QString &name) {
            return matchesWhole(name, R"(\.(gitkeep|gitignore|keep))");
        };
        if (names && std::ranges::all_of(*names, isPlaceholder))
            return {};
    }
    return resultOf(
        tree::scan(source.source.toStdString(), root, add, directory.toStdString() + "/.git"));
}

Result<Scan>
scanProject(const compose::Project &project, const QString &uploaded, const CancelFlag &isCancelled)
{
    std::map<QString, compose::Upload> sources; // an inner one follows the outer one, and prevails
    for (const compose::Upload &source : project.uploads)
        sources[source.path] = source;
    Scan found;
    QCryptographicHash digest(QCryptographicHash::Sha256);
    QStringList names;
    for (const auto &[path, source] : sources) {
        QD_TRY(scanSource(found, source, project.directory, isCancelled));
        names += shownPath("./" + path.toStdString());
        digest.addData(path.toUtf8());
    }
    found.warnings +=
        "The cluster has its own copy of " + names.join(u", ") +
        ". Local changes arrive only with the next deployment, and nothing comes back; "
        "qdctl compose cp copies both ways";
    for (const auto &each : found.files)
        digest.addData(QByteArray::fromStdString(tree::encode(each.second)));
    found.digest = QString::fromLatin1(digest.result().toHex());
    QStringList crlfScripts;
    for (auto &[path, file] : found.files) {
        if (found.digest == uploaded || isCancelled || file.type != tree::Type::File ||
            file.stamp.size > kMaxHashedBytes)
            continue;
        const FileDescriptor input = tree::openSource(file);
        if (!input.isValid()) // sending it reports the error
            continue;
        const QByteArray content = readUpTo(input.get(), kMaxHashedBytes);
        file.hash = QCryptographicHash::hash(content, QCryptographicHash::Sha256);
        if (os::kHasWindowsFiles && (file.access.mode & 0100) != 0 &&
            content.left(content.indexOf('\n') + 1).endsWith("\r\n"))
            crlfScripts += shownPath(path);
    }
    if (!crlfScripts.isEmpty())
        found.warnings += "Linux cannot run scripts with CRLF line ends, such as " +
                          crlfScripts.mid(0, 3).join(u", ") + "; save them with LF";
    return found;
}

Task<> synchronize(
    Scan *local, std::optional<Manifest> *manifest, QList<ServiceFiles> services, Progress progress,
    FileTool tool)
{
    QD_CO_TRY_ASSIGN(stored, co_await readClaimFile(tool, kLedgerPath, kMaxLedgerBytes));
    auto ledger = *stored ? decodeLedger(**stored) : Ledger();
    QD_CO_TRY(ledger);
    for (ServiceFiles &each : services)
        QD_CO_TRY(co_await loadHistory(tool, &each));
    const auto isWanted = [&](const std::string &path) {
        const auto tracks = [&path](const ServiceFiles &each) {
            return each.tracked.contains(path);
        };
        return local->files.contains(path) || ledger->contains(path) || isReplacedPath(path) ||
               std::ranges::any_of(services, tracks);
    };
    QD_CO_TRY_ASSIGN(remote, co_await listClaim(tool, isWanted));
    QD_CO_TRY(co_await expireReplaced(tool, &*remote));

    for (const ServiceFiles &each : std::as_const(services))
        noteRollbacks(*ledger, each.history, *remote);
    QD_CO_TRY_ASSIGN(planned, planUpload(local->files, *remote, *ledger));
    const UploadPlan &plan = *planned;
    for (const ServiceFiles &each : std::as_const(services))
        QD_CO_TRY(co_await recordUpload(
            tool, each, configurationEntries(each, plan, local->files), &*remote));
    if (!plan.entries.empty()) {
        QD_CO_TRY_ASSIGN(note, co_await keepReplaced(tool, &plan.entries, &*remote));
        if (!note->isEmpty())
            local->warnings += *note;
        QD_CO_TRY(co_await writeClaimFile(tool, kLedgerPath, encodeLedger(plan.before)));
        QD_CO_TRY(co_await tool.send(kWriteClaim, plan.entries, progress));
    }

    local->warnings += plan.warnings;
    *manifest = Manifest::of(plan.after, *remote, local->files);
    co_return co_await writeClaimFile(tool, kLedgerPath, encodeLedger(plan.after));
}

/// The first pod decides the node of a new claim, so it goes where the claim's services can run.
/// If there is no such node, the upload fails before any of them is stopped.
Task<QJsonObject> placementOf(kubeclient::Client client, deploy::Application application)
{
    QJsonObject spec;
    QStringList related;
    for (const QJsonObject &object : std::as_const(application.objects)) {
        const QJsonObject pod = kube::objectAt(object, "spec.template.spec");
        QStringList names{stringAt(object, "metadata.name") + ".volumes-0"};
        for (const QJsonObject &volume : kube::objectsAt(pod, "volumes"))
            names += stringAt(volume, "persistentVolumeClaim.claimName");
        if (!names.contains(compose::kProjectClaim))
            continue;
        related += names;
        if (const QJsonObject rules = kube::objectAt(pod, "affinity.nodeAffinity");
            !rules.isEmpty())
            kube::setAt(spec, "affinity.nodeAffinity", rules);
        if (!pod.contains(u"nodeSelector"))
            continue;
        if (spec.contains(u"nodeSelector") && spec.value(u"nodeSelector") != pod["nodeSelector"])
            co_return fail(code::conflict, "The services name different nodes. " + kOneNode);
        spec["nodeSelector"] = pod["nodeSelector"];
    }
    auto listing = client.list(deploy::claimResource(), {application.ns});
    QD_CO_TRY_ASSIGN(claims, co_await listing);
    QStringList listed{compose::kProjectClaim};
    for (const QJsonObject &claim : claims->items) {
        const QString name = stringAt(claim, "metadata.name");
        if (related.contains(name) && !stringAt(claim, "spec.volumeName").isEmpty() &&
            !kube::arrayAt(claim, "spec.accessModes").contains("ReadWriteOncePod"))
            listed += name;
    }
    listed.removeDuplicates();
    QJsonArray volumes;
    for (const QString &name : std::as_const(listed))
        volumes += QJsonObject{
            {"name", QString::number(volumes.size())},
            {"persistentVolumeClaim", QJsonObject{{"claimName", name}}}};
    spec["volumes"] = volumes;
    co_return spec;
}

Task<kubeclient::Written>
markClaim(const kubeclient::Client &client, const QJsonObject &claim, ClaimState state)
{
    QJsonObject patch;
    kube::setEntry(patch, "metadata.annotations", kUploadedMark, state.mark);
    if (state.manifest) {
        state.manifest->claimUid = stringAt(claim, "metadata.uid");
        state.manifest->mark = state.mark;
    }
    kube::setEntry(
        patch, "metadata.annotations", kManifestAnnotation,
        state.manifest ? state.manifest->encode() : QString());
    return client.patch(
        deploy::claimResource(), stringAt(claim, "metadata.namespace"), compose::kProjectClaim,
        kube::PatchType::Merge, kube::toCompactJson(patch));
}

/// Running services see an upload at once, so the pulls and the backup come first.
Task<> prepareUpload(kubeclient::Client client, deploy::Plan plan, deploy::Options *options)
{
    const bool backsUp = options && (options->backsUp || options->restoresData);
    const auto changesImage = [](const deploy::Change &change) {
        return deploy::imagesOf({change.object}) != deploy::imagesOf({change.before});
    };
    if (!backsUp && (plan.baseRevision == 0 || std::ranges::none_of(plan.changes, changesImage)))
        co_return {};
    auto preparing =
        deploy::runDeployment(client, plan, {.onlyPrepares = true, .backsUp = backsUp}, {});
    QD_CO_TRY_ASSIGN(ended, co_await preparing);
    if (backsUp)
        options->takenBackup = ended->backup;
    co_return deploy::outcomeOf(*ended);
}

bool isProjectClaim(const deploy::Change &change)
{
    return deploy::nameOf(change.object) == "PersistentVolumeClaim/" + compose::kProjectClaim;
}

} // namespace

Task<QList<FileChange>> planFiles(compose::Project project, deploy::Plan *plan)
{
    const auto claim = std::ranges::find_if(plan->changes, isProjectClaim);
    if (project.uploads.isEmpty() || claim == plan->changes.end())
        co_return QList<FileChange>();
    const auto describe = [project, stored = stateOf(claim->before)](
                              const CancelFlag &isCancelled) -> Result<QList<FileChange>> {
        const auto local = scanProject(project, stored.mark, isCancelled);
        if (!local) // upload() fails, but a plan for pulling must not
            return QList<FileChange>(1, {"cannot be uploaded: " + local.error().text()});
        return local->digest == stored.mark ? QList<FileChange>()
                                            : describeUpload(local->files, stored.manifest);
    };
    auto describing = onWorker<QList<FileChange>>(describe);
    QD_CO_TRY_ASSIGN(changes, co_await describing);
    if (!changes->isEmpty() && claim->action == deploy::Change::Unchanged)
        claim->action = deploy::Change::Update;
    co_return *changes;
}

Task<deploy::Plan> upload(
    kubeclient::Client client, compose::Project project, deploy::Plan plan, Progress progress,
    deploy::Options *options)
{
    plan.warnings.clear();
    auto claim = std::ranges::find_if(plan.changes, isProjectClaim);
    if (project.uploads.isEmpty() || claim == plan.changes.end())
        co_return plan;
    const QString ns = plan.application.ns;
    ClaimState state = stateOf(claim->before);
    auto scanning = onWorker<Scan>(std::bind_front(scanProject, project, state.mark));
    auto local = co_await scanning;
    if (!local)
        co_return fail(local.error().during("Cannot upload the project's files"));
    if (local->digest == state.mark)
        co_return plan;
    QD_CO_TRY(co_await prepareUpload(client, plan, options));
    claim = std::ranges::find_if(plan.changes, isProjectClaim); // the list may have been shared
    for (deploy::Change &change : plan.changes) {
        if (stringAt(change.object, "kind") != u"Namespace" && !isProjectClaim(change))
            continue;
        auto applying = client.apply(change.object, {ns, false, true});
        QD_CO_TRY_ASSIGN(stored, co_await applying);
        change = {deploy::Change::Unchanged, change.object, stored->object, stored->object};
    }
    if (!local->files.empty()) {
        auto unmarking = markClaim(client, claim->before, {});
        QD_CO_TRY(co_await unmarking);
        QD_CO_TRY(co_await removeToolPods(client, ns));
        QD_CO_TRY_ASSIGN(spec, co_await placementOf(client, plan.application));
        if (progress)
            progress("Comparing files", 0, 0);
        auto sending = withToolPod(
            client, ns, *spec, claimMounts(),
            std::bind_front(
                synchronize, &*local, &state.manifest, servicesWithHistory(project, plan),
                progress));
        const auto sent = co_await sending;
        if (!sent && sent.error().code == code::conflict)
            co_return fail(code::conflict, sent.error().text() + ' ' + kOneNode);
        if (!sent)
            co_return fail(sent.error().during("Cannot upload the project's files"));
    }
    state.mark = local->digest;
    QD_CO_TRY_ASSIGN(marked, co_await markClaim(client, claim->before, state));
    claim->before = claim->after = marked->object;
    plan.warnings = local->warnings;
    co_return plan;
}

} // namespace qd::project
