// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/driver/ping.h"

#include "agent/network/overlay/driver/socket_address.h"
#include "agent/network/overlay/engine/packets.h"
#include "shared/base/random.h"
#include "shared/os/file_descriptor.h"

#include <QElapsedTimer>
#include <QHash>
#include <QSocketNotifier>
#include <array>

namespace qd::network {
namespace {

constexpr int kPingRounds = 6;
constexpr int kPingIntervalMs = 500;
/// Bounds the reading if other ICMP packets arrive all the time.
constexpr int kMaxRepliesAtOnce = 64;

class Pinger : public QObject {
public:
    Pinger(FileDescriptor socket, QList<Ipv4> targets, QList<int> sizes)
        : m_socket(std::move(socket))
        , m_targets(std::move(targets))
        , m_sizes(std::move(sizes))
        , m_results(m_targets.size(), fail(code::deadline, QStringLiteral("no reply")))
        , m_notifier(m_socket.get(), QSocketNotifier::Read)
    {
    }

    void start(std::function<void(Result<PingResults>)> done)
    {
        m_done = std::move(done);
        m_clock.start();
        connect(&m_notifier, &QSocketNotifier::activated, this, [this] {
            receive();
            finishIfComplete();
        });
        connect(&m_timer, &QTimer::timeout, this, &Pinger::sendRound);
        m_timer.start(kPingIntervalMs);
        sendRound();
    }

private:
    struct Request {
        qsizetype target = 0;
        qint64 sentNs = 0;
    };

    void sendRound()
    {
        ++m_round;
        for (qsizetype i = 0; i < m_targets.size() && m_round <= kPingRounds; ++i) {
            if (m_results.at(i))
                continue;
            const quint64 token = m_nextToken++;
            const QByteArray request = echoRequest(token, m_sizes.value(i));
            const SocketAddress to(m_targets.at(i));
            m_requests.insert(token, {i, m_clock.nsecsElapsed()});
            if (sendto(
                    m_socket.get(), request.constData(), size_t(request.size()), 0, to.get(),
                    to.size()) < 0)
                m_results[i] = fail(code::unreachable, qt_error_string(errno));
            receive();
        }
        finishIfComplete();
    }

    void receive()
    {
        std::array<quint8, 128> buffer{};
        for (int i = 0; i < kMaxRepliesAtOnce; ++i) {
            const ssize_t size = recv(m_socket.get(), buffer.data(), buffer.size(), 0);
            if (size < 0)
                return;
            const auto token = echoReplyToken(Packet(buffer).first(size_t(size)));
            const auto request = token ? m_requests.constFind(*token) : m_requests.cend();
            if (request != m_requests.cend() && !m_results.at(request->target))
                m_results[request->target] =
                    (m_clock.nsecsElapsed() - request->sentNs + 999) / 1000;
        }
    }

    void finishIfComplete()
    {
        const auto isAnswered = [](const Result<qint64> &result) { return result.has_value(); };
        if (m_round <= kPingRounds &&
            !std::all_of(m_results.cbegin(), m_results.cend(), isAnswered))
            return;
        m_timer.stop();
        m_notifier.setEnabled(false);
        m_done(m_results);
    }

    FileDescriptor m_socket;
    QList<Ipv4> m_targets;
    QList<int> m_sizes;
    PingResults m_results;
    QHash<quint64, Request> m_requests;
    quint64 m_nextToken = SystemRandom().next();
    int m_round = 0;
    QElapsedTimer m_clock;
    QSocketNotifier m_notifier;
    QTimer m_timer;
    std::function<void(Result<PingResults>)> m_done;
};

} // namespace

Task<PingResults> ping(Ipv4 source, QList<Ipv4> targets, QList<int> sizes, quint32 mark)
{
    FileDescriptor icmp(socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMP));
    const SocketAddress from(source);
    if (!icmp.isValid() || bind(icmp.get(), from.get(), from.size()) != 0 ||
        (mark != 0 && setsockopt(icmp.get(), SOL_SOCKET, SO_MARK, &mark, sizeof mark) != 0)) {
        const QString reason = qt_error_string(errno);
        co_return fail(code::io, "Cannot send probes from " + formatIpv4(source) + ": " + reason);
    }
    // The task resumes inside the pinger's callback, so the pinger is deleted later.
    const QScopedPointer<Pinger, QScopedPointerDeleteLater> pinger(
        new Pinger(std::move(icmp), std::move(targets), std::move(sizes)));
    auto results = fromCallback<PingResults>([&pinger](const auto &done) { pinger->start(done); });
    co_return co_await results;
}

} // namespace qd::network
