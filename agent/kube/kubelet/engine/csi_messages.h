// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// The messages of CSI's Node service and of the kubelet's plug-in registration.
namespace qd::kube::kubelet::csi {

/// The decoders read each byte at most three times, and refuse anything longer.
inline constexpr qsizetype kMaxResponseBytes = 64 << 10;
inline constexpr qsizetype kMaxNodeIdLength = 256;
inline constexpr qsizetype kMaxTopologyKeys = 64;

struct PluginInfo {
    QString name;
    QString endpoint; ///< empty: the registration socket
};
/// Refuses anything but a driver of CSI 1.x.
Result<PluginInfo> decodePluginInfo(const QByteArray &bytes);
QByteArray encodeRegistrationStatus(const Result<void> &outcome);

struct NodeInfo {
    QString id;
    qint64 maxVolumes = 0; ///< 0: no limit
    StringMap topology;    ///< valid labels
};
Result<NodeInfo> decodeNodeInfo(const QByteArray &bytes);

struct Capabilities {
    bool stages = false;
    bool expands = false;
    bool countsWriters = false; ///< SINGLE_NODE_MULTI_WRITER
    bool setsGroup = false;     ///< VOLUME_MOUNT_GROUP
};
Result<Capabilities> decodeCapabilities(const QByteArray &bytes);

enum class AccessMode {
    SingleNodeWriter = 1,
    MultiNodeReader = 3,
    MultiNodeWriter = 5,
    SingleNodeSingleWriter = 6,
    SingleNodeMultiWriter = 7,
};

/// The arguments of all calls for one volume of one pod.
struct Request {
    QString handle;
    QString stagingPath; ///< empty: the volume is not staged
    QString targetPath;
    AccessMode mode = AccessMode::SingleNodeWriter;
    QString fsType;
    QStringList mountFlags;
    QString mountGroup;
    bool readOnly = false;
    StringMap attachment; ///< the publish context
    StringMap attributes; ///< the volume context
    StringMap podInfo;    ///< added to that for NodePublishVolume
};

QByteArray encodeStage(const Request &request, const StringMap &secrets);
QByteArray encodePublish(const Request &request, const StringMap &secrets);
QByteArray encodeExpand(const Request &request, qint64 bytes, const StringMap &secrets);
/// For NodeUnpublishVolume and NodeUnstageVolume.
QByteArray encodeRelease(const QString &handle, const QString &path);

} // namespace qd::kube::kubelet::csi
