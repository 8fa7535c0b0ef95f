// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/tools/agent_call.h"

#include "shared/net/http/blocking_exchange.h"
#include "shared/net/http/fetch.h"

#include <QJsonDocument>

namespace qd::update::tools {
namespace {

constexpr qsizetype kMaxAgentLineBytes = 65'536;
constexpr int kAgentTimeoutMs = 120'000;

Result<http::BlockingExchange> sendToAgent(const QByteArray &method, const QByteArray &path)
{
    const QString name = qEnvironmentVariable("QD_RUN", "/run/quarterdeck") + "/update.sock";
    const QByteArray request =
        http::formatRequest(method, path, "localhost", "Connection: close\r\n", QByteArray());
    auto exchange = http::BlockingExchange::start(name, request, kAgentTimeoutMs);
    if (!exchange)
        exchange.error().message.prepend("Cannot connect to " + name + ": ");
    return exchange;
}

} // namespace

Result<void> streamFromAgent(
    const QByteArray &method, const QByteArray &path, int idleMs,
    const std::function<bool(const QJsonObject &)> &received)
{
    auto exchange = sendToAgent(method, path);
    QD_TRY(exchange);
    QByteArray input;
    QJsonObject last;
    while (input.size() <= kMaxAgentLineBytes) {
        if (const qsizetype end = input.indexOf('\n'); end >= 0) {
            const QByteArray line = input.left(end);
            input.remove(0, end + 1);
            if (!line.startsWith('{'))
                continue;
            last = QJsonDocument::fromJson(line).object();
            if (exchange->status() != 200)
                return fail(last.value("code").toString(), last.value("message").toString());
            if (!received(last))
                return {};
            continue;
        }
        const auto part = exchange->read(last.isEmpty() ? kAgentTimeoutMs : idleMs);
        if (!part && part.error().code == code::deadline) {
            if (last.isEmpty())
                return fail(code::deadline, QStringLiteral("The agent does not respond"));
            if (!received(last))
                return {};
            continue;
        }
        if (!part || part->isEmpty())
            return fail(code::unreachable, QStringLiteral("The update engine has stopped"));
        input += *part;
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
