// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/tracing/filter.h"

#include <QJsonObject>
#include <span>

/// Trace files, and the text forms of a trace, which follow sysdig's. Pure.
namespace qd::tracing {

inline constexpr qsizetype kMaxTraceFileBytes = 64 << 20;

QStringList allSources();

Result<api::TraceFrame> decodeFrame(const QCborMap &line);
/// An error names the line.
Result<QList<api::TraceFrame>> decodeTraceFile(const QByteArray &bytes);

/// A ranking.
struct Chisel {
    enum class Key { Process, Container, Connection };
    const char *name;
    const char *source;
    Key key;
};
std::span<const Chisel> chisels();

/// Sums the samples of any number of frames.
class Ranking {
public:
    /// `withContainers` adds the columns of sysdig's -pc.
    Ranking(const Chisel &chisel, bool withContainers);

    void add(const api::TraceFrame &frame);
    QStringList lines() const;
    QJsonObject json() const;

private:
    QStringList headings() const;
    /// The keys with their values, highest first.
    QList<std::pair<QStringList, double>> rows() const;

    const Chisel &m_chisel;
    const bool m_withContainers;
    const bool m_isCpu;
    QMap<QStringList, double> m_totals;
    double m_intervalMs = 0;
    qint64 m_timeUs = 0;
};

/// "512B", "62.58KB", "1.50M".
QString formatTraceBytes(double bytes);
QString eventLine(qint64 number, const api::TraceRecord &event, bool withContainers);
/// The command line of an execve, or "cd DIRECTORY" for a shell's chdir; otherwise empty.
QString commandOf(const api::TraceRecord &event);
/// A line of spy_users, for an event that has a command.
QString commandLine(const api::TraceRecord &event, bool withContainers);

} // namespace qd::tracing
