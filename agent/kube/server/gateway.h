// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/server/call.h"
#include "shared/net/rpc/methods.h"
#include "shared/net/security/tls.h"

namespace qd::control {
class Membership;
}

namespace qd::kube::server {

/// Serves POST /quarterdeck/v1/NAME: the part of the control protocol that engine/gateway_policy.h
/// allows to users without a certificate. README.md has the format.
struct Gateway {
    Cache &cache;
    const rpc::Methods &methods;
    const control::Membership &membership;
    QString machineId;
    std::function<security::Credentials()> credentials; ///< this node's

    Task<> serve(CallPtr call, QString name) const;
};

} // namespace qd::kube::server
