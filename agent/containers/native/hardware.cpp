// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/hardware.h"

#include <QJsonArray>

namespace qd::nativeruntime {
namespace {

void addDeviceNodes(QJsonObject &config, const QList<DeviceNode> &nodes)
{
    const QJsonValue user = config.value(u"process")[u"user"];
    QJsonObject platform = config.value(u"linux").toObject();
    QJsonObject resources = platform.value(u"resources").toObject();
    QJsonArray rules = resources.value(u"devices").toArray();
    QMap<QString, QJsonValue> byPath;
    for (const QJsonValue device : platform.value(u"devices").toArray())
        byPath.insert(device[u"path"].toString(), device);
    for (const DeviceNode &node : nodes) {
        QJsonObject rule{
            {"type", node.type}, {"major", node.majorNumber}, {"minor", node.minorNumber}};
        QJsonObject device = rule;
        device.insert(u"path", node.path);
        device.insert(u"fileMode", node.mode);
        device.insert(u"uid", node.uid < 0 ? user[u"uid"].toInteger() : node.uid);
        device.insert(u"gid", node.gid < 0 ? user[u"gid"].toInteger() : node.gid);
        byPath.insert(node.path, device);
        rule.insert(u"allow", true);
        rule.insert(u"access", node.access);
        if (!node.access.isEmpty())
            rules.append(rule);
    }
    QJsonArray devices;
    for (const QJsonValue &device : std::as_const(byPath))
        devices.append(device);
    resources.insert(u"devices", rules);
    platform.insert(u"resources", resources);
    platform.insert(u"devices", devices);
    config.insert(u"linux", platform);
}

void addDriverMounts(QJsonObject &config, const QList<DriverMount> &mounts)
{
    QMap<QString, QJsonValue> byTarget; // a directory sorts before its subdirectories
    for (const QJsonValue mount : config.value(u"mounts").toArray())
        byTarget.insert(mount[u"destination"].toString(), mount);
    for (const DriverMount &mount : mounts)
        byTarget[mount.target] = QJsonObject{
            {"destination", mount.target},
            {"type", mount.type},
            {"source", mount.source},
            {"options", QJsonArray::fromStringList(mount.options)}};
    QJsonArray all;
    for (const QJsonValue &mount : std::as_const(byTarget))
        all.append(mount);
    config.insert(u"mounts", all);
}

} // namespace

void addHardware(QJsonObject &config, const Hardware &hardware)
{
    if (!hardware.nodes.isEmpty())
        addDeviceNodes(config, hardware.nodes);
    if (!hardware.mounts.isEmpty())
        addDriverMounts(config, hardware.mounts);
    for (const DriverHook &hook : hardware.hooks) {
        QJsonObject stages = config.value(u"hooks").toObject();
        const QJsonObject entry{
            {"path", hook.path},
            {"args", QJsonArray::fromStringList(hook.arguments)},
            {"env", QJsonArray::fromStringList(hook.environment)},
            {"timeout", hook.timeoutSeconds}};
        stages.insert(hook.stage, stages.value(hook.stage).toArray() << entry);
        config.insert(u"hooks", stages);
    }
}

} // namespace qd::nativeruntime
