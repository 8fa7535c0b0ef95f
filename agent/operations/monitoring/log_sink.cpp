// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/monitoring/log_sink.h"

#include "shared/os/files.h"
#include "shared/os/unix_address.h"

#include <QDeadlineTimer>
#include <QHostInfo>
#include <QNetworkProxy>
#include <QSslConfiguration>
#include <QSslSocket>
#include <linux/sockios.h>
#include <netdb.h>
#include <sys/ioctl.h>

namespace qd::monitoring {
namespace {

constexpr std::chrono::seconds kSinkTimeout(15);
constexpr std::chrono::milliseconds kSinkPoll(10);
/// A proxy without a back end, or a TLS 1.3 server that wants a certificate, closes by then.
constexpr std::chrono::milliseconds kRejectionDelay(200);
/// UDP has no flow control. A burst, with the kernel's overhead, fits a default receive buffer.
constexpr qsizetype kUdpBurstBytes = 48 << 10;
constexpr qsizetype kDatagramOverheadBytes = 512;
constexpr int kDatagramType = SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK;

Result<void> connectDatagrams(FileDescriptor &socket, const sockaddr *address, socklen_t size)
{
    socket = FileDescriptor(::socket(address->sa_family, kDatagramType, 0));
    if (!socket.isValid() || ::connect(socket.get(), address, size) != 0)
        return errnoFailure();
    return {};
}

Task<> sendDatagram(int socket, QByteArray message)
{
    const QDeadlineTimer deadline(kSinkTimeout);
    for (std::chrono::milliseconds pause(1);
         ::send(socket, message.constData(), size_t(message.size()), MSG_NOSIGNAL) < 0;
         pause = std::min(2 * pause, kSinkPoll)) {
        if (errno != EAGAIN)
            co_return errnoFailure();
        if (deadline.hasExpired())
            co_return fail(code::deadline, QStringLiteral("The receiver accepts no more data"));
        co_await sleepFor(pause);
    }
    co_return {};
}

class JournalSocketSink : public LogSink {
public:
    explicit JournalSocketSink(const QString &path)
        : m_address(unixAddress(path.toLatin1()).value_or(sockaddr_un()))
    {
    }

    // NOLINTNEXTLINE(*-reference-coroutine-parameters): the forwarder owns them and the task
    Task<> send(QByteArrayList &messages) override
    {
        FileDescriptor socket;
        QD_CO_TRY(connectDatagrams(
            socket, reinterpret_cast<const sockaddr *>(&m_address), sizeof m_address));
        for (; !messages.isEmpty(); messages.removeFirst()) {
            auto sending = sendDatagram(socket.get(), messages.first());
            QD_CO_TRY(co_await sending);
        }
        co_return {};
    }

private:
    sockaddr_un m_address;
};

class UdpSink : public LogSink {
public:
    explicit UdpSink(HostPort server)
        : m_server(std::move(server))
    {
    }

    // NOLINTNEXTLINE(*-reference-coroutine-parameters): the forwarder owns them and the task
    Task<> send(QByteArrayList &messages) override
    {
        if (m_addressExpiry.hasExpired()) {
            auto resolving = fromCallback<QHostInfo>([this](const auto &done) { resolve(done); });
            QD_CO_TRY_ASSIGN(host, co_await resolving);
            QD_CO_TRY(connectTo(*host));
        }
        while (!messages.isEmpty()) {
            qsizetype sent = 0;
            for (qsizetype bytes = 0; sent < messages.size() && bytes < kUdpBurstBytes; ++sent) {
                bytes += messages.at(sent).size() + kDatagramOverheadBytes;
                auto sending = sendDatagram(m_socket.get(), messages.at(sent));
                QD_CO_TRY(co_await sending);
            }
            co_await sleepFor(2 * kSinkPoll);
            if (recv(m_socket.get(), nullptr, 0, 0) < 0 && errno != EAGAIN) // an ICMP error
                co_return errnoFailure();
            messages.remove(0, sent);
        }
        co_return {};
    }

private:
    void resolve(const std::function<void(Result<QHostInfo>)> &done)
    {
        QHostInfo literal; // lookupHost() would look up its name
        literal.setAddresses({QHostAddress(m_server.host)});
        if (!literal.addresses().constFirst().isNull())
            return done(literal);
        QHostInfo::lookupHost(
            m_server.host, &m_lookups, [done](const QHostInfo &host) { done(host); });
    }

    Result<void> connectTo(const QHostInfo &host)
    {
        if (host.addresses().isEmpty())
            return fail(code::unreachable, host.errorString());
        const QHostAddress address =
            std::ranges::min(host.addresses(), {}, &QHostAddress::protocol); // IPv4 first
        const addrinfo hints{.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_DGRAM};
        addrinfo *found = nullptr;
        if (const int error = getaddrinfo(
                qPrintable(address.toString()), QByteArray::number(m_server.port).constData(),
                &hints, &found))
            return fail(code::unreachable, QString::fromUtf8(gai_strerror(error)));
        const auto connected = connectDatagrams(m_socket, found->ai_addr, found->ai_addrlen);
        freeaddrinfo(found);
        m_addressExpiry.setRemainingTime(std::chrono::minutes(5));
        return connected;
    }

    HostPort m_server;
    FileDescriptor m_socket;
    QDeadlineTimer m_addressExpiry;
    QObject m_lookups;
};

/// Syslog has no acknowledgements, so a message counts as sent once TCP has acknowledged it.
class StreamSink : public LogSink {
public:
    StreamSink(const LogTarget &target, const QString &caPem)
        : m_server(target.server)
        , m_isTls(target.kind == LogTarget::Kind::Tls)
    {
        m_socket.setProxy(QNetworkProxy::NoProxy);
        QObject::connect(&m_socket, &QIODevice::readyRead, &m_socket, [this] {
            m_socket.skip(m_socket.bytesAvailable());
        });
        if (caPem.isEmpty())
            return;
        QSslConfiguration tls = m_socket.sslConfiguration();
        tls.setCaCertificates(QSslCertificate::fromData(caPem.toLatin1()));
        m_socket.setSslConfiguration(tls);
    }

    // NOLINTNEXTLINE(*-reference-coroutine-parameters): the forwarder owns them and the task
    Task<> send(QByteArrayList &messages) override
    {
        if (!isReady())
            QD_CO_TRY(co_await open());
        if (isReady())
            m_socket.write(messages.join());
        QDeadlineTimer deadline;
        for (qint64 before = -1; isReady();) {
            const qint64 left = unacknowledgedBytes();
            if (left == 0) {
                messages.clear();
                co_return {};
            }
            if (std::exchange(before, left) != left)
                deadline.setRemainingTime(kSinkTimeout);
            if (deadline.hasExpired())
                co_return fail(code::deadline, QStringLiteral("The receiver accepts no more data"));
            co_await sleepFor(kSinkPoll);
        }
        co_return fail(code::unreachable, m_socket.errorString());
    }

private:
    bool isReady() const
    {
        return m_socket.state() == QSslSocket::ConnectedState && m_socket.isEncrypted() == m_isTls;
    }

    qint64 unacknowledgedBytes() const
    {
        int queued = 1; // if the kernel does not say, nothing counts as sent
        ioctl(int(m_socket.socketDescriptor()), SIOCOUTQ, &queued);
        return queued + m_socket.bytesToWrite() + m_socket.encryptedBytesToWrite();
    }

    Task<> open()
    {
        m_socket.abort();
        if (m_isTls)
            m_socket.connectToHostEncrypted(m_server.host, m_server.port);
        else
            m_socket.connectToHost(m_server.host, m_server.port);
        for (const QDeadlineTimer deadline(kSinkTimeout); !isReady();) {
            if (m_socket.state() == QSslSocket::UnconnectedState)
                co_return fail(code::unreachable, m_socket.errorString());
            if (deadline.hasExpired())
                co_return fail(code::deadline, QStringLiteral("The connection timed out"));
            co_await sleepFor(kRejectionDelay);
        }
        co_await sleepFor(kRejectionDelay);
        co_return {};
    }

    HostPort m_server;
    bool m_isTls;
    QSslSocket m_socket;
};

} // namespace

std::unique_ptr<LogSink> makeLogSink(const LogTarget &target, const QString &caPem)
{
    if (target.kind == LogTarget::Kind::Journal)
        return std::make_unique<JournalSocketSink>(target.socket);
    if (target.kind == LogTarget::Kind::Udp)
        return std::make_unique<UdpSink>(target.server);
    return std::make_unique<StreamSink>(target, caPem);
}

} // namespace qd::monitoring
