// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/deployments/databases.h"

#include "agent/cluster/control/peers.h"
#include "agent/kube/kinds/replication.h"
#include "agent/kube/kinds/storage.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "agent/operations/deployments/load_pod.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/replacements.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/deployment/claims.h"

namespace qd::deployments {
namespace {

using databases::Verdict;

constexpr int kSurveyDeadlineMs = 120'000;
constexpr int kVolumeWorkDeadlineMs = 1'800'000;
constexpr qint64 kUpgradeSwitchMs = 3'600'000; ///< a replicated volume is copied once more

/// Whether an automatic update gives it another image.
bool mustKeepMajor(const deploy::DatabaseNeed &need)
{
    const auto pinOf = [](const QJsonObject &workload, const kube::StringMap &pins) {
        const QString image = kube::stringAt(applications::mainContainerOf(workload), "image");
        return pins.value(deploy::imageKey(workload, image));
    };
    const QString pin = pinOf(need.change.object, need.images);
    return need.options.keepsMajor && !need.options.onlyPrepares &&
           (pin.isEmpty() || pin != pinOf(need.change.before, need.oldImages));
}

/// For a workload whose version no later attempt could read either.
Result<deploy::DatabaseUpgrade> withoutVersion(const deploy::DatabaseNeed &need)
{
    if (!mustKeepMajor(need) || !databases::mayChangeMajor(need.change))
        return deploy::DatabaseUpgrade();
    return fail(
        deploy::kOtherMajor, "Its major version cannot be checked, so an automatic update keeps "
                             "its image. Name the version in the tag, or update it yourself");
}

bool isSameDirectory(const api::DataDirectory &one, const api::DataDirectory &other)
{
    return one.claim == other.claim && one.nodePath == other.nodePath && one.path == other.path;
}

/// One changed workload, and the node that has its data.
struct DatabaseSurvey {
    operations::Context context;
    deploy::Application app;
    deploy::DatabaseNeed need;
    QStringList restoredDirectories;
    QString machineId = {};
    QString ownClaim = {};

    const kube::State &state() const { return context.kubernetes.state(); }

    template <class Request, class Reply>
    Task<Reply>
    call(const api::Method<Request, Reply> &method, const Request &request, int ms) const
    {
        const control::NodeLookup nodes(context.agent);
        return control::callPeer(nodes, machineId, method, request, ms);
    }

    /// Empty if the workload has no volume on a node. One with a node's path has its own claim.
    QString findNode()
    {
        const QJsonObject &workload = need.change.object;
        const QString ownPrefix = kube::composepod::ownClaimPrefix(deploy::podOf(workload));
        QString node;
        for (const kube::ObjectPtr &claim : state().inNamespace(kube::kinds::kClaim, app.ns)) {
            const kube::ObjectPtr volume = kube::kinds::boundVolumeOf(state(), *claim);
            if (!volume || !deploy::usesClaim(workload, claim->key.name))
                continue;
            if (node.isEmpty())
                node = kube::kinds::managingNodeOf(*volume);
            if (ownClaim.isEmpty() && claim->key.name.startsWith(ownPrefix))
                ownClaim = claim->key.name;
        }
        return node;
    }

    /// Its server has no version if it is none.
    Task<UpgradeSide> readSide(QJsonObject workload, kube::StringMap pins) const
    {
        const QString image = kube::stringAt(applications::mainContainerOf(workload), "image");
        UpgradeSide side{workload, {image, pins.value(deploy::imageKey(workload, image))}};
        if (side.image.pin.isEmpty())
            co_return side;
        QD_CO_TRY_ASSIGN(
            traits, co_await call(api::kNodeDatabaseImage, side.image, kSurveyDeadlineMs));
        QList<QJsonObject> sources = app.objects;
        if (workload == need.change.before || sources.isEmpty()) {
            sources.clear();
            for (const kube::Kind kind : {kube::Kind::Secret, kube::Kind::ConfigMap}) {
                for (const kube::ObjectPtr &each : state().inNamespace(kind, app.ns))
                    sources += each->json;
            }
        }
        side.traits = *traits;
        side.server = databases::serverOf(workload, sources, *traits).value_or(side.server);
        side.data = databases::dataDirectoryOf(workload, side.server, ownClaim).value_or(side.data);
        co_return side;
    }

    bool isRestored(const api::DataDirectory &data) const
    {
        return need.restored.contains(data.claim) &&
               (restoredDirectories.isEmpty() ||
                std::ranges::any_of(restoredDirectories, std::bind_front(isPathWithin, data.path)));
    }

    /// What the new server's own directory holds. If that is nothing, the data of another version
    /// nearby counts, because the server would start empty beside it, or not at all.
    Task<std::pair<api::DataDirectory, databases::Version>>
    findData(UpgradeSide from, UpgradeSide to) const
    {
        api::DataDirectories request{{to.data}};
        const QString earlier = from.data.claim + from.data.nodePath + u'/' + from.data.path;
        const bool isStillMounted = std::ranges::any_of(
            deploy::writtenDataOf(to.workload), std::bind_front(isPathWithin, earlier));
        if (need.options.upgradesDatabase || (to.server.mayHaveMoved && isStillMounted))
            request.items += from.data;
        request.items += databases::otherDirectoriesOf(to.workload, to.server, ownClaim);
        for (api::DataDirectory &each : request.items) {
            const auto volume = volumes::findVolume(state(), app.ns + u'/' + each.claim);
            if (volume &&
                kube::kinds::VolumePlace::of((*volume)->json).current.machineId == machineId)
                each.volume = (*volume)->key.name;
        }
        QD_CO_TRY_ASSIGN(
            found, co_await call(api::kNodeDatabaseVersions, request, kSurveyDeadlineMs));
        for (qsizetype at = 0; at < request.items.size(); ++at) {
            const databases::Version version = found->items.value(at);
            if (isRestored(request.items[at]))
                break;
            if (!version.engine.isEmpty() && (at == 0 || version != to.server.version))
                co_return std::pair(request.items[at], version);
        }
        co_return std::pair<api::DataDirectory, databases::Version>();
    }

    /// Empty if there is none.
    QString obstacleToUpgrade(
        const UpgradeSide &from, const UpgradeSide &to, const databases::Version &data) const
    {
        const kube::ObjectPtr claim = state().find({kube::kinds::kClaim, app.ns, from.data.claim});
        if (!claim)
            return "A path on a node has no timeline to go back in; use qdctl app dump and load";
        if (from.server.version != data)
            return "The upgrade needs the image that has written the data; deploy " + data.text() +
                   " first";
        if (to.data.claim != from.data.claim)
            return "The new image keeps its data in " + to.server.directory +
                   ", which is not in the volume " + from.data.claim +
                   ". Mount that at /var/lib/postgresql, or set PGDATA to " + from.server.directory;
        if (!kube::annotationOf(claim->json, kube::sharing::kWith).isEmpty())
            return "Other projects write to the volume " + from.data.claim +
                   "; use qdctl app dump and load";
        if (!deploy::isScalable(from.workload) || applications::replicasOf(from.workload) > 1)
            return "Only a Deployment or StatefulSet with one replica can be upgraded";
        return {};
    }

    /// Whether going back could not keep the volume's other files.
    bool isReplicatedWithOtherFiles(const kube::Object &volume, const QStringList &paths) const
    {
        const QString claim = kube::kinds::claimKeyOf(volume).name;
        return kube::kinds::isReplicated(volume) &&
               !deploy::upgradedDirectories(app.objects, claim, paths).isEmpty();
    }

    Task<> checkRoom(const kube::Object &volume) const
    {
        const api::UpgradedVolume request{volume.key.name};
        return call(api::kNodeDatabaseRoom, request, kVolumeWorkDeadlineMs);
    }

    deploy::DatabaseUpgrade
    workOf(const QString &subject, const QString &claim, QJsonObject pod) const
    {
        kube::setAt(pod, "metadata.namespace", app.ns);
        // So that it does not outlast a removal meanwhile.
        if (const kube::ObjectPtr owner = state().find(kube::keyOf(
                kube::Kind::Secret, deploy::encodeRevision({app.ns, app.name}, need.revision)))) {
            const QJsonObject reference{
                {"apiVersion", "v1"},
                {"kind", "Secret"},
                {"name", owner->key.name},
                {"uid", owner->uid}};
            kube::setAt(pod, "metadata.ownerReferences", QJsonArray() << reference);
        }
        return {
            subject, claim, kube::stringAt(pod, "metadata.name"),
            QString::fromUtf8(kube::toCompactJson(pod))};
    }

    Task<deploy::DatabaseUpgrade> planUpgrade(UpgradeSide from, UpgradeSide to) const
    {
        QD_CO_TRY_ASSIGN(volume, volumes::findVolume(state(), app.ns + u'/' + from.data.claim));
        if (isReplicatedWithOtherFiles(**volume, {from.data.path, to.data.path}))
            co_return fail(
                deploy::kOtherMajor, "Going back could not keep the other files of a replicated "
                                     "volume. For the upgrade, "
                                     "run qdctl volume replicate --undo " +
                                         app.ns + u'/' + from.data.claim);
        if (const auto room = co_await checkRoom(**volume); !room)
            co_return fail(deploy::withoutRetry(
                room.error().during("The upgrade needs twice the size of " + from.data.claim)));

        const QString service = applications::serviceNameOf(to.workload);
        const QString name = service.left(40) + "-upgrade-" + need.deploymentId.left(8);
        co_return workOf(
            service + " from " + from.server.version.text() + " to " + to.server.version.major,
            from.data.claim, upgradePodOf(name, from, to));
    }

    Task<deploy::DatabaseUpgrade> planLoad(UpgradeSide side) const
    {
        const QString name = side.data.claim;
        const kube::ObjectPtr claim = state().find({kube::kinds::kClaim, app.ns, name});
        if (!claim)
            co_return fail(deploy::kNoCopy, "its data is not in a volume");
        if (!kube::composepod::borrowedClaimsOf(deploy::podOf(side.workload)).isEmpty())
            co_return fail(deploy::kNoCopy, "its data may be in another service's volumes");
        if (!kube::annotationOf(claim->json, kube::sharing::kWith).isEmpty())
            co_return fail(deploy::kNoCopy, "other projects write to the volume " + name);
        if (!deploy::isScalable(side.workload) || applications::replicasOf(side.workload) > 1)
            co_return fail(deploy::kNoCopy, "it does not have exactly one replica");

        QD_CO_TRY_ASSIGN(volume, volumes::findVolume(state(), app.ns + u'/' + name));
        if (isReplicatedWithOtherFiles(**volume, {side.data.path}))
            co_return fail(deploy::kNoCopy, "the replicated volume " + name + " has other files");
        const auto room = co_await checkRoom(**volume);
        if (!room && room.error().code == code::noSpace)
            co_return fail(
                deploy::kNoCopy,
                "a copy needs twice the size of " + name + ": " + room.error().text());
        QD_CO_TRY(room);

        const QString service = applications::serviceNameOf(side.workload);
        co_return workOf(
            service, name, loadPodOf(deploy::loadPodNameOf(service, need.deploymentId), side));
    }

    Task<deploy::DatabaseUpgrade> decide(UpgradeSide to) const
    {
        auto from = co_await readSide(need.change.before, need.oldImages);
        if (!from && from.error().code == code::notFound) // the node no longer has the old image
            from = UpgradeSide();
        QD_CO_TRY(from);
        const QString image = to.image.image + " is " + to.server.version.text();
        QD_CO_TRY_ASSIGN(found, co_await findData(*from, to));
        const auto &[directory, data] = *found;
        const databases::Version &old = from->server.version;
        const databases::Version &running = old.engine.isEmpty() ? data : old;
        if (running.major.isEmpty())
            QD_CO_TRY(withoutVersion(need));
        if (mustKeepMajor(need) && !running.major.isEmpty() && running != to.server.version)
            co_return fail(
                deploy::kOtherMajor,
                image + " now, and an automatic update never leaves " + running.text());

        // Refusing what is deployed already would protect nothing, and prevent every other change.
        const bool isAsBefore = old == to.server.version && isSameDirectory(from->data, to.data) &&
                                isSameDirectory(directory, to.data);
        const Verdict verdict = databases::judge(to.server, data);
        if (verdict == Verdict::MayOpen || (isAsBefore && !need.options.upgradesDatabase))
            co_return deploy::DatabaseUpgrade();
        const QString refusal = image + ", which cannot open the data of " + data.text() + " in " +
                                directory.claim + directory.nodePath + ". ";
        if (verdict == Verdict::CannotOpen)
            co_return fail(
                deploy::kOtherMajor, refusal + "To go back together with the data, see " +
                                         "qdctl app timeline " + app.ns + u'/' + app.name);
        const bool deploys = !app.objects.isEmpty() && !need.options.onlyPrepares;
        if (!need.options.upgradesDatabase)
            co_return fail(
                deploy::kOtherMajor, refusal + "To upgrade the data, " +
                                         (deploys ? "add --upgrade" : "deploy it with --upgrade"));

        from->data = directory;
        if (const QString obstacle = obstacleToUpgrade(*from, to, data); !obstacle.isEmpty())
            co_return fail(deploy::kOtherMajor, obstacle);
        co_return co_await planUpgrade(*from, to);
    }
};

} // namespace

Task<deploy::DatabaseUpgrade> surveyDatabase(
    operations::Context context, deploy::Application app, deploy::DatabaseNeed need,
    QStringList restoredDirectories)
{
    DatabaseSurvey survey{context, app, need, restoredDirectories};
    const QString nodeName = survey.findNode();
    if (nodeName.isEmpty() || !context.images)
        co_return withoutVersion(need);
    Result<UpgradeSide> to = fail(code::nodeUnreachable, nodeName + " is down");
    if (const kube::ObjectPtr node = volumes::reachableNode(survey.state(), nodeName)) {
        survey.machineId = kube::scheduling::machineIdOf(node->json);
        to = co_await survey.readSide(need.change.object, need.images);
    }
    if (to && !to->server.version.engine.isEmpty())
        co_return co_await (need.options.loadsDump ? survey.planLoad(*to) : survey.decide(*to));
    co_return to ? withoutVersion(need) : withoutSurvey(need, to.error());
}

Result<deploy::DatabaseUpgrade> withoutSurvey(const deploy::DatabaseNeed &need, const Error &cause)
{
    if ((!databases::looksLikeDatabase(need.change.object) && !need.options.loadsDump) ||
        (need.options.keepsMajor && !mustKeepMajor(need)))
        return deploy::DatabaseUpgrade();
    return fail(cause);
}

Task<> replaceWithUpgraded(
    operations::Context context, QString ns, deploy::DatabaseUpgrade upgrade, QString restoreId,
    QString orderKey)
{
    const kube::State &state = context.kubernetes.state();
    auto record = volumes::findReplacement(context, restoreId);
    if (!record && record.error().code == code::keyNotFound) {
        QD_CO_TRY_ASSIGN(volume, volumes::findVolume(state, ns + u'/' + upgrade.claim));
        kube::kinds::VolumeCopy copy = kube::kinds::VolumePlace::of((*volume)->json).current;
        copy.id =
            sha256Hex(restoreId.toLatin1()).left(restoreId.size()); // the same in each attempt
        record = volumes::Replacement{
            .subject = ns, .parts = {volumes::partFor(**volume, copy)}, .guardKey = orderKey};
        QD_CO_TRY(co_await volumes::storeReplacement(context, restoreId, *record));
    }
    QD_CO_TRY(record);

    if (record->stage == volumes::Replacement::Preparing) {
        const volumes::ReplacedVolume part = record->parts.value(0);
        const QString claim = ns + u'/' + upgrade.podName + u'-' + kScratchVolume;
        QD_CO_TRY_ASSIGN(scratch, volumes::findVolume(state, claim));
        const api::UpgradedVolume request{part.name, (*scratch)->key.name, part.copyId};
        auto installing = control::callPeer(
            control::NodeLookup(context.agent), part.machineId, api::kNodeDatabaseInstall, request,
            kVolumeWorkDeadlineMs);
        const auto installed = co_await installing;
        if (!installed &&
            QList{
                code::unreachable, code::nodeUnreachable, code::unknownOutcome, code::noLeader,
                code::cancelled}
                .contains(installed.error().code))
            co_return installed; // the step is repeated
        QD_CO_TRY(co_await volumes::endPreparation(context, restoreId, installed));
    }
    const auto switched = co_await volumes::awaitReplacement(context, restoreId, kUpgradeSwitchMs);
    if (!switched && switched.error().code != code::badInput) // it continues
        co_return fail(Error(switched.error()).as(code::unreachable));
    co_return switched;
}

} // namespace qd::deployments
