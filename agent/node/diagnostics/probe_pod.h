// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/network_sandbox.h"
#include "shared/protocol/api/methods/doctor.h"

#include <QSocketNotifier>

namespace qd::nativeruntime {
struct Services;
}

namespace qd::diagnostics {

/// A pod's network sandbox without a container: the agent itself opens sockets in it. It exists on
/// the node from attach() to detach().
class ProbePod {
public:
    static constexpr QLatin1String kIdPrefix{"doctor-"};

    /// `runtime` must outlive it.
    ProbePod(nativeruntime::Services &runtime, const QString &id);

    /// Call detach() also if this fails.
    Task<api::ProbePod> attach();
    Task<> detach();

    int mtu() const { return m_mtu; }
    /// A non-blocking IPv4 socket in the pod's network namespace. A raw one is for isForwarded().
    Result<FileDescriptor> openSocket(int type) const;

private:
    Result<void> listen();

    nativeruntime::Services &m_runtime;
    QString m_id;
    nativeruntime::NetworkSandbox m_sandbox;
    int m_mtu = 0;
    FileDescriptor m_echoSocket;
    FileDescriptor m_tcpListener; ///< never accepts: the handshake is the probe
    std::unique_ptr<QSocketNotifier> m_echoNotifier;
};

} // namespace qd::diagnostics
