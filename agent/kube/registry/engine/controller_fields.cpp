// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/engine/controller_fields.h"

#include "agent/kube/core/controller_manager.h"
#include "agent/kube/kinds/custom_resources.h"
#include "agent/kube/kinds/storage.h"

namespace qd::kube::registry {
namespace {

constexpr std::string_view kFieldOwners = "metadata.managedFields";

/// The parts that a node writes get no owner, because voters refuse a worker's change of
/// managedFields. Nor does a binding, as in Kubernetes.
QList<std::string_view> unownedPartsOf(Kind kind)
{
    if (kind == Kind::Pod)
        return {"spec.nodeName", "status"};
    if (kind == Kind::Node)
        return {"metadata.labels", "metadata.annotations", "status"};
    if (kind == kinds::kClaim)
        return {"status"};
    return {};
}

std::optional<schema::TypeInfo> storedTypeOf(const Inputs &in)
{
    if (!resourceOf(in.key.kind).has(Resource::Custom))
        return schema::TypeInfo(in.key.kind);
    const auto version = kinds::findVersion(in.state, in.key.kind, {});
    return version ? std::optional(version->type()) : std::nullopt;
}

bool ownsStatus(const QJsonObject &entry)
{
    return stringAt(entry, "subresource") == u"status";
}

} // namespace

void recordControllerFields(const Inputs &in, QJsonObject &next)
{
    const QList<QJsonObject> owners = objectsAt(in.current->json, kFieldOwners);
    const auto type = owners.isEmpty() ? std::nullopt : storedTypeOf(in);
    if (!type)
        return;
    QJsonObject before = in.current->json;
    for (const std::string_view path : unownedPartsOf(in.key.kind))
        setAt(before, path, valueAt(next, path));
    const QJsonValue oldStatus = valueAt(before, "status");
    if (type->hasStatus)
        setAt(before, "status", valueAt(next, "status"));

    // Most writes change only the status, and need no comparison by the schema.
    schema::FieldManager manager{kControllerManager, formatTime(in.nowMs)};
    if (before != next)
        schema::recordUpdate(*type, before, next, manager);
    if (oldStatus == valueAt(next, "status") || std::ranges::none_of(owners, ownsStatus))
        return;
    before = next;
    setAt(before, "status", oldStatus);
    manager.status = true;
    schema::recordUpdate(*type, before, next, manager);
}

} // namespace qd::kube::registry
