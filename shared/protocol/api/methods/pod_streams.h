// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/containers.h"

/// The calls by which an agent reaches the pods of another node, after its Kubernetes API has
/// authorized the caller.
namespace qd::api {

struct PodStream {
    QString uid;
    QString kind; ///< "log", "exec", "attach" or "portforward"
    QString container;
    QStringList command;
    bool input = false;
    bool terminal = false;
    bool follow = false;
    bool previous = false;
    bool timestamps = false;
    std::optional<qint64> tailLines;
    std::optional<qint64> sinceMs;
    int port = 0;
    QD_FIELDS(
        uid, kind, container, command, input, terminal, follow, previous, timestamps, tailLines,
        sinceMs, port)
};

struct PodUsageRequest {
    QStringList uids;
    QD_FIELDS(uids)
};

struct ResourceUsage {
    QString uid; ///< of the pod; empty for the whole node
    QString container;
    qint64 cpuNanocores = 0;
    qint64 memoryBytes = 0;
    qint64 windowMs = 0;
    /// The totals since the container's start, and its processes.
    qint64 cpuUs = 0;
    qint64 receivedBytes = 0;
    qint64 sentBytes = 0;
    qint64 processes = 0;
    QD_FIELDS(
        uid, container, cpuNanocores, memoryBytes, windowMs, cpuUs, receivedBytes, sentBytes,
        processes)
};

inline constexpr Method<PodStream, JsonLines<ContainerOutput>> kPodStream{
    "pod.stream", Access::Node, "Open a log, command or port of a pod on this node."};
inline constexpr Method<PodUsageRequest, Items<ResourceUsage>> kPodUsage{
    "pod.usage", Access::Node, "Sample the CPU and memory use of this node and of some pods.",
    Effect::Read};

} // namespace qd::api
