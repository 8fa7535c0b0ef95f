// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/workers/voter_link.h"

#include "shared/base/log.h"
#include "shared/net/security/trust.h"
#include "shared/protocol/api/methods/worker_feed.h"

#include <QRandomGenerator>
#include <algorithm>

namespace qd::workers {
namespace {

constexpr int kFirstRetryMs = 500;
/// Well below the time for which a presence outlasts a missed renewal.
constexpr int kMaxRetryMs = 3'000;
constexpr int kSnapshotSilenceMs = 8'000;

} // namespace

VoterLink::VoterLink(QString machineId, Channel::Callbacks callbacks)
    : m_machineId(std::move(machineId))
    , m_callbacks(std::move(callbacks))
    , m_silence(
          [this] {
              failOver({code::deadline, QStringLiteral("The voter did not send its data in time")});
          },
          kSnapshotSilenceMs)
{
}

void VoterLink::setVoters(const QList<control::Member> &members)
{
    m_voters = members;
    m_voters.removeIf([](const control::Member &member) { return member.worker; });
    m_untried.clear();
}

void VoterLink::confirm()
{
    m_failures = 0;
    m_silence.stop();
    qCInfo(lcNode).noquote() << "Connected to voter" << m_voterId;
}

void VoterLink::send(const Message &message)
{
    if (m_channel)
        m_channel->send(message);
}

void VoterLink::failOver(const Error &reason)
{
    if (m_channel)
        m_channel->end(reason);
}

void VoterLink::dialNext()
{
    if (m_untried.isEmpty()) {
        m_untried = m_voters;
        std::shuffle(m_untried.begin(), m_untried.end(), *QRandomGenerator::global());
        std::stable_partition(m_untried.begin(), m_untried.end(), [this](const auto &voter) {
            return voter.nodeId != m_voterId; // the one that has just failed comes last
        });
    }
    if (m_untried.isEmpty())
        return retry({code::unreachable, QStringLiteral("No voter is known")});
    const control::Member voter = m_untried.takeFirst();
    m_voterId = voter.nodeId;
    rpc::Target target;
    target.address = voter.address;
    target.port = voter.controlPort;
    target.tls = security::clientTls(m_credentials, security::alpnControl);
    target.client = QStringLiteral("worker ") + m_machineId;
    target.verify = [credentials = m_credentials](const QSslSocket &socket) -> Result<void> {
        QD_TRY_ASSIGN(server, security::verifyServer(socket.peerCertificateChain(), credentials));
        if (server->kind != security::Identity::Kind::Node)
            return fail(code::denied, QStringLiteral("The agent at that address is not a voter"));
        return {};
    };
    rpc::dial(target, this, std::bind_front(&VoterLink::open, this));
}

void VoterLink::open(const Result<rpc::Dialled> &dialled)
{
    if (!dialled)
        return retry(dialled.error());
    m_connection = dialled->connection;
    m_clusterId = dialled->welcome.value(QLatin1String("cluster"))[QLatin1String("id")].toString();
    const api::FeedRequest request{kFeedVersion};
    const auto stream = m_connection->open(api::kWorkerFeed.name, api::toMap(request), 0, {});
    connect(stream.get(), &rpc::Stream::received, this, [this] {
        if (m_silence.isActive())
            m_silence.start();
    });
    m_channel = std::make_unique<Channel>(
        stream, Channel::Callbacks{m_callbacks.received, std::bind_front(&VoterLink::retry, this)});
    m_silence.start();
}

void VoterLink::retry(const Error &reason)
{
    if (m_failures <= m_voters.size())
        qCInfo(lcNode).noquote() << "No connection to voter" << m_voterId + u':' << reason.text();
    m_silence.stop();
    m_channel.reset();
    if (const auto connection = std::exchange(m_connection, nullptr))
        connection->close(reason);
    const int rounds = m_failures++ / std::max(1, int(m_voters.size()));
    const int maxDelayMs = std::min(kFirstRetryMs << std::min(rounds, 3), kMaxRetryMs);
    m_retry.start(QRandomGenerator::global()->bounded(maxDelayMs));
    m_callbacks.ended(reason);
}

} // namespace qd::workers
