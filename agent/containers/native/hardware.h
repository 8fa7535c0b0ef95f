// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/containers.h"

#include <QJsonObject>

/// What a container gets for access to the node's hardware. These records are stored.
namespace qd::nativeruntime {

struct DeviceNode {
    QString path; ///< in the container
    QString type; ///< "c" or "b"
    qint64 majorNumber = 0;
    qint64 minorNumber = 0;
    QString access; ///< some of "rwm"
    qint64 mode = 0666;
    qint64 uid = -1; ///< negative: that of the container's process
    qint64 gid = -1;
    QD_FIELDS(path, type, majorNumber, minorNumber, access, mode, uid, gid)
};

/// Passed to runc as it is.
struct DriverMount {
    QString source;
    QString target;
    QString type;
    QStringList options;
    QD_FIELDS(source, target, type, options)
};

struct DriverHook {
    QString stage; ///< an OCI name, such as "createContainer"
    QString path;
    QStringList arguments;
    QStringList environment;
    qint64 timeoutSeconds = 0;
    QD_FIELDS(stage, path, arguments, environment, timeoutSeconds)
};

struct Hardware {
    QList<DeviceNode> nodes;
    QList<DriverMount> mounts;
    QList<DriverHook> hooks;
    QD_FIELDS(nodes, mounts, hooks)
};

/// Adds it to an OCI configuration. A later node or mount replaces one at the same path.
void addHardware(QJsonObject &config, const Hardware &hardware);

} // namespace qd::nativeruntime
