// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/certificates/engine/renewal.h"
#include "agent/operations/ingress/engine/sources.h"
#include "shared/protocol/model/ingress.h"

/// Resolves the conflicts between sources.
namespace qd::ingress {

struct Plan {
    Table table;
    Owners owners;
    QList<IngressRoute> rows;
    QMap<QString, QString> secrets;              ///< the IDs of demands, by host
    QMap<QString, certificates::Demand> demands; ///< by ID
    QMap<QString, QByteArray> pems;              ///< chains with their keys, by digest
    QStringList fullNamespaces;                  ///< those with routes beyond their share
};

/// A host stays with its `previous` namespace for as long as that has a route for it. Everything
/// else goes to the first source that asks for it, but a path to the first restricted one.
Plan compile(const QList<Source> &sources, const Owners &previous, const kube::State &state);
/// Takes the plan's demands with their content.
void attachCertificates(Plan &plan, const QList<certificates::Demand> &demands, qint64 nowMs);

/// The sorted addresses that are ready. Fails if there is none.
Result<QStringList> serversOf(const Backend &backend, const kube::State &state);

} // namespace qd::ingress
