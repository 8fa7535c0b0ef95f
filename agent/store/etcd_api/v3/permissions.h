// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/etcd_api/auth/model.h"
#include "agent/store/v3/client.h"

/// Which keys a v3 request touches, and whether roles permit that. Pure.
namespace qd::etcd::v3 {

/// The keys from `begin` up to, but not including, `end`. An empty `end` means no upper bound.
struct KeyAccess {
    QByteArray begin;
    QByteArray end;
    auth::Access access;

    /// From a request's `key` and `range_end`.
    static KeyAccess of(const QByteArray &key, const QByteArray &rangeEnd, auth::Access access);
};
using KeyAccesses = std::vector<KeyAccess>;

/// Includes both branches of a transaction. Empty for compaction and lease requests.
KeyAccesses accessesOf(const kv::Request &request);

/// The patterns of the roles as ranges, sorted by their beginning.
KeyAccesses grantsOf(const QList<auth::Role> &roles);
/// Whether the grants together cover the whole range.
bool covers(const KeyAccesses &grants, const KeyAccess &wanted);

} // namespace qd::etcd::v3
