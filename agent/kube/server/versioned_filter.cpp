// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/versioned_filter.h"

#include "agent/kube/registry/conversion.h"

namespace qd::kube::server {

std::optional<Filter> takeVersionedFields(const ApiResource &resource, Filter &filter)
{
    if (!resource.custom || !resource.custom->hasWebhook())
        return std::nullopt;
    Filter versioned{filter.kind};
    for (const FieldRequirement &field : std::exchange(filter.fields, {}))
        (field.path.startsWith("metadata.") ? filter : versioned).fields.append(field);
    return versioned.fields.isEmpty() ? std::nullopt : std::optional(versioned);
}

Task<Page>
selectInVersion(const Context &context, Route route, Filter filter, Continuation from, qint64 limit)
{
    const auto versioned = takeVersionedFields(*route.resource, filter);
    Page page = selectPage(context.state(), context.cache.history(), filter, from, limit);
    if (!versioned)
        co_return page;
    QD_CO_TRY_ASSIGN(
        converted,
        co_await registry::convertAll(&context.state(), page.objects, route.resource->version()));
    page.objects = *converted;
    std::erase_if(page.objects, [&](const ObjectPtr &each) { return !versioned->matches(*each); });
    co_return page;
}

} // namespace qd::kube::server
