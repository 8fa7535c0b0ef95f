// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/http_transport.h"

#include "console/client/kube/idle_connections.h"
#include "console/client/kube/spdy_channels.h"
#include "shared/base/host_port.h"
#include "shared/base/signs_of_life.h"
#include "shared/base/single_shot_timer.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"
#include "shared/net/http/exchange.h"
#include "shared/net/http/fetch.h"
#include "shared/net/websocket/framer.h"
#include "shared/net/websocket/handshake.h"

#include <QNetworkProxy>
#include <QPointer>
#include <QUrl>

namespace qd::kubeclient {
namespace {

constexpr int kResponseTimeoutMs = 60'000;
constexpr int kDeadPeerSeconds = 20;
constexpr qint64 kReadAheadBytes = 256 << 10;
constexpr qsizetype kMaxErrorBodyBytes = 1 << 20;
constexpr int kMaxThrottledRetries = 10; // as kubectl
constexpr int kMaxRetryAfterSeconds = 60;

std::optional<int> retryAfterSeconds(const QByteArray &fields)
{
    for (const QByteArray &line : fields.toLower().split('\n')) {
        if (line.startsWith("retry-after:"))
            return std::clamp(line.split(':').last().trimmed().toInt(), 0, kMaxRetryAfterSeconds);
    }
    return std::nullopt;
}

/// OpenSSL reports this only for a chain that ends in a trusted certificate that is not a root.
/// kubectl accepts such a chain. Any other defect of it is a separate error.
bool endsInTrustedIntermediate(const QSslError &error)
{
    return error.error() == QSslError::UnableToGetIssuerCertificate;
}

/// The texts of `Warning: 299 - "text"` headers.
QStringList warningsIn(const QByteArray &fields)
{
    QStringList warnings;
    for (const QByteArray &line : fields.split('\n')) {
        const qsizetype open = line.indexOf('"');
        if (line.left(8).toLower() != "warning:" || open < 0)
            continue;
        QString text = QString::fromUtf8(line.mid(open + 1, line.lastIndexOf('"') - open - 1));
        warnings.append(text.replace("\\\"", "\"").replace("\\\\", "\\"));
    }
    return warnings;
}

bool keepsAlive(const QByteArray &response)
{
    const QByteArrayList lines = response.left(response.indexOf("\r\n\r\n")).toLower().split('\n');
    return response.startsWith("HTTP/1.1 ") && !response.startsWith("HTTP/1.1 1") &&
           std::ranges::none_of(lines, [](const QByteArray &line) {
               return line.startsWith("connection:") && line.contains("close");
           });
}

Error refusalOf(int httpCode, const QByteArray &body)
{
    const auto status = kube::parseJsonObject(body);
    if (status && status->value("kind").toString() == QLatin1String("Status"))
        return kube::fromStatus(*status);
    const QString text = QString::fromUtf8(body.left(200)).trimmed();
    return kube::statusError(
        httpCode, httpCode == 404 ? "NotFound" : "Unknown",
        QStringLiteral("HTTP status %1: %2").arg(QString::number(httpCode), text));
}

class HttpStream final : public Stream {
public:
    HttpStream(
        Request request, const std::function<Task<Endpoint>()> &resolve,
        std::weak_ptr<IdleConnections> idle)
        : m_request(std::move(request))
        , m_idle(std::move(idle))
    {
        QTimer::singleShot(0, this, [this, resolve] {
            resolve().spawn(this, [this](const Result<Endpoint> &endpoint) {
                endpoint ? dial(*endpoint) : finish(endpoint.error());
            });
        });
    }
    ~HttpStream() override { release(); }

    void send(const QByteArray &message) override
    {
        if (!m_isOpen)
            return m_earlyMessages.append(message);
        m_spdy ? m_spdy->send(message) : m_framer->send(message);
        flushFrames();
    }
    qint64 queued() const override
    {
        return m_socket ? m_socket->bytesToWrite() + m_socket->encryptedBytesToWrite() : 0;
    }
    void setPaused(bool paused) override
    {
        if (std::exchange(m_paused, paused) && !paused)
            QTimer::singleShot(0, this, [this] { read(); });
    }

private:
    void dial(const Endpoint &endpoint)
    {
        m_endpoint = endpoint;
        const auto idle = m_request.protocols.isEmpty() && !m_isReused ? m_idle.lock() : nullptr;
        m_socket = idle ? idle->take(endpoint).release() : nullptr;
        m_isReused = m_socket != nullptr;
        if (!m_isReused)
            m_socket = new QSslSocket;
        connect(m_socket, &QSslSocket::readyRead, this, &HttpStream::read);
        connect(m_socket, &QSslSocket::errorOccurred, this, [this] {
            m_lostBecause = m_socket->errorString();
            // Qt may still decrypt buffered bytes after this signal.
            QTimer::singleShot(0, this, [this] { read(); });
        });
        if (!m_isReused)
            return connectSocket(endpoint);
        m_deadline.start();
        writeRequest();
    }

    void connectSocket(const Endpoint &endpoint)
    {
        m_socket->setProxy(QNetworkProxy::NoProxy);
        m_socket->setReadBufferSize(kReadAheadBytes);
        connect(m_socket, &QSslSocket::sslErrors, this, [this](const QList<QSslError> &errors) {
            if (std::ranges::all_of(errors, endsInTrustedIntermediate))
                m_socket->ignoreSslErrors(errors);
        });
        connect(m_socket, &QSslSocket::encrypted, this, &HttpStream::writeRequest);
        connect(
            m_socket, endpoint.tls ? &QSslSocket::encryptedBytesWritten : &QSslSocket::bytesWritten,
            this, &Stream::drained);
        if (endpoint.tls)
            m_socket->setSslConfiguration(*endpoint.tls);
        m_socket->setPeerVerifyName(
            endpoint.serverName.isEmpty() ? endpoint.host : endpoint.serverName);
        const auto begin = [this](const Result<void> &connected) {
            if (!connected)
                return finish(connected.error());
            m_deadline.start();
            m_endpoint.tls ? m_socket->startClientEncryption() : writeRequest();
        };
        if (endpoint.tunnel) {
            return endpoint.tunnel(
                endpoint.host, endpoint.port, m_socket,
                [begin, self = QPointer(this)](const Result<void> &connected) {
                    if (self && self->m_socket)
                        begin(connected);
                });
        }
        connect(m_socket, &QSslSocket::connected, this, [begin] { begin({}); });
        m_deadline.start();
        m_socket->connectToHost(endpoint.host, endpoint.port);
    }

    void writeRequest()
    {
        m_socket->setSocketOption(QAbstractSocket::LowDelayOption, 1);
        askForSignsOfLife(int(m_socket->socketDescriptor()), kDeadPeerSeconds);
        QByteArray target = QUrl::toPercentEncoding(m_endpoint.pathPrefix + m_request.path, "/:");
        char separator = '?';
        for (const auto &[name, value] : std::as_const(m_request.query))
            target += std::exchange(separator, '&') + name.toLatin1() + '=' +
                      QUrl::toPercentEncoding(value);
        QByteArray fields = "User-Agent: quarterdeck/" QD_VERSION "\r\nAccept: ";
        if (m_request.wantsTable)
            fields += "application/json;as=Table;v=v1;g=meta.k8s.io, ";
        fields += "application/json, */*\r\n";
        if (m_endpoint.tls && !m_endpoint.token.isEmpty())
            fields += "Authorization: Bearer " + m_endpoint.token + "\r\n";
        std::optional<QByteArray> body;
        if (!m_request.contentType.isEmpty()) {
            fields += "Content-Type: " + m_request.contentType + "\r\n";
            body = m_request.body;
        }
        m_awaitsUpgrade = !m_request.protocols.isEmpty();
        if (m_spdy) {
            fields += "Connection: Upgrade\r\nUpgrade: SPDY/3.1\r\n"
                      "X-Stream-Protocol-Version: v4.channel.k8s.io\r\n";
            body = QByteArray();
        } else if (m_awaitsUpgrade) {
            m_handshakeKey = websocket::makeKey();
            fields += websocket::requestFields(m_handshakeKey, m_request.protocols);
        }
        const QByteArray host = formatHostPort(m_endpoint.host, m_endpoint.port).toUtf8();
        m_socket->write(http::formatRequest(m_request.method, target, host, fields, body));
        m_isSent = true;
    }

    void read()
    {
        if (!m_socket || m_paused)
            return;
        const QPointer self(this);
        const QByteArray bytes = m_socket->isOpen() ? m_socket->readAll() : QByteArray();
        if (m_isUpgraded)
            readFrames(bytes);
        else if (m_awaitsUpgrade)
            readHandshake(bytes);
        else
            readBody(bytes);
        if (!self || !m_socket || m_lostBecause.isEmpty() || m_paused)
            return;
        if (m_socket->bytesAvailable() > 0)
            return read();
        if (!m_isUpgraded && m_reader.ended())
            return finishBody();
        if (m_isReused && m_head.isEmpty() &&
            (m_request.method == "GET" || m_request.value("dryRun") == u"All"))
            return resendAfter(0);
        const bool mayHaveWritten = m_isSent && m_request.method != "GET";
        abort(mayHaveWritten ? code::unknownOutcome : code::unreachable, m_lostBecause);
    }

    Result<std::optional<websocket::ResponseHead>> spdyResponse() const
    {
        const qsizetype end = m_buffer.indexOf("\r\n\r\n");
        if (end < 0 || !m_buffer.startsWith("HTTP/1.1 101"))
            return websocket::parseResponse(m_buffer, {});
        return websocket::ResponseHead{101, m_request.protocols.first(), end + 4};
    }

    void readHandshake(const QByteArray &bytes)
    {
        m_buffer += bytes;
        const auto head =
            m_spdy ? spdyResponse() : websocket::parseResponse(m_buffer, m_handshakeKey);
        if (!head)
            return finish(head.error());
        if (!*head)
            return;
        const QByteArray all = std::exchange(m_buffer, {});
        m_awaitsUpgrade = false;
        if ((*head)->status != 101)
            return readBody(all);
        m_isUpgraded = true;
        protocol = (*head)->protocol;
        if (!m_spdy)
            m_framer = std::make_unique<websocket::Framer>(websocket::Framer::Role::Client);
        readFrames(all.mid((*head)->size));
    }

    void openChannels()
    {
        m_deadline.stop();
        m_isOpen = true;
        for (const QByteArray &message : std::exchange(m_earlyMessages, {}))
            send(message);
        Q_EMIT opened();
    }

    void readFrames(const QByteArray &bytes)
    {
        const auto messages = m_spdy ? m_spdy->receive(bytes) : m_framer->receive(bytes);
        flushFrames();
        if (!messages)
            return finish(messages.error());
        const QPointer self(this);
        if (!m_isOpen && (!m_spdy || m_spdy->isOpen()))
            openChannels();
        if (!self)
            return;
        for (const QByteArray &message : *messages) {
            Q_EMIT received(message);
            if (!self)
                return;
        }
        if (m_spdy ? m_spdy->isClosedByPeer() : m_framer->isClosedByPeer())
            finish({});
    }

    bool isRefused() const
    {
        return m_reader.head().status / 100 != 2 || !m_request.protocols.isEmpty();
    }

    void readBody(const QByteArray &bytes)
    {
        const bool hadHead = m_reader.hasHead();
        if (!hadHead)
            m_head = (m_head + bytes).left(kReadAheadBytes);
        const auto part = m_reader.feed(bytes);
        if (!part)
            return finish(part.error());
        if (!m_reader.hasHead())
            return;
        const QPointer self(this);
        m_request.isOpenEnded && !isRefused() ? m_deadline.stop() : m_deadline.start();
        if (isRefused()) {
            m_buffer += *part;
        } else {
            if (!hadHead) {
                warnings = warningsIn(m_reader.head().fields);
                Q_EMIT opened();
            }
            if (self && !part->isEmpty())
                Q_EMIT received(*part);
        }
        if (self && (m_reader.isComplete() || m_buffer.size() > kMaxErrorBodyBytes))
            finishBody();
    }

    void keepConnection()
    {
        const auto idle = m_idle.lock();
        if (!idle || !m_socket || !m_reader.isComplete() || !m_request.protocols.isEmpty() ||
            !m_lostBecause.isEmpty() || queued() > 0 || !keepsAlive(m_head))
            return;
        m_socket->disconnect(this);
        idle->put(m_endpoint, IdleConnections::Socket(std::exchange(m_socket, nullptr)));
    }

    void finishBody()
    {
        keepConnection();
        const int status = m_reader.head().status;
        if (status == 403 && !m_request.value("command").isEmpty() && !m_spdy) {
            m_spdy = std::make_unique<SpdyChannels>(m_request);
            m_request.method = "POST";
            return resendAfter(0);
        }
        // An informer retries its watch itself, and reports the gap.
        if (status == 429 && m_request.value("watch").isEmpty()) {
            const auto seconds = retryAfterSeconds(m_reader.head().fields);
            if (seconds && m_throttledRetries++ < kMaxThrottledRetries)
                return resendAfter(*seconds);
        }
        if (status == 401 && m_endpoint.onUnauthorized)
            m_endpoint.onUnauthorized();
        finish(isRefused() ? refusalOf(status, m_buffer) : Error{});
    }

    void resendAfter(int seconds)
    {
        release();
        m_reader = http::AnswerReader(false);
        m_buffer.clear();
        m_head.clear();
        m_lostBecause.clear();
        m_isSent = false;
        QTimer::singleShot(
            std::chrono::seconds(seconds), Qt::PreciseTimer, this, [this] { dial(m_endpoint); });
    }

    void flushFrames()
    {
        if (m_socket && m_socket->state() == QAbstractSocket::ConnectedState)
            m_socket->write(m_spdy ? m_spdy->takeOutput() : m_framer->takeOutput());
    }

    void abort(const QString &errorCode, const QString &why)
    {
        finish(Error{errorCode, why, {}, nullptr}.during(
            formatHostPort(m_endpoint.host, m_endpoint.port)));
    }

    void finish(const Error &error)
    {
        release();
        Q_EMIT ended(error);
    }

    /// The socket is deleted later, because this may run inside one of its signals.
    void release()
    {
        m_deadline.stop();
        if (!m_socket)
            return;
        m_socket->disconnect(this);
        if (m_framer) {
            m_framer->close();
            flushFrames();
            m_socket->flush();
        }
        std::exchange(m_socket, nullptr)->deleteLater();
    }

    Request m_request;
    std::weak_ptr<IdleConnections> m_idle;
    Endpoint m_endpoint;
    QSslSocket *m_socket = nullptr;
    SingleShotTimer m_deadline{
        [this] { abort(code::deadline, QStringLiteral("Timed out")); }, kResponseTimeoutMs};
    http::AnswerReader m_reader{false};
    std::unique_ptr<websocket::Framer> m_framer;
    std::unique_ptr<SpdyChannels> m_spdy; ///< after a forbidden exec over WebSocket
    QByteArray m_handshakeKey;
    QByteArray m_buffer; ///< the response to the upgrade, or the body of a refusal
    QByteArray m_head;   ///< the first bytes of the response
    QByteArrayList m_earlyMessages;
    QString m_lostBecause;
    int m_throttledRetries = 0;
    bool m_isReused = false;
    bool m_isSent = false;
    bool m_awaitsUpgrade = false;
    bool m_isUpgraded = false;
    bool m_isOpen = false; ///< messages can be sent
    bool m_paused = false;
};

struct HttpTransport final : Transport {
    std::function<Task<Endpoint>()> resolve;
    std::shared_ptr<IdleConnections> idle = std::make_shared<IdleConnections>();

    std::unique_ptr<Stream> open(const Request &request) override
    {
        return std::make_unique<HttpStream>(request, resolve, idle);
    }
};

} // namespace

std::shared_ptr<Transport> httpTransport(std::function<Task<Endpoint>()> resolve)
{
    const auto transport = std::make_shared<HttpTransport>();
    transport->resolve = std::move(resolve);
    return transport;
}

} // namespace qd::kubeclient
