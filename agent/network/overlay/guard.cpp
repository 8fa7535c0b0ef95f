// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/guard.h"

#include "agent/network/firewall/iptables.h"
#include "agent/network/overlay/driver/files.h"
#include "agent/store/client/operations.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/os/files.h"

#include <net/if.h>

namespace qd::network {
namespace {

const QString kAllowedKey = QStringLiteral("/coreos.com/network/allowed");
const QString kFallbackSection = QStringLiteral("quarterdeck-guard-fallback");
/// Two programs that undo each other's changes must not keep the CPU busy.
constexpr int kGuardRepairPauseMs = 1'000;
constexpr int kGuardRetryMs = 5'000;
constexpr std::chrono::milliseconds kAllowedRetry{250};

Result<void> syncGuardFallback(const std::optional<GuardInputs> &inputs)
{
    return updateFirewall(
        [&inputs](const QByteArray &saved) { return guardFallbackChanges(saved, inputs); });
}

} // namespace

Guard::Guard(store::StoreClient &store, FirewallKeeper &firewall, const QString &stateDirectory)
    : m_store(store)
    , m_firewall(firewall)
    , m_allowedPath(stateDirectory + "/network/allowed")
    , m_nftables([this] { m_timer.start(int(m_nextRepair.remainingTime())); }, kGuardTable)
    , m_mirror(
          store, {.key = kAllowedKey},
          {.reset = [this](const store::Node *key) { setAllowed(key ? key->value : QByteArray()); },
           .changed =
               [this](const store::Event &event) {
                   setAllowed(store::isRemoval(event) ? QByteArray() : event.node.value);
               },
           .interrupted = {}})
{
    connect(&firewall, &FirewallKeeper::serviceRangeChanged, this, &Guard::update);
}

void Guard::watchBridge()
{
    const auto check = [this] {
        if (!m_hasStarted && if_nametoindex("qd0") != 0)
            m_timer.start(0);
    };
    if (auto monitor = KernelMonitor::open(check))
        m_monitor = std::move(*monitor);
    else
        m_firewall.setError(kGuardTable, monitor.error().text());
    check();
}

Task<> Guard::setOverlay(
    const std::optional<Assignment> &assignment, int uplink, const NodeTraffic &traffic)
{
    std::array<char, IF_NAMESIZE> name{};
    m_inputs.uplink = if_indextoname(uint(uplink), name.data());
    m_inputs.assignment = assignment;
    Q_EMIT m_firewall.overlaySet(assignment);
    const QByteArray script = guardOverlayScript(assignment, uplink, traffic);
    if (std::exchange(m_overlayScript, script) != script)
        update();
    return waitUntil(this, &Guard::attempted, [this, version = m_desiredVersion] {
        return m_attemptedVersion >= version;
    });
}

void Guard::removeNow()
{
    m_installing.cancel();
    if (!m_hasStarted)
        return;
    if (const auto removed = m_mayHaveFallback ? syncGuardFallback({}) : Result<void>(); !removed)
        qCWarning(lcNode).noquote() << removed.error().text();
    if (const auto removed = m_nftables.removeNow(); !removed)
        qCWarning(lcNode).noquote()
            << "Cannot remove the nftables table" << kGuardTable << removed.error().text();
}

/// Only a quorum read proves that the key is not older than the saved copy.
Task<> Guard::followAllowed()
{
    for (;;) {
        const auto read = co_await store::quorumGet(m_store, kAllowedKey);
        if (isOkOrKeyNotFound(read)) {
            m_mirror.startFrom(read);
            co_return {};
        }
        co_await sleepFor(kAllowedRetry);
    }
}

void Guard::setAllowed(const QByteArray &text)
{
    const auto ranges = parseAllowedRanges(text);
    if (!ranges)
        return m_firewall.setError(
            kAllowedKey, "Invalid " + kAllowedKey + ": " + ranges.error().text() +
                             ". The previous ranges stay in use");
    const auto saved = updateFile(m_allowedPath, text);
    m_firewall.setError(kAllowedKey, saved ? QString() : saved.error().text());
    if (std::exchange(m_inputs.allowed, *ranges) != *ranges)
        m_timer.start(0);
}

void Guard::update()
{
    if (!std::exchange(m_hasStarted, true)) {
        m_monitor.reset();
        setAllowed(readOrEmpty(m_allowedPath));
        followAllowed().spawn(&m_tasks, ignore); // it cannot fail
    }
    m_timer.stop();
    m_nextRepair.setRemainingTime(kGuardRepairPauseMs);
    ++m_desiredVersion;
    if (!m_installing.isRunning())
        m_installing = install().spawn(&m_tasks, ignore); // likewise
}

Task<> Guard::install()
{
    while (m_attemptedVersion < m_desiredVersion) {
        const quint64 version = m_desiredVersion;
        QByteArray script = guardBaseScript(m_inputs.allowed) + m_overlayScript;
        m_inputs.services = m_firewall.serviceRange();
        if (m_inputs.services)
            script += guardServicesScript(*m_inputs.services);
        const auto applied = co_await m_nftables.apply(script);
        m_firewall.setError(
            kGuardTable,
            applied ? QString()
                    : applied.error().during("Cannot restrict the pods to the cluster").text());
        if (!applied)
            m_timer.start(kGuardRetryMs);
        ignore(co_await setFallback(!applied)); // the firewall reports its failure, and retries
        m_attemptedVersion = version;
        Q_EMIT attempted();
    }
    co_return {};
}

/// The other features' iptables rules let packets through to the pods, and return after a flush
/// whether or not the table does.
Task<> Guard::setFallback(bool isNeeded)
{
    if (!isNeeded && !m_mayHaveFallback)
        co_return {};
    m_mayHaveFallback = true;
    const auto inputs = isNeeded ? std::optional(m_inputs) : std::nullopt;
    const FirewallKeeper::Section section = [inputs] { return syncGuardFallback(inputs); };
    QD_CO_TRY(co_await m_firewall.keep(kFallbackSection, section));
    if (isNeeded)
        co_return {};
    m_mayHaveFallback = false;
    co_return co_await m_firewall.forget(kFallbackSection);
}

} // namespace qd::network
