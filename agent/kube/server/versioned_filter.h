// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/context.h"
#include "agent/kube/server/engine/listing.h"

/// A field selector on a custom kind refers to the version of the request, into which a webhook may
/// first have to convert each object.
namespace qd::kube::server {

/// Removes the requirements that need that conversion, and returns a filter that has only those.
std::optional<Filter> takeVersionedFields(const ApiResource &resource, Filter &filter);

/// As selectPage(). A page can have fewer objects than `limit` and still be continued.
Task<Page> selectInVersion(
    const Context &context, Route route, Filter filter, Continuation from, qint64 limit);

} // namespace qd::kube::server
