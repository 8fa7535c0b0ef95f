// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/resources.h"

#include <variant>

/// The options of resource control, one row each: setters, properties and what is set over the bus
/// go by this table.
namespace qd::units {

using ResourceMember = std::variant<
    bool ResourceSettings::*, quint64 ResourceSettings::*, QList<int> ResourceSettings::*,
    QList<unitfile::DeviceNumber> ResourceSettings::*>;

struct ResourceOption {
    const char *name;     ///< "CPUQuota"
    const char *property; ///< "CPUQuotaPerSecUSec"
    const char *kind;     ///< of its value, as in unitfile::optionKind()
    ResourceMember member;
};

const QList<ResourceOption> &resourceOptions();
/// By the option's name; null when it is none of the table.
const ResourceOption *resourceOption(const QString &name);
/// By the property's name.
const ResourceOption *resourceProperty(const QString &property);

/// Takes one value in; what it cannot read changes nothing, an empty one takes all back.
void setResource(
    ResourceSettings &resources, const QString &name, const QString &value,
    const MachineSizes &sizes, bool isSlice);

QString toText(DevicePolicy policy);
QString toText(OomPolicy policy);
std::optional<OomPolicy> oomPolicyFrom(const QString &text);

} // namespace qd::units
