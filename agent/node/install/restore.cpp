// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/install/restore.h"

#include "agent/cluster/config/outside_addresses.h"
#include "agent/cluster/membership/recovery.h"
#include "agent/fleet/engine/documents.h"
#include "agent/network/mesh/device.h"
#include "agent/network/mesh/setup.h"
#include "agent/network/overlay/driver/used_ranges.h"
#include "agent/network/overlay/engine/network_config.h"
#include "agent/node/install/checks.h"
#include "agent/node/install/former_node.h"
#include "agent/node/install/new_host.h"
#include "agent/node/reconnect/former_voters.h"
#include "agent/node/setup/setup.h"
#include "agent/node/setup/worker_setup.h"
#include "agent/operations/backup/cluster_files.h"
#include "agent/operations/backup/engine/policy.h"
#include "agent/operations/backup/greeting.h"
#include "agent/store/wal/posix_disk.h"
#include "agent/store/wal/snapshotter.h"
#include "agent/store/wal/wal.h"
#include "shared/base/build_version.h"
#include "shared/base/invalid.h"
#include "shared/base/random.h"
#include "shared/base/string_utils.h"
#include "shared/net/security/pki_folder.h"
#include "shared/options/gnu_parser.h"
#include "shared/os/files.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/backup_target.h"

#include <QDir>
#include <QTemporaryDir>
#include <cstdio>

namespace qd::install {
namespace {

void printRestoreWarning(const QString &text)
{
    fprintf(stderr, "warning: %s\n", qPrintable(text));
}

class InlineSyncs final : public wal::SyncRunner {
public:
    void run(std::function<Result<void>()> work, std::function<void(Result<void>)> done) override
    {
        done(work());
    }
};

/// The snapshot has an index above 0, so that a voter that joins is sent it. The former voters
/// count as removed, which revokes their certificates.
Result<void> createLog(
    const QString &directory, const node::NodeIdentity &identity,
    const backup::RebuiltStore &rebuilt)
{
    wal::Snapshot snapshot{{1, 1, {}}, rebuilt.snapshotState};
    snapshot.meta.membership.voters = {identity.self.id};
    snapshot.meta.membership.contexts = {{identity.self.id, node::contextOf(identity.self)}};
    snapshot.meta.membership.removed.assign(
        rebuilt.formerVoters.begin(), rebuilt.formerVoters.end());
    InlineSyncs syncs;
    QD_TRY_ASSIGN(disk, wal::PosixDisk::open(directory));
    QD_TRY(wal::Snapshotter(**disk).save(snapshot));
    QD_TRY_ASSIGN(log, wal::Wal::create(**disk, syncs, {identity.cluster, identity.self.id}));
    Result<void> outcome = fail(code::noSpace, "no space for the log in " + directory);
    wal::Wal::Batch batch;
    batch.marker = {1, 1};
    batch.hard = raft::HardState{1, raft::kNobody, 1};
    (*log)->append(batch, [&outcome](const Result<void> &done) { outcome = done; });
    return outcome;
}

/// Their names are digests, so one that is already there is the same.
Result<void> placeStoredFiles(
    const QDir &download, const QDir &state, const backup::Inventory &inventory, bool isComplete)
{
    for (const backup::StoredFile &file : inventory.files) {
        const QString from =
            download.exists(file.path) ? file.path : backup::kStage + u'/' + file.path;
        if (state.exists(file.path) || (!isComplete && !download.exists(from)))
            continue;
        const QString parent = QFileInfo(state.filePath(file.path)).path();
        QD_TRY(makeDirectory(parent));
        QD_TRY(renamePath(download.filePath(from), state.filePath(file.path)));
        QD_TRY(syncPath(parent));
    }
    return {};
}

Result<void>
placeKeys(const QDir &stage, const node::NodePaths &paths, const node::MemberInfo &self)
{
    const security::PkiFolder pki(stage.filePath("pki"));
    QD_TRY_ASSIGN(authority, pki.authority());
    QD_TRY_ASSIGN(key, security::makeKey());
    QD_TRY_ASSIGN(certificate, authority->issueForKey(*key, node::certificateSubject(self)));
    QD_TRY(pki.saveNode(*certificate, *key));
    if (stage.exists("encryption"))
        QD_TRY(renamePath(stage.filePath("encryption"), paths.state + "/encryption"));
    return renamePath(pki.path(), paths.pki());
}

/// The identity comes last: it makes the directory a node.
Result<void> createRestoredNode(
    const node::Config &config, const backup::RestoreOptions &options,
    const backup::Manifest &manifest, const QDir &download, const backup::Survivors &survivors,
    quint64 cluster)
{
    const node::NodePaths &paths = config.paths;
    const QDir stage(download.filePath(backup::kStage));
    QD_TRY_ASSIGN(v2, readFileBytes(stage.filePath("store.v2"), backup::kMaxKeyspaceBytes));
    QD_TRY_ASSIGN(v3, readFileBytes(stage.filePath("store.v3"), backup::kMaxKeyspaceBytes));
    QD_TRY_ASSIGN(inventory, backup::takeInventory({*v2, *v3}));
    // A rehearsal must not expire the backups of the original.
    const QString series = options.holds ? randomHex(8) : manifest.series;
    QD_TRY_ASSIGN(rebuilt, backup::rebuildStore({*v2, *v3}, manifest, options, series, survivors));
    QD_TRY_ASSIGN(self, node::thisMachine(config));
    SystemRandom random;
    node::NodeIdentity identity{
        .cluster = cluster,
        .clusterName = manifest.clusterName,
        .self = *self,
        .founder = true,
        .started = true};
    identity.self.id = random.next() | 1;

    QD_TRY(placeStoredFiles(download, paths.state, *inventory, manifest.missing.isEmpty()));
    QD_TRY(placeKeys(stage, paths, identity.self));
    QD_TRY(createLog(paths.wal(), identity, *rebuilt));
    QD_TRY(replaceFile(
        paths.state + backup::kRestoredTargetFile, backup::encode(options.target), 0600));
    QD_TRY(replaceFile(unstartedRestoreFile(paths), manifest.id.toLatin1()));
    if (options.holds)
        QD_TRY(replaceFile(paths.restored(), {}));
    for (const QString &warning : rebuilt->warnings)
        printRestoreWarning(warning);
    return node::saveIdentity(paths, identity);
}

/// Best effort. None of these existed before the restore.
void discardPartialNode(const node::NodePaths &paths)
{
    for (const QFileInfo &file : QDir(paths.wal()).entryInfoList(QDir::Files))
        QFile::remove(file.filePath());
    for (const QString &file :
         {paths.restored(), paths.state + backup::kRestoredTargetFile, unstartedRestoreFile(paths)})
        QFile::remove(file);
    QDir(paths.pki()).removeRecursively();
    QDir(paths.state + "/encryption").removeRecursively();
}

Result<void> checkRestoreSettings(const node::Config &config)
{
    QD_TRY(node::thisMachine(config));
    QD_TRY(require(
        config.externalEtcd.isEmpty(),
        "a restored cluster uses the embedded store; omit the --etcd-* settings, and run `qdctl "
        "store migrate` afterwards"));
    return require(
        config.podNetwork.isEmpty() && config.serviceNetwork.isEmpty(),
        "a restored cluster keeps its ranges; omit --pod-network and --service-network");
}

Result<void> claimBlankState(const node::NodePaths &paths)
{
    if (QFile::exists(paths.identity()))
        return fail(code::conflict, paths.state + " already contains a node: " + kVoterAdvice);
    QD_TRY(node::claimStateFolder(paths));
    for (const QString &path : {paths.pki(), paths.state + "/encryption", paths.externalEtcd()}) {
        if (QFile::exists(path))
            return fail(code::conflict, path + " is left from another node; move it away first");
    }
    return {};
}

/// The checks that need the backup. A range cannot be changed, so a conflict is only a warning.
Result<void> checkAgainstBackup(const node::Config &config, const QDir &stage)
{
    QD_TRY_ASSIGN(v2, readFileBytes(stage.filePath("store.v2"), backup::kMaxKeyspaceBytes));
    QD_TRY_ASSIGN(presences, backup::savedValues(*v2, fleet::Keys().prefix() + "/machines"));
    if (qEnvironmentVariableIntValue("QD_ALLOW_OLDER") == 0)
        QD_TRY(checkRestoringVersion(runningVersion(), *presences));
    if (!config.containers)
        return {};

    QD_TRY_ASSIGN(pods, backup::savedValues(*v2, "/coreos.com/network/config"));
    QD_TRY_ASSIGN(services, backup::savedValues(*v2, network::kServiceRangeKey));
    QD_TRY_ASSIGN(used, network::readUsedRanges());
    QList<network::Subnet> ranges{network::parseSubnet(QString::fromLatin1(services->value(0)))
                                      .value_or(network::kDefaultServiceRange)};
    if (const auto overlay = network::parseNetworkConfig(pods->value(0)))
        ranges << overlay->network;
    for (const network::Subnet &range : std::as_const(ranges)) {
        if (const QString use = network::findConflict(range, *used); !use.isEmpty())
            printRestoreWarning("the cluster's range " + range.text() + " overlaps " + use);
    }
    return {};
}

/// A restored cluster keeps its mesh. Returns the former members, if this machine can run it.
Result<QList<mesh::Member>> planRestoredMesh(node::Config &config, const QDir &stage, bool holds)
{
    QD_TRY_ASSIGN(v2, readFileBytes(stage.filePath("store.v2"), backup::kMaxKeyspaceBytes));
    QD_TRY_ASSIGN(records, backup::savedValues(*v2, api::kMeshMembersKey));
    QList<mesh::Member> members;
    for (const QByteArray &record : *records) {
        QD_TRY_ASSIGN(member, mesh::parseMember(record));
        members << *member;
    }
    if (!members.isEmpty() && !holds && config.mesh == u"off")
        return invalid("a restored cluster keeps its mesh; omit --mesh off");
    if (!members.isEmpty() && !holds && (config.mesh.isEmpty() || config.mesh == u"on")) {
        config.mesh = mesh::networkOf(mesh::addressOf(members.first())).text();
        printf("The cluster keeps its mesh, %s.\n", qPrintable(config.mesh));
    }
    if (mesh::isRequested(config)) {
        QD_TRY(mesh::chooseFreeNetwork(config.mesh));
        QD_TRY(mesh::makeOffer(config));
    }
    return members;
}

/// Looks for the nodes of the original cluster that still run, and reports them.
Task<backup::Survivors> findSurvivors(
    node::Config config, QDir stage, QSslCertificate authority, QList<mesh::Member> members)
{
    QD_CO_TRY_ASSIGN(v2, readFileBytes(stage.filePath("store.v2"), backup::kMaxKeyspaceBytes));
    auto machines = backup::formerMachines(*v2, config.controlPort);
    QD_CO_TRY(machines);
    machines->removeIf([&config](const auto &each) { return each.id == config.machineId; });
    for (backup::FormerMachine &each : *machines) {
        const auto member = std::ranges::find(members, each.id, &mesh::Member::machineId);
        if (member != members.end())
            each.hosts = mesh::hostsOf(*member, mesh::localAddresses());
    }
    QD_CO_TRY_ASSIGN(responding, co_await backup::findResponding(*machines, authority));
    backup::Survivors survivors{.responding = *responding};
    for (const backup::FormerMachine &each : std::as_const(*machines)) {
        if (each.hosts && !responding->contains(each.id))
            printRestoreWarning(
                each.name + " does not respond outside the mesh, but may still run. If so, add it "
                            "to this cluster at once: its volumes are newer than the backup's");
        if (!responding->contains(each.id))
            survivors.silent.append(each);
        else if (each.isWorker)
            printRestoreWarning(
                "the worker " + each.name +
                " still runs, and its volumes keep their newer data. Unless this machine has the "
                "address of one of its voters, run the workers' join command there");
        else
            printRestoreWarning(
                "the voter " + each.name +
                " still runs, so its volumes wait for it. Run `quarterdeckd reset --keep-volumes` "
                "there, and then a join command");
    }
    co_return survivors;
}

/// A worker gives way only now that the backup has been read.
Task<> installDownload(
    node::Config config, backup::RestoreOptions options, backup::Manifest manifest, QDir download)
{
    const QDir stage(download.filePath(backup::kStage));
    QD_CO_TRY_ASSIGN(ca, security::PkiFolder(stage.filePath("pki")).authority());
    const QSslCertificate authority(ca->certificatePem());
    QD_CO_TRY(checkAgainstBackup(config, stage));
    QD_CO_TRY_ASSIGN(members, planRestoredMesh(config, stage, options.holds));
    quint64 cluster = SystemRandom().next() | 1;
    if (node::isWorkerFolder(config.paths) && !options.holds) {
        QD_CO_TRY_ASSIGN(worker, node::loadWorkerIdentity(config.paths));
        cluster = node::successorClusterId(node::idFromText(worker->clusterId), config.machineId);
        QD_CO_TRY(co_await requireOrphanedWorker(config.paths, authority));
        reconnect::Query voters;
        voters.paths = config.paths;
        for (const api::Voter &voter : worker->voters)
            voters.wanted.append({voter.machineId});
        QD_CO_TRY(reconnect::saveFormerVoters(voters));
        QD_CO_TRY(forgetNode(config.paths));
    }
    QD_CO_TRY(claimBlankState(config.paths)); // again, because the download takes long
    Result<backup::Survivors> survivors;
    if (!options.holds) // a rehearsal leaves the original's nodes alone
        survivors = co_await findSurvivors(config, stage, authority, *members);
    QD_CO_TRY(survivors);
    survivors->restoredMs = QDateTime::currentMSecsSinceEpoch();
    QD_CO_TRY(node::saveGivenOutsideAddresses(config));
    QD_CO_TRY(mesh::found(config, *members));
    const auto created =
        createRestoredNode(config, options, manifest, download, *survivors, cluster);
    if (!created)
        discardPartialNode(config.paths);
    co_return created;
}

} // namespace

Result<backup::RestoreOptions> extractRestoreOptions(QStringList &words)
{
    if (words.isEmpty() || words.first().startsWith(u'-'))
        return invalid(
            "usage: quarterdeckd restore TARGET --password-file FILE [--start | --list]");
    const auto option = [&words](const char *name) { return options::extractOption(words, name); };
    QD_TRY_ASSIGN(target, api::readBackupTarget(words.takeFirst(), option));
    const auto id = option("backup");
    const int nodes = option("wait-for-nodes").value_or("1").toInt();
    QD_TRY(require(!id || !id->isEmpty(), "--backup is empty"));
    QD_TRY(require(nodes > 0, "--wait-for-nodes must be a positive number"));
    return backup::RestoreOptions{
        *target, id.value_or(QString()), nodes, words.removeAll(QStringLiteral("--hold")) > 0};
}

Task<> listBackups(api::BackupTarget target)
{
    const QTemporaryDir work;
    if (!work.isValid())
        co_return fail(code::io, "cannot create a temporary directory: " + work.errorString());
    const auto repository = backup::Repository::ofCluster(target, work.path());
    const auto contents = co_await repository.list();
    if (!contents)
        co_return fail(contents.error().during("cannot open " + target.target));
    for (const backup::Manifest &each : contents->backups) {
        const Backup row = backup::StoredRow::of(each).toBackup();
        const QStringList cells{
            row.id, each.clusterName + u'/' + each.series, formatSize(row.sizeBytes), row.state,
            row.message};
        printf("%s\n", qPrintable(cells.join("  ").trimmed()));
    }
    if (!contents->unreadable.isEmpty())
        co_return fail(code::corrupt, "a backup is unreadable: " + contents->unreadable);
    co_return {};
}

Task<> restoreCluster(node::Config config, backup::RestoreOptions options)
{
    QD_CO_TRY(checkRestoreSettings(config));
    QD_CO_TRY(prepareHost(config));
    if (!node::isWorkerFolder(config.paths) || options.holds)
        QD_CO_TRY(claimBlankState(config.paths));
    const QString work = config.paths.state + backup::kWorkDirectory;
    const QString download = work + "/download";
    const auto repository = backup::Repository::ofCluster(options.target, work);
    const auto contents = co_await repository.list();
    if (!contents)
        co_return fail(contents.error().during("cannot open " + options.target.target));
    QD_CO_TRY_ASSIGN(manifest, backup::chooseBackup(*contents, options.id));
    options.revocations = contents->revocations.values(manifest->series);
    if (!manifest->missing.isEmpty())
        printRestoreWarning("this backup is incomplete: " + manifest->missing);
    if (!manifest->flaws.isEmpty())
        printRestoreWarning("this backup is inconsistent: " + manifest->flaws);
    auto restored = co_await repository.restore(manifest->files, download);
    if (restored)
        restored = co_await installDownload(config, options, *manifest, download);
    if (const auto removed = co_await backup::removeDirectory(download); !removed)
        printRestoreWarning(removed.error().text());
    if (!restored)
        co_return fail(restored.error().during("cannot restore the backup " + manifest->id));
    printf(
        "Restored the cluster \"%s\" from the backup %s, with %s as its only node.\n",
        qPrintable(manifest->clusterName), qPrintable(manifest->id), qPrintable(config.name));
    if (!manifest->volumes.isEmpty())
        printf("The agent restores the volumes; follow that with `qdctl backup status`.\n"
               "If a machine of the old cluster has survived, join it without deleting its data: "
               "its volumes are newer than the backup's.\n");
    co_return {};
}

} // namespace qd::install
