// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/exec.h"

#include "shared/formats/kube/json.h"

#include <QTcpSocket>

namespace qd::kubeclient {
namespace {

// The first byte of a message.
enum ExecChannel : char { kStdin, kStdout, kStderr, kExitStatus, kResize };
enum PortChannel : char { kPortData, kPortError };

constexpr qsizetype kChunkBytes = 32 << 10;
constexpr qint64 kMaxQueuedBytes = 256 << 10;
constexpr qsizetype kMaxStatusBytes = 64 << 10;
constexpr const char *kProtocolV5 = "v5.channel.k8s.io";

Request channelRequest(const QString &ns, const QString &pod, const char *subresource)
{
    return {.path = podPath(ns, pod, subresource), .protocols = {kProtocolV5, "v4.channel.k8s.io"}};
}

void closeChannelZero(Stream &stream)
{
    if (stream.protocol == kProtocolV5)
        stream.send(QByteArray("\xff\0", 2));
}

/// Copies bytes both ways with back pressure. It is a child of its socket.
class PortRelay final : public QObject {
public:
    PortRelay(
        QTcpSocket *socket, std::unique_ptr<Stream> stream,
        std::function<void(const Error &)> failed)
        : QObject(socket)
        , m_socket(socket)
        , m_stream(std::move(stream))
        , m_failed(std::move(failed))
    {
        socket->setReadBufferSize(kMaxQueuedBytes);
        connect(m_stream.get(), &Stream::opened, this, [this] {
            m_isOpen = true;
            upload();
        });
        connect(m_stream.get(), &Stream::drained, this, &PortRelay::upload);
        connect(m_stream.get(), &Stream::received, this, &PortRelay::download);
        connect(m_stream.get(), &Stream::ended, this, &PortRelay::finish);
        connect(socket, &QTcpSocket::readyRead, this, &PortRelay::upload);
        connect(socket, &QTcpSocket::disconnected, this, &PortRelay::upload);
        connect(socket, &QTcpSocket::bytesWritten, this, [this] {
            if (m_stream && m_socket->bytesToWrite() < kMaxQueuedBytes)
                m_stream->setPaused(false);
        });
    }

private:
    bool isLocalEndClosed() const { return m_socket->state() == QTcpSocket::UnconnectedState; }

    void upload()
    {
        if (m_stream && !m_isOpen)
            return;
        while (m_stream && m_socket->bytesAvailable() > 0 && m_stream->queued() < kMaxQueuedBytes)
            m_stream->send(char(kPortData) + m_socket->read(kChunkBytes));
        if (isLocalEndClosed() && (!m_stream || m_stream->queued() == 0))
            m_socket->deleteLater();
    }

    void download(const QByteArray &message)
    {
        if (message.isEmpty() || quint8(message[0]) > kPortError)
            return;
        // Each channel begins with the port number.
        const bool isFirst = !std::exchange(m_hasPrefix.at(quint8(message[0])), true);
        const QByteArray payload = message.mid(isFirst ? 3 : 1);
        if (payload.isEmpty())
            return;
        if (message[0] == kPortError)
            return finish(fail(code::io, QString::fromUtf8(payload)).value());
        if (isLocalEndClosed())
            return;
        m_socket->write(payload);
        if (m_socket->bytesToWrite() >= kMaxQueuedBytes)
            m_stream->setPaused(true);
    }

    void finish(const Error &error)
    {
        if (!error.code.isEmpty())
            m_failed(error);
        m_stream.reset();
        isLocalEndClosed() ? m_socket->deleteLater() : m_socket->disconnectFromHost();
    }

    QTcpSocket *m_socket;
    std::unique_ptr<Stream> m_stream;
    std::function<void(const Error &)> m_failed;
    std::array<bool, 2> m_hasPrefix{};
    bool m_isOpen = false;
};

} // namespace

Exec::Exec(const Client &client, const QString &ns, const QString &pod, const ExecOptions &options)
{
    Request request = channelRequest(ns, pod, "exec");
    request.add("container", options.container);
    for (const QString &word : options.command)
        request.query.emplaceBack("command", word);
    request.add("stdin", options.input ? "true" : "");
    request.add("stdout", "true");
    request.add(options.terminal ? "tty" : "stderr", "true");
    m_stream = client.transport().open(request);
    connect(m_stream.get(), &Stream::opened, this, [this] {
        if (m_closeWhenOpen)
            closeChannelZero(*m_stream);
    });
    connect(m_stream.get(), &Stream::received, this, [this](const QByteArray &message) {
        if (message.size() < 2)
            return;
        if (message[0] == kExitStatus)
            m_status = (m_status + message.mid(1)).left(kMaxStatusBytes);
        else if (message[0] == kStdout || message[0] == kStderr)
            Q_EMIT output(message.mid(1), message[0] == kStderr);
    });
    connect(m_stream.get(), &Stream::ended, this, &Exec::finish);
}

void Exec::write(const QByteArray &input)
{
    for (qsizetype at = 0; at < input.size(); at += kChunkBytes)
        m_stream->send(char(kStdin) + input.mid(at, kChunkBytes));
}

void Exec::closeInput()
{
    m_closeWhenOpen = true;
    closeChannelZero(*m_stream);
}

void Exec::resize(int columns, int rows)
{
    m_stream->send(char(kResize) + kube::toCompactJson({{"Width", columns}, {"Height", rows}}));
}

void Exec::finish(const Error &error)
{
    const auto exitCode = [&]() -> Result<int> {
        const auto status = kube::parseJsonObject(m_status);
        if (!status)
            return error.code.isEmpty() ? fail(code::io, "The command's exit status is unknown")
                                        : fail(error);
        if (status->value("status").toString() == QLatin1String("Success"))
            return 0;
        for (const QJsonObject &cause : kube::objectsAt(*status, "details.causes")) {
            if (cause.value("reason").toString() == QLatin1String("ExitCode"))
                return cause.value("message").toString().toInt();
        }
        return fail(code::io, status->value("message").toString());
    }();
    Q_EMIT finished(exitCode);
}

void forwardConnection(
    const Client &client, const QString &ns, const QString &pod, quint16 port, QTcpSocket *socket,
    const std::function<void(const Error &)> &failed)
{
    Request request = channelRequest(ns, pod, "portforward");
    request.add("ports", QString::number(port));
    new PortRelay(socket, client.transport().open(request), failed);
}

} // namespace qd::kubeclient
