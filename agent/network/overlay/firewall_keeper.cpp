// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/firewall_keeper.h"

#include "agent/cluster/control/event_sink.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/os/files.h"

namespace qd::network {
namespace {

/// A firewall reload consists of several transactions.
constexpr int kFirewallSettleMs = 200;
/// After a failure, and with iptables-legacy, which has no events.
constexpr int kFirewallPollMs = 5000;

} // namespace

FirewallKeeper::FirewallKeeper(NodeStatus &status, control::EventSink &events)
    : m_status(status)
    , m_events(events)
{
    m_worker.setMaxThreadCount(1);
}

Task<> FirewallKeeper::keep(QString name, Section section)
{
    if (!m_monitor)
        m_monitor = KernelMonitor::openFirewall([this] { checkWithin(kFirewallSettleMs); });
    m_sections[name] = std::move(section);
    return shielded(this, run(std::move(name)));
}

void FirewallKeeper::add(const QString &name, Section section)
{
    keep(name, std::move(section)).spawn(this, ignore);
}

Task<> FirewallKeeper::forget(QString name)
{
    m_sections.remove(name);
    m_errors.remove(name);
    publish();
    return inWorker(m_worker, [] { return Result<void>(); });
}

void FirewallKeeper::stop()
{
    m_sections.clear();
    m_worker.waitForDone();
}

void FirewallKeeper::setError(const QString &name, const QString &text)
{
    if (text.isEmpty())
        m_errors.remove(name);
    else
        m_errors.insert(name, text);
    publish();
}

void FirewallKeeper::setServiceRange(const Subnet &range)
{
    if (std::exchange(m_serviceRange, range) != range)
        Q_EMIT serviceRangeChanged();
}

void FirewallKeeper::checkWithin(int delayMs)
{
    if (!m_timer.isActive() || m_timer.remainingTime() > delayMs)
        m_timer.start(delayMs);
}

void FirewallKeeper::checkAll()
{
    if (m_running > 0)
        return checkWithin(kFirewallSettleMs);
    for (const QString &name : m_sections.keys()) {
        run(name).spawn(this, [this, name](const Result<void> &done) {
            if (!done)
                Q_EMIT failed(name);
        });
    }
}

Task<> FirewallKeeper::run(QString name)
{
    const Section section = m_sections.value(name);
    if (!section)
        co_return {};
    ++m_running;
    const auto done = co_await inWorker(m_worker, section);
    --m_running;
    setError(name, done || !m_sections.contains(name) ? QString() : done.error().text());
    const bool usesLegacy = !readOrEmpty(QStringLiteral("/proc/net/ip_tables_names")).isEmpty();
    if (!done || usesLegacy)
        checkWithin(kFirewallPollMs);
    co_return done;
}

void FirewallKeeper::publish()
{
    const QString problem = m_errors.isEmpty() ? QString() : m_errors.first();
    if (!m_status.setProblem(NodeStatus::Part::Firewall, problem) || problem.isEmpty())
        return;
    qCWarning(lcNode).noquote() << problem;
    m_events.record(
        {.severity = ClusterEvent::Severity::Error,
         .kind = "network.failed",
         .subject = "firewall",
         .message = problem});
}

} // namespace qd::network
