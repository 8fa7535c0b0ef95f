// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/trace.h"

#include <QHash>

/// What the kernel reports, and how it becomes records. Pure.
namespace qd::tracing {

inline constexpr qsizetype kMaxCommandBytes = 512;
inline constexpr qsizetype kMaxPathBytes = 159;

/// A record without its container, which follows from the inode numbers of the namespaces.
struct Observed {
    api::TraceRecord record;
    quint64 mountNamespace = 0;
    quint64 pidNamespace = 0;
};

/// Totals: in `record`, `cpuMs` and `bytes` count from the start of the process.
struct ProcessTotals : Observed {
    qint64 startTicks = 0;
};

struct SocketTotals {
    int pid = 0;
    QString endpoints;
    qint64 bytes = 0;
};

struct Snapshot {
    qint64 monotonicMs = 0;
    QMap<int, ProcessTotals> processes;
    QHash<quint64, SocketTotals> sockets; ///< by inode number
    QMap<QString, QString> unavailable;   ///< by source
};

/// Every process, and the connections that have carried data. The busiest come first.
QList<Observed> activityBetween(const Snapshot &before, const Snapshot &after);

/// Arguments that are separated by NUL, as one line. `size` is that of all arguments.
QString commandText(const QByteArray &arguments, qint64 size);

/// Parses the output of the program in probe.cpp.
class ProbeDecoder {
public:
    /// An event's `timeUs` counts from the boot.
    std::optional<Observed> decode(const QByteArray &line);

    bool isReady = false; ///< all probes are attached
    qint64 lost = 0;

private:
    QHash<qint64, QByteArray> m_arguments; ///< by CPU, until their event follows
};

} // namespace qd::tracing
