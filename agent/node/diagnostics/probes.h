// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"
#include "shared/async/task.h"
#include "shared/os/file_descriptor.h"

/// Single network probes. Each ends within api::kProbeTimeoutMs. The sockets are non-blocking, and
/// their network namespace decides where a probe starts.
namespace qd::diagnostics {

/// Opens and closes a TCP connection from the node. `host` may be a name.
Task<> connectFromNode(QString host, quint16 port);
Task<> connectSocket(FileDescriptor tcp, network::Ipv4 address, quint16 port);

/// The size of the largest IP packet, up to `mtu`, that the probe pod `id` returns.
Task<int>
measureEcho(FileDescriptor udp, network::Ipv4 address, quint16 port, QByteArray id, int mtu);
/// Returns the waiting requests of measureEcho() that are meant for `id`.
void answerEchoes(int udp, const QByteArray &id);

/// Whether a UDP packet from `own` to itself returns through `gateway`. It crosses the node's
/// forwarding rules, as the traffic of a pod with the outside does, but needs no other machine.
Task<bool> isForwarded(FileDescriptor raw, network::Ipv4 own, quint16 port, network::Ipv4 gateway);

/// Checks that the name of the Service default/kubernetes resolves to `expected`.
Task<> queryDns(FileDescriptor udp, network::Ipv4 server, quint16 port, network::Ipv4 expected);

} // namespace qd::diagnostics
