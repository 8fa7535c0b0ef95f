// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/docker/connection.h"

#include "agent/containers/docker/wire.h"
#include "shared/base/json_text.h"
#include "shared/net/http/fetch.h"
#include "shared/os/unix_address.h"

#include <QFile>
#include <QScopeGuard>
#include <QSocketNotifier>
#include <QUrl>
#include <cerrno>

namespace qd::docker {
namespace {

constexpr qsizetype kReadBytes = 64 * 1024;

tl::unexpected<Error> connectionLost()
{
    return fail(code::unreachable, QStringLiteral("The connection to Docker was lost"));
}

/// Always returns to the event loop, so that a fast stream cannot starve it.
Task<> waitUntilReady(int fd, QSocketNotifier::Type type, std::chrono::milliseconds timeout)
{
    // The task resumes inside the notifier's signal, so the notifier is deleted later.
    auto *notifier = new QSocketNotifier(fd, type);
    const auto release = qScopeGuard([notifier] {
        notifier->setEnabled(false);
        notifier->deleteLater();
    });
    auto ready = fromCallback<void>([&](const auto &done) {
        QObject::connect(notifier, &QSocketNotifier::activated, [done] { done(Result<void>()); });
        if (timeout == Connection::kNoTimeout)
            return;
        auto *timer = new QTimer(notifier);
        timer->callOnTimeout([done, seconds = timeout.count() / 1000] {
            done(fail(
                code::deadline, QStringLiteral("Docker did not respond within %1 s").arg(seconds)));
        });
        timer->start(timeout);
    });
    co_return co_await ready;
}

} // namespace

Request::Request(const char *method, const QString &target, const QJsonValue &json)
    : method(method)
    , target(target.toLatin1())
{
    if (!json.isObject())
        return;
    headers = "Content-Type: application/json\r\n";
    body = compactJson(json.toObject());
    contentLength = body.size();
}

QString encoded(const QString &name)
{
    return QString::fromLatin1(QUrl::toPercentEncoding(name, "/:@"));
}

Connection::Connection(FileDescriptor socket)
    : m_socket(std::move(socket))
{
}

Result<Connection> Connection::open(const QString &socketPath)
{
    const auto address = unixAddress(QFile::encodeName(socketPath));
    FileDescriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (address && socket.isValid() &&
        ::connect(socket.get(), reinterpret_cast<const sockaddr *>(&*address), sizeof *address) ==
            0)
        return Connection(std::move(socket));
    const QString reason = qt_error_string(address ? errno : ENAMETOOLONG);
    return fail(
        code::unreachable,
        QStringLiteral("Cannot connect to Docker at %1: %2").arg(socketPath, reason));
}

Task<QJsonValue> Connection::call(Request request)
{
    auto begun = begin(std::move(request));
    QD_CO_TRY(co_await begun);
    QD_CO_TRY_ASSIGN(body, co_await readAll());
    if (body->isEmpty())
        co_return QJsonValue();
    co_return parseJson(*body);
}

Task<> Connection::begin(Request request)
{
    auto sending = send(std::move(request));
    QD_CO_TRY(co_await sending);
    co_return co_await receiveHead();
}

Task<> Connection::send(Request request)
{
    m_reader = http::AnswerReader(false);
    m_body.clear();
    m_hasResponseBegun = false;
    // An upload's body is longer than request.body.
    const QByteArray fields =
        request.headers + "Content-Length: " + QByteArray::number(request.contentLength) + "\r\n";
    return write(
        http::formatRequest(request.method, request.target, "docker", fields) + request.body);
}

Task<> Connection::receiveHead()
{
    while (!m_reader.hasHead()) {
        QD_CO_TRY(co_await receive());
    }
    const int status = m_reader.head().status;
    if (status / 100 == 2 || status == 304) // 304: already started or stopped
        co_return {};
    const auto body = co_await readAll();
    co_return fail(body ? responseError(status, *body) : body.error());
}

Task<> Connection::receive()
{
    QD_CO_TRY(co_await waitUntilReady(m_socket.get(), QSocketNotifier::Read, m_timeout));
    QByteArray bytes(kReadBytes, Qt::Uninitialized);
    const ssize_t size = ::read(m_socket.get(), bytes.data(), size_t(bytes.size()));
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        co_return {};
    if (size <= 0) { // also ECONNRESET, if a command left input unread
        m_isClosed = true;
        if (!m_reader.ended())
            co_return connectionLost();
        co_return {};
    }
    QByteArrayView rest(bytes.constData(), size);
    // The reader does not wait for the empty line that ends the previous chunked response.
    while (!m_hasResponseBegun && (rest.startsWith('\r') || rest.startsWith('\n')))
        rest = rest.sliced(1);
    m_hasResponseBegun = m_hasResponseBegun || !rest.isEmpty();
    const auto part = m_reader.feed(rest);
    if (!part)
        co_return fail(code::corrupt, QStringLiteral("Docker sent an invalid HTTP response"));
    m_body.append(*part);
    co_return {};
}

Task<QByteArray> Connection::read()
{
    while (m_body.isEmpty() && !m_reader.isComplete() && !m_isClosed) {
        QD_CO_TRY(co_await receive());
    }
    co_return std::exchange(m_body, {});
}

Task<QByteArray> Connection::readAll()
{
    QByteArray body;
    for (;;) {
        QD_CO_TRY_ASSIGN(part, co_await read());
        if (part->isEmpty())
            co_return body;
        if (body.size() + part->size() > kMaxResponseBytes)
            co_return fail(
                code::limit, QStringLiteral("Docker sent a response of more than 16 MiB"));
        body.append(*part);
    }
}

Task<> Connection::write(QByteArray bytes)
{
    while (!bytes.isEmpty()) {
        QD_CO_TRY(co_await waitUntilReady(m_socket.get(), QSocketNotifier::Write, m_timeout));
        const ssize_t size =
            ::send(m_socket.get(), bytes.constData(), size_t(bytes.size()), MSG_NOSIGNAL);
        if (size > 0)
            bytes.remove(0, size);
        else if (errno != EAGAIN && errno != EINTR)
            co_return connectionLost();
    }
    co_return {};
}

void Connection::closeWrite() const
{
    ::shutdown(m_socket.get(), SHUT_WR);
}

void Connection::abort() const
{
    ::shutdown(m_socket.get(), SHUT_RDWR);
}

} // namespace qd::docker
