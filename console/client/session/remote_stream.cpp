// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/session/remote_stream.h"

namespace qd::session {

RemoteStream::RemoteStream(std::shared_ptr<rpc::Stream> stream)
    : m_stream(std::move(stream))
{
    if (!m_stream) {
        QMetaObject::invokeMethod(
            this,
            [this] {
                Q_EMIT ended(
                    {code::unreachable,
                     QStringLiteral("Not connected to a cluster."),
                     {},
                     nullptr});
            },
            Qt::QueuedConnection);
        return;
    }
    connect(m_stream.get(), &rpc::Stream::received, this, &ByteStream::received);
    connect(m_stream.get(), &rpc::Stream::ended, this, &ByteStream::ended);
    connect(m_stream.get(), &rpc::Stream::drained, this, &ByteStream::drained);
}

void RemoteStream::write(const QByteArray &bytes)
{
    if (m_isAccepted)
        m_stream->write(bytes);
    else if (m_stream)
        m_early.append(bytes);
}

qsizetype RemoteStream::queued() const
{
    return m_isAccepted ? m_stream->queued() : m_early.size();
}

void RemoteStream::accept()
{
    m_isAccepted = true;
    m_stream->write(std::exchange(m_early, {}));
    Q_EMIT opened();
}

void RemoteStream::setPaced()
{
    if (m_stream)
        m_stream->setAutoCredit(false);
}

void RemoteStream::consumed(qsizetype bytes)
{
    if (m_stream)
        m_stream->consumed(bytes);
}

void RemoteStream::close()
{
    if (m_stream)
        m_stream->end();
}

} // namespace qd::session
