// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/monitoring/forwarder.h"

#include "agent/fleet/service.h"
#include "agent/kube/kubelet/engine/launch_plan.h"
#include "agent/operations/monitoring/events.h"
#include "shared/async/async.h"

#include <QSocketNotifier>

namespace qd::monitoring {
namespace {

constexpr std::chrono::seconds kMaxForwardRetry(10);
constexpr std::chrono::milliseconds kBatchDelay(100);
constexpr qsizetype kMaxRememberedUnits = 4096;

Task<> awaitJournalChange(int descriptor)
{
    QSocketNotifier notifier(descriptor, QSocketNotifier::Read);
    auto changed = fromCallback<void>([&notifier](const auto &done) {
        QObject::connect(&notifier, &QSocketNotifier::activated, [done] { done(Result<void>()); });
    });
    QD_CO_TRY(co_await changed);
    notifier.setEnabled(false);
    co_await sleepFor(kBatchDelay); // also leaves the notifier's signal
    co_return {};
}

} // namespace

Forwarder::Forwarder(
    const operations::Context &context, LogSettings settings, std::function<void()> onChange)
    : m_context(context)
    , m_settings(std::move(settings))
    , m_onChange(std::move(onChange))
    , m_source(
          context.agent.journalDirectory,
          context.agent.workloads.stateDirectory + "/log-forward-cursor", m_settings.sinceUs)
{
    m_thread.setMaxThreadCount(1);
    m_thread.setExpiryTimeout(-1);
    run().spawn(&m_tasks.emplace(), [this](const Result<void> &ended) { report("native", ended); });
}

Forwarder::~Forwarder()
{
    m_tasks.reset();
    m_thread.start([this] { m_source.close(); });
}

/// Succeeds only if the target is the journal that already has the lines.
Task<> Forwarder::run()
{
    QD_CO_TRY_ASSIGN(target, parseLogTarget(m_settings.target));
    const bool usesJournald = m_context.agent.journalDirectory.isEmpty();
    if (usesJournald && target->socket == kHostJournalSocket)
        co_return {};
    // The store names the pods. With journald, it also says which units are workloads.
    const QDeadlineTimer patience(kMaxForwardRetry);
    while ((!m_context.kubernetes.cache.isReady() && !patience.hasExpired()) ||
           (usesJournald && !m_context.fleet.isReady()))
        co_await sleepFor(kBatchDelay);
    for (;;) {
        auto forwarding = forwardBatches(*target);
        const auto ended = co_await forwarding;
        m_thread.start([this] { m_source.close(); }); // or deleted files would keep their space
        if (ended)
            co_return {};
        report("failed", fail(ended.error().during("Cannot forward logs to " + m_settings.target)));
        co_await sleepFor(m_retryDelay);
        m_retryDelay = std::min(2 * m_retryDelay, kMaxForwardRetry);
    }
}

Task<> Forwarder::forwardBatches(LogTarget target)
{
    const std::unique_ptr<LogSink> sink = makeLogSink(target, m_settings.ca);
    QD_CO_TRY(co_await flush(*sink));
    for (;;) {
        QD_CO_TRY_ASSIGN(batch, co_await inWorker(m_thread, &LogSource::read, &m_source));
        if (batch->hasGap)
            recordEvent(
                m_context.agent, ClusterEvent::Severity::Warning, "logs.gap",
                "The journal has deleted entries that may not have been forwarded");
        enqueue(batch->lines, target.kind);
        const bool isLoop = batch->hasEcho && target.kind == LogTarget::Kind::Journal;
        if (!isLoop && !m_unsent.isEmpty())
            QD_CO_TRY(co_await flush(*sink));
        // Forwarding goes on with a full disk; a restart then repeats lines.
        const auto saved = co_await inWorker(m_thread, &LogSource::commit, &m_source);
        m_status.waitingSinceUs = 0;
        if (isLoop)
            co_return {};
        report("forwarding", saved);
        m_retryDelay = std::chrono::seconds(1);
        if (batch->changes >= 0 && saved)
            QD_CO_TRY(co_await awaitJournalChange(batch->changes));
        else if (batch->changes >= 0)
            co_await sleepFor(m_retryDelay);
    }
}

// NOLINTNEXTLINE(*-reference-coroutine-parameters): a local of the awaiting task
Task<> Forwarder::flush(LogSink &sink)
{
    const qsizetype before = m_unsent.size();
    const auto sent = co_await sink.send(m_unsent);
    m_status.lines += before - m_unsent.size();
    co_return sent;
}

void Forwarder::enqueue(QList<LogLine> lines, LogTarget::Kind kind)
{
    QHash<QString, QString> pods;
    const kube::Context &kubernetes = m_context.kubernetes;
    for (const kube::ObjectPtr &pod : kubernetes.state().podsOnNode(kubernetes.nodeName))
        pods.insert(kube::kubelet::podSlice(pod->uid), pod->key.ns + u'/' + pod->key.name);
    for (LogLine &line : lines) {
        nameContainer(line, pods);
        if (!isWorkload(line))
            continue;
        if (m_unsent.isEmpty())
            m_status.waitingSinceUs = line.timeUs;
        m_unsent.append(formatLine(line, kind, m_context.agent.nodeName));
    }
}

/// journald also has the host's own services, such as the syslog daemon.
bool Forwarder::isWorkload(const LogLine &line)
{
    if (!m_context.agent.journalDirectory.isEmpty() || !line.container.isEmpty() ||
        m_fleetUnits.contains(line.unit))
        return true;
    if (!m_context.fleet.unit(line.unit))
        return false;
    if (m_fleetUnits.size() >= kMaxRememberedUnits)
        m_fleetUnits.clear();
    m_fleetUnits.insert(line.unit);
    return true;
}

void Forwarder::report(const char *state, const Result<void> &outcome)
{
    m_status.state = QLatin1String(outcome ? state : "failed");
    trackFailure(m_context.agent, "logs", m_status.error, outcome);
    m_onChange();
}

} // namespace qd::monitoring
