// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/journal/journal_calls.h"
#include "agent/units/journal/log_sockets.h"
#include "agent/units/unitd/journal_log.h"

#include <functional>

namespace qd::units {

/// journald's sockets for the agent alone, in a private directory. The agent is not one of the
/// unit engine's units, and /run/systemd/journal may belong to the host's journald. Messages that
/// arrive here are attributed to quarterdeckd.service.
class AgentJournalSockets {
public:
    struct Callbacks {
        /// Whether the process is in one of the units, so that its output is logged already.
        std::function<bool(qint32 pid)> isInUnit;
        /// Passes all pending output to the journal.
        std::function<void()> flush;
    };

    AgentJournalSockets(JournalWriter &writer, JournalLog &log, const Callbacks &callbacks);

    Result<void> open(const QString &directory);

private:
    LogSockets m_sockets;
    JournalCalls m_calls;
};

} // namespace qd::units
