// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/ingress/engine/sources.h"

/// Finds what the login of a route refers to: its users, or the server that verifies its requests.
namespace qd::ingress {

/// Copies the users from their Secret into the options. Sets the source's error if that fails.
void resolveUsers(Source &source, const kube::State &state);

/// Where the auth-url of a route in the namespace `ns` leads. The ingress can reach every pod, so
/// this is only a server that the namespace may use: its own, a public one, or one that consents.
Result<Backend> findVerifier(
    const Route &route, const QString &ns, const QUrl &url, const QList<Route> &served,
    const kube::State &state);

} // namespace qd::ingress
