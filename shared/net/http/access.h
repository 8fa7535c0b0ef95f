// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/http/message.h"
#include "shared/net/http/peer.h"

#include <QList>
#include <QString>
#include <unistd.h>

/// Which callers may use the protected parts of the HTTP APIs: see docs/reference/security.md.
namespace qd::http {

struct AccessPolicy {
    bool open = false;             ///< every caller is privileged (`local-access = "open"`)
    QList<uid_t> trustedUids = {}; ///< in addition to root and the agent's own user
    uid_t agentUid = geteuid();
};

/// The access decision for every HTTP listener. Pure.
bool isPrivileged(const AccessPolicy &policy, const Peer &peer);

/// The same for the sender of a request. The first call on a connection identifies its peer.
bool isPrivileged(const AccessPolicy &policy, const Request &request);

/// For example "uid 1000 (alice)", "10.0.0.9" or "10.0.0.9, certificate \"web\"".
QString callerName(const Request &request);

/// The message for an unprivileged caller. `attempt` is a phrase such as "change units".
QString denialMessage(const Request &request, const QString &attempt);

} // namespace qd::http
