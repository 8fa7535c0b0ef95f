// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/layout.h"
#include "agent/containers/native/record.h"
#include "agent/containers/native/upload_room.h"
#include "agent/containers/service/runtime.h"
#include "shared/os/file_descriptor.h"

#include <QSocketNotifier>
#include <QThreadPool>
#include <array>

namespace qd::nativeruntime {

/// The agent's ends of the monitor's descriptors. Those that the request does not need are invalid.
struct ExecDescriptors {
    FileDescriptor channel;
    FileDescriptor input;
    FileDescriptor output;
    FileDescriptor errors;
};

/// Starts `quarterdeck-monitor exec` in this mode. It blocks.
Result<std::shared_ptr<ExecDescriptors>> spawnExecMonitor(
    const Layout &layout, const Record &record, int pid, const api::ContainerExec &request,
    const QString &mode);

/// A command in a running container, under `quarterdeck-monitor exec`. Destroying this object, or
/// the agent, kills the command and the other processes of its session.
class ExecAttachment : public containers::Attachment {
    Q_OBJECT
public:
    /// Ends once the command runs. `pid` is the container's first process.
    static Task<std::unique_ptr<containers::Attachment>>
    start(QThreadPool &workers, Layout layout, Record record, int pid, api::ContainerExec request);

    void write(const QByteArray &bytes) override;
    void closeInput() override;
    void resize(int columns, int rows) override;
    void setPaused(bool paused) override;

Q_SIGNALS:
    /// The monitor has reported the start, or has exited without it.
    void answered();

private:
    /// A descriptor with its notifier, which is disabled before the descriptor is closed.
    struct Stream {
        FileDescriptor file;
        QSocketNotifier notifier;

        void open(FileDescriptor descriptor);
        void watch(bool enabled);
        void close();
    };

    ExecAttachment();
    void readChannel();
    void readOutput(size_t index);
    void flushInput();
    void updateReading();

    Stream m_channel{{}, QSocketNotifier(QSocketNotifier::Read)};
    Stream m_input{{}, QSocketNotifier(QSocketNotifier::Write)};
    /// Standard output or the terminal, and standard error.
    std::array<Stream, 2> m_outputs{
        {{{}, QSocketNotifier(QSocketNotifier::Read)},
         {{}, QSocketNotifier(QSocketNotifier::Read)}}};
    FileDescriptor m_terminal;
    QByteArray m_pendingInput;
    UploadRoom m_room;
    Result<void> m_hasRoom;                              ///< an error has closed the input
    std::optional<Result<std::optional<int>>> m_outcome; ///< once the command has exited
    /// Bounds the reading after the exit, because a background process may keep writing.
    qint64 m_bytesToDrain = 0;
    bool m_hasAnswered = false;
    bool m_hasStarted = false;
    bool m_isAttached = false;
    bool m_isInputClosing = false;
    bool m_isPaused = false;
};

} // namespace qd::nativeruntime
