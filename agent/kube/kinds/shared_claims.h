// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/definition.h"
#include "agent/kube/kinds/storage.h"

/// Claims that pods of other namespaces mount. shared/formats/kube/compose_sharing.h has the terms.
///
/// A new pod's reference to a link becomes the claim name NAMESPACE/NAME of the holder. So
/// claimsOf() gives the holder, and scheduling, moves and backups need not know about links.
///
/// - Only a user who may run pods in the holder's namespace can create a link.
/// - A node mounts a holder only for the namespaces that it lists, so podsOfClaim() misses no
/// writer.
/// - A holder and its namespace cannot be deleted while another namespace has a link to it.
namespace qd::kube::kinds {

/// Parses NAMESPACE/NAME.
Key claimAt(const QString &id);
/// Its name is empty unless the claim is a link, and in the namespace that it was made for.
Key holderOf(const Object &claim);
std::vector<ObjectPtr> linksTo(const State &state, const Key &holder);

/// Whether pods of this namespace may mount the claim.
bool isOpenTo(const Object &claim, const QString &ns);
/// The pods that have the claim, in all of those namespaces.
std::vector<ObjectPtr> podsOfClaim(const State &state, const Object &claim);
/// The claim with the namespaces that have a link to it, or still have a pod with it. Empty if it
/// lists exactly those.
std::optional<QJsonObject> withNewBorrowers(const State &state, const Object &claim);

Result<void> admitLink(const Write &write);
/// Gives a new pod the holders of its links, and refuses any other claim of another namespace.
Result<void> resolveLinks(const State &state, const Key &key, QJsonObject &pod);
/// For an object of any kind that is about to be deleted.
Result<void> checkNotBorrowed(const State &state, const Key &key);

} // namespace qd::kube::kinds
