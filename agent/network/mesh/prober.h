// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/mesh/engine/paths.h"
#include "shared/os/file_descriptor.h"

#include <QSocketNotifier>

namespace qd::mesh {

/// Sends probes from one address. They are ICMP echo requests, which the peer's kernel answers, so
/// a link stays up while the peer's agent restarts.
class Prober {
public:
    using Replied = std::function<void(const Probe &probe, qint64 roundTripUs)>;

    static Result<std::unique_ptr<Prober>> open(Ipv4 source, Replied replied);
    /// A probe that cannot be sent counts as lost.
    void send(const Probe &probe);

private:
    Prober(FileDescriptor socket, Replied replied);
    void receive();

    FileDescriptor m_socket;
    Replied m_replied;
    QSocketNotifier m_notifier;
};

} // namespace qd::mesh
