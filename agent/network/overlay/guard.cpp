// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/guard.h"

#include "agent/network/overlay/driver/files.h"
#include "agent/store/client/operations.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/os/files.h"
#include "shared/os/process.h"

#include <net/if.h>

namespace qd::network {
namespace {

const QString kAllowedKey = QStringLiteral("/coreos.com/network/allowed");
/// Two programs that undo each other's changes must not keep the CPU busy.
constexpr int kGuardRepairPauseMs = 1'000;
constexpr int kGuardRetryMs = 5'000;
constexpr int kGuardRemovalMs = 10'000;
constexpr std::chrono::milliseconds kAllowedRetry{250};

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

Task<> Guard::setOverlay(const std::optional<Assignment> &assignment, int uplink)
{
    const QByteArray script = guardOverlayScript(assignment, uplink);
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
    const auto ran = os::runBlocking(
        {{os::findProgram("nft"), "-f", "-"}, kGuardRemovalMs, guardRemovalScript()});
    if (!ran || ran->exitCode != 0)
        qCWarning(lcNode).noquote() << "Cannot remove the nftables table" << kGuardTable
                                    << (ran ? QString::fromUtf8(ran->errors) : ran.error().text());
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
    if (std::exchange(m_allowed, *ranges) != *ranges)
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
        QByteArray script = guardBaseScript(m_allowed) + m_overlayScript;
        if (const auto &services = m_firewall.serviceRange())
            script += guardServicesScript(*services);
        const auto applied = co_await m_nftables.apply(script);
        m_firewall.setError(
            kGuardTable,
            applied ? QString()
                    : applied.error().during("Cannot restrict the pods to the cluster").text());
        if (!applied)
            m_timer.start(kGuardRetryMs);
        m_attemptedVersion = version;
        Q_EMIT attempted();
    }
    co_return {};
}

} // namespace qd::network
