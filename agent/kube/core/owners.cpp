// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/core/owners.h"

namespace qd::kube {

std::optional<Key>
ownerKey(const State &state, const Object &dependent, const QJsonObject &reference)
{
    const QString kindName = stringAt(reference, "kind");
    const QString apiVersion = stringAt(reference, "apiVersion");
    std::optional<Key> key;
    for (const Resource &resource : resources()) {
        const bool isCustom = resource.has(Resource::Custom);
        const bool isNamespaced = resource.has(Resource::Namespaced);
        if (resource.kindName != kindName || (isNamespaced && dependent.key.ns.isEmpty()) ||
            (isCustom ? apiVersion.section(u'/', 0, 0) != resource.group
                      : apiVersion != resource.apiVersion()))
            continue;
        key =
            Key{resource.kind, isNamespaced ? dependent.key.ns : QString(),
                stringAt(reference, "name")};
        // A definition that was created again with another plural or scope has a later entry.
        if (!isCustom || state.find(*key))
            break;
    }
    return key;
}

ObjectPtr controllerOf(const State &state, const Object &object)
{
    if (object.controllerUid.isEmpty())
        return nullptr;
    for (const QJsonObject &reference : objectsAt(object.json, "metadata.ownerReferences")) {
        const auto key = ownerKey(state, object, reference);
        ObjectPtr owner = key ? state.find(*key) : nullptr;
        if (owner && owner->uid == object.controllerUid)
            return owner;
    }
    return nullptr;
}

} // namespace qd::kube
