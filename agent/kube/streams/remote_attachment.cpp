// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/service/attachment_stream.h"
#include "agent/kube/streams/attachments.h"

namespace qd::kube::streams {
namespace {

class RemoteAttachment final : public containers::Attachment {
public:
    RemoteAttachment(std::shared_ptr<rpc::Stream> stream, QString nodeName)
        : m_stream(std::move(stream))
        , m_nodeName(std::move(nodeName))
    {
        m_stream->setAutoCredit(false);
        connect(m_stream.get(), &rpc::Stream::received, this, &RemoteAttachment::receive);
        connect(m_stream.get(), &rpc::Stream::ended, this, &RemoteAttachment::finish);
        connect(m_stream.get(), &rpc::Stream::drained, this, [this] {
            if (!isBehind() && m_unreportedInput > 0)
                Q_EMIT inputWritten(std::exchange(m_unreportedInput, 0));
        });
    }

    void write(const QByteArray &bytes) override
    {
        m_unreportedInput += bytes.size();
        for (qsizetype start = 0; start < bytes.size(); start += api::kJsonLineChunkBytes)
            send({.data = bytes.mid(start, api::kJsonLineChunkBytes)});
    }
    void closeInput() override { send({.close = true}); }
    void resize(int columns, int rows) override
    {
        if (!isBehind()) // sizes are not flow-controlled, so they must not accumulate
            send({.columns = columns, .rows = rows});
    }
    /// Withholds credit, so at most one window of output follows.
    void setPaused(bool paused) override
    {
        m_isPaused = paused;
        if (!paused)
            m_stream->consumed(std::exchange(m_uncreditedBytes, 0));
    }

private:
    bool isBehind() const
    {
        return m_stream->queued() > containers::AttachmentStream::kMaxQueuedBytes;
    }

    void send(const api::ContainerInput &input) { m_stream->write(api::toJsonLine(input)); }

    void receive(const QByteArray &bytes)
    {
        if (const auto read = readLines(bytes); !read) {
            m_stream->abort(read.error());
            return finish(read.error());
        }
        m_uncreditedBytes += bytes.size();
        setPaused(m_isPaused);
    }

    Result<void> readLines(const QByteArray &bytes)
    {
        QD_TRY_ASSIGN(lines, m_reader.feed(bytes));
        for (const QCborMap &fields : *lines) {
            QD_TRY_ASSIGN(line, api::fromCbor<api::ContainerOutput>(fields));
            if (!line->out.isEmpty())
                Q_EMIT output(line->out, false);
            if (!line->err.isEmpty())
                Q_EMIT output(line->err, true);
            m_exitCode = line->exitCode;
        }
        return {};
    }

    void finish(const Error &error)
    {
        const QString lost = QStringLiteral("lost the connection to node %1").arg(m_nodeName);
        if (error.code.isEmpty())
            Q_EMIT finished(m_exitCode);
        else if (error.code == code::unreachable || error.code == code::cancelled)
            Q_EMIT finished(fail(error.during(lost).as(code::nodeUnreachable)));
        else
            Q_EMIT finished(fail(error));
    }

    std::shared_ptr<rpc::Stream> m_stream;
    QString m_nodeName;
    api::JsonLineReader m_reader;
    std::optional<int> m_exitCode;
    qint64 m_unreportedInput = 0;
    qsizetype m_uncreditedBytes = 0;
    bool m_isPaused = false;
};

} // namespace

LocalPods::AttachmentPtr attachRemote(std::shared_ptr<rpc::Stream> stream, QString nodeName)
{
    return std::make_unique<RemoteAttachment>(std::move(stream), std::move(nodeName));
}

} // namespace qd::kube::streams
