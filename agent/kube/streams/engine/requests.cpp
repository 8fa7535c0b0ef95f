// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/streams/engine/requests.h"

#include "agent/kube/streams/engine/channels.h"
#include "agent/kube/streams/engine/spdy_server.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"
#include "shared/net/http/site_guard.h"
#include "shared/net/http/url.h"
#include "shared/net/websocket/handshake.h"

namespace qd::kube::streams {
namespace {

constexpr const char *kChannelsV4 = "v4.channel.k8s.io";
constexpr const char *kChannelsV5 = "v5.channel.k8s.io";
constexpr const char *kPortForward = "portforward.k8s.io";
constexpr const char *kTunnelledPortForward = "SPDY/3.1+portforward.k8s.io";
/// The channels of further ports would not be ASCII characters.
constexpr qsizetype kMaxBase64Ports = 40;

/// The values of each parameter, in order.
using Query = QMap<QByteArray, QStringList>;

tl::unexpected<Error> badRequest(const QString &message)
{
    return fail(badRequestError(message));
}

Result<Query> parseQuery(QByteArrayView text)
{
    Query query;
    for (const QByteArray &pair : text.toByteArray().split('&')) {
        const QByteArray name = pair.left(pair.contains('=') ? pair.indexOf('=') : pair.size());
        const auto value = http::percentDecoded(pair.mid(name.size() + 1), true);
        const QString decoded = QString::fromUtf8(value.value_or(QByteArray()));
        if (!value || value->contains('\0') || decoded.toUtf8() != *value)
            return badRequest(
                QStringLiteral("parameter %1 is not valid text").arg(QString::fromUtf8(name)));
        query[name].append(decoded);
    }
    return query;
}

/// As in Kubernetes, every value but "false" and "0" is true.
bool isSet(const Query &query, const char *name)
{
    const QString value = query.value(name).value(0, QStringLiteral("0")).toLower();
    return value != u"0" && value != u"false";
}

QStringList containerNames(const QJsonObject &pod, std::string_view path)
{
    QStringList names;
    for (const QJsonObject &container : objectsAt(pod, path))
        names.append(stringAt(container, "name"));
    return names;
}

Result<QString> selectContainer(const QJsonObject &pod, const QString &requested)
{
    const QString podName = stringAt(pod, "metadata.name");
    const QStringList names = containerNames(pod, "spec.containers");
    const QStringList initNames = containerNames(pod, "spec.initContainers");
    if (names.contains(requested) || initNames.contains(requested) ||
        containerNames(pod, "spec.ephemeralContainers").contains(requested))
        return requested;
    if (!requested.isEmpty())
        return badRequest(
            QStringLiteral("container %1 is not valid for pod %2").arg(requested, podName));
    if (names.size() == 1)
        return names.first();
    return badRequest(
        QStringLiteral("a container name must be specified for pod %1, choose one of: [%2]")
            .arg(podName, (initNames + names).join(u' ')));
}

tl::unexpected<Error>
invalidLogOption(const QJsonObject &pod, const QString &field, const QString &message)
{
    const QString name = stringAt(pod, "metadata.name");
    const QJsonObject cause{
        {"reason", "FieldValueInvalid"}, {"field", field}, {"message", message}};
    return fail(statusError(
        422, QStringLiteral("Invalid"),
        QStringLiteral("PodLogOptions \"%1\" is invalid: %2: %3").arg(name, field, message),
        {{"name", name}, {"kind", "PodLogOptions"}, {"causes", QJsonArray{cause}}}));
}

Result<std::optional<qint64>>
logNumber(const QJsonObject &pod, const Query &query, const char *name, qint64 minimum)
{
    if (!query.contains(name))
        return std::nullopt;
    const QString text = query.value(name).first();
    bool isNumber = false;
    const qint64 number = text.toLongLong(&isNumber);
    if (!isNumber)
        return badRequest(QStringLiteral("invalid %1 \"%2\": expected an integer").arg(name, text));
    if (number >= minimum)
        return number;
    const QString bound = minimum == 0 ? "greater than or equal to" : "greater than";
    return invalidLogOption(
        pod, name, QStringLiteral("Invalid value: %1: must be %2 0").arg(text, bound));
}

Result<void>
readLogOptions(const QJsonObject &pod, const Query &query, qint64 nowMs, StreamRequest &request)
{
    const auto tailLines = logNumber(pod, query, "tailLines", 0);
    const auto limitBytes = logNumber(pod, query, "limitBytes", 1);
    const auto sinceSeconds = logNumber(pod, query, "sinceSeconds", 1);
    for (const auto *number : {&tailLines, &limitBytes, &sinceSeconds}) {
        if (!*number)
            return fail(number->error());
    }
    if (query.value("stream").value(0, "All") != u"All")
        return invalidLogOption(pod, "stream", "Forbidden: may not be specified");
    api::PodStream &target = request.target;
    target.follow = isSet(query, "follow");
    target.previous = isSet(query, "previous");
    target.timestamps = isSet(query, "timestamps");
    target.tailLines = *tailLines;
    request.limitBytes = *limitBytes;
    if (const std::optional<qint64> seconds = *sinceSeconds)
        target.sinceMs = nowMs - std::min(*seconds, nowMs / 1000) * 1000;
    const QString sinceTime = query.value("sinceTime").value(0);
    if (sinceTime.isEmpty())
        return {};
    if (target.sinceMs)
        return invalidLogOption(
            pod, "sinceTime",
            "Forbidden: at most one of `sinceTime` or `sinceSeconds` may be specified");
    target.sinceMs = parseTime(sinceTime);
    if (!target.sinceMs)
        return badRequest(
            QStringLiteral("invalid sinceTime \"%1\": expected RFC 3339").arg(sinceTime));
    return {};
}

Result<void> readExecOptions(const Query &query, StreamRequest &request)
{
    api::PodStream &target = request.target;
    target.input = isSet(query, "stdin");
    target.terminal = isSet(query, "tty");
    request.standardOutput = isSet(query, "stdout");
    request.standardError = isSet(query, "stderr") && !target.terminal;
    if (!target.input && !request.standardOutput && !request.standardError)
        return badRequest("you must specify at least 1 of stdin, stdout, stderr");
    if (target.kind == u"attach")
        return {};
    target.command = query.value("command");
    if (target.command.value(0).isEmpty())
        return badRequest("you must specify at least one command for the container");
    return {};
}

Result<void> readPorts(const Query &query, StreamRequest &request)
{
    const QStringList ports = query.value("ports").join(u',').split(u',', Qt::SkipEmptyParts);
    if (ports.size() > kMaxForwardedPorts)
        return badRequest(
            QStringLiteral("at most %1 ports may be specified").arg(kMaxForwardedPorts));
    for (const QString &text : ports) {
        const auto port = parsePort(text.toUtf8());
        if (!port)
            return badRequest(QStringLiteral("invalid port \"%1\": expected 1 to 65535").arg(text));
        request.ports.append(*port);
    }
    return {};
}

/// The first protocol in the client's fields of that name that is also in `supported`.
Result<QByteArray>
selectProtocol(const http::Request &headers, QByteArrayView name, const QByteArrayList &supported)
{
    for (const http::Field &field : headers.fields) {
        if (field.name.compare(name, Qt::CaseInsensitive) != 0)
            continue;
        for (const QByteArray &offered : field.value.toByteArray().split(',')) {
            if (supported.contains(offered.trimmed()))
                return offered.trimmed();
        }
    }
    return badRequest(
        QStringLiteral("unable to upgrade: unable to negotiate protocol: server accepts [%1]")
            .arg(QString::fromLatin1(supported.join(' '))));
}

QList<ChannelServer::Channel> channelsFor(const StreamRequest &request)
{
    QList<ChannelServer::Channel> channels;
    if (request.target.kind != u"portforward") {
        for (const char *type : {"stdin", "stdout", "stderr", "error", "resize"})
            channels.append({Headers{{"streamtype", type}}});
        // Clients wait for an empty message on the first channel that they read.
        channels[request.standardOutput ? 1 : request.standardError ? 2 : 3].greeting = "";
        return channels;
    }
    for (const quint16 port : request.ports) {
        Headers headers{
            {"port", QByteArray::number(port)}, {"requestid", QByteArray::number(channels.size())}};
        const QByteArray littleEndian = QByteArray(1, char(port & 0xff)) + char(port >> 8);
        for (const char *type : {"data", "error"}) {
            headers.insert("streamtype", type);
            channels.append({headers, littleEndian});
        }
    }
    return channels;
}

Result<Upgrade> negotiateWebSocket(const http::Request &headers, const StreamRequest &request)
{
    const bool isForward = request.target.kind == u"portforward";
    QByteArrayList supported{kChannelsV5, kChannelsV4};
    if (request.ports.size() <= kMaxBase64Ports)
        supported.append("v4.base64.channel.k8s.io");
    if (isForward)
        supported.append(kTunnelledPortForward);
    else
        supported << "channel.k8s.io"
                  << "base64.channel.k8s.io";
    Result<QByteArray> protocol; // without an offer: version 1
    if (!headers.field("Sec-WebSocket-Protocol").isEmpty())
        protocol = selectProtocol(headers, "Sec-WebSocket-Protocol", supported);
    QD_TRY(protocol);
    const auto fields = websocket::responseFields(
        headers.field("Sec-WebSocket-Key"), headers.field("Sec-WebSocket-Version"), *protocol);
    if (!fields)
        return badRequest(fields.error().text());
    if (*protocol == kTunnelledPortForward)
        return Upgrade{*fields, std::make_unique<SpdyTunnel>()};
    if (isForward && request.ports.isEmpty())
        return badRequest("query parameter \"ports\" is required");
    return Upgrade{
        *fields,
        std::make_unique<ChannelServer>(
            channelsFor(request), *protocol == kChannelsV5, protocol->contains("base64")),
        protocol->startsWith('v')};
}

} // namespace

std::optional<quint16> parsePort(const QByteArray &text)
{
    const quint16 port = text.toUShort();
    return port == 0 ? std::nullopt : std::optional(port);
}

Result<StreamRequest>
parseRequest(const QJsonObject &pod, const QString &kind, QByteArrayView query, qint64 nowMs)
{
    QD_TRY_ASSIGN(parameters, parseQuery(query));
    StreamRequest request;
    request.target.uid = stringAt(pod, "metadata.uid");
    request.target.kind = kind;
    const auto parsed = [&request] { return request; };
    if (kind == u"portforward")
        return readPorts(*parameters, request).map(parsed);
    QD_TRY_ASSIGN(container, selectContainer(pod, parameters->value("container").value(0)));
    request.target.container = *container;
    if (kind == u"log")
        return readLogOptions(pod, *parameters, nowMs, request).map(parsed);
    return readExecOptions(*parameters, request).map(parsed);
}

Result<Upgrade> negotiate(const http::Request &headers, const StreamRequest &request)
{
    // Browsers open WebSockets to any site, with the user's client certificate.
    if (http::isCrossSite(headers))
        return fail(statusError(403, "Forbidden", "cross-origin requests are not allowed"));
    const QByteArray transport = headers.field("Upgrade").toByteArray().toLower();
    if (transport == "websocket")
        return negotiateWebSocket(headers, request);
    if (transport != "spdy/3.1")
        return badRequest("Upgrade request required");
    const auto protocol = selectProtocol(
        headers, "X-Stream-Protocol-Version",
        request.target.kind == u"portforward" ? QByteArrayList{kPortForward}
                                              : QByteArrayList{kChannelsV4});
    QD_TRY(protocol);
    return Upgrade{
        "Upgrade: SPDY/3.1\r\nX-Stream-Protocol-Version: " + *protocol + "\r\n",
        std::make_unique<SpdyServer>()};
}

QJsonObject exitStatus(const Result<std::optional<int>> &exitCode, bool isAttach)
{
    if (!exitCode)
        return toStatus(exitCode.error());
    // As in Kubernetes, attach does not report the container's exit code.
    if (isAttach || *exitCode == 0)
        return {{"metadata", QJsonObject()}, {"status", "Success"}};
    const std::optional<int> known = *exitCode;
    if (!known)
        return toStatus(statusError(500, "InternalError", "the command's exit code is unknown"));
    const QString number = QString::number(*known);
    const QJsonObject cause{{"reason", "ExitCode"}, {"message", number}};
    return {
        {"metadata", QJsonObject()},
        {"status", "Failure"},
        {"message", "command terminated with non-zero exit code: exit status " + number},
        {"reason", "NonZeroExitCode"},
        {"details", QJsonObject{{"causes", QJsonArray{cause}}}}};
}

} // namespace qd::kube::streams
