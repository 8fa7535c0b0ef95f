// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/context.h"
#include "agent/operations/sso/engine/policy.h"
#include "shared/net/security/authority.h"

/// The service accounts of people whose groups are confined to namespaces.
namespace qd::sso {

/// Creates the namespace, or gives it the Pod Security level that the role needs.
Task<> prepareNamespace(kube::Context cluster, QString ns, QString role);
/// Like prepareNamespace(), but refuses to confine pods without the admin's choice.
Task<> prepareGrant(kube::Context cluster, QStringList namespaces, QString role);
/// Makes the account's bindings equal to the person's roles, and only then issues a token.
Task<QByteArray>
issueToken(kube::Context cluster, Person person, QDateTime expires, security::Authority ca);
/// Invalidates all of those tokens.
Task<> removeAccounts(kube::Context cluster);

} // namespace qd::sso
