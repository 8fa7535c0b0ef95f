// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/replica/state_check.h"

#include "shared/base/bytes.h"

#include <set>

namespace qd::store {
namespace {

/// So many places are kept: a member may lag by some.
constexpr size_t kPlaces = 16;

} // namespace

QByteArray encode(const StateHash &state)
{
    QByteArray out;
    ByteWriter writer(out);
    writer.number<quint64>(state.index);
    writer.u8(quint8(state.of));
    writer.number<quint64>(state.hash);
    return out;
}

Result<StateHash> decodeStateHash(QByteArrayView bytes)
{
    ByteReader reader(bytes);
    StateHash out;
    out.index = reader.number<quint64>();
    out.of = StateHash::Of(reader.u8());
    out.hash = reader.number<quint64>();
    const bool isKnown = out.of == StateHash::Of::Sum || out.of == StateHash::Of::Bytes;
    if (!reader.ok() || !reader.atEnd() || !isKnown)
        return fail(code::corrupt, QStringLiteral("cannot decode a state hash"));
    return out;
}

void StateCheck::tell(raft::NodeId from, const StateHash &state)
{
    m_told[{state.index, state.of}][from] = state.hash;
    while (m_told.size() > kPlaces)
        m_told.erase(m_told.begin());
}

/// The hash that a majority of the voters has told at a place, if there is one.
StateCheck::Vote StateCheck::vote(const Told &told, const std::vector<raft::NodeId> &voters)
{
    std::map<quint64, size_t> votes;
    Vote out;
    for (const raft::NodeId voter : voters) {
        const auto heard = told.find(voter);
        if (heard == told.end())
            continue;
        ++out.given;
        if (++votes[heard->second] * 2 > voters.size())
            out.majority = heard->second;
    }
    return out;
}

StateCheck::Verdict StateCheck::verdict(const std::vector<raft::NodeId> &voters) const
{
    Verdict out;
    if (voters.empty())
        return out; // a newcomer that has not heard who belongs to the cluster
    // Each is judged by the last that it told of what a majority agrees on: one that lags tells of
    // a place which the others left behind long ago.
    std::set<raft::NodeId> judged;
    for (auto place = m_told.rbegin(); place != m_told.rend(); ++place) {
        const auto &[at, told] = *place;
        const Vote said = vote(told, voters);
        if (!said.majority && out.index == 0 && said.given == voters.size()) {
            out.index = at.first;
            out.split = true;
            return out;
        }
        if (!said.majority)
            continue; // too few have come so far
        if (out.index == 0)
            out.index = at.first;
        for (const auto &[member, hash] : told) {
            if (!judged.insert(member).second || hash == *said.majority)
                continue;
            if (out.odd.empty())
                out.index = at.first;
            out.odd.push_back(member);
        }
    }
    return out;
}

} // namespace qd::store
