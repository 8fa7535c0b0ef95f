// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// Who shares a network with whom. The nodes enforce these rules, and the clients show them.
/// docs/reference/isolation.md has the formats. Pure.
namespace qd::kube::isolation {

/// In the pod selector of a NetworkPolicy that isolates an application, with the value kVersion.
/// No pod has this label, so the policy has no effect on a node that does not know these rules.
inline constexpr const char *kMarker = "quarterdeck/isolation";
inline constexpr const char *kVersion = "v1";
/// On such a policy: the connected application that it admits.
inline constexpr const char *kClient = "quarterdeck/client";
/// As kClient: every pod, container and machine that can reach the pod network.
inline constexpr QLatin1String kEveryClient("*");
/// On a headless Service: those of its networks that are internal, separated by commas.
inline constexpr const char *kInternal = "quarterdeck/internal-networks";
/// With a network's name, the label of a pod that joins it by itself: "member" or "internal".
inline constexpr QLatin1String kNetworkLabel("network.quarterdeck/");
inline constexpr qsizetype kMaxNetworks = 256; ///< of one member; it is not on the others

/// A Compose service or a pod, and its networks.
struct Member {
    QString ns;
    QString application;
    QString service;
    QStringList networks = {};
    QStringList internal = {};
    bool isUnconfined = false; ///< sharing::isUnconfined() of its namespace; the caller sets it
};

/// None unless it is the headless Service of a Compose service with a network of its own.
std::optional<Member> memberOf(const QJsonObject &service);
bool admits(const Member &server, const Member &client);
/// Whether all of its networks are internal. Any member that it admits can declare one so.
bool isInternal(const Member &member, const QList<Member> &all);
/// Whether the Service's ports are open to other machines.
bool isPublished(const QJsonObject &service);
/// Whether the object is a NetworkPolicy with kMarker.
bool isMarked(const QJsonObject &object);

} // namespace qd::kube::isolation
