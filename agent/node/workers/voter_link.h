// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/interfaces.h"
#include "agent/node/workers/channel.h"
#include "shared/base/single_shot_timer.h"
#include "shared/net/rpc/dial.h"
#include "shared/net/security/tls.h"

namespace qd::workers {

/// A worker's channel to one voter at a time. It tries the voters in a random order, so that the
/// workers spread over them, and waits a random time between attempts.
class VoterLink : public QObject {
public:
    /// `callbacks.ended` runs after each failed attempt and each lost channel.
    VoterLink(QString machineId, Channel::Callbacks callbacks);

    void setVoters(const QList<control::Member> &members);
    void setCredentials(const security::Credentials &credentials) { m_credentials = credentials; }
    void start() { m_retry.start(0); }

    /// The voter has sent its snapshot. One that does not do so in time is abandoned.
    void confirm();
    void send(const Message &message);
    /// Abandons the current voter for another.
    void failOver(const Error &reason);

    const std::shared_ptr<rpc::Connection> &connection() const { return m_connection; }
    const QString &voterId() const { return m_voterId; }
    /// As the voter has reported it.
    const QString &clusterId() const { return m_clusterId; }

private:
    void dialNext();
    void open(const Result<rpc::Dialled> &dialled);
    void retry(const Error &reason);

    QString m_machineId;
    Channel::Callbacks m_callbacks;
    security::Credentials m_credentials;
    QList<control::Member> m_voters;
    QList<control::Member> m_untried; ///< in this round
    QString m_voterId;
    QString m_clusterId;
    int m_failures = 0; ///< since the last confirm()
    SingleShotTimer m_retry{[this] { dialNext(); }};
    SingleShotTimer m_silence; ///< until the snapshot is complete
    std::shared_ptr<rpc::Connection> m_connection;
    std::unique_ptr<Channel> m_channel;
};

} // namespace qd::workers
