// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/engine/effective_resources.h"

namespace qd::units {
namespace {

/// Null at the top.
const Unit *enclosingSlice(const Unit &unit)
{
    if (unit.groupPath.isEmpty())
        return nullptr;
    const QString path = unit.groupPath.section(u'/', 0, -2);
    for (const Unit *other : unit.of(Dependency::Requires).list()) {
        if (other->type == UnitType::Slice && other->groupPath == path)
            return other;
    }
    return nullptr;
}

} // namespace

ResourceSettings effectiveResources(const Unit &unit)
{
    ResourceSettings resources = unit.resources;
    for (const Unit *slice = enclosingSlice(unit); slice; slice = enclosingSlice(*slice)) {
        resources.addresses.allowed += slice->resources.addresses.allowed;
        resources.addresses.denied += slice->resources.addresses.denied;
        if (resources.memoryMin == 0)
            resources.memoryMin = slice->resources.defaultMemoryMin;
        if (resources.memoryLow == 0)
            resources.memoryLow = slice->resources.defaultMemoryLow;
    }
    if (unit.type == UnitType::Slice)
        resources.addresses = {};
    return resources;
}

} // namespace qd::units
