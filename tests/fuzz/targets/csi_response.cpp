// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/csi_messages.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {

/// The input is each response that the kubelet reads from a CSI driver.
Target csiResponseTarget()
{
    const auto seeds = [] {
        return QByteArrayList{
            "\012\011CSIPlugin\022\003a.b\032\002/s\042\0051.0.0",
            "\012\001n\020\005\032\010\012\006\012\001k\022\001v", "\012\004\012\002\010\001"};
    };
    const auto run = [](const QByteArray &bytes) {
        using namespace kube::kubelet::csi;
        const auto plugin = decodePluginInfo(bytes);
        const auto node = decodeNodeInfo(bytes);
        if (plugin && (plugin->name.contains(u'/') || plugin->name.startsWith(u'.')))
            return Finding{"a driver's name is not safe in a path", {}};
        if (node && (node->maxVolumes < 0 || node->topology.size() > kMaxTopologyKeys))
            return Finding{"a node's description is beyond its limits", {}};
        return Finding{
            "", QByteArray::number(!plugin + 2 * !node + 4 * !decodeCapabilities(bytes))};
    };
    return {"csi-response", seeds, run};
}

} // namespace qd::fuzz
