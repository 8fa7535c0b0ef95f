// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/v3/history.h"
#include "shared/base/result.h"

/// The work budget of a Txn. It is checked before a Txn is read or proposed, and never when an
/// entry is applied, so it is not part of the store's format.
namespace qd::kv {

/// A step is one version of one key that a comparison or an operation examines.
inline constexpr qint64 kMaxTxnSteps = 250'000;

struct TxnCost {
    /// Of both branches, without the costliest operation: that one is also legal outside a Txn.
    qint64 steps = 0;
    qint64 intervals = 0; ///< comparisons and operations that have a `rangeEnd`
    qint64 puts = 0;
};

/// Fails with kEtcdError above kMaxTxnSteps.
Result<TxnCost> checkTxnCost(const History &history, const TxnRequest &txn);

} // namespace qd::kv
