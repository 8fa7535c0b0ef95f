// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"
#include "shared/base/host_port.h"
#include "shared/net/security/tls.h"

#include <QCborMap>

namespace qd::reconnect {

/// An agent that has proved, with a certificate of the cluster's CA, which machine it is.
struct Sighting {
    QString address;
    QString machineId;
    QString name;
    QString clusterId;
    bool isVoter = false;   ///< by its certificate
    bool isTrusted = false; ///< a voter whose key this node accepts
    std::optional<Error> refusal;
};

struct Request {
    QString method; ///< empty: none
    QCborMap params;
    bool isAnonymous = false; ///< without this node's certificate
};

/// Connects to a control port with this node's certificate, and sends `request` if it is admitted.
Task<Sighting> probeAgent(HostPort place, security::Credentials credentials, Request request = {});

} // namespace qd::reconnect
