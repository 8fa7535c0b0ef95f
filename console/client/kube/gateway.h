// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/transport.h"
#include "console/client/session/client.h"

/// Control methods and collections through the API server, for an invited user who has no
/// certificate. What the agent does not offer fails with code::unsupported.
namespace qd::kubeclient {

/// Destroying `owner` cancels the call.
QFuture<Result<QCborMap>> callGateway(
    Transport &transport, const QString &method, const QCborMap &params, int deadlineMs,
    QObject *owner);
/// Each change is a reset. It reconnects by itself.
std::unique_ptr<session::Subscription>
subscribeToGateway(const std::shared_ptr<Transport> &transport, const QString &collection);

} // namespace qd::kubeclient
