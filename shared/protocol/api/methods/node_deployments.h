// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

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
    QString previous; ///< with its manifest, if that is known
    QD_FIELDS(pin, previous)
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

inline constexpr Method<PinRequest, PinReply> kNodeDeploymentPull{
    "nodedeployment.pull", Access::Node, "Get an image before a deployment needs it."};
inline constexpr Method<LogTailRequest, LogTail> kNodeDeploymentLog{
    "nodedeployment.log", Access::Node, "Get the last lines of a container.", Effect::Read};

} // namespace qd::api
