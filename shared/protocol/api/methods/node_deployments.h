// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/trash.h"

/// What a deployment needs of a node. shared/formats/kube/image_pins.h describes pins.
namespace qd::api {

struct RegistryAuth {
    QString registry;
    QString auth;
    QD_FIELDS(registry, auth)
};

struct PinRequest {
    QString image;  ///< empty: only asks whether the node runs deployments
    QString policy; ///< an imagePullPolicy; "Always" ignores `pin`
    QString pin;
    bool isExact = false; ///< otherwise an import takes precedence, and a lost image is no error
    QString previous;     ///< the pin of an image to keep for a rollback
    QList<RegistryAuth> auths;
    bool followsPull = false; ///< the pods are replaced, so they get what a user has pulled since
    QD_FIELDS(image, policy, pin, isExact, previous, auths, followsPull)
};

struct PinReply {
    QString pin;
    QString previous;     ///< with its manifest, if that is known
    int orderVersion = 1; ///< the newest format of orders that the node can run
    QD_FIELDS(pin, previous, orderVersion)
};

struct LogTailRequest {
    QString uid;
    QString container;
    bool previous = false;
    QD_FIELDS(uid, container, previous)
};

struct LogTail {
    QByteArray text;
    QD_FIELDS(text)
};

/// The trash has authorized the caller.
struct UndeleteOrder {
    QString ns;
    QString name;
    QString revision;  ///< the UID of the removed application's last one
    QString displaced; ///< instead: the ID of the restore that has displaced `claims`
    QStringList claims;
    QString caller;
    QString role;
    QD_FIELDS(ns, name, revision, displaced, claims, caller, role)
};

inline constexpr Method<UndeleteOrder, TrashRestored> kNodeDeploymentUndelete{
    "nodedeployment.undelete", Access::Node,
    "Take a deployed application back to its removal, or to displaced data."};
inline constexpr Method<Name, Items<QString>> kNodeDeploymentPrune{
    "nodedeployment.prune", Access::Node, "As volume.prune, for a deployment."};
inline constexpr Method<PinRequest, PinReply> kNodeDeploymentPull{
    "nodedeployment.pull", Access::Node, "Get an image before a deployment needs it."};
inline constexpr Method<LogTailRequest, LogTail> kNodeDeploymentLog{
    "nodedeployment.log", Access::Node, "Get the last lines of a container.", Effect::Read};

} // namespace qd::api
