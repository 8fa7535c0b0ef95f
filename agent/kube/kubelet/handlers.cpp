// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/handlers.h"

#include "agent/containers/native/probe_runners.h"
#include "agent/kube/kubelet/engine/pod_inputs.h"
#include "agent/kube/kubelet/engine/wire_fields.h"
#include "shared/base/hidden_words.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/formats/tree/tool.h"
#include "shared/net/grpc/channel.h"
#include "shared/net/http/exchange.h"
#include "shared/net/http/fetch.h"

#include <QNetworkProxy>
#include <QUrl>

namespace qd::kube::kubelet {
namespace {

std::chrono::milliseconds timerDuration(qint64 seconds)
{
    constexpr qint64 kMaxTimerSeconds = 2'000'000;
    return std::chrono::seconds(std::clamp<qint64>(seconds, 0, kMaxTimerSeconds));
}

/// The first result of an operation. The waiting task resumes from the event loop, so it may
/// destroy the operation.
template <class T>
class FirstResult {
public:
    void set(const Result<T> &result)
    {
        if (m_result)
            return;
        m_result = result;
        m_timer.start(0);
    }

    Task<T> wait(qint64 timeoutSeconds)
    {
        if (!m_result && timeoutSeconds > 0)
            m_timer.start(timerDuration(timeoutSeconds));
        auto woken = fromCallback<void>(
            [this](const auto &done) { m_timer.callOnTimeout([done] { done(Result<void>()); }); });
        ignore(co_await woken);
        if (m_result)
            co_return *m_result;
        co_return fail(code::deadline, QStringLiteral("timed out after %1s").arg(timeoutSeconds));
    }

private:
    QTimer m_timer;
    std::optional<Result<T>> m_result;
};

Result<http::Exchange::Place>
handlerAddress(const QJsonObject &handler, const QJsonObject &container, const QString &podIp)
{
    const QJsonValue port = handler.value(u"port");
    qint64 number = port.isString() ? port.toString().toInt() : port.toInteger();
    for (const QJsonObject &named : objectsAt(container, "ports")) {
        if (named.value(u"name") == port)
            number = integerAt(named, "containerPort");
    }
    if (number < 1 || number > std::numeric_limits<quint16>::max())
        return invalid(QStringLiteral("port \"%1\" not found").arg(port.toVariant().toString()));
    const QString host = stringAt(handler, "host");
    if (host.isEmpty() && podIp.isEmpty())
        return fail(code::unknownOutcome, "the pod has no address");
    return http::Exchange::Place{host.isEmpty() ? podIp : host, quint16(number)};
}

QByteArray probeRequest(const QJsonObject &get, const QString &authority, const QByteArray &target)
{
    QMap<QByteArray, QByteArray> defaults{
        {"host", "Host: " + authority.toUtf8().simplified() + "\r\n"},
        {"user-agent", "User-Agent: kube-probe/1.34\r\n"},
        {"accept", "Accept: */*\r\n"},
        {"connection", "Connection: close\r\n"}};
    QByteArray fields;
    for (const QJsonObject &header : objectsAt(get, "httpHeaders")) {
        const QByteArray name = stringAt(header, "name").toUtf8().simplified();
        defaults.remove(name.toLower());
        fields += name + ": " +
                  stringAt(header, "value").toUtf8().replace('\r', ' ').replace('\n', ' ') + "\r\n";
    }
    return http::formatRequest("GET", target, {}, defaults.values().join() + fields);
}

using ResponseHead = http::AnswerReader::Head;

/// `origin` has only a scheme, a host and perhaps a port.
Task<ResponseHead> sendGet(QJsonObject get, QUrl origin, QByteArray target)
{
    const bool isHttps = origin.scheme() == u"https";
    if (!isHttps && origin.scheme() != u"http")
        co_return invalid("unsupported protocol scheme \"" + origin.scheme() + u'"');
    http::Exchange::Place place{origin.host(), quint16(origin.port(isHttps ? 443 : 80))};
    if (isHttps) {
        place.tls = QSslConfiguration::defaultConfiguration();
        place.tls->setPeerVerifyMode(QSslSocket::VerifyNone); // as in Kubernetes
    }
    FirstResult<ResponseHead> response;
    http::Exchange::Ears callbacks;
    callbacks.head = [&response](const ResponseHead &head) { response.set(head); };
    callbacks.part = [](const QByteArray &) {};
    callbacks.end = [&response](const Result<void> &end) {
        response.set(end.map([] { return ResponseHead(); }));
    };
    const http::Exchange exchange(
        place, probeRequest(get, origin.authority(), target), {0, 0, 0}, callbacks);
    co_return co_await response.wait(0);
}

/// Empty unless the response is a redirect.
QUrl redirectOf(const ResponseHead &head)
{
    const QByteArray prefix = "location:";
    if (!QList{301, 302, 303, 307, 308}.contains(head.status))
        return {};
    for (const QByteArray &line : head.fields.split('\n')) {
        if (line.toLower().startsWith(prefix))
            return QUrl::fromEncoded(line.mid(prefix.size()).trimmed());
    }
    return {};
}

void removeHostHeader(QJsonObject &get)
{
    QJsonArray headers;
    for (const QJsonObject &header : objectsAt(get, "httpHeaders")) {
        if (stringAt(header, "name").toLower() != u"host")
            headers.append(header);
    }
    get.insert(u"httpHeaders", headers);
}

/// The last status. As in Kubernetes, a redirect to another host is not followed.
Task<int> followRedirects(QJsonObject get, QUrl origin, QByteArray target, HandlerSetup setup)
{
    constexpr int kMaxRequests = 10;
    for (int i = 0; i < kMaxRequests; ++i) {
        QD_CO_TRY_ASSIGN(head, co_await sendGet(get, origin, target));
        const QUrl location = redirectOf(*head);
        if (location.isEmpty() || !setup.hasFullProbes)
            co_return head->status;
        const QUrl next = QUrl::fromEncoded(origin.toEncoded() + target).resolved(location);
        if (next.host() != origin.host()) {
            setup.warn("Probe terminated redirects, the next one leads to " + next.host());
            co_return head->status;
        }
        if (!location.isRelative())
            removeHostHeader(get);
        origin.setScheme(next.scheme());
        origin.setPort(next.port());
        target = next.toEncoded(QUrl::RemoveScheme | QUrl::RemoveAuthority | QUrl::RemoveFragment);
        if (!target.startsWith('/'))
            target.prepend('/');
    }
    co_return fail(code::limit, QStringLiteral("stopped after %1 redirects").arg(kMaxRequests));
}

Task<> requestHttp(QJsonObject get, http::Exchange::Place place, qint64 seconds, HandlerSetup setup)
{
    QUrl origin;
    origin.setScheme(stringAt(get, "scheme") == u"HTTPS" ? "https" : "http");
    origin.setHost(place.host);
    origin.setPort(place.port);
    QByteArray target = QUrl::toPercentEncoding(stringAt(get, "path"), "!$%&'()*+,/:;=?@");
    if (!target.startsWith('/'))
        target.prepend('/');
    FirstResult<int> status;
    QObject owner; // cancels the requests after the timeout
    followRedirects(get, origin, target, setup).spawn(&owner, [&status](const Result<int> &last) {
        status.set(last);
    });
    const auto number = co_await status.wait(seconds);
    if (!number)
        co_return fail(number.error()
                           .during("Get \"" + origin.toString() + QLatin1String(target) + u'"')
                           .as(code::unreachable));
    if (*number < 200 || *number >= 400)
        co_return fail(
            code::io, QStringLiteral("HTTP probe failed with statuscode: %1").arg(*number));
    co_return {};
}

Task<> checkGrpcHealth(QString service, http::Exchange::Place place, qint64 seconds)
{
    const int timeoutMs = int(timerDuration(seconds).count());
    FirstResult<QByteArray> response;
    grpc::Channel channel(
        Endpoint{"http", place.host, place.port},
        grpc::Channel::Options{{}, timeoutMs, timeoutMs, kMaxProbeOutputBytes});
    channel.call(
        "/grpc.health.v1.Health/Check", WireFields::encode(1, service.toUtf8()),
        {{{"user-agent", "kube-probe/1.34"}}},
        [&response](const Result<QByteArray> &bytes) { response.set(bytes); });
    const auto bytes = co_await response.wait(seconds);
    const auto fields = bytes.and_then(WireFields::parse);
    if (!fields && grpc::statusOf(fields.error()) == grpc::Code::Unimplemented)
        co_return fail(
            code::io,
            "this server does not implement the grpc health protocol (grpc.health.v1.Health)");
    if (!fields)
        co_return fail(
            code::io,
            "health rpc probe failed: " + fields.error().text().left(kMaxProbeOutputBytes));
    const QStringList names{"UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"};
    const QString status = names.value(qsizetype(fields->integer(1)), names.first());
    if (status != u"SERVING")
        co_return fail(code::io, "service unhealthy (responded with \"" + status + "\")");
    co_return {};
}

Task<> connectTcp(http::Exchange::Place place, qint64 seconds)
{
    FirstResult<void> connected;
    QTcpSocket socket;
    socket.setProxy(QNetworkProxy::NoProxy);
    QObject::connect(&socket, &QTcpSocket::connected, [&connected] { connected.set({}); });
    QObject::connect(&socket, &QTcpSocket::errorOccurred, [&connected, &socket] {
        connected.set(fail(code::unreachable, socket.errorString().toLower()));
    });
    socket.connectToHost(place.host, place.port);
    const auto outcome = co_await connected.wait(seconds);
    if (!outcome)
        co_return fail(outcome.error().during(
            QStringLiteral("dial tcp %1:%2").arg(place.host, QString::number(place.port))));
    co_return {};
}

Result<void> commandOutcome(int exitCode, const QByteArray &output)
{
    return exitCode == 0 ? Result<void>() : fail(code::io, QString::fromUtf8(output));
}

Task<> runCommand(nativeruntime::NativeRuntime *runtime, Action action, QStringList environment)
{
    api::ContainerExec request;
    request.command = stringsAt(action.handler, "exec.command");
    if (action.seconds > 0) { // in a probe, literal variables and hidden words are expanded
        Variables variables;
        for (const QJsonObject &variable : objectsAt(action.container, "env"))
            variables.insert(stringAt(variable, "name"), stringAt(variable, "value"));
        for (const QString &entry : std::as_const(environment)) {
            if (entry.startsWith(kHiddenWordPrefix))
                variables.insert(entry.section(u'=', 0, 0), entry.section(u'=', 1));
        }
        for (QString &word : request.command)
            word = expandVariables(word, variables);
    }
    if (const auto runners = action.seconds > 0 ? runtime->probeRunners(action.runId) : nullptr) {
        const auto ran = co_await runners->run(request.command, timerDuration(action.seconds));
        if (!ran)
            co_return fail(ran.error().during("command"));
        if (const auto &output = *ran)
            co_return commandOutcome(output->exitCode, output->tail);
    }
    auto attachment = co_await runtime->exec(action.runId, request);
    if (!attachment)
        co_return fail(
            attachment.error().code == code::badInput ? code::io : code::unknownOutcome,
            attachment.error().text());
    const auto output =
        co_await collectOutput(std::move(*attachment), kMaxProbeOutputBytes, action.seconds);
    if (!output)
        co_return fail(output.error().during("command"));
    co_return commandOutcome(output->exitCode, output->tail);
}

/// Runs the hooks of a Compose service in order, until one fails.
Task<> runComposeHooks(nativeruntime::NativeRuntime *runtime, Action action, HandlerSetup setup)
{
    QD_CO_TRY_ASSIGN(all, parseJsonObject(setup.hooks.toUtf8()));
    const QList<QJsonObject> hooks =
        objectsAt(*all, action.type == Action::Type::PostStart ? "postStart" : "preStop");
    for (const QJsonObject &hook : hooks) {
        api::ContainerExec request;
        request.user = stringAt(hook, "user");
        if (setup.requiresNonRoot && !request.user.isEmpty())
            co_return fail(code::denied, "a hook cannot change its user with runAsNonRoot");
        const QString directory = stringAt(hook, "directory");
        request.command << tree::kExecCommand << "-" << (directory.isEmpty() ? "-" : directory)
                        << "--" << stringsAt(hook, "command");
        // The last keeps its arguments out of process lists.
        request.environment << stringsAt(hook, "environment")
                            << kHiddenWordPrefix + QStringLiteral("HOOK=");

        auto attachment = co_await runtime->exec(action.runId, request);
        QD_CO_TRY(attachment);
        const auto output = co_await collectOutput(std::move(*attachment), kMaxProbeOutputBytes, 0);
        QD_CO_TRY(output);
        QD_CO_TRY(commandOutcome(output->exitCode, output->tail));
    }
    co_return {};
}

} // namespace

Task<> runHandler(nativeruntime::NativeRuntime *runtime, Action action, HandlerSetup setup)
{
    const QJsonObject &handler = action.handler;
    if (action.seconds == 0 &&
        stringsAt(handler, "exec.command").value(0) == QLatin1String(composepod::kHooksCommand))
        co_return co_await runComposeHooks(runtime, action, setup);
    if (handler.contains(u"exec"))
        co_return co_await runCommand(runtime, action, setup.environment);
    if (handler.contains(u"sleep")) {
        co_await sleepFor(timerDuration(integerAt(handler, "sleep.seconds")));
        co_return {};
    }
    const bool isHttp = handler.contains(u"httpGet");
    const QJsonObject details = objectAt(
        handler, isHttp                      ? "httpGet"
                 : handler.contains(u"grpc") ? "grpc"
                                             : "tcpSocket");
    QD_CO_TRY_ASSIGN(place, handlerAddress(details, action.container, setup.podIp));
    if (isHttp)
        co_return co_await requestHttp(details, *place, action.seconds, setup);
    if (handler.contains(u"grpc") && setup.hasFullProbes)
        co_return co_await checkGrpcHealth(stringAt(details, "service"), *place, action.seconds);
    co_return co_await connectTcp(*place, action.seconds);
}

Task<CollectedOutput> collectOutput(
    std::unique_ptr<containers::Attachment> attachment, qsizetype maxBytes, qint64 seconds)
{
    QByteArray tail;
    FirstResult<std::optional<int>> end;
    const QObject receiver;
    QObject::connect(
        attachment.get(), &containers::Attachment::output, &receiver,
        [&tail, maxBytes](const QByteArray &bytes) { tail = (tail + bytes).right(maxBytes); });
    QObject::connect(
        attachment.get(), &containers::Attachment::finished, &receiver,
        [&end](const Result<std::optional<int>> &exitCode) { end.set(exitCode); });
    QD_CO_TRY_ASSIGN(exitCode, co_await end.wait(seconds));
    co_return CollectedOutput{tail, exitCode->value_or(0)};
}

} // namespace qd::kube::kubelet
