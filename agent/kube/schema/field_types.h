// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/schema/schema.h"

namespace qd::kube::schema {

/// The types of all fields of a kind, including its metadata, as a structural schema.
QJsonObject fieldTypesOf(const TypeInfo &type);

} // namespace qd::kube::schema
