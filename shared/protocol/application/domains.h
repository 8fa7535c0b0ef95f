// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/application/definition.h"

/// An application's domains and their objects. Pure.
namespace qd::definition {

inline constexpr qsizetype kMaxDomains = 20;

/// Those of the settings, then those that only the source has.
QList<Domain> domainsOf(const Definition &definition);
/// From the key x-quarterdeck-domains of each service in compose::Project::model.
Result<QList<Domain>> declaredDomains(const QJsonObject &model);
/// Adds a domain, or changes the given parts of one. An empty value removes an option.
void setDomain(Definition &definition, const Domain &given);
Result<void> removeDomain(Definition &definition, const QString &host);
/// `renames` has the new names of services by their old ones.
void renameService(Domain &domain, const StringMap &renames);
/// Whether the source serves the domain, or has exactly one port to which it could lead.
bool isRoutable(const Definition &definition, const Domain &domain);
/// Names the objects of new domains, and the service of those that had only one to choose from.
void settleDomains(Definition &definition);
/// Adds an Ingress with TLS for each domain whose service is deployed, or amends those that the
/// source has for its host. Returns warnings.
Result<QStringList> addDomains(Objects &objects, const Definition &definition);

} // namespace qd::definition
