// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/instance.h"
#include "agent/containers/service/runtime.h"

#include <QPointer>

namespace qd::nativeruntime {

/// The exact output of a container, from monitor::kOutputFifo. It ends when the container has
/// exited for good, or with the input of a pod's container that keeps its input open.
class RunAttachment : public containers::Attachment {
public:
    /// The monitor must have opened `fifo` already. `input` is monitor::kInputFifo, or invalid.
    RunAttachment(const Instance &instance, FileDescriptor fifo, FileDescriptor input = {});

    void write(const QByteArray &bytes) override;
    void closeInput() override;
    void resize(int columns, int rows) override;
    void setPaused(bool paused) override;

private:
    /// Leaves time for the response to the last input.
    static constexpr int kDetachDelayMs = 1000;

    void detach();
    void noteStatus(const Instance &instance);
    void readFrames();
    void flushInput();

    const QPointer<const Instance> m_instance;
    FileDescriptor m_input;
    QSocketNotifier m_inputNotifier{QSocketNotifier::Write};
    QByteArray m_pendingInput;
    bool m_isInputClosing = false;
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
