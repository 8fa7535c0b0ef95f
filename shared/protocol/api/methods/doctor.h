// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

namespace qd::api {

inline constexpr qsizetype kMaxProbeTargets = 128;
inline constexpr int kProbeTimeoutMs = 3'000;
inline constexpr int kProbePodLifetimeSeconds = 30;

struct ClockReading {
    qint64 wallUs = 0; ///< since 1970
    QD_FIELDS(wallUs)
};

struct NodeListener {
    QString protocol; ///< "control", "raft" or "kubernetes"
    QString address;
    int port = 0;
    QD_FIELDS(protocol, address, port)
};

/// The file system of the agent's state directory.
struct DiskProbe {
    QString path;
    qint64 availableBytes = 0;
    qint64 totalBytes = 0;
    qint64 freeInodes = -1; ///< -1: it has no limit
    qint64 syncMs = 0;      ///< to write and sync one block
    QString error;
    QD_FIELDS(path, availableBytes, totalBytes, freeInodes, syncMs, error)
};

/// A network namespace that is attached as a pod's is, and that echoes probes.
struct ProbePod {
    QString id;          ///< empty: there is none, and `unavailable` or `error` says why
    QString unavailable; ///< why the node runs no containers
    QString error;
    QString address;
    int port = 0; ///< UDP and TCP
    int mtu = 0;
    bool hasOverlay = false;
    bool isForwardingBlocked = false; ///< a packet that it sent through its node did not return
    QD_FIELDS(id, unavailable, error, address, port, mtu, hasOverlay, isForwardingBlocked)
};

struct NodeInspection {
    QList<NodeListener> listeners;
    DiskProbe disk;
    ProbePod pod;
    QString serviceAddress; ///< of default/kubernetes; empty until the Kubernetes API is first used
    QString dnsAddress;
    QStringList firewallCommands =
        {}; ///< they add the rules that the host's firewall seems to lack
    QD_FIELDS(listeners, disk, pod, serviceAddress, dnsAddress, firewallCommands)
};

struct ProbeTarget {
    /// From the node: "port" (TCP). From the probe pod: "tcp", "echo" or "dns".
    QString kind;
    QString address;
    int port = 0;
    QString expected; ///< echo: the ID of the probe pod; dns: the address of default/kubernetes
    QD_FIELDS(kind, address, port, expected)
};

struct ProbeRequest {
    QString id; ///< of this node's probe pod
    QList<ProbeTarget> targets;
    QD_FIELDS(id, targets)
};

struct ProbeOutcome {
    QString error;         ///< empty: it succeeded
    int largestPacket = 0; ///< echo: the largest IP packet that returned unfragmented
    QD_FIELDS(error, largestPacket)
};

struct ProbePodId {
    QString id;
    QD_FIELDS(id)
};

inline constexpr Method<NoParameters, ClockReading> kDoctorClock{
    "doctor.clock", Access::Viewer, "Read the node's clock."};
inline constexpr Method<NoParameters, NodeInspection> kDoctorOpen{
    "doctor.open", Access::Operator, "Inspect the node, and attach a probe pod for 30 seconds.",
    Effect::Read};
inline constexpr Method<ProbeRequest, Items<ProbeOutcome>> kDoctorProbe{
    "doctor.probe", Access::Operator, "Probe addresses from the node and its probe pod.",
    Effect::Read};
inline constexpr Method<ProbePodId, void> kDoctorClose{
    "doctor.close", Access::Operator, "Remove a probe pod.", Effect::Read};

} // namespace qd::api
