// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/volumes.h"
#include "agent/operations/trash/engine/records.h"
#include "shared/protocol/api/methods/fleet.h"
#include "shared/protocol/api/methods/trash.h"
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/workflows/shop.h"

namespace qd::opsim {
namespace {

bool isOnlyWorkflow()
{
    return world().workflows.size() == 1;
}

class MoveVolume final : public ShopWorkflow {
    Task<> run() override
    {
        const api::VolumeMove request{
            "shop/db", world().machines[(home().index + 1) % kNodes].name};
        const auto accepted = co_await command(api::kVolumeMove, request);
        m_target = accepted && isOnlyWorkflow() ? request.node : QString();
        if (!isOnlyWorkflow() && oneIn(4)) {
            const api::Name name{request.name};
            co_await sleepBetween(0, 8'000);
            ignore(co_await command(api::kVolumeCancel, name)); // it may have moved
        }
        co_return {};
    }
    QString unfinished() override
    {
        return m_target.isEmpty() || home().name == m_target ? ShopWorkflow::unfinished()
                                                             : "the volume has not moved";
    }

    QString m_target;
};

class DrainNode final : public ShopWorkflow {
    Task<> run() override
    {
        const api::Drain drain{home().id};
        QD_CO_TRY(co_await insist(api::kNodeDrain, drain));
        auto drained = until([id = drain.nodeId, patienceMs = nowMs() + 60'000] {
            const FleetTask task = world().machines[0].agent->fleet.state().tasks().value(id);
            return (task.id == id && task.stage != FleetTask::Stage::Running) ||
                   (!isOnlyWorkflow() && nowMs() > patienceMs);
        });
        QD_CO_TRY(co_await drained);
        if (isOnlyWorkflow() && home().id == drain.nodeId)
            violated("the drain has ended, but the volume has stayed");
        const api::NodeId node{drain.nodeId};
        QD_CO_TRY(co_await insist(api::kNodeUncordon, node));
        co_return {};
    }
};

class TrashWorkflow : public ShopWorkflow {
protected:
    /// Repeats the command only until the wish is stored. The cluster must do the rest.
    Task<> restoreFromTrash(QString name)
    {
        for (int failures = 0;; failures += world().isCalm()) {
            const api::TrashRestore request{name, mayRollBack()};
            const auto restored = co_await command(api::kTrashRestore, request);
            if (!restored)
                co_await sleepBetween(3'000, 6'000);
            if (restored || storedRestore().step != trash::Restore::Failed)
                co_return {};
            if (failures == 10)
                QD_CO_TRY(restored);
            // A restore from a backup has taken the name, and the user does what the error says.
            const kube::Key claim{kube::kinds::kClaim, "shop", "db"};
            if (failures == 5 && mayRollBack() &&
                restored.error().message.startsWith("A new claim shop/db exists"))
                QD_CO_TRY(co_await deleteObject(claim));
        }
    }

    QString unfinished() override
    {
        const trash::Restore restore = storedRestore();
        return restore.name.isEmpty() || restore.step == trash::Restore::Done
                   ? ShopWorkflow::unfinished()
                   : "the restore from the trash: " + restore.message;
    }

private:
    static trash::Restore storedRestore()
    {
        const auto all = world()
                             .log.truth.getLocal({trash::kRestoreRoot})
                             .value_or(store::Event())
                             .node.children;
        return all.empty() ? trash::Restore{.step = trash::Restore::Failed}
                           : *trash::kFormat.decode<trash::Restore>(all.back().value);
    }
};

class UndoDeletion final : public TrashWorkflow {
    Task<> run() override
    {
        const kube::Key shop{kube::Kind::Namespace, {}, "shop"};
        allowSplit();
        QD_CO_TRY(co_await deleteObject(shop));
        co_await sleepBetween(0, 10'000);
        co_return co_await restoreFromTrash("shop");
    }
};

/// As after a deletion in a full store, the namespace itself has no record.
class UndoWithoutNamespace final : public TrashWorkflow {
    Task<> run() override
    {
        const kube::Key shop{kube::Kind::Namespace, {}, "shop"};
        const QString record = trash::kObjectRoot + u'/' + world().objects().find(shop)->uid;
        QD_CO_TRY(co_await deleteNamespace());
        QD_CO_TRY(co_await setKey(record, ""));
        co_return co_await restoreFromTrash("shop");
    }
};

/// The node's clock is weeks behind when the data enters the trash, and is corrected at once.
class UndoAfterClockStep final : public TrashWorkflow {
    Task<> run() override
    {
        const kube::Key shop{kube::Kind::Namespace, {}, "shop"};
        m_late = isOnlyWorkflow() ? &home().agent->process : nullptr;
        allowSplit();
        QD_CO_TRY(co_await deleteObject(shop));
        co_await sleepFor(std::chrono::seconds(15));
        co_return co_await restoreFromTrash("shop");
    }

    void check() override
    {
        TrashWorkflow::check();
        if (!m_late || !containers().isEmpty())
            return;
        const bool hasTrash = QFileInfo::exists(
            world().machines[m_late->node].directory + "/state/kube/volumes/.trash");
        m_late->clockErrorMs = hasTrash ? 0 : -2'000 * trash::kRetentionSeconds;
    }

    Process *m_late = nullptr;
};

/// The pod keeps a deleted claim alive, so a drain must not evict it.
class DrainDeletedClaim final : public TrashWorkflow {
    Task<> run() override
    {
        const kube::Key claim{kube::kinds::kClaim, "shop", "db"};

        const api::Drain drain{home().id};
        const api::NodeId node{drain.nodeId};
        // One that begins after the deletion is refused.
        if (!isOnlyWorkflow())
            ignore(co_await command(api::kNodeDrain, drain));
        allowSplit();
        QD_CO_TRY(co_await deleteObject(claim));
        ignore(co_await command(api::kNodeDrain, drain));
        co_await sleepBetween(10'000, 12'000);
        if (isOnlyWorkflow() && world().calmAtMs == 0 && !world().objects().find(claim))
            violated("a drain stopped the last user of a deleted claim");
        QD_CO_TRY(co_await restoreFromTrash("shop/db"));
        QD_CO_TRY(co_await insist(api::kNodeUncordon, node));
        co_return {};
    }
};

const bool kHasMove = addWorkflow<MoveVolume>("move");
const bool kHasDrain = addWorkflow<DrainNode>("drain");
const bool kHasUndo = addWorkflow<UndoDeletion>("trash", "deletion");
const bool kHasBareUndo = addWorkflow<UndoWithoutNamespace>("trash-without-namespace", "deletion");
const bool kHasClockStep = addWorkflow<UndoAfterClockStep>("trash-clock-step", "deletion");
const bool kHasDeletedClaim = addWorkflow<DrainDeletedClaim>("drain-deleted-claim", "deletion");

} // namespace
} // namespace qd::opsim
