// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/tools/agent_call.h"

#include "shared/os/file_descriptor.h"
#include "shared/os/unix_address.h"

#include <QJsonDocument>
#include <cerrno>
#include <poll.h>

namespace qd::update::tools {
namespace {

constexpr qsizetype kMaxAgentLineBytes = 65'536;
constexpr int kAgentTimeoutMs = 120'000;

/// With HTTP/1.0, the response is not chunked and ends with the connection.
Result<FileDescriptor> sendToAgent(const QByteArray &method, const QByteArray &path)
{
    const QString name = qEnvironmentVariable("QD_RUN", "/run/quarterdeck") + "/update.sock";
    const auto address = unixAddress(name.toLocal8Bit());
    const QByteArray request = method + ' ' + path + " HTTP/1.0\r\nContent-Length: 0\r\n\r\n";
    FileDescriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (address &&
        ::connect(socket.get(), reinterpret_cast<const sockaddr *>(&*address), sizeof *address) ==
            0 &&
        ::send(socket.get(), request.data(), size_t(request.size()), MSG_NOSIGNAL) ==
            request.size())
        return socket;
    const int reason = address ? errno : ENAMETOOLONG;
    return fail(
        reason == EACCES ? code::denied : code::unreachable,
        QStringLiteral("Cannot connect to %1: %2").arg(name, qt_error_string(reason)));
}

} // namespace

Result<void> streamFromAgent(
    const QByteArray &method, const QByteArray &path, int idleMs,
    const std::function<bool(const QJsonObject &)> &received)
{
    const auto socket = sendToAgent(method, path);
    if (!socket)
        return fail(socket.error());
    QByteArray input;
    QByteArray statusLine;
    QJsonObject last;
    while (input.size() <= kMaxAgentLineBytes) {
        if (const qsizetype end = input.indexOf('\n'); end >= 0) {
            const QByteArray line = input.left(end);
            input.remove(0, end + 1);
            if (statusLine.isEmpty())
                statusLine = line;
            if (!line.startsWith('{'))
                continue; // the head
            last = QJsonDocument::fromJson(line).object();
            if (!statusLine.contains(" 200 "))
                return fail(last.value("code").toString(), last.value("message").toString());
            if (!received(last))
                return {};
            continue;
        }
        pollfd readable{socket->get(), POLLIN, 0};
        if (::poll(&readable, 1, last.isEmpty() ? kAgentTimeoutMs : idleMs) == 0) {
            if (last.isEmpty())
                return fail(code::deadline, QStringLiteral("The agent does not respond"));
            if (!received(last))
                return {};
            continue;
        }
        char buffer[4096];
        const ssize_t count = ::read(socket->get(), buffer, sizeof buffer);
        if (count <= 0)
            return fail(code::unreachable, QStringLiteral("The update engine has stopped"));
        input.append(buffer, count);
    }
    return fail(code::limit, QStringLiteral("The agent's response is too large"));
}

Result<QJsonObject> callAgent(const QByteArray &method, const QByteArray &path)
{
    QJsonObject response;
    const auto keep = [&response](const QJsonObject &object) {
        response = object;
        return false;
    };
    return streamFromAgent(method, path, -1, keep).map([&response] { return response; });
}

} // namespace qd::update::tools
