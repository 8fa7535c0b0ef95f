// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/rpc/serve.h"

namespace qd::rpc {
namespace {

void addWithAccess(Methods &methods, const char *name, api::Access access, Handler handler)
{
    switch (access) {
    case api::Access::Viewer:
        return methods.add(name, security::Role::Viewer, std::move(handler));
    case api::Access::Operator:
        return methods.add(name, security::Role::Operator, std::move(handler));
    case api::Access::Admin:
        return methods.add(name, security::Role::Admin, std::move(handler));
    case api::Access::Node:
        return methods.addForNodes(name, std::move(handler));
    case api::Access::Worker:
    case api::Access::Agent:
        return methods.addForWorkers(name, access == api::Access::Agent, std::move(handler));
    case api::Access::Newcomer:
        return methods.addForNewcomers(name, std::move(handler));
    }
}

} // namespace

void serve_detail::addMethod(
    Methods &methods, const char *name, api::Access access, bool isChange,
    const api::WireType &request, MethodHandler *handler)
{
    const std::shared_ptr<const MethodHandler> owned(handler);
    addWithAccess(methods, name, access, [owned](const CallPtr &call) { owned->run(call); });
    const api::Schema schema = request.schema();
    QStringList fields;
    for (const api::Schema &field : schema.children)
        fields.append(field.field);
    methods.describe(name, isChange, fields);
}

bool serve_detail::decodeRequest(Call &call, const api::WireType &type, void *request)
{
    const auto decoded = type.decode(request, call.params(), QString());
    if (!decoded)
        call.reply(fail(decoded.error()));
    return decoded.has_value();
}

void restrictCollection(Methods &methods, const char *name, api::Access access)
{
    using security::Role;
    if (access == api::Access::Viewer)
        methods.setCollectionRole(name, Role::Viewer);
    else
        methods.setCollectionRole(
            name, access == api::Access::Operator ? Role::Operator : Role::Admin);
}

} // namespace qd::rpc
