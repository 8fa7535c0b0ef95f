// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/operations/ingress/engine/table.h"

/// Reads what Ingresses and units ask for.
namespace qd::ingress {

inline const QString kClassName = QStringLiteral("quarterdeck");
inline const QString kControllerName = QStringLiteral("quarterdeck/ingress");

struct Source {
    struct Tls {
        QString secret;
        QStringList hosts; ///< empty: those of the routes
    };

    QString name; ///< as IngressRoute::source
    QString ns;
    kube::ObjectPtr object; ///< null for a unit
    QList<Route> routes;
    QList<Tls> tls;
    QString issuer;    ///< as Demand::issuer
    QStringList notes; ///< what is ignored
    QString error;     ///< why its routes respond with 503; they still hold their hosts and paths
    kube::StringMap annotations = {}; ///< those of `object` that apply
};

/// Why this route of the source must be closed.
Result<void> checkUsable(const Source &source, const Route &route);
/// The name that an Ingress gives, else `defaultClass`.
QString classOf(const kube::Object &ingress, const QString &defaultClass);
/// The Ingresses of our classes and the `adopted` ones, oldest first.
QList<Source> ingressSources(const kube::State &state, const QStringList &adopted);
/// Empty without a section [X-Ingress]. `ips` are those of the nodes on which the unit is active.
std::optional<Source> unitSource(const QString &unit, const QString &text, const QStringList &ips);

} // namespace qd::ingress
