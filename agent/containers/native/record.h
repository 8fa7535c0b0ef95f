// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/launch.h"
#include "agent/containers/native/monitor/protocol.h"

/// The stored description of a container. Pure.
namespace qd::nativeruntime {

inline constexpr int kRecordVersion = 1;
inline constexpr qsizetype kMaxRecordBytes = 16 << 20;

/// Makes a container one run of a pod's container. The kubelet owns its sandbox and restarts it.
struct PodMember {
    QString uid;
    QString container;
    int attempt = 0;  ///< the restart count
    int failures = 0; ///< the step of the restart back-off
    QString sandbox;  ///< differs for each sandbox that the pod has had
    SandboxAccess access;
    /// False for a run of version 0.2, whose probes follow no redirect and make no gRPC call.
    bool hasFullProbes = false;
    QString imageProbes = {}; ///< a container's probes as JSON, from its image's HEALTHCHECK
    /// For the node's shutdown; see shared/base/shutdown.h.
    int stopSeconds = monitor::kDefaultStopSeconds;
    int stopLevel = 0;
    QStringList logFields = {}; ///< NAME=VALUE, for each of its lines in the journal
    bool holdsOutput = false;   ///< for NativeRuntime::attachFromStart()
    QString hooks = {};         ///< of a Compose service, as JSON
    QD_FIELDS(
        uid, container, attempt, failures, sandbox, access, hasFullProbes, imageProbes, stopSeconds,
        stopLevel, logFields, holdsOutput, hooks)
};

struct Record {
    int version = kRecordVersion;
    QString id;
    QString name;
    QString image;
    QString imageDigest;
    QString imageRoot; ///< as images::UnpackedImage::rootDirectory
    QDateTime created;
    Launch launch;
    SandboxSpec sandbox;
    std::optional<PodMember> pod;
    QD_FIELDS(version, id, name, image, imageDigest, imageRoot, created, launch, sandbox, pod)
};

QByteArray encodeRecord(const Record &record);
/// Errors: code::corrupt, or code::unsupported for a later version.
Result<Record> decodeRecord(const QByteArray &json);

/// 32 lower-case hexadecimal digits.
bool isContainerId(const QString &text);
QString unitName(const Record &record);

/// The container as clients see it.
Container toContainer(const Record &record, const monitor::Status &status, const QString &address);

/// The status of a container whose monitor is gone, given its last report. `nowMs` becomes the
/// finish time if the report has none.
monitor::Status finalStatus(monitor::Status last, bool hasRebooted, qint64 nowMs);

/// Whether the restart policy applies to a container that lost its monitor and was not stopped by
/// request. `last` is the monitor's last report.
bool shouldRestart(const QString &policy, const monitor::Status &last, bool hasRebooted);

} // namespace qd::nativeruntime
