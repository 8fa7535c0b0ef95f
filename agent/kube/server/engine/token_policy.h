// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/pod_tokens.h"
#include "agent/kube/core/state.h"
#include "agent/kube/server/engine/authorization.h"
#include "agent/kube/server/engine/token.h"

/// Which tokens are issued, and how long the objects that they name keep them valid.
namespace qd::kube::server {

/// The lifetime in the standard volume. Such a token stays valid for a year, for the clients that
/// read it only once.
inline constexpr qint64 kExtendedTokenSeconds = 3'607;
/// How long a token outlives the deletionTimestamp of its objects.
inline constexpr qint64 kTokenDeletionGraceSeconds = 60;

/// For the `spec` of a TokenRequest. The result has no ID.
Result<TokenClaims> claimsForRequest(
    const State &state, const Key &account, const QJsonObject &spec, qint64 nowSeconds);

/// Fails unless the pod is bound to this node and one of its volumes names such a token.
Result<TokenClaims> claimsForPod(
    const State &state, const QString &nodeName, const PodTokenRequest &request, qint64 nowSeconds);

/// Fails with 401 if the service account or the bound object is gone or has been replaced.
Result<void> checkTokenObjects(const State &state, const TokenClaims &claims, qint64 nowSeconds);
User userOfToken(const TokenClaims &claims);

} // namespace qd::kube::server
