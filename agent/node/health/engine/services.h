// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "shared/protocol/model/ingress.h"

#include <QDateTime>

/// A typed view of the workloads that make up applications. Pure.
namespace qd::health {

/// A host of the ingress, or a published port such as ":8080".
struct Site {
    QString name;
    QString route = {}; ///< the ID of its route; empty for a port
    bool isRejected = false;
    QString addressOwner = "ingress"; ///< of its floating address, if it has one
};

struct ServiceView {
    enum class Activity {
        Serves,   ///< its pods should be ready
        RollsOut, ///< likewise, and they are being replaced
        Waits,    ///< a CronJob, or a Job that runs
        Stopped,  ///< on purpose, or because it is complete
        Failed,   ///< a Job
    };

    kube::ObjectPtr workload;
    QString application;
    Activity activity = Activity::Serves;
    qint64 desired = 0;
    qint64 ready = 0;
    QString note = {};      ///< why it is stopped or has failed
    QDateTime changed = {}; ///< of its conditions
    QList<Site> sites = {};
};

/// Each Deployment, StatefulSet, DaemonSet, ReplicationController, CronJob and independent Job.
QList<ServiceView> servicesOf(const kube::State &state, const QList<IngressRoute> &routes);

} // namespace qd::health
