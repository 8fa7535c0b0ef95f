// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/layout.h"
#include "agent/containers/native/network_config.h"
#include "agent/containers/native/oci_config.h"
#include "shared/async/task.h"
#include "shared/os/file_descriptor.h"

#include <QThreadPool>
#include <vector>

namespace qd::nativeruntime {

/// What the sandboxes of a node share.
struct NodeNetwork {
    QMutex mutex;
    std::optional<AddressRange> firewallRange; ///< for which the rules are installed
};

/// The range from which a new sandbox gets its address.
Result<AddressRange> nodeAddressRange(const Layout &layout);

/// The node's resolv.conf, as a container can use it.
QByteArray nodeResolvConf(bool usesHostNetwork);

/// A network namespace with its address, published ports, /etc/hosts and resolv.conf. It exists
/// on the node from create() to release(), independently of this object and of any container.
class NetworkSandbox {
public:
    NetworkSandbox(
        Layout layout, QThreadPool &workers, NodeNetwork &node, QString id, SandboxSpec spec);

    /// Reserves the ports and creates the namespace and the files. A container may be created
    /// after this; its process waits for connect().
    Task<> create();
    /// Makes connect() use this address instead of the next free one.
    void requestAddress(const QString &address) { m_setup.requestedAddress = address; }
    /// Makes create() use this empty namespace instead of a new one.
    void useNamespace(const QString &path) { m_setup.givenNamespace = path; }
    /// Attaches the namespace to the bridge and publishes the ports.
    Task<> connect();
    /// Takes over a sandbox that an earlier agent created.
    void adopt();
    /// Removes whatever exists of the sandbox, also after a reboot.
    Task<> release();

    /// Whether release() has anything to do.
    bool exists() const;
    SandboxAccess access() const;
    /// Empty unless it is connected to the bridge.
    const QString &address() const { return m_address; }

    /// What the worker threads need.
    struct Setup {
        Layout layout;
        QString id;
        SandboxSpec spec;
        QList<containers::PortMapping> ports;
        QString requestedAddress = {};
        QString givenNamespace = {};
    };

private:
    bool isBridged() const { return m_setup.spec.network == u"bridge"; }
    Result<void> reservePorts();
    Task<> waitForOverlay();

    Setup m_setup;
    QThreadPool &m_workers;
    NodeNetwork &m_node;
    QString m_address;
    FileDescriptor m_setupLock;
    /// Bound, so that no other program takes a port whose traffic goes to the container.
    std::vector<FileDescriptor> m_reservedPorts;
};

} // namespace qd::nativeruntime
