// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/device_edits.h"

#include "agent/containers/service/syntax.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"

#include <QSet>

namespace qd::kube::kubelet {
namespace {

Result<void> checkEditCount(const DeviceEdits &edits)
{
    const qsizetype count = edits.defaults.size() + edits.overrides.size() + edits.devices.size() +
                            edits.mounts.size() + edits.hooks.size() + edits.groups.size() +
                            edits.cdiDevices.size();
    return require(
        count <= kMaxDeviceEdits,
        QStringLiteral("more than %1 changes to one container").arg(kMaxDeviceEdits));
}

DeviceRequest cdiDeviceNode(const QJsonObject &node)
{
    const QString access = stringAt(node, "permissions");
    const QString hostPath = stringAt(node, "hostPath");
    return {
        {.path = stringAt(node, "path"),
         .type = stringAt(node, "type").replace(u'u', u'c'),
         .majorNumber = integerAt(node, "major"),
         .minorNumber = integerAt(node, "minor"),
         .access = access.isEmpty()    ? QStringLiteral("rwm")
                   : access == u"none" ? QString()
                                       : access,
         .mode = integerAt(node, "fileMode", -1),
         .uid = integerAt(node, "uid", -1),
         .gid = integerAt(node, "gid", -1)},
        hostPath.isEmpty() ? stringAt(node, "path") : hostPath};
}

Result<void> addCdiEdits(DeviceEdits &edits, const QJsonObject &owner)
{
    const QJsonObject json = objectAt(owner, "containerEdits");
    for (const QString &field : json.keys()) {
        const bool isKnown = matchesWhole(field, "env|deviceNodes|mounts|hooks|additionalGids");
        if (!json[field].isNull() && (!isKnown || !json[field].isArray()))
            return invalid(
                "containerEdits." + field + (isKnown ? " is not a list" : " is not supported"));
    }
    edits.overrides += stringsAt(json, "env");
    for (const QJsonObject &node : objectsAt(json, "deviceNodes"))
        edits.devices.append(cdiDeviceNode(node));
    for (const QJsonObject &mount : objectsAt(json, "mounts"))
        edits.mounts.append(
            {stringAt(mount, "hostPath"), stringAt(mount, "containerPath"), stringAt(mount, "type"),
             stringsAt(mount, "options")});
    for (const QJsonObject &hook : objectsAt(json, "hooks"))
        edits.hooks.append(
            {stringAt(hook, "hookName"), stringAt(hook, "path"), stringsAt(hook, "args"),
             stringsAt(hook, "env"), integerAt(hook, "timeout", kDefaultDriverHookSeconds)});
    for (const QJsonValue group : arrayAt(json, "additionalGids")) {
        if (group.toInteger() != 0) // as the specification demands
            edits.groups.append(group.toInteger());
    }
    return checkEditCount(edits);
}

struct CdiDefinition {
    const CdiSpec *spec = nullptr;
    QJsonObject device;
    const CdiSpec *rival = nullptr; ///< defines it with the same priority
};

QHash<QString, CdiDefinition> indexCdiDevices(const QList<CdiSpec> &specs)
{
    constexpr qsizetype kMaxKindLength = 317;
    QHash<QString, CdiDefinition> index;
    for (const CdiSpec &spec : specs) {
        const QString prefix = stringAt(spec.json, "kind").left(kMaxKindLength) + u'=';
        for (const QJsonObject &device : objectsAt(spec.json, "devices")) {
            CdiDefinition &known = index[prefix + device[u"name"].toVariant().toString()];
            if (!known.spec || known.spec->priority < spec.priority)
                known = {&spec, device};
            else if (known.spec->priority == spec.priority)
                known.rival = &spec;
        }
    }
    return index;
}

} // namespace

Result<void> checkDeviceEdits(const DeviceEdits &edits)
{
    QD_TRY(checkEditCount(edits));
    for (const QString &variable : edits.defaults + edits.overrides)
        QD_TRY(containers::parseEnvironment(variable));
    for (const DeviceRequest &device : edits.devices) {
        QD_TRY(containers::parsePath(device.node.path, "device path"));
        QD_TRY(containers::parsePath(device.hostPath, "host path"));
        if (!matchesWhole(device.node.access, "[rwm]{0,3}"))
            return containers::invalidValue("permissions", device.node.access, "use r, w and m");
        // To runc, a negative number means every device.
        if (!matchesWhole(device.node.type, "[bc]?") || device.node.majorNumber < 0 ||
            device.node.minorNumber < 0)
            return invalid(device.node.path + " is not a character or block device");
    }
    for (const nativeruntime::DriverMount &mount : edits.mounts) {
        QD_TRY(containers::parsePath(mount.target, "mount path"));
        if (mount.type.isEmpty() || mount.type == u"bind")
            QD_TRY(containers::parsePath(mount.source, "host path"));
    }
    for (const nativeruntime::DriverHook &hook : edits.hooks) {
        QD_TRY(containers::parsePath(hook.path, "hook path"));
        if (!matchesWhole(
                hook.stage, "prestart|createRuntime|(create|start)Container|poststart|poststop"))
            return containers::invalidValue("hookName", hook.stage, "it is not an OCI hook");
    }
    return {};
}

Result<void> expandCdiDevices(DeviceEdits &edits, const QList<CdiSpec> &specs)
{
    const auto index = indexCdiDevices(specs);
    QSet<const CdiSpec *> used;
    edits.cdiDevices.removeDuplicates();
    for (const QString &name : std::exchange(edits.cdiDevices, {})) {
        const CdiDefinition found = index.value(name);
        if (!found.spec)
            return fail(code::notFound, "unresolvable CDI device " + name);
        if (found.rival)
            return invalid(QStringLiteral("the CDI device %1 is defined in both %2 and %3")
                               .arg(name, found.spec->path, found.rival->path));
        auto added = require(
            matchesWhole(stringAt(found.spec->json, "cdiVersion"), R"(v?[01]\.\d+\.\d+)"),
            "its cdiVersion is not supported");
        if (added && !used.contains(found.spec))
            added = addCdiEdits(edits, found.spec->json);
        if (added)
            added = addCdiEdits(edits, found.device);
        if (!added)
            return fail(added.error().during("invalid CDI spec " + found.spec->path));
        used.insert(found.spec);
    }
    return checkDeviceEdits(edits);
}

} // namespace qd::kube::kubelet
