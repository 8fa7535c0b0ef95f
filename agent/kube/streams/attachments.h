// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/local_pods.h"
#include "shared/net/rpc/stream.h"

namespace qd::kube::streams {

/// A TCP connection to 127.0.0.1 in the network namespace at this path, or in the agent's if the
/// path is empty. It finishes, without an exit code, when the server stops sending.
Result<LocalPods::AttachmentPtr> connectToPort(const QString &networkNamespace, quint16 port);

/// The attachment that another node serves with a containers::AttachmentStream. Connect to its
/// signals before returning to the caller that delivered `stream`.
LocalPods::AttachmentPtr attachRemote(std::shared_ptr<rpc::Stream> stream, QString nodeName);

} // namespace qd::kube::streams
