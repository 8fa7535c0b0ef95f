// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QMap>
#include <QString>
#include <functional>

namespace qd::kube::nodes {

struct DeviceCount {
    qint64 all = 0;
    qint64 healthy = 0;
};
using DeviceCounts = QMap<QString, DeviceCount>; ///< by resource

/// Passes the kubelet's device counts to the code that writes the Node.
struct DeviceSupply {
    DeviceCounts counts;
    std::function<void()> changed = [] {};
};

} // namespace qd::kube::nodes
