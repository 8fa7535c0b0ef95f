// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/engine/failover.h"
#include "shared/protocol/api/methods/volumes.h"
#include "tests/simulation/operations/network.h"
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
