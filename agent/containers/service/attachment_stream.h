// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/service/runtime.h"
#include "shared/net/rpc/stream.h"
#include "shared/protocol/api/json_lines.h"

namespace qd::containers {

/// Connects an Attachment to the caller's stream of JSON lines, and slows each side to the pace of
/// the other. It deletes itself when the stream ends, which detaches.
class AttachmentStream : public QObject {
    Q_OBJECT
public:
    /// In each direction, the source is paused while more than this is waiting.
    static constexpr qint64 kMaxQueuedBytes = 256 * 1024;

    AttachmentStream(
        std::unique_ptr<Attachment> attachment, std::shared_ptr<rpc::Stream> stream,
        bool acceptsInput, QObject *parent);
    ~AttachmentStream() override;

private:
    void sendOutput(const QByteArray &bytes, bool isStandardError);
    void paceOutput();
    void finish(const Result<std::optional<int>> &exitCode);
    void receive(const QByteArray &bytes);
    Result<void> takeInput(const QCborMap &line);
    void paceInput();
    void abort(const Error &error);

    std::unique_ptr<Attachment> m_attachment;
    std::shared_ptr<rpc::Stream> m_stream;
    api::JsonLineReader m_reader;
    std::optional<Error> m_failure; ///< reported after the queued output
    qint64 m_unwrittenBytes = 0;    ///< input that the attachment has queued
    qsizetype m_uncreditedBytes = 0;
    bool m_acceptsInput;
    bool m_isPaused = false;
    bool m_hasFinished = false;
};

} // namespace qd::containers
