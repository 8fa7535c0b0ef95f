// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/rkt/pods.h"

/// The App Container metadata service, and the client for its registration socket.
namespace qd::appc {

inline constexpr quint16 kDefaultMetadataPort = 18112;

/// Returns only if it cannot listen.
Result<void> runMetadataService(quint16 port);
/// Returns the value of AC_METADATA_URL. The pod reaches the node at `nodeAddress`.
Result<QString> registerPod(const Pod &pod, const QString &nodeAddress);
void unregisterPod(const QString &uuid);

} // namespace qd::appc
