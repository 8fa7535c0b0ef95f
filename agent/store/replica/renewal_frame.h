// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QStringList>
#include <vector>

namespace qd::store {

/// A request that the leader has granted without a log entry.
struct Renewal {
    quint64 requestId = 0;
    quint64 modifiedIndex = 0; ///< of the request's key
    QStringList keys;

    bool operator==(const Renewal &) const = default;
};

/// Every member sends one each second. The leader's carry the store's clock and the renewals. A
/// leader of 0.5 needs the others': without them, it writes every renewal to the log.
///
/// It travels as PeerKind::State, in a form that no StateHash has.
struct RenewalFrame {
    qint64 clockUs = 0; ///< 0: not from a leader
    std::vector<Renewal> renewals = {};

    bool operator==(const RenewalFrame &) const = default;
};

QByteArray encode(const RenewalFrame &frame);
/// Nothing for a StateHash, and for malformed bytes.
std::optional<RenewalFrame> decodeRenewalFrame(QByteArrayView bytes);

} // namespace qd::store
