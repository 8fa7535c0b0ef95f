// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/assignment.h"
#include "shared/protocol/api/methods/trash.h"
#include "shared/protocol/api/methods/volumes.h"
#include "tests/simulation/operations/disk.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/scenario.h"
#include "tests/simulation/operations/workflows/drbd_model.h"
#include "tests/simulation/operations/workflows/shop.h"

/// Replicated volumes that are too large for their disks, or too small for their data.
namespace qd::opsim {
namespace {

using namespace std::chrono_literals;

constexpr qint64 kGibibyte = 1 << 30;
const kube::Key kDbClaim{kube::kinds::kClaim, "shop", "db"};

kube::ObjectPtr dbVolume()
{
    return volumes::findVolume(world().objects(), "shop/db").value();
}

/// 0 unless it has two current copies.
qint64 replicatedBytes()
{
    const auto record = kube::kinds::VolumePlace::of(dbVolume()->json).replication;
    return record && record->isPeerCurrent() && kube::kinds::isReplicated(*dbVolume())
               ? record->bytes
               : 0;
}

/// The causes that health gives for a rule.
QString causesOf(const QString &rule)
{
    QStringList causes;
    for (const HealthProblem &problem : world().problems()) {
        if (problem.rule == rule)
            causes += problem.cause;
    }
    return causes.join(u"; ");
}

Task<> setField(kube::Key key, const char *path, QString value, Agent *agent)
{
    const kube::Mutation change = [path, value](QJsonObject &json) {
        kube::setAt(json, path, value);
        return Result<void>();
    };
    QD_CO_TRY(co_await agent->cache.sync());
    QD_CO_TRY(co_await agent->api->mutate(key, world().objects().find(key)->uid, change));
    co_return {};
}

/// As kubectl, with the API's validation.
Task<> updateRequest(QString size, Agent *agent)
{
    QD_CO_TRY(co_await agent->cache.sync());
    QJsonObject claim = agent->cache.state().find(kDbClaim)->json;
    kube::setAt(claim, "spec.resources.requests.storage", size);
    const kube::WriteOptions options;
    QD_CO_TRY(co_await agent->api->update(kDbClaim.kind, claim, options));
    co_return {};
}

Task<> resizeClaim(const QString &size)
{
    return onNode(0, std::bind_front(updateRequest, size));
}

/// As `volume replicate --size` did in release 0.3, whatever the disks.
Task<> forceCapacity(const QString &size)
{
    return onNode(0, std::bind_front(setField, dbVolume()->key, "spec.capacity.storage", size));
}

Task<QCborMap> replicateWith(const QString &size)
{
    return command(api::kVolumeReplicate, api::VolumeReplicate{"shop/db", size});
}

Task<> expectRefusal(QString size, QString cause)
{
    const kube::ObjectPtr before = dbVolume();
    const auto reply = co_await replicateWith(size);
    expect(!reply && reply.error().text().contains(cause), size + " is not refused with: " + cause);
    expect(dbVolume() == before, "a refused command has changed the volume");
    co_return {};
}

Task<> expectSize(qint64 bytes, QString when)
{
    co_await sleepFor(60s);
    expect(
        replicatedBytes() == bytes,
        QStringLiteral("%1, it has two copies of %2 bytes").arg(when).arg(replicatedBytes()));
    co_return {};
}

class OversizedConversion final : public ShopWorkflow {
public:
    OversizedConversion() { startDrbd(); }

private:
    Task<> run() override
    {
        QD_CO_TRY(co_await expectRefusal("2Ti", home().name + " needs"));
        for (const int other : {1, 2})
            setFreeSpace((home().index + other) % kNodes, 8 * kGibibyte);
        QD_CO_TRY(co_await expectRefusal("100Gi", "needs"));
        QD_CO_TRY(co_await expectRefusal("1Ki", "the claim requests"));
        // Its own node creates an image of this size, and no other can.
        QD_CO_TRY(co_await forceCapacity("100Gi"));
        const auto mark = std::bind_front(
            setField, kDbClaim, "metadata.annotations.quarterdeck/replicated", "true");
        QD_CO_TRY(co_await onNode(0, mark));
        QD_CO_TRY(co_await expectSize(0, "with a size that fits one node"));
        QD_CO_TRY(co_await replicateWith("1Gi"));
        QD_CO_TRY(co_await expectSize(kGibibyte, "after the size was lowered"));
        QD_CO_TRY(co_await expectRefusal("512Mi", "cannot shrink"));
        QD_CO_TRY(co_await expectRefusal("100Gi", "needs"));
        QD_CO_TRY(co_await replicateWith("2Gi"));
        co_return co_await expectSize(2 * kGibibyte, "after it was enlarged");
    }
};

class OversizedClaim final : public ShopWorkflow {
public:
    OversizedClaim()
    {
        startDrbd();
        startReplicated();
    }

private:
    Task<> run() override
    {
        const qint64 first = replicatedBytes();
        QD_CO_TRY(co_await resizeClaim("2Ti"));
        QD_CO_TRY(co_await expectSize(first, "with a request that does not fit"));
        expect(
            causesOf("volume.degraded").contains(u"free disk space"), "health hides the request");
        QD_CO_TRY(co_await resizeClaim("1Mi"));
        QD_CO_TRY(co_await expectSize(first, "after the request was withdrawn"));
        expect(causesOf("volume.degraded").isEmpty(), "health reports a withdrawn request");

        QD_CO_TRY(co_await resizeClaim("2Ti"));
        co_await sleepFor(5s);
        QD_CO_TRY(co_await deleteNamespace());
        co_await sleepFor(30s);
        const api::TrashRestore restore{"shop"};
        QD_CO_TRY(co_await insist(api::kTrashRestore, restore));
        QD_CO_TRY(co_await expectSize(first, "after a restore from the trash"));
        QD_CO_TRY(co_await resizeClaim("1Gi"));
        QD_CO_TRY(co_await expectSize(kGibibyte, "after the request was lowered"));
        expect(causesOf("volume.degraded").isEmpty(), "health reports a size that was reached");
        const auto shrunk = co_await resizeClaim("512Mi");
        expect(!shrunk, "a claim has shrunk below its volume");
        co_return {};
    }
};

/// The files take far less than the capacity in each case.
class FullImage final : public ShopWorkflow {
public:
    FullImage()
    {
        startDrbd();
        startReplicated();
    }

private:
    Task<> run() override
    {
        // Two of its blocks are reserved for the kernel.
        const QList<std::tuple<int, int, QString>> cases{
            {2, 900, "100% of its space"},
            {50, 0, "100% of its inodes"},
            {21, 900, "81% of its space"},
            {22, 200, ""}};
        for (const auto &each : cases) {
            const auto [freeBlocks, freeInodes, expected] = each;
            constexpr qint64 block = 4096;
            g_imageFigures = {
                .usedBytes = (102 - freeBlocks) * block,
                .availableBytes = (freeBlocks - 2) * block,
                .usedInodes = 1000 - freeInodes,
                .availableInodes = freeInodes};
            co_await sleepFor(62s);
            const QString causes = causesOf("volume.full");
            expect(
                expected.isEmpty() ? causes.isEmpty() : causes.startsWith(expected),
                "health says [" + causes + "], and not [" + expected + u']');
        }
        co_return {};
    }
};

const bool kHasFullImage = addScenario<FullImage>("replica-size-full");
const bool kHasOversizedConversion = addScenario<OversizedConversion>("replica-size-conversion");
const bool kHasOversizedClaim = addScenario<OversizedClaim>("replica-size-claim");

} // namespace
} // namespace qd::opsim
