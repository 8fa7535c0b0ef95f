// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/diagnostics/probes.h"

#include "agent/network/overlay/driver/socket_address.h"
#include "shared/base/random.h"
#include "shared/protocol/api/methods/doctor.h"

#include <QDeadlineTimer>
#include <QNetworkProxy>
#include <QScopeGuard>
#include <QSocketNotifier>
#include <QTcpSocket>
#include <QtEndian>
#include <netinet/ip.h>
#include <netinet/udp.h>

namespace qd::diagnostics {
namespace {

using network::Ipv4;

constexpr int kResendMs = 250;
constexpr int kIpAndUdpHeaderBytes = 28;
constexpr int kMaxPacketBytes = 65'535;
constexpr int kSmallEchoBytes = 128;
constexpr int kMaxEchoesAtOnce = 64;
/// The MTUs of common links and tunnels, each less the 50 bytes of VXLAN.
constexpr int kCommonMtus[] = {526, 1150, 1230, 1300, 1350, 1370, 1400, 1410, 1442, 1450, 8950};

tl::unexpected<Error> noResponse()
{
    return fail(code::deadline, QStringLiteral("no response"));
}

tl::unexpected<Error> socketError(int number)
{
    return fail(code::unreachable, qt_error_string(number));
}

Task<> waitForSocket(int socket, QSocketNotifier::Type type, QDeadlineTimer deadline)
{
    const QScopedPointer<QSocketNotifier, QScopedPointerDeleteLater> notifier(
        new QSocketNotifier(socket, type));
    const auto disable = qScopeGuard([&notifier] { notifier->setEnabled(false); });
    auto woken = fromCallback<void>([&](const auto &done) {
        QObject::connect(
            notifier.get(), &QSocketNotifier::activated, [done] { done(Result<void>()); });
        QTimer::singleShot(
            int(deadline.remainingTime()), notifier.get(), [done] { done(noResponse()); });
    });
    co_return co_await woken;
}

Result<void> startConnecting(int socket, Ipv4 address, quint16 port)
{
    const network::SocketAddress to(address, port);
    if (::connect(socket, to.get(), to.size()) != 0 && errno != EINPROGRESS)
        return socketError(errno);
    return {};
}

/// Sets "don't fragment", and ignores the path MTU that the kernel has learned.
void forbidFragments(int udp)
{
    const int mode = IP_PMTUDISC_PROBE;
    setsockopt(udp, IPPROTO_IP, IP_MTU_DISCOVER, &mode, sizeof mode);
}

/// Repeats the requests until `isLast` accepts a response.
Task<>
exchangeDatagrams(int udp, QByteArrayList requests, std::function<bool(const QByteArray &)> isLast)
{
    const QDeadlineTimer deadline(api::kProbeTimeoutMs);
    Result<void> outcome = noResponse();
    const auto noteError = [&outcome] {
        if (errno != EAGAIN && errno != EMSGSIZE)
            outcome = socketError(errno);
    };
    QByteArray buffer(kMaxPacketBytes, Qt::Uninitialized);
    while (!deadline.hasExpired()) {
        for (const QByteArray &request : std::as_const(requests)) {
            if (send(udp, request.constData(), size_t(request.size()), 0) < 0)
                noteError();
        }
        const QDeadlineTimer resend(kResendMs);
        while (!resend.hasExpired()) {
            ignore(co_await waitForSocket(udp, QSocketNotifier::Read, resend));
            const ssize_t size = recv(udp, buffer.data(), size_t(buffer.size()), 0);
            if (size < 0)
                noteError();
            else if (isLast(buffer.first(size)))
                co_return {};
        }
    }
    co_return outcome;
}

} // namespace

Task<> connectFromNode(QString host, quint16 port)
{
    const QScopedPointer<QTcpSocket, QScopedPointerDeleteLater> owned(new QTcpSocket);
    QTcpSocket *const socket = owned.get();
    auto connected = fromCallback<void>([&](const auto &done) {
        QObject::connect(socket, &QTcpSocket::connected, [done] { done(Result<void>()); });
        QObject::connect(socket, &QTcpSocket::errorOccurred, [socket, done] {
            done(fail(code::unreachable, socket->errorString()));
        });
        QTimer::singleShot(api::kProbeTimeoutMs, socket, [done] { done(noResponse()); });
        socket->setProxy(QNetworkProxy::NoProxy);
        socket->connectToHost(host, port);
    });
    co_return co_await connected;
}

Task<> connectSocket(FileDescriptor tcp, Ipv4 address, quint16 port)
{
    QD_CO_TRY(startConnecting(tcp.get(), address, port));
    const QDeadlineTimer deadline(api::kProbeTimeoutMs);
    QD_CO_TRY(co_await waitForSocket(tcp.get(), QSocketNotifier::Write, deadline));
    int error = 0;
    socklen_t size = sizeof error;
    if (getsockopt(tcp.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0)
        error = errno;
    if (error != 0)
        co_return socketError(error);
    co_return {};
}

Task<int> measureEcho(FileDescriptor udp, Ipv4 address, quint16 port, QByteArray id, int mtu)
{
    QD_CO_TRY(startConnecting(udp.get(), address, port));
    forbidFragments(udp.get());
    const auto requestOf = [&id](int packetBytes) {
        return ('?' + id).leftJustified(packetBytes - kIpAndUdpHeaderBytes, '.');
    };
    QByteArrayList requests{requestOf(mtu), requestOf(kSmallEchoBytes)};
    for (const int size : kCommonMtus) {
        if (size < mtu)
            requests.append(requestOf(size));
    }
    int largest = 0;
    const std::function<bool(const QByteArray &)> isFullSize = [&](const QByteArray &response) {
        if (response.startsWith('!' + id))
            largest = std::max(largest, int(response.size()) + kIpAndUdpHeaderBytes);
        return largest >= mtu;
    };
    const auto exchanged = co_await exchangeDatagrams(udp.get(), requests, isFullSize);
    if (largest == 0)
        co_return fail(exchanged.error());
    co_return largest;
}

Task<bool> isForwarded(FileDescriptor raw, Ipv4 own, quint16 port, Ipv4 gateway)
{
    struct {
        iphdr ip; // the kernel fills in its length and checksum
        udphdr udp;
    } packet{};
    packet.ip.version = IPVERSION;
    packet.ip.ihl = sizeof packet.ip / 4;
    packet.ip.ttl = IPDEFTTL;
    packet.ip.protocol = IPPROTO_UDP;
    packet.ip.saddr = packet.ip.daddr = qToBigEndian(own);
    packet.udp.source = qToBigEndian<quint16>(port + 1);
    packet.udp.dest = qToBigEndian(port);
    packet.udp.len = qToBigEndian<quint16>(sizeof packet.udp);
    const network::SocketAddress via(gateway, 0);
    const int on = 1;
    if (setsockopt(raw.get(), IPPROTO_IP, IP_HDRINCL, &on, sizeof on) != 0)
        co_return socketError(errno);
    for (int waitedMs = 0; waitedMs < api::kProbeTimeoutMs; waitedMs += kResendMs) {
        if (sendto(raw.get(), &packet, sizeof packet, 0, via.get(), via.size()) < 0)
            co_return socketError(errno);
        const QDeadlineTimer resend(kResendMs);
        const auto returned = co_await waitForSocket(raw.get(), QSocketNotifier::Read, resend);
        if (returned)
            co_return true;
    }
    co_return false;
}

void answerEchoes(int udp, const QByteArray &id)
{
    forbidFragments(udp);
    QByteArray buffer(kMaxPacketBytes, Qt::Uninitialized);
    for (int i = 0; i < kMaxEchoesAtOnce; ++i) {
        sockaddr_in sender{};
        socklen_t senderSize = sizeof sender;
        auto *const from = reinterpret_cast<sockaddr *>(&sender);
        const ssize_t size =
            recvfrom(udp, buffer.data(), size_t(buffer.size()), 0, from, &senderSize);
        if (size < 0)
            return;
        if (!QByteArrayView(buffer).first(size).startsWith('?' + id))
            continue;
        buffer[0] = '!';
        sendto(udp, buffer.constData(), size_t(size), 0, from, senderSize); // the sender retries
    }
}

Task<> queryDns(FileDescriptor udp, Ipv4 server, quint16 port, Ipv4 expected)
{
    constexpr qsizetype kHeaderBytes = 12;
    QD_CO_TRY(startConnecting(udp.get(), server, port));
    // RFC 1035: one recursive question of type A and class IN.
    const QByteArray id = SystemRandom::bytes(2);
    QByteArray query = id + QByteArray::fromHex("0100 0001 0000 0000 0000");
    for (const char *label : {"kubernetes", "default", "svc", "cluster", "local", ""})
        query.append(char(qstrlen(label))).append(label);
    query += QByteArray::fromHex("0001 0001");

    QByteArray answer;
    const std::function<bool(const QByteArray &)> isAnswer = [&](const QByteArray &response) {
        answer = response;
        return response.size() >= kHeaderBytes && response.startsWith(id);
    };
    const QByteArrayList requests{query};
    QD_CO_TRY(co_await exchangeDatagrams(udp.get(), requests, isAnswer));
    if (const int responseCode = answer.at(3) & 0xf; responseCode != 0)
        co_return fail(code::notFound, QStringLiteral("DNS response code %1").arg(responseCode));
    QByteArray record = QByteArray::fromHex("0004 00000000"); // the length and data of an A record
    qToBigEndian(expected, record.data() + 2);
    if (answer.indexOf(record, query.size()) < 0)
        co_return fail(code::conflict, "the answer lacks " + network::formatIpv4(expected));
    co_return {};
}

} // namespace qd::diagnostics
