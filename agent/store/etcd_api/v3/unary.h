// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/etcd_api/v3/api.h"

/// The calls with one request and one response.
namespace qd::etcd::v3 {

/// What Status reports. kube-apiserver sends watch progress requests only to 3.4.31 or later.
inline constexpr char kStatusVersion[] = "3.4.31";

using UnaryFunction = void(const ContextPtr &, const CallPtr &, const QByteArray &message);
using UnaryMethod = UnaryFunction *;

UnaryFunction range, put, deleteRange, txn, compact;
UnaryFunction leaseGrant, leaseRevoke, leaseTimeToLive, leaseLeases;
UnaryFunction memberList, status, alarm, authenticate;

} // namespace qd::etcd::v3
