// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/notifier.h"
#include "shared/net/rpc/stream.h"
#include "shared/protocol/api/json_lines.h"

namespace qd::control {

/// The stream of a call that reports its progress as JSON lines, and may receive an upload. It
/// deletes itself when the stream ends, which cancels its task.
class ProgressStream : public QObject {
    Q_OBJECT
public:
    ProgressStream(std::shared_ptr<rpc::Stream> stream, QObject *parent);
    ~ProgressStream() override;

    /// The task's result is the last line, or the stream's error.
    template <class Line>
    void run(Task<Line> task)
    {
        m_task = std::move(task).spawn(this, [this](const Result<Line> &last) {
            finish(last.map([](const Line &line) { return api::toJsonLine(line); }));
        });
    }
    /// Drops the line while the caller is behind.
    template <class Line>
    void report(const Line &line)
    {
        if (m_stream->queued() < kMaxQueuedBytes)
            m_stream->write(api::toJsonLine(line));
    }
    /// Writes lines that must not be dropped, and then waits while the caller is behind.
    Task<> send(QByteArray lines);
    /// Writes exactly `sizeBytes` of the caller's data to a file, at the pace of the disk. A write
    /// in flight keeps `path` alive. `progress` gets the number of bytes written, starting with 0.
    Task<> receive(
        std::shared_ptr<const QString> path, qint64 sizeBytes,
        std::function<void(qint64)> progress);

private:
    static constexpr qsizetype kMaxQueuedBytes = 64 * 1024;

    void finish(const Result<QByteArray> &lastLine);

    std::shared_ptr<rpc::Stream> m_stream;
    QByteArray m_input; ///< bounded by the stream's credit
    Notifier m_inputArrived;
    TaskHandle m_task;
};

} // namespace qd::control
