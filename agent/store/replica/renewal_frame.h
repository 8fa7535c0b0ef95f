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

/// Every member sends one each second, which shows that it supports renewals without a log entry.
/// The leader's also carry the store's clock and the renewals.
///
/// It travels as PeerKind::State, in a form that older agents discard. They would close the
/// connection on a new frame type.
struct RenewalFrame {
    qint64 clockUs = 0; ///< 0: not from a leader
    std::vector<Renewal> renewals = {};

    bool operator==(const RenewalFrame &) const = default;
};

QByteArray encode(const RenewalFrame &frame);
/// Nothing for a StateHash, and for malformed bytes.
std::optional<RenewalFrame> decodeRenewalFrame(QByteArrayView bytes);

} // namespace qd::store
