// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/base/single_shot_timer.h"

#include <QUdpSocket>

namespace qd::reconnect {

/// Finds voters on an IPv4 LAN. A query and a response are two fixed broadcasts to UDP port 7443.
/// Only their source address carries information, and anybody on the LAN can forge it.
class LanBeacon {
public:
    /// Null if `own` is not on a network with broadcasts.
    static Result<std::unique_ptr<LanBeacon>> open(const QString &clusterName, const QString &own);

    void query() { broadcast(m_query); }
    void respondToQueries() { m_responds = true; }
    /// The addresses that have responded so far.
    const QStringList &responders() const { return m_responders; }

private:
    void broadcast(const QByteArray &message);
    void receive();

    QUdpSocket m_socket;
    QHostAddress m_own;
    int m_prefixLength = 0;
    QByteArray m_query;
    QByteArray m_response;
    bool m_responds = false;
    QStringList m_responders;
    /// One response serves all the nodes that have just asked.
    SingleShotTimer m_respond{[this] { broadcast(m_response); }, 250};
};

} // namespace qd::reconnect
