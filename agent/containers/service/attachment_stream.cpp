// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/service/attachment_stream.h"

#include "agent/containers/service/request_checks.h"

namespace qd::containers {

AttachmentStream::AttachmentStream(
    std::unique_ptr<Attachment> attachment, std::shared_ptr<rpc::Stream> stream, bool acceptsInput,
    QObject *parent)
    : QObject(parent)
    , m_attachment(std::move(attachment))
    , m_stream(std::move(stream))
    , m_acceptsInput(acceptsInput)
{
    m_stream->setAutoCredit(false);
    connect(m_stream.get(), &rpc::Stream::ended, this, &QObject::deleteLater);
    connect(m_stream.get(), &rpc::Stream::drained, this, &AttachmentStream::paceOutput);
    connect(m_stream.get(), &rpc::Stream::received, this, &AttachmentStream::receive);
    connect(m_attachment.get(), &Attachment::output, this, &AttachmentStream::sendOutput);
    connect(m_attachment.get(), &Attachment::finished, this, &AttachmentStream::finish);
    connect(m_attachment.get(), &Attachment::inputWritten, this, [this](qint64 bytes) {
        m_unwrittenBytes -= bytes;
        paceInput();
    });
}

AttachmentStream::~AttachmentStream()
{
    m_attachment->disconnect(this);
}

void AttachmentStream::sendOutput(const QByteArray &bytes, bool isStandardError)
{
    for (qsizetype start = 0; start < bytes.size(); start += api::kJsonLineChunkBytes) {
        api::ContainerOutput line;
        (isStandardError ? line.err : line.out) = bytes.mid(start, api::kJsonLineChunkBytes);
        m_stream->write(api::toJsonLine(line));
    }
    paceOutput();
}

void AttachmentStream::paceOutput()
{
    if (m_failure && m_stream->queued() == 0)
        return abort(*m_failure);
    const bool isBehind = m_stream->queued() > kMaxQueuedBytes;
    if (!m_hasFinished && std::exchange(m_isPaused, isBehind) != isBehind)
        m_attachment->setPaused(isBehind);
}

void AttachmentStream::finish(const Result<std::optional<int>> &exitCode)
{
    m_hasFinished = true;
    if (!exitCode) {
        m_failure = exitCode.error();
        return paceOutput();
    }
    if (exitCode->has_value())
        m_stream->write(api::toJsonLine(api::ContainerOutput{.exitCode = *exitCode}));
    m_stream->end();
}

void AttachmentStream::receive(const QByteArray &bytes)
{
    if (m_hasFinished)
        return;
    const auto lines = m_reader.feed(bytes);
    if (!lines)
        return abort(lines.error());
    for (const QCborMap &line : *lines) {
        if (const auto taken = takeInput(line); !taken)
            return abort(taken.error());
    }
    m_uncreditedBytes += bytes.size();
    paceInput();
}

Result<void> AttachmentStream::takeInput(const QCborMap &line)
{
    QD_TRY_ASSIGN(input, api::fromCbor<api::ContainerInput>(line));
    if (input->columns != 0 || input->rows != 0) {
        QD_TRY(checkTerminalSize(input->columns, input->rows));
        m_attachment->resize(input->columns, input->rows);
    }
    if (!input->data.isEmpty()) {
        if (!m_acceptsInput)
            return fail(code::badInput, QStringLiteral("The input of this stream is not open."));
        m_unwrittenBytes += input->data.size();
        m_attachment->write(input->data);
    }
    if (input->close && std::exchange(m_acceptsInput, false))
        m_attachment->closeInput();
    return {};
}

void AttachmentStream::paceInput()
{
    if (m_unwrittenBytes <= kMaxQueuedBytes)
        m_stream->consumed(std::exchange(m_uncreditedBytes, 0));
}

void AttachmentStream::abort(const Error &error)
{
    m_hasFinished = true;
    m_stream->abort(error);
    deleteLater();
}

} // namespace qd::containers
