// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/rpc/serve.h"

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
    case api::Access::Newcomer:
        return methods.addForNewcomers(name, std::move(handler));
    }
}

} // namespace qd::rpc
