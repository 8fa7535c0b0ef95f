// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/rpc/serve.h"

namespace qd::rpc {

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

void describeMethod(Methods &methods, const char *name, bool isChange, const api::Schema &request)
{
    QStringList fields;
    for (const api::Schema &field : request.children)
        fields.append(field.field);
    methods.describe(name, isChange, fields);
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
