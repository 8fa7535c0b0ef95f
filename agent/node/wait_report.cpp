// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/wait_report.h"

#include "shared/base/log.h"

#include <systemd/sd-daemon.h>

namespace qd::node {

WaitReport::WaitReport()
{
    m_timer.setInterval(std::chrono::seconds(1));
    m_timer.callOnTimeout([this] { publish(); });
}

void WaitReport::set(const QString &what)
{
    m_current = what;
    if (!what.isEmpty()) {
        if (!m_timer.isActive())
            m_timer.start();
        return;
    }
    m_timer.stop();
    if (std::exchange(m_published, {}).isEmpty())
        return;
    qCInfo(lcNode) << "No longer waiting";
    sd_notify(0, "STATUS=");
}

void WaitReport::publish()
{
    if (std::exchange(m_published, m_current) != m_current)
        qCWarning(lcNode).noquote() << "Waiting for" << m_current;
    // The rest of the start gets systemd's default of 90 s.
    sd_notifyf(
        0, "STATUS=Waiting for %s\nEXTEND_TIMEOUT_USEC=90000000",
        qUtf8Printable(m_current.simplified()));
}

} // namespace qd::node
