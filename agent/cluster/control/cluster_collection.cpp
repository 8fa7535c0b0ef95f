// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/cluster_collection.h"

namespace qd::control {
namespace {

/// Each round holds one of a link's 64 subscriptions. Further callers share the next round.
constexpr int kMaxRounds = 8;
/// Leaves space in the frame for warnings and the other fields of a reply.
constexpr qsizetype kMaxListingBytes = rpc::kFrameBytes - 128 * 1024;

} // namespace

ClusterRows::ClusterRows(MergedCollection::Source source)
    : m_source(std::move(source))
{
}

void ClusterRows::subscribe(const rpc::CollectionDone &done)
{
    std::shared_ptr<MergedCollection> shared = m_shared.lock();
    if (!shared) {
        shared = std::make_shared<MergedCollection>(m_source);
        m_shared = shared;
    }
    if (shared->isSettled()) {
        done(shared);
        return;
    }
    // Queued, because this may be the last reference to the sender.
    connect(
        shared.get(), &MergedCollection::settled, this, [shared, done] { done(shared); },
        Qt::ConnectionType(Qt::QueuedConnection | Qt::SingleShotConnection));
}

Task<ClusterRows::Encoded> ClusterRows::gather()
{
    return fromCallback<Encoded>([this](Done done) {
        m_waiting.append(std::move(done));
        startRound();
    });
}

void ClusterRows::startRound()
{
    if (m_waiting.isEmpty() || m_rounds >= kMaxRounds)
        return;
    ++m_rounds;
    auto *const round = new MergedCollection(m_source);
    round->setParent(this);
    connect(
        round, &MergedCollection::settled, this,
        [this, round, callers = std::exchange(m_waiting, {})] {
            const Encoded result = resultOf(*round);
            round->deleteLater();
            --m_rounds;
            startRound();
            for (const Done &done : callers)
                done(result);
        });
}

ClusterRows::Encoded ClusterRows::resultOf(const MergedCollection &round) const
{
    Encoded result{{}, round.failures()};
    const auto shared = m_shared.lock();
    const QList<NodeFailure> lost = shared ? shared->failures() : QList<NodeFailure>();
    for (const Member &member : m_source.nodes.members()) {
        const auto isIn = [&member](const QList<NodeFailure> &failures) {
            return std::ranges::count(failures, member.nodeId, &NodeFailure::nodeId) > 0;
        };
        const bool useStaleRows = isIn(result.failures) && isIn(lost);
        result.rows += (useStaleRows ? *shared : round).rowsOf(member.nodeId);
    }
    return result;
}

QStringList ClusterRows::fitIntoFrame(Encoded &gathered)
{
    QStringList warnings;
    for (const NodeFailure &failure : std::as_const(gathered.failures))
        warnings.append(failure.text());
    qsizetype bytes = 0;
    for (qsizetype count = 0; count < gathered.rows.size(); ++count) {
        bytes += gathered.rows.at(count).size();
        if (bytes <= kMaxListingBytes)
            continue;
        warnings.append(QStringLiteral("Only %1 of %2 rows fit into one response. The console and "
                                       "the live collection show all of them.")
                            .arg(count)
                            .arg(gathered.rows.size()));
        gathered.rows.resize(count);
    }
    return warnings;
}

} // namespace qd::control
