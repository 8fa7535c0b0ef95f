// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// A route's restriction also covers the other ports that lead to its backend. Pure.
///
///     wiki.example.com --- password ---> Service wiki-https ------+
///                                                                 +---> port 80 of the pods
///     port 8092 of each node ----------> Service web-published ---+
///
/// Only the ingress can check a visitor, so such a port closes, unless the route names it.
namespace qd::kube {

/// On an Ingress: the ports that stay open, separated by commas.
inline const QString kOpenPortsAnnotation = QStringLiteral("quarterdeck/open-ports");
/// On a Service: those of its TCP ports that respond only at its cluster IP, likewise. The API
/// server sets it in every write, so a client cannot change it.
inline const QString kClosedPortsAnnotation = QStringLiteral("quarterdeck/closed-ports");

/// Such as "a login", from an Ingress's annotations, in our words or ingress-nginx's.
QStringList restrictionsOf(const QJsonObject &ingress);

struct Bypass {
    QJsonObject object; ///< a Service, or a workload with a port on its node
    int port = 0;
    QString host; ///< of a restricted route

    /// A pod's own port lasts as long as the pod does.
    bool canClose() const { return stringAt(object, "kind") == u"Service"; }
};

/// The ports that would avoid a restriction, once each. It reads Ingresses, Services and workloads.
QList<Bypass> bypassesIn(const QList<QJsonObject> &objects, const QString &defaultNs = {});

/// In both, `port` is an entry of a Service's spec.ports. 0 if the pod lacks a port of that name.
int targetPortIn(const QJsonObject &pod, const QJsonObject &port);
bool isClosedPort(const QJsonObject &service, const QJsonObject &port);
/// The entries of spec.ports that are not closed.
QList<QJsonObject> unclosedPortsOf(const QJsonObject &service);

} // namespace qd::kube
