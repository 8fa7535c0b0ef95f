// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/runtime.h"
#include "agent/nativeruntime/instance.h"

namespace qd::nativeruntime {

/// The exact output of a container, from monitor::kOutputFifo. It ends when the container has
/// exited for good.
class RunAttachment : public containers::Attachment {
public:
    /// The monitor must have opened `fifo` already.
    RunAttachment(const Instance &instance, FileDescriptor fifo);

    void write(const QByteArray &) override {}
    void closeInput() override {}
    void resize(int, int) override {}
    void setPaused(bool paused) override;

private:
    void noteStatus(const Instance &instance);
    void readFrames();

    FileDescriptor m_fifo;
    QSocketNotifier m_notifier;
    QByteArray m_buffer; ///< an incomplete frame
    std::optional<int> m_exitCode;
    bool m_isComplete = false; ///< the End frame has arrived
    bool m_hasExited = false;
    bool m_hasFinished = false;
    bool m_isPaused = false;
};

} // namespace qd::nativeruntime
