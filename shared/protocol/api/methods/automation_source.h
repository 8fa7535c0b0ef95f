// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/automations.h"

namespace qd::api {

inline constexpr Method<Name, AutomationDefinition> kAutomationGet{
    "automation.get", Access::Operator, "Get an automation's settings and script.", Effect::Read};

} // namespace qd::api
