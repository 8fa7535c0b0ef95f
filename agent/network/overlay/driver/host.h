// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/driver/data_path.h"
#include "shared/async/task.h"

#include <QThreadPool>

namespace qd::network {

struct HostPaths {
    QString assignment; ///< in the state directory
    QString nativeEnvironment;
    QString wireGuardKey;
    QString dockerEnvironment = QStringLiteral("/run/flannel_docker_opts.env");
};

struct HostReport {
    DataPathState dataPath;
    QStringList warnings;
    QStringList bridgeWarnings; ///< about bridges with an address outside the subnet
    bool dockerOptionsChanged = false;
    /// The overlay range changed or ended under a bridge, so its containers have stale addresses.
    QStringList readdressedBridges;
};

/// Everything that the overlay changes on the machine. Netlink, iptables and the disk can block,
/// so the work runs on one worker thread, in the order of the calls.
class Host {
public:
    explicit Host(HostPaths paths);

    /// Fails if a real flanneld manages this network namespace.
    Task<> checkNoFlanneld();
    Task<Uplink> findUplink(FlannelOptions options, QString nodeIp);
    Task<QByteArray> wireGuardPublicKey();
    Task<> checkWireGuard(bool needsKernel, QString uplink);
    Task<> checkHandshakes(Assignment assignment);
    /// Everything but the firewall rules.
    Task<HostReport> apply(Plan plan, QString subnetFile);
    Task<HostReport> remove(QString subnetFile);
    /// For the agent's exit. Blocks, and leaves the bridges alone.
    Result<void> removeNow(const QString &subnetFile);

private:
    template <class T, class Work>
    Task<T> onWorker(Work work);
    Result<HostReport> applyWith(Netlink &netlink, const Plan &plan, const QString &subnetFile);
    Result<HostReport> removeWith(Netlink &netlink, const QString &subnetFile);
    Result<bool>
    writeEnvironment(const std::optional<LocalNetwork> &local, const QString &subnetFile);

    // Used only on the worker thread.
    HostPaths m_paths;
    DataPath m_dataPath;
    QString m_subnetFile; ///< the one that was last written

    QThreadPool m_worker; ///< last, so that its destructor waits for the work first
};

} // namespace qd::network
