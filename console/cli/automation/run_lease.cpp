// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/automation/run_lease.h"

#include "console/client/session/calls.h"
#include "shared/os/files.h"

#include <csignal>

namespace qd::cli {
namespace {

constexpr int kRenewalTimeoutMs = 3'000;
constexpr std::chrono::milliseconds kRenewalRetry{200};

timespec bootTime()
{
    timespec now{};
    clock_gettime(CLOCK_BOOTTIME, &now);
    return now;
}

} // namespace

RunLease::RunLease(session::Client &client, api::AutomationLease lease)
    : m_client(client)
    , m_lease(std::move(lease))
{
}

RunLease::~RunLease()
{
    if (m_fence)
        timer_delete(*m_fence);
}

Result<void> RunLease::fenceAfter(timespec sent)
{
    timer_t timer = m_fence.value_or(nullptr);
    sigevent kill{};
    kill.sigev_notify = SIGEV_SIGNAL;
    kill.sigev_signo = SIGKILL;
    if (!m_fence && timer_create(CLOCK_BOOTTIME, &kill, &timer) != 0)
        return errnoFailure("Cannot create the lease's timer");
    m_fence = timer;
    sent.tv_sec += automations::kFenceTime.count();
    const itimerspec deadline{.it_interval = {}, .it_value = sent};
    if (timer_settime(timer, TIMER_ABSTIME, &deadline, nullptr) != 0)
        return errnoFailure("Cannot set the lease's timer");
    return {};
}

Task<bool> RunLease::renew()
{
    if (!m_fence)
        QD_CO_TRY(fenceAfter(bootTime()));
    const session::CallOptions options{.deadlineMs = kRenewalTimeoutMs};
    for (;;) {
        const timespec sent = bootTime();
        const auto verdict =
            co_await fromFuture(session::call(m_client, api::kAutomationRenew, m_lease, options));
        if (verdict ? verdict->stop : verdict.error().code == code::denied)
            co_return false;
        if (verdict)
            co_return fenceAfter(sent).map([] { return true; });
        co_await sleepFor(kRenewalRetry);
    }
}

Task<> RunLease::keep()
{
    for (;;) {
        co_await sleepFor(automations::kRenewalInterval);
        QD_CO_TRY_ASSIGN(isCurrent, co_await renew());
        if (!*isCurrent)
            co_return {};
    }
}

} // namespace qd::cli
