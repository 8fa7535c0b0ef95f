// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/tracing/activity.h"

#include <QProcess>

namespace qd::tracing {

/// Runs bpftrace for the commands, and optionally the opened files, of this PID namespace.
class Probe : public QObject {
public:
    /// Lines beyond this many between two calls of take() count as lost.
    static constexpr int kMaxLines = 5000;

    /// `reaper` owns bpftrace while it exits, which takes a moment.
    Probe(bool withFiles, QObject &reaper);
    ~Probe() override;

    bool isStarting() const { return !m_decoder.isReady && m_failure.isEmpty(); }
    /// Why there are no events; usually empty.
    const QString &failure() const { return m_failure; }
    /// The events since the last call, in order. Adds the number of dropped ones to `lost`.
    QList<Observed> take(qint64 wallUs, qint64 &lost);

private:
    void readEvents();
    void noteExit();

    QProcess *const m_process;
    ProbeDecoder m_decoder;
    QList<Observed> m_events;
    int m_lines = 0;
    QByteArray m_errors;
    QString m_failure;
};

} // namespace qd::tracing
