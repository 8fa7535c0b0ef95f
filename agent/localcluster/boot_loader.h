// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/localcluster/node_host.h"
#include "agent/update/disk/boot_record.h"

namespace qd::host {

/// Creates the key pair for the cluster's releases, unless the private key exists.
Result<void> ensureReleaseKey(const QString &clusterDirectory);
QString releaseKeyFile(const QString &clusterDirectory);

/// The boot loader of a node and the watchdog of its trial boots. It runs in the node's PID 1.
class BootLoader {
public:
    explicit BootLoader(NodeSpec spec);

    /// Chooses a slot, mounts it and writes boot.env. Call it after each mount of /run.
    Result<void> boot();
    /// The directory of the running slot's programs.
    const QString &programs() const { return m_programs; }
    /// Whether the running slot has failed its trial. `exits` is the highest number of times that
    /// the agent or the unit engine has exited since boot().
    bool hasTrialFailed(int exits);

private:
    Result<QByteArray> selectSlot();

    NodeSpec m_spec;
    update::BootRecord m_record;
    QString m_programs;
    bool m_isUsrMounted = false;
    bool m_isTrial = false;
    qint64 m_bootedMs = 0;
    qint64 m_checkedMs = 0;
};

} // namespace qd::host
