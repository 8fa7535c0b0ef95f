// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/usage_meter.h"

#include "agent/host/trash/item_files.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/drbd.h"
#include "shared/formats/kube/quantity.h"

namespace qd::volumes {

using namespace kube;

namespace {

constexpr int kFirstMeasurementMs = 1'000;
constexpr int kMeasurementIntervalMs = 60'000;
constexpr qint64 kMaxRestMs = 6 * 3'600'000;
/// Shorter measurements are mostly the start of a process.
constexpr qint64 kNegligibleMs = 200;

} // namespace

UsageMeter::UsageMeter(const operations::Context &context)
    : m_context(context)
    , m_controller(
          context.runtime, {.name = "volume usage",
                            .scope = operations::Scope::EveryNode,
                            .kinds = {kinds::kVolume},
                            .backoff = {std::chrono::seconds(2), std::chrono::minutes(1)},
                            .needsQuorum = false,
                            .step = std::bind_front(&UsageMeter::decide, this)})
{
}

void UsageMeter::decide(operations::Step &step)
{
    Objects own;
    for (const auto &entry : m_context.kubernetes.state().all(kinds::kVolume)) {
        if (kinds::managingNodeOf(*entry.second) == m_context.kubernetes.nodeName)
            own.push_back(entry.second);
    }
    if (std::exchange(m_volumes, own) != own) {
        m_pauseMs = kFirstMeasurementMs;
        m_dueMs = std::min(m_dueMs, step.monotonicMs + m_pauseMs);
    }
    // An image costs nothing to measure, and must not fill up unseen while a large directory rests.
    const bool hasImage =
        std::ranges::any_of(own, [](const ObjectPtr &each) { return kinds::isReplicated(*each); });
    if (const qint64 leftMs = std::max(m_dueMs, hasImage ? 0 : m_restUntilMs) - step.monotonicMs;
        leftMs > 0)
        step.repeatIn(leftMs);
    else
        step.act({}, measure(own), kMaxRestMs);
}

Task<VolumeUsage> UsageMeter::usageOf(ObjectPtr volume) const
{
    const QString &state = m_context.agent.workloads.stateDirectory;
    const QString &name = volume->key.name;
    if (!kinds::isReplicated(*volume)) {
        QD_CO_TRY_ASSIGN(bytes, co_await trash::diskUsage(directoryOf(state, *volume)));
        co_return VolumeUsage{name, *bytes};
    }
    const QString id = kinds::VolumePlace::of(volume->json).current.id;
    const Drbd drbd{state, m_context.agent.workloads.runDirectory};
    if (const auto figures = drbd.figuresOf(kinds::directoryNameOf(name, id)))
        co_return VolumeUsage::ofFileSystem(name, *figures);
    co_return fail(code::notFound, name + " is not mounted");
}

Task<> UsageMeter::measure(Objects volumes)
{
    const control::FeatureContext &agent = m_context.agent;
    const QString key = usageKey(agent.machineId);
    const QByteArray stored = agent.store.getLocal({key}).value_or(store::Event()).node.value;
    const auto before = kUsageFormat.decode<UsageReport>(stored).value_or(UsageReport());
    const qint64 startMs = agent.clock.monotonicMs();
    const bool isResting = startMs < m_restUntilMs;

    UsageReport report;
    bool isNotable = false;
    for (const ObjectPtr &volume : volumes) {
        const VolumeUsage earlier = before.of(volume->key.name);
        Result<VolumeUsage> usage = earlier;
        if (!isResting || kinds::isReplicated(*volume))
            usage = co_await usageOf(volume);
        if (!usage || usage->bytes < 0) // its usage is shown as unknown
            continue;
        report.volumes.append(*usage);
        const qint64 capacity = unitsOf(valueAt(volume->json, "spec.capacity.storage"));
        isNotable |= isNotableChange(earlier, *usage, capacity);
    }
    const qint64 endMs = agent.clock.monotonicMs();
    if (!isResting)
        m_restUntilMs = endMs + std::min(100 * (endMs - startMs - kNegligibleMs), kMaxRestMs);
    if (isNotable || report.volumes.size() != before.volumes.size()) {
        const auto request = report.volumes.isEmpty()
                                 ? store::deleteRequest(key)
                                 : store::putRequest(key, kUsageFormat.encode(report));
        QD_CO_TRY(co_await operations::commit(agent.store, request));
    }
    m_pauseMs = std::min<qint64>(2 * m_pauseMs, kMeasurementIntervalMs);
    m_dueMs = volumes.empty() && m_volumes.empty() ? operations::Step::kForever : endMs + m_pauseMs;
    co_return {};
}

} // namespace qd::volumes
