// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/client.h"

namespace qd::kubeclient {

struct ServedKind {
    kube::Resource type; ///< its `kind` has no meaning
    QStringList verbs;
};

/// The kinds that a server has, each in its most preferred version.
struct Discovery {
    QList<ServedKind> kinds; ///< in the server's order of groups
    QStringList failures;    ///< "group/version: why" for each that could not be read

    /// Accepts a kind, a plural or a short name in any case, with an optional ".group". May be
    /// null.
    const ServedKind *find(const QString &name) const;
};

using DiscoveryHandler = std::function<void(const Discovery &)>;
/// Fails only if the list of groups cannot be read. `onProgress` receives partial results, so that
/// a group that hangs does not delay the others.
Task<Discovery> discover(Client client, DiscoveryHandler onProgress = {});

/// Like Discovery::find(), among the kinds that the console knows without a request.
const kube::Resource *findBuiltIn(const QString &name);

/// Whether the user's roles allow a verb on an object, as `kubectl auth can-i` reports.
Task<bool> isAllowed(Client client, QString verb, kube::Resource type, QString ns, QString name);

} // namespace qd::kubeclient
