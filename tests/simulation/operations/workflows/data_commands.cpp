// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/workflows/data_commands.h"

#include "agent/operations/trash/engine/records.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/engine/replacement_plan.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/yaml.h"
#include "shared/protocol/api/methods/applications.h"
#include "shared/protocol/api/methods/backup.h"
#include "shared/protocol/api/methods/volumes.h"
#include "shared/protocol/deployment/runner.h"
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/disk.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/workflows/deployments.h"
#include "tests/simulation/operations/workflows/drbd_model.h"

namespace qd::opsim {
namespace {

using kube::kinds::VolumePlace;

const QStringList kBlogClaims{"db", "files"};
constexpr const char *kBlogWorkload = R"(
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: blog},
 spec: {strategy: {type: Recreate}, selector: {matchLabels: {app: web}},
        template: {metadata: {labels: {app: web}}, spec: {
          containers: [{name: web, image: "web:1"}],
          volumes: [{name: db, persistentVolumeClaim: {claimName: db}},
                    {name: files, persistentVolumeClaim: {claimName: files}}]}}}}
)";

template <class T>
T anyOf(const QList<T> &choices)
{
    return choices.value(between(0, std::max(int(choices.size()) - 1, 0)));
}

QString anyClaim()
{
    return "blog/" + anyOf(kBlogClaims);
}

template <class Request, class Reply>
Task<Reply> ask(const api::Method<Request, Reply> *method, Request request = {})
{
    QD_CO_TRY_ASSIGN(reply, co_await command(*method, request));
    if constexpr (std::is_void_v<Reply>)
        co_return {};
    else
        co_return api::fromCbor<Reply>(*reply);
}

Task<> send(const char *method, QCborMap request)
{
    QD_CO_TRY(co_await callMethod(method, request));
    co_return {};
}

template <class Request, class Reply>
Task<> send(const api::Method<Request, Reply> &method, const Request &request)
{
    return send(method.name, api::toMap(request));
}

/// Unlike until(), it gives up.
Task<> untilAtMost(int ms, std::function<bool()> condition)
{
    return until([condition, endMs = nowMs() + ms] { return condition() || nowMs() > endMs; });
}

QJsonObject claimManifest(const QString &name, bool isReplicated)
{
    QJsonObject claim = deploy::referenceTo("PersistentVolumeClaim", "blog", name);
    kube::setAt(claim, "spec.accessModes", QJsonArray{"ReadWriteOnce"});
    kube::setAt(claim, "spec.resources.requests.storage", "32Mi");
    if (isReplicated)
        kube::setAt(claim, "spec.storageClassName", kube::kinds::kReplicatedClass);
    return claim;
}

/// Creates what is missing, and updates the workload.
Task<> deployBlog(deploy::Options options, bool isHealthy = true, bool isReplicated = false)
{
    using deploy::Change;
    const kube::ObjectPtr ns = world().objects().find({kube::Kind::Namespace, {}, "blog"});
    QD_CO_TRY(require(!ns || !ns->deleting, "The namespace is being deleted"));
    if (!ns)
        QD_CO_TRY(co_await createObjects(kBlogAccess));
    deploy::Plan plan{{"blog", "blog", "manifests"}};
    while (hasRevision(plan.baseRevision + 1))
        ++plan.baseRevision;
    for (const QString &name : kBlogClaims) {
        const QJsonObject before = inBlog(kube::kinds::kClaim, name);
        const QJsonObject claim = claimManifest(name, isReplicated);
        plan.changes.append(
            {before.isEmpty() ? Change::Create : Change::Unchanged, claim, before, before});
    }
    QJsonObject web = kube::parseYamlDocuments(kBlogWorkload)->first();
    kube::setAt(web, "spec.template.spec.hostname", "v" + QString::number(plan.baseRevision));
    if (g_hasOwnerAnnotation)
        kube::setEntry(web, "metadata.annotations", deploy::kOwnerAnnotation, "blog/blog");
    if (!isHealthy)
        kube::setAt(web, "spec.template.spec.nodeSelector.disk", "none");
    const QJsonObject before = inBlog(kube::Kind::Deployment, "web");
    plan.changes.append({before.isEmpty() ? Change::Create : Change::Update, web, before, web});
    for (const Change &change : std::as_const(plan.changes))
        plan.application.objects += change.object;
    const QCborMap order = QCborMap::fromJsonObject(deploy::Order{plan, options}.encode());
    QD_CO_TRY(co_await callMethod("deploy", order));
    // The next command may overlap with it.
    for (int seconds = oneIn(4) ? between(0, 10) : 40; seconds > 0; seconds -= 2) {
        co_await sleepFor(std::chrono::seconds(2));
        QD_CO_TRY_ASSIGN(reply, co_await callMethod("deploy", QCborMap()));
        if (!api::fromCbor<deploy::Deployment>(*reply)->isRunning())
            break;
    }
    co_return {};
}

Task<QString> anyBackup()
{
    QD_CO_TRY_ASSIGN(backups, co_await ask(&api::kBackupList));
    co_return anyOf(backups->items).id;
}

Task<> deployAgain(Tokens *)
{
    return deployBlog({.rollsBack = false, .timeoutSeconds = 20}, true, oneIn(3));
}

Task<> updateWithBackup(Tokens *)
{
    return deployBlog({.rollsBack = false, .backsUp = true, .timeoutSeconds = 20});
}

/// An update that fails and restores its data, or a return to a revision and its backup.
Task<> rollBackWithData(Tokens *)
{
    const deploy::Options automatic{.backsUp = true, .restoresData = true, .timeoutSeconds = 5};
    if (oneIn(2))
        co_return co_await deployBlog(automatic, false);
    QD_CO_TRY_ASSIGN(backup, co_await anyBackup());
    const deploy::Options manual{.rollsBack = false, .restoreFrom = *backup, .timeoutSeconds = 20};
    co_return co_await deployBlog(manual);
}

/// Also expires old backups.
Task<> backUpBlog(Tokens *)
{
    return oneIn(2) ? send(api::kBackupCreate, {}) : send(api::kAppBackup, {"blog", kBlogClaims});
}

Task<> restoreBlog(Tokens *)
{
    QD_CO_TRY_ASSIGN(backup, co_await anyBackup());
    const api::AppVolumes request{"blog", kBlogClaims, *backup};
    co_return co_await send(api::kAppRestore, request);
}

Task<> restoreOneVolume(Tokens *)
{
    return send(api::kBackupRestore, {.name = anyClaim(), .replace = true});
}

Task<> restoreWholeNamespace(Tokens *)
{
    return send(api::kBackupRestoreNamespace, {.name = "blog"});
}

Task<> moveBlog(Tokens *)
{
    return send(api::kVolumeMove, {anyClaim(), world().machines[between(0, kNodes - 1)].name});
}

Task<> replicateBlog(Tokens *)
{
    const bool undoes = oneIn(3);
    for (const QString &name : kBlogClaims) {
        const api::VolumeReplicate request{.name = "blog/" + name, .undo = undoes};
        QD_CO_TRY(co_await send(api::kVolumeReplicate, request));
    }
    co_return {};
}

Task<> resizeBlog(Tokens *)
{
    return send(api::kVolumeReplicate, {anyClaim(), anyOf(QStringList{"32Mi", "64Mi", "128Mi"})});
}

/// The namespace, the application with its volumes, or only its workload.
Task<> removeBlog(Tokens *)
{
    const int extent = between(0, 3);
    QList<kube::Key> keys{{kube::Kind::Deployment, "blog", "web"}};
    if (extent == 0)
        keys = {{kube::Kind::Namespace, {}, "blog"}};
    for (const QString &name : extent > 1 ? kBlogClaims : QStringList())
        keys.append({kube::kinds::kClaim, "blog", name});
    for (const kube::Key &key : std::as_const(keys))
        QD_CO_TRY(co_await deleteObject(key));
    co_return {};
}

/// Any entry of the trash, or all that one restore has displaced.
Task<> undeleteAny(Tokens *)
{
    QD_CO_TRY_ASSIGN(entries, co_await ask(&api::kTrashList));
    const TrashEntry entry = anyOf(entries->items);
    const bool isPart = entry.message.contains(u"by the restore ");
    const api::TrashRestore request{
        isPart && !oneIn(3) ? entry.message.section(u' ', -1) : entry.id, !oneIn(4)};
    co_return co_await send(api::kTrashRestore, request);
}

Task<> pruneAny(Tokens *)
{
    QList<ListedCopy> fenced = listedCopies();
    fenced.removeIf([](const ListedCopy &copy) { return copy.place != ListedCopy::Fenced; });
    return send(api::kVolumePrune, {fenced.isEmpty() ? anyClaim() : anyOf(fenced).name});
}

/// The only command that may destroy tokens.
Task<> eraseAny(Tokens *tokens)
{
    QD_CO_TRY_ASSIGN(entries, co_await ask(&api::kTrashList));
    const api::TrashEmpty request{anyOf(entries->items).id};
    for (const ListedCopy &copy : listedCopies()) {
        if (copy.place == ListedCopy::Trash && copy.name == request.name) {
            tokens->erase(copy.directory);
            co_return co_await send(api::kTrashEmpty, request);
        }
    }
    co_return {};
}

/// The peer falls behind, the primary loses power, and the user does not wait for it.
Task<> acceptLossOfBlog(Tokens *tokens)
{
    QD_CO_TRY_ASSIGN(volume, volumes::findVolume(world().objects(), "blog/db"));
    QD_CO_TRY(require(kube::kinds::isReplicated(**volume), "It is not replicated"));
    const QString node = kube::kinds::managingNodeOf(**volume);
    cutReplication(15'000);
    co_await sleepFor(std::chrono::seconds(3));
    auto written = untilAtMost(
        10'000, [tokens, count = tokens->count()] { return tokens->count() > count + 2; });
    QD_CO_TRY(co_await written);
    world().inject(
        Fault::PowerCut, std::ranges::find(world().machines, node, &Machine::name)->index, 35'000);
    auto noticed =
        untilAtMost(30'000, [node] { return !volumes::reachableNode(world().objects(), node); });
    QD_CO_TRY(co_await noticed);
    for (const QString &name : kBlogClaims) {
        const api::Name request{"blog/" + name};
        QD_CO_TRY(co_await send(api::kVolumeAcceptLoss, request));
    }
    co_return {};
}

/// As our own work does when it needs room.
Task<> displaceRedundantCopies(Tokens *)
{
    for (const Machine &machine : world().machines) {
        after(0, machine.agent->process, [agent = machine.agent] {
            agent->trash.purgeMovedCopies("the test needs room").spawn(agent, ignore);
        });
    }
    co_return {};
}

/// A disk has just enough free space for its trash, so our own work must be refused there.
Task<> squeezeDisk(Tokens *)
{
    const int node = between(0, kNodes - 1);
    const int ms = between(5'000, 30'000);
    setFreeSpace(node, qint64(2560 + 16) << 20);
    world().calmAtMs = std::max(world().calmAtMs, nowMs() + ms);
    after(ms, outside(), [node] { setFreeSpace(node, kDiskBytes); });
    co_return {};
}

template <class Record>
QList<Record> recordsBelow(const QString &root, const api::RecordFormat &format)
{
    QList<Record> records;
    const auto listing = world().log.truth.getLocal({root});
    for (const store::Node &node : listing.value_or(store::Event()).node.children)
        records += *format.decode<Record>(node.value);
    return records;
}

/// The entry that has a directory.
Task<QString> entryWith(QString id)
{
    QD_CO_TRY_ASSIGN(entries, co_await ask(&api::kTrashList));
    for (const TrashEntry &entry : entries->items) {
        if (!entry.directories.filter(id).isEmpty())
            co_return entry.id;
    }
    co_return fail(code::notFound, "The trash does not list " + id);
}

Task<> stepTowards(ListedCopy copy, QString claim)
{
    const api::Name volume{copy.name};
    if (copy.place != ListedCopy::Trash) // a deleted volume waits for that too
        co_return co_await send(api::kVolumePrune, volume);
    QD_CO_TRY_ASSIGN(id, co_await entryWith(copy.name));
    const api::TrashRestore request{.name = *id, .replace = true, .partial = true};
    const auto restored = co_await send(api::kTrashRestore, request);
    const QString error = restored ? QString() : restored.error().message;
    if (error.startsWith(u"A new claim ") && error.contains(u"delete it")) {
        const kube::Key blocking = trash::claimNamed(error.section(u' ', 3, 3));
        QD_CO_TRY(co_await deleteObject(blocking));
    } else if (error.contains(u"run qdctl volume prune ")) {
        const api::Name named{error.section(u' ', -1)};
        QD_CO_TRY(co_await send(api::kVolumePrune, named));
    } else if (error.contains(u"a pod still uses it")) {
        const api::TrashRestore keep{claim};
        QD_CO_TRY(co_await send(api::kTrashRestore, keep));
    }
    co_return restored;
}

} // namespace

const QList<DataCommand> &dataCommands()
{
    static const QList<DataCommand> all{
        {"deploy", 2, deployAgain},
        {"update", 1, updateWithBackup},
        {"rollback", 2, rollBackWithData},
        {"backup", 2, backUpBlog},
        {"restore", 5, restoreBlog},
        {"restore-volume", 1, restoreOneVolume},
        {"restore-namespace", 1, restoreWholeNamespace},
        {"move", 4, moveBlog},
        {"replicate", 2, replicateBlog},
        {"resize", 1, resizeBlog},
        {"remove", 2, removeBlog},
        {"undelete", 4, undeleteAny},
        {"prune", 2, pruneAny},
        {"erase", 1, eraseAny},
        {"accept-loss", 2, acceptLossOfBlog},
        {"squeeze", 2, squeezeDisk},
        {"displace", 2, displaceRedundantCopies}};
    return all;
}

Task<> updateBlog()
{
    return updateWithBackup(nullptr);
}

Task<> installBlog(bool isReplicated)
{
    const api::BackupTarget target{kBlogBackups, "a long password", "id", "secret"};
    const api::BackupPolicyChange policy{
        .keepLast = 2, .keepDaily = 0, .keepWeekly = 0, .keepMonthly = 0};
    const deploy::Options options;
    QD_CO_TRY(co_await deployBlog(options, true, isReplicated));
    auto running = until([] { return !containers().isEmpty(); });
    QD_CO_TRY(co_await running);
    QD_CO_TRY(co_await insist(api::kBackupSetTarget, target));
    QD_CO_TRY(co_await insist(api::kBackupSchedule, policy));
    QD_CO_TRY(co_await insist(api::kBackupCreate));
    co_return {};
}

Task<> bringBack(Tokens *tokens, int token)
{
    const QString claim = tokens->claimOf(token);
    QString lastError;
    for (int attempts = 0; attempts < 12; attempts += world().isCalm()) {
        const std::optional<ListedCopy> copy = Tokens::find(token);
        const auto volume = volumes::findVolume(world().objects(), claim);
        if (copy && copy->place == ListedCopy::Current && volume &&
            (*volume)->key.name == copy->name)
            co_return {};
        const auto done = copy ? co_await stepTowards(*copy, claim) : Result<void>();
        lastError = done ? lastError : done.error().text();
        if (!done || !copy)
            co_await sleepFor(std::chrono::seconds(5));
        else
            co_await sleepFor(std::chrono::seconds(1));
    }
    violated(QStringLiteral("no command brings the token %1 back: ").arg(token) + lastError);
}

QString pendingDataWork()
{
    for (const auto &[key, volume] : world().objects().all(kube::kinds::kVolume)) {
        const auto place = VolumePlace::of(volume->json);
        const auto isUnsettled = [](const kube::kinds::OldCopy &old) {
            return old.fate != kube::kinds::OldCopy::Fate::Fenced;
        };
        if ((place.move && !place.isBlocked) || place.isHeld() || volumes::hasStalePods(*volume) ||
            std::ranges::any_of(place.old, isUnsettled))
            return key.name + " is " +
                   kube::stringAt(volume->json, "spec.csi.volumeAttributes.moves");
    }
    for (const auto &each : recordsBelow<volumes::Replacement>(
             volumes::kReplacementRoot, volumes::kReplacementFormat)) {
        if (each.isRunning())
            return "the replacement of " + each.subject + " is in stage " +
                   QString::number(each.stage);
    }
    for (const auto &each : recordsBelow<trash::Restore>(trash::kRestoreRoot, trash::kFormat)) {
        if (each.isRunning() && each.hasBegun)
            return "the restore of " + each.name + " from the trash: " + each.message;
    }
    return {};
}

} // namespace qd::opsim
