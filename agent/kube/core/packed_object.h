// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"

/// The form of a superseded version in the cache's history. Parsed JSON takes several times the
/// memory of its text, so a packed object has the parsed metadata and encoded(), but no `json`.
namespace qd::kube {

inline ObjectPtr packObject(const Object &object)
{
    auto packed = std::make_shared<Object>(object);
    packed->encoded();
    packed->json = {};
    return packed;
}

/// The object's `json`, whether or not it is packed.
inline QJsonObject unpackedJson(const Object &object)
{
    return object.json.isEmpty() ? parseJsonObject(object.encoded()).value_or(QJsonObject())
                                 : object.json;
}

inline ObjectPtr unpackObject(const ObjectPtr &object)
{
    if (!object->json.isEmpty())
        return object;
    auto unpacked = std::make_shared<Object>(*object);
    unpacked->json = unpackedJson(*object);
    return unpacked;
}

} // namespace qd::kube
