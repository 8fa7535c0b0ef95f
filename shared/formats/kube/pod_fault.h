// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// Why a pod does not work. Deployments, health, the pods' rows and the console all use this one
/// decision, and only word it differently. Pure.
namespace qd::kube {

struct Termination {
    qint64 exitCode = 0;
    QString reason;
    QString message;
};

/// A container's status, with what its spec adds to explain a failure.
struct ContainerView {
    QString name;
    QString image;
    QString memoryLimit; ///< as written; empty: none
    bool isReady = false;
    bool isRunning = false;
    qint64 restarts = 0;
    QString waitingReason;
    QString waitingMessage;
    std::optional<Termination> ended;
    std::optional<Termination> endedBefore;

    bool isBackingOff() const { return waitingReason == u"CrashLoopBackOff"; }
    std::optional<Termination> lastEnd() const { return ended ? ended : endedBefore; }
};

/// Those that have a status, with the init containers first.
QList<ContainerView> containerViewsOf(const QJsonObject &pod);

struct PodFault {
    /// From the least to the most specific.
    enum Kind {
        None, ///< it works, is starting or stopping, or has lost its run with its node's reboot
        Unschedulable,
        Stopped, ///< its node has evicted or rejected it, or it has failed without a known cause
        CannotStart,
        Crash,
        Memory,
        Image,
    };

    Kind kind = None;
    /// False if the fault is that of an earlier run, and the container has been started again.
    bool isCurrent = false;
    QString reason = {}; ///< Kubernetes' word for it
    QString message = {};
    ContainerView container = {}; ///< without a name if the fault is the pod's own

    /// It will not become ready by only waiting.
    bool isFailing() const { return isCurrent && kind != Unschedulable; }
};

/// A current fault comes before an earlier one, and then the most specific.
PodFault faultOf(const QJsonObject &pod);

} // namespace qd::kube
