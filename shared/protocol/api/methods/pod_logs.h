// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

/// The output of a namespace's pods, also of runs and pods that are gone. Each node has its part.
namespace qd::api {

inline constexpr int kMaxLogPageLines = 5'000;
inline constexpr qsizetype kMaxLogSubjects = 2'000;

struct LogNodesRequest {
    QString ns;
    QD_FIELDS(ns)
};

struct LogNode {
    QString id;
    bool hasPods = false; ///< of that namespace, now
    bool isDown = false;
    QD_FIELDS(id, hasPods, isDown)
};

/// Selects the first container of these workloads' pods, and of these pods.
struct PodLogQuery {
    QString ns;
    QStringList workloads = {};
    QStringList pods = {};
    QString node = {};
    qint64 sinceUs = 0; ///< 0: no limit
    qint64 untilUs = 0;
    QString cursor = {}; ///< continues after this line
    bool includesCursor = false;
    bool newestFirst = false;
    int limit = kMaxLogPageLines;
    QD_FIELDS(
        ns, workloads, pods, node, sinceUs, untilUs, cursor, includesCursor, newestFirst, limit)
};

struct PodLogLine {
    qint64 timeUs = 0;
    QString pod;
    QByteArray text; ///< without a final newline if the pod's next line continues it
    QD_FIELDS(timeUs, pod, text)
};

struct PodLogPage {
    QList<PodLogLine> lines;
    QString cursor; ///< of the last line, or else the request's
    bool isLast = true;
    QD_FIELDS(lines, cursor, isLast)
};

inline constexpr Method<LogNodesRequest, Items<LogNode>> kPodLogNodes{
    "pod.logNodes", Access::Viewer, "List the nodes that may have logs of a namespace."};
inline constexpr Method<PodLogQuery, PodLogPage> kPodLogs{
    "pod.logs", Access::Viewer, "Read a page of one node's logs of workloads, also of past pods."};

} // namespace qd::api
