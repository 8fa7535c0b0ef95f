// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/records.h"
#include "agent/operations/backup/service.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/methods/applications.h"
#include "shared/protocol/api/methods/volumes.h"
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/workflows/data_tools.h"
#include "tests/simulation/operations/workflows/drbd_model.h"
#include "tests/simulation/operations/workflows/shop.h"

namespace qd::opsim {
namespace {

const QString kBucket = QStringLiteral("s3:https://storage.invalid/backups");
bool g_hasTarget = false;

backup::State backupState()
{
    return *backup::decode<backup::State>(
        world().log.truth.getLocal({backup::kStateKey}).value_or(store::Event()).node.value);
}

/// Begins with one backup, and keeps only the last.
class BackupWorkflow : public ShopWorkflow {
protected:
    void extend(Agent &agent) override
    {
        ShopWorkflow::extend(agent);
        agent.use(backup::start);
    }

    Task<> prepare() override
    {
        QD_CO_TRY(co_await ShopWorkflow::prepare());
        if (std::exchange(g_hasTarget, true))
            co_return {};
        const api::BackupTarget target{kBucket, "a long password", "id", "secret"};
        const api::BackupPolicyChange policy{
            .keepLast = 1, .keepDaily = 0, .keepWeekly = 0, .keepMonthly = 0};
        QD_CO_TRY(co_await insist(api::kBackupSetTarget, target));
        QD_CO_TRY(co_await insist(api::kBackupSchedule, policy));
        QD_CO_TRY(co_await insist(api::kBackupCreate));
        m_hasBackup = true;
        co_return {};
    }

    /// Every listed backup has its data, and each claim is in one.
    void check() override
    {
        ShopWorkflow::check();
        qsizetype count = 0;
        for (const auto &repository : std::as_const(g_repositories))
            count += repository.size();
        if (!m_hasBackup || std::exchange(m_snapshots, count) == count)
            return;
        QSet<QString> claims;
        const auto contents = backup::parseContents(listSnapshots(kBucket + "/cluster"));
        for (const backup::Manifest &manifest : contents->backups) {
            if (!g_repositories.value(kBucket + "/cluster").contains(manifest.files))
                violated("the backup " + manifest.id + " lacks the store");
            for (const backup::SavedVolume &volume : manifest.volumes) {
                const Snapshot data = g_repositories.value(kBucket + "/volumes/" + volume.name)
                                          .value(volume.data.snapshot);
                if (!data.files.contains(volume.data.directory + "/rows"))
                    violated("the backup " + manifest.id + " lacks the data of " + volume.claim);
                claims.insert(volume.claim);
            }
        }
        if (!claims.contains("shop/db") || !claims.contains("shop/files"))
            violated("the last backup of a claim was deleted");
    }

private:
    bool m_hasBackup = false;
    qsizetype m_snapshots = 0;
};

class ScheduledBackup final : public BackupWorkflow {
    Task<> run() override
    {
        const int second = QDateTime::currentDateTimeUtc().addSecs(3).time().second();
        const api::BackupPolicyChange policy{.schedule = QString::asprintf("*:*:%02d", second)};
        const QString hold = "/_coreos.com/fleet/held/pods";
        const bool isHeld = world().workflows.size() == 1;
        m_previousMs = backupState().successMs;
        if (isHeld)
            QD_CO_TRY(co_await setKey(hold, "restored"));
        QD_CO_TRY(co_await insist(api::kBackupSchedule, policy));
        if (isHeld) {
            co_await sleepFor(std::chrono::seconds(5));
            if (backupState().attemptMs != m_previousMs)
                violated("a held cluster has begun a backup");
            QD_CO_TRY(co_await setKey(hold, ""));
        }
        co_return {};
    }
    QString unfinished() override
    {
        const backup::State state = backupState();
        return state.successMs == m_previousMs ? "no backup has succeeded: " + state.error
                                               : ShopWorkflow::unfinished();
    }
    QStringList excuses() const override { return ShopWorkflow::excuses() << "backup.failed"; }

    qint64 m_previousMs = 0;
};

/// The user does not repeat a restore that fails: it must have happened whole or not at all.
class RestoreVolume final : public BackupWorkflow {
    Task<> run() override
    {
        const api::BackupRestore request{.name = "shop/db", .replace = true};
        const api::Name name{request.name};
        allowRollback();
        const auto restored = co_await command(api::kBackupRestore, request);
        if (!restored)
            co_return {};
        co_await sleepBetween(100, 200);
        ignore(co_await command(api::kVolumePrune, name)); // the old pod may still run
        co_return {};
    }
};

/// No pod ever finds one volume restored and the other not. Without faults, only one pod starts.
template <bool IsReplicated>
class RestoreApplication final : public BackupWorkflow {
public:
    RestoreApplication()
    {
        if (IsReplicated) {
            startDrbd();
            startReplicated();
        }
    }

private:
    Task<> run() override
    {
        for (const Container &container : std::as_const(containers())) {
            for (const Mount &mount : container.mounts)
                m_newest.insert(mount.claim, readOrEmpty(mount.path() + "/rows"));
        }
        QD_CO_TRY_ASSIGN(reply, co_await insist(api::kBackupList));
        const api::AppVolumes request{
            "shop", {"db", "files"}, api::fromCbor<api::Items<Backup>>(*reply)->items.value(0).id};
        allowRollback();
        m_hasSucceeded = bool(co_await command(api::kAppRestore, request));
        if (!m_hasSucceeded && isUndisturbed())
            violated("the restore has failed");
        co_return {};
    }

    static bool isUndisturbed() { return world().workflows.size() == 1 && world().faults == 0; }

    /// The number of the pod's volumes that lack the rows since the backup.
    int restoredVolumesOf(const Container &container) const
    {
        return int(std::ranges::count_if(container.mounts, [this](const Mount &mount) {
            return !readOrEmpty(mount.path() + "/rows").startsWith(m_newest.value(mount.claim));
        }));
    }

    void check() override
    {
        BackupWorkflow::check();
        if (world().workflows.size() > 1)
            return;
        for (const Container &container : std::as_const(containers())) {
            if (!m_pods.contains(container.pod->uid) && restoredVolumesOf(container) == 1)
                violated("a pod has started between two volumes of a restore");
            m_pods.insert(container.pod->uid);
        }
        if (m_pods.size() > 2 && isUndisturbed())
            violated("the restore has caused a second outage");
    }

    QString unfinished() override
    {
        for (const Container &container : std::as_const(containers())) {
            if (m_hasSucceeded && world().workflows.size() == 1 &&
                restoredVolumesOf(container) != 2)
                return "the pod lacks the restored data";
            for (const Mount &mount : container.mounts) {
                if (IsReplicated && isUndisturbed() && !kube::kinds::isImageId(mount.copy.id))
                    return mount.claim + " is not replicated";
            }
        }
        return BackupWorkflow::unfinished();
    }

    QMap<QString, QByteArray> m_newest; ///< the rows before the restore, by claim
    QSet<QString> m_pods;
    bool m_hasSucceeded = false;
};

class RestoreNamespace final : public BackupWorkflow {
    Task<> run() override
    {
        api::BackupRestoreNamespace request{.name = "shop"};
        QD_CO_TRY(co_await deleteNamespace());
        allowRollback();
        for (int failures = 0;; failures += world().isCalm()) {
            request.id.clear();
            // The newest backup may be of a namespace that only has another workflow's claim.
            const auto contents = backup::parseContents(listSnapshots(kBucket + "/cluster"));
            for (const backup::Manifest &manifest : contents->backups) {
                if (manifest.findVolume("shop/files") &&
                    (request.id.isEmpty() || manifest.findVolume("shop/db")))
                    request.id = manifest.id;
            }
            const auto restored = co_await command(api::kBackupRestoreNamespace, request);
            if (restored || (backupState().namespaceRestore && world().workflows.size() == 1))
                co_return {}; // the leader must finish it
            if (failures == 15)
                QD_CO_TRY(restored);
            co_await sleepBetween(5'000, 10'000);
        }
    }
    QString unfinished() override
    {
        return backupState().namespaceRestore ? "the namespace's restore"
                                              : ShopWorkflow::unfinished();
    }
};

const bool kHasBackup = addWorkflow<ScheduledBackup>("backup");
const bool kHasVolumeRestore = addWorkflow<RestoreVolume>("restore-volume");
const bool kHasAppRestore = addWorkflow<RestoreApplication<false>>("restore-application");
const bool kHasReplicatedRestore =
    addWorkflow<RestoreApplication<true>>("restore-replicated", "replica");
const bool kHasNamespaceRestore = addWorkflow<RestoreNamespace>("restore-namespace", "deletion");

} // namespace
} // namespace qd::opsim
