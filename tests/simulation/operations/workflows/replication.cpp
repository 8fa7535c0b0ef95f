// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/engine/failover.h"
#include "agent/operations/volumes/engine/replica_report.h"
#include "shared/os/files.h"
#include "shared/protocol/api/methods/volumes.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/scenario.h"
#include "tests/simulation/operations/workflows/drbd_model.h"
#include "tests/simulation/operations/workflows/shop.h"

/// Beside one of these, the shop's other workflows run on replicated volumes.
namespace qd::opsim {
namespace {

class Replicated : public ShopWorkflow {
public:
    Replicated()
    {
        startDrbd();
        startReplicated();
    }

protected:
    static kube::kinds::Replication record()
    {
        const auto volume = volumes::findVolume(world().objects(), "shop/db");
        return kube::kinds::VolumePlace::of(volume ? (*volume)->json : QJsonObject())
            .replication.value_or(kube::kinds::Replication());
    }

    /// Without other faults, the pod must write again within 30 s.
    Task<> strike(std::function<void()> fault)
    {
        const bool isFirst = world().calmAtMs == 0;
        fault();
        const int faults = world().faults;
        co_await sleepFor(std::chrono::seconds(27));
        const int rows = rowCount();
        co_await sleepFor(std::chrono::seconds(3));
        if (isFirst && world().faults == faults && rowCount() == rows)
            violated("the shop has not failed over in time");
        co_return {};
    }

    static int peer() { return std::max(record().peer.right(1).toInt() - 1, 0); }
};

template <Fault kFault>
class LosePrimary final : public Replicated {
    Task<> run() override
    {
        return strike([] { world().inject(kFault, home().index, 40'000); });
    }
};

/// Either side may lose either direction, so the volume need not fail over.
class OneWayPartition final : public Replicated {
    Task<> run() override
    {
        world().inject(Fault::OneWayPartition, oneIn(3) ? peer() : home().index, 30'000);
        co_return {};
    }
};

/// The peer falls behind, and then the primary fails.
class LoseBoth final : public Replicated {
    Task<> run() override
    {
        cutReplication(between(2'000, 15'000));
        co_await sleepBetween(1'000, 18'000);
        world().inject(Fault::PowerCut, home().index, 25'000);
        co_return {};
    }
};

class LoseDisk final : public Replicated {
    Task<> run() override
    {
        return strike([] { failDisk(oneIn(3) ? peer() : home().index, 40'000); });
    }
};

/// To the node that has no copy.
class Rebuild final : public Replicated {
    Task<> run() override
    {
        const api::VolumeMove request{
            "shop/db", world().machines[(2 * kNodes - home().index - peer()) % kNodes].name};
        const auto accepted = co_await command(api::kVolumeMove, request);
        m_target = accepted && world().calmAtMs == 0 ? request.node : QString();
        co_return {};
    }
    QString unfinished() override
    {
        return world().faults > 0 || m_target.isEmpty() || home().name == m_target
                   ? ShopWorkflow::unfinished()
                   : "the volume has not moved";
    }

    QString m_target;
};

class Convert final : public ShopWorkflow {
public:
    Convert() { startDrbd(); }

private:
    Task<> run() override
    {
        const bool isAlone = world().workflows.size() == 1;
        for (int round = 0; round < 2; ++round) {
            const api::VolumeReplicate request{.name = "shop/db", .undo = round == 1};
            auto call = isAlone ? insist(api::kVolumeReplicate, request)
                                : command(api::kVolumeReplicate, request);
            ignore(co_await call); // another workflow may have deleted the claim
            auto converted = until([=, patienceMs = nowMs() + between(0, 30'000)] {
                return isAlone ? kube::kinds::isReplicated(**volumes::findVolume(
                                     world().objects(), request.name)) != request.undo
                               : nowMs() > patienceMs;
            });
            QD_CO_TRY(co_await converted);
        }
        co_return {};
    }

    /// It converts one of the pod's two claims, so the other may be left unable to fail over.
    QStringList leftovers() const override
    {
        const kube::State &state = world().objects();
        int images = 0;
        for (const char *claim : {"shop/db", "shop/files"}) {
            const auto volume = volumes::findVolume(state, claim);
            const bool isImage = volume && kube::kinds::isReplicated(**volume);
            if (!volume || isImage != kube::kinds::shouldBeReplicated(state, **volume) ||
                (isImage && volumes::currentPeerOf(**volume).isEmpty()))
                return ShopWorkflow::leftovers();
            images += int(isImage);
        }
        return ShopWorkflow::leftovers() + QStringList(images == 1 ? 1 : 0, "volume.degraded");
    }
};

/// DRBD would go on with one disk, and no leader can outdate the other.
class DiskFailsWithoutQuorum final : public Replicated {
    Task<> run() override
    {
        const int primary = home().index;
        const QString path = containers().first().mounts.first().source;
        for (const int other : {1, 2})
            world().inject(Fault::Pause, (primary + other) % kNodes, 10'000);
        failDisk(peer(), 10'000);
        co_await sleepFor(std::chrono::seconds(2));
        expect(!acceptsWrites(path), "the primary writes alone without a grant");
        co_return {};
    }
};

/// An agent restarts with a replica of the store that lacks its last report.
class RestartWithOldReport final : public Replicated {
    Task<> run() override
    {
        const auto reportKey = [](int node) {
            return volumes::reportDirectory(world().machines[node].id) + u'/' +
                   volumes::findVolume(world().objects(), "shop/db").value()->key.name;
        };
        cutReplication(120'000);
        co_await sleepFor(std::chrono::seconds(20));
        const int node = peer();
        const volumes::ReplicaReport suspect{.id = record().id, .isSuspect = true};
        world().inject(Fault::Partition, node, 25'000);
        world().inject(Fault::Crash, node, 15'000);
        QD_CO_TRY(co_await setKey(reportKey(node), volumes::kReplicaFormat.encode(suspect)));
        co_await sleepFor(std::chrono::seconds(40));
        const auto report = volumes::kReplicaFormat.decode<volumes::ReplicaReport>(
            world().log.truth.getLocal({reportKey(node)})->node.value);
        expect(report->hasData() && report->isSuspect, "a restart has cleared a suspect copy");
        co_return {};
    }
};

/// The primary has used its request for a grant just before its agent crashed.
class RestartWithUsedRequest final : public Replicated {
    Task<> run() override
    {
        const QString key = volumes::reportDirectory(home().id) + u'/' +
                            volumes::findVolume(world().objects(), "shop/db").value()->key.name;
        const volumes::ReplicaReport used{.id = record().id, .request = "used"};
        const int primary = home().index;
        for (int node = 0; node < kNodes; ++node) // so that no leader fails over meanwhile
            world().inject(Fault::Crash, node, node == primary ? 8'000 : 7'000);
        cutReplication(60'000);
        world().log.commitUnheard(store::putRequest(key, volumes::kReplicaFormat.encode(used)));
        auto granted = until([] { return !record().isPeerCurrent(); });
        QD_CO_TRY(co_await granted);
        expect(home().index == primary && record().grant != u"used", "a request was used twice");
        co_return {};
    }
};

/// As after `quarterdeckd recover`, with copies that cannot meet.
class RecoveredStore final : public Replicated {
    Task<> run() override
    {
        cutReplication(120'000);
        for (const Machine &machine : world().machines) {
            QD_CO_TRY(overwriteFile(machine.agent->config.paths.recovered(), "recovered"));
            world().inject(Fault::PowerCut, machine.index, 1'000);
        }
        co_await sleepFor(std::chrono::seconds(60));
        expect(
            record().isUncertain() && !record().isMounted(),
            "a copy serves after a recovery without its peer");
        expect(
            !QFileInfo::exists(home().agent->config.paths.recovered()), "the recovery never ends");
        co_return {};
    }
};

const bool kHasDiskGuard = addScenario<DiskFailsWithoutQuorum>("replica-guards-disk");
const bool kHasReportGuard = addScenario<RestartWithOldReport>("replica-guards-report");
const bool kHasRequestGuard = addScenario<RestartWithUsedRequest>("replica-guards-request");
const bool kHasRecoveryGuard = addScenario<RecoveredStore>("replica-guards-recovery");
const bool kHasPowerCut = addWorkflow<LosePrimary<Fault::PowerCut>>("replica-power-cut", "replica");
const bool kHasPartition =
    addWorkflow<LosePrimary<Fault::Partition>>("replica-partition", "replica");
const bool kHasOneWay = addWorkflow<OneWayPartition>("replica-one-way", "replica");
const bool kHasBoth = addWorkflow<LoseBoth>("replica-outdated", "replica");
const bool kHasDisk = addWorkflow<LoseDisk>("replica-disk", "replica");
const bool kHasRebuild = addWorkflow<Rebuild>("replica-rebuild", "replica");
const bool kHasConvert = addWorkflow<Convert>("replica-convert", "replica");

} // namespace
} // namespace qd::opsim
