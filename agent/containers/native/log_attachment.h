// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/instance.h"
#include "agent/containers/native/log_reader.h"
#include "agent/containers/service/runtime.h"

#include <QThread>

namespace qd::nativeruntime {

/// The log of a container. A followed log ends when the container has exited for good.
class LogAttachment : public containers::Attachment {
    Q_OBJECT
public:
    /// The reader lives in `thread`.
    LogAttachment(
        const Instance &instance, const LogSelection &selection, const QString &journalDirectory,
        const Clock &clock, QThread &thread);
    ~LogAttachment() override;

    void setPaused(bool paused) override;

private:
    void noteStatus(const monitor::Status &status, const Clock &clock);
    void requestMore();
    void deliver(const QList<LogChunk> &chunks, bool isLast);

    LogReader *const m_reader; ///< deleted in its own thread
    std::optional<int> m_exitCode;
    bool m_isPaused = false;
    bool m_isRequested = false;
};

} // namespace qd::nativeruntime
