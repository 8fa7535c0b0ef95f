// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/node_lookup.h"
#include "agent/update/server/engine/policy.h"
#include "agent/update/server/stored_state.h"

namespace qd::update::server {

inline constexpr qsizetype kMaxExternalInstances = 1'000;
inline constexpr qint64 kExternalTtlSeconds = 7 * 24 * 3600;
/// The store writes that anonymous callers can cause on one node: this many at once, then one per
/// second. Half of them are reserved for machines that have a grant.
inline constexpr qint64 kExternalWriteBurst = 120;

/// Runs the policy against the store.
class Rollouts {
public:
    Rollouts(const control::FeatureContext &context, StoredState &stored);

    Task<omaha::Response> exchange(Inquiry inquiry);
    Task<> resume(QString group);
    /// Does nothing if the group does not exist.
    Task<> cancel(QString group);
    /// Records timeouts, departures, completions and the history. Any node may run it at any time.
    Task<> maintain();

private:
    using LedgerEdit = std::function<Result<void>(const GroupRecord &, Ledger &)>;

    qint64 nowMs() const { return m_clock.wallUs() / 1000; }
    Result<void> spendWrite(Origin origin, bool hasGrant);
    Task<> editLedger(Origin origin, QString group, LedgerEdit edit);
    Task<> recordInstance(const Inquiry *inquiry);
    Task<> leaveOtherGroups(const Inquiry *inquiry);
    void settle(const GroupRecord &group, Ledger &ledger, Origin origin) const;
    Task<> deleteIf(QString key, std::function<bool()> isObsolete);

    StoredState &m_stored;
    control::NodeLookup m_nodes;
    const Clock &m_clock;
    control::EventSink &m_events;
    qint64 m_debtUntilMs = 0; ///< each external write adds a second
};

} // namespace qd::update::server
