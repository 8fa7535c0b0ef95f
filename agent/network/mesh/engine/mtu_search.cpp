// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/engine/mtu_search.h"

namespace qd::mesh {
namespace {

/// WireGuard pads to multiples of 16 bytes, and adds 60 over IPv4 and 80 over IPv6.
const QList<int> kProbeSizes{kDeviceMtu, 1408, 1376, 1328, 1280, 1200, 1120, 912, 576};
constexpr int kSearchRounds = 3;
constexpr int kConfirmAfterRounds = 4;
constexpr int kSearchAfterRounds = 7;
constexpr int kRaiseAfterRounds = 120;

} // namespace

MtuSearch::MtuSearch(int mtu)
    : m_mtu(kProbeSizes.contains(mtu) ? mtu : kDeviceMtu)
{
}

void MtuSearch::restart()
{
    *this = MtuSearch(m_mtu);
}

QList<int> MtuSearch::nextRound()
{
    if (m_unconfirmed >= kSearchAfterRounds || (m_round >= kRaiseAfterRounds && m_mtu < kDeviceMtu))
        restart();
    m_round = std::min(m_round + 1, kRaiseAfterRounds);
    if (m_round <= kSearchRounds)
        return kProbeSizes.mid(0, kProbeSizes.indexOf(m_largest));
    if (m_largest > 0)
        m_mtu = m_largest;
    return ++m_unconfirmed > kConfirmAfterRounds ? QList<int>{m_mtu} : QList<int>();
}

void MtuSearch::noteReply(int size)
{
    if (!kProbeSizes.contains(size))
        return;
    m_largest = std::max(m_largest, size);
    if (size >= m_mtu)
        m_unconfirmed = 0;
}

} // namespace qd::mesh
