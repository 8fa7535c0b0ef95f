// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/application/definition.h"
#include "shared/protocol/deployment/plan.h"

/// What the next deployment keeps of an application that a release up to 0.5 has deployed without
/// some of today's rules. Pure.
///
/// `former` has the objects that ran last, or else the claims that a removal has left. They alone
/// decide, so this also holds for a confined user, and for what returns from a backup.
namespace qd::definition {

/// On a claim, from the cluster's migration: some of the following words, separated by spaces. It
/// stands in for the record of an application that was removed before the upgrade.
inline constexpr const char *kLackedRules = "quarterdeck/lacked-rules";
inline constexpr QLatin1String kLackedIsolation("network-isolation");
inline constexpr QLatin1String kLackedHost("docker-host");

/// Whether the following functions may find anything in a Compose project's objects.
bool hasEarlierChoices(const Objects &former);
/// Connects every client to an application that was not isolated. Returns warnings.
QStringList keepClients(Definition &definition, const Objects &former);
/// Gives the setting stop-first to each service that had a domain but no handover. Returns
/// warnings.
QStringList keepStopFirst(Definition &definition, const Objects &former);
/// A warning for each route, shared claim and internal network that the project's files may always
/// have named, but that it did not have.
QStringList changesForConsent(const Objects &former, const QList<deploy::Change> &changes);
/// Copies a Compose Service's choice of published addresses, which no Compose file records.
void keepPublishedAddresses(QJsonObject &manifest, const QJsonObject &before);
/// Empties the claim's kLackedRules once the application's `objects` isolate it.
void clearLackedRules(QJsonObject &manifest, const QJsonObject &stored, const Objects &objects);

/// The first key by which a Compose file declines a rule that is no longer optional, if it has one.
QString removedKeyIn(const QJsonObject &file);

} // namespace qd::definition
