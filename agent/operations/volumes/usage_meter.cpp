// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/usage_meter.h"

#include "agent/host/trash/item_files.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/engine/usage_report.h"
#include "agent/store/client/operations.h"
#include "shared/base/log.h"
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
{
    connect(&context.kubernetes.cache, &Cache::changed, this, [this](const Change &change) {
        if (change.kind() == kinds::kVolume)
            note(change.after);
    });
    for (const auto &entry : context.kubernetes.state().all(kinds::kVolume))
        note(entry.second);
}

void UsageMeter::note(const ObjectPtr &volume)
{
    if (!volume || kinds::managingNodeOf(*volume) != m_context.kubernetes.nodeName)
        return;
    if (std::exchange(m_pauseMs, kFirstMeasurementMs) != kFirstMeasurementMs)
        m_timer.start(m_pauseMs);
}

void UsageMeter::run()
{
    m_pauseMs = std::min(2 * m_pauseMs, kMeasurementIntervalMs);
    m_timer.start(m_pauseMs);
    if (m_running.isRunning() || m_context.agent.clock.monotonicMs() < m_restUntilMs)
        return;
    m_running = measure().spawn(this, [this](const Result<bool> &hasVolumes) {
        if (!hasVolumes)
            qCWarning(lcNode).noquote()
                << "Cannot report the volumes' usage:" << hasVolumes.error().text();
        else if (!*hasVolumes && m_pauseMs == kMeasurementIntervalMs)
            m_timer.stop();
    });
}

Task<bool> UsageMeter::measure()
{
    const control::FeatureContext &agent = m_context.agent;
    const QString key = usageKey(agent.machineId);
    const QByteArray stored = agent.store.getLocal({key}).value_or(store::Event()).node.value;
    const auto before = kUsageFormat.decode<UsageReport>(stored).value_or(UsageReport());
    const qint64 startMs = agent.clock.monotonicMs();
    const State::Objects all = m_context.kubernetes.state().all(kinds::kVolume);
    UsageReport report;
    bool hasVolumes = false;
    bool isNotable = false;
    for (const auto &entry : all) {
        const Object &volume = *entry.second;
        if (kinds::managingNodeOf(volume) != m_context.kubernetes.nodeName)
            continue;
        hasVolumes = true;
        const auto bytes =
            co_await trash::diskUsage(directoryOf(agent.workloads.stateDirectory, volume));
        if (!bytes) // its usage is shown as unknown
            continue;
        report.volumes.append({volume.key.name, *bytes});
        const qint64 capacity = unitsOf(valueAt(volume.json, "spec.capacity.storage"));
        isNotable |= isNotableChange(before.bytesOf(volume.key.name), *bytes, capacity);
    }
    const qint64 endMs = agent.clock.monotonicMs();
    m_restUntilMs = endMs + std::min(100 * (endMs - startMs - kNegligibleMs), kMaxRestMs);
    if (isNotable || report.volumes.size() != before.volumes.size()) {
        const auto request = report.volumes.isEmpty()
                                 ? store::deleteRequest(key)
                                 : store::putRequest(key, kUsageFormat.encode(report));
        QD_CO_TRY(co_await store::write(agent.store, request));
    }
    co_return hasVolumes;
}

} // namespace qd::volumes
