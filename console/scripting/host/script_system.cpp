// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/host/script_system.h"

#include "console/scripting/host/script_engine.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"
#include "shared/base/json_text.h"
#include "shared/net/http/network_reply.h"
#include "shared/os/confined_files.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QNetworkAccessManager>
#include <QRegularExpression>
#include <QTimer>

namespace qd::scripting {
namespace {

QString authorityOf(const QUrl &url)
{
    const int port = url.port(url.scheme() == u"https" ? 443 : 80);
    return formatHostPort(url.host(QUrl::FullyEncoded), quint16(port));
}

Result<QNetworkRequest>
makeRequest(const QString &method, const QUrl &url, const QStringList &headers, qsizetype bodyBytes)
{
    static const QRegularExpression token(R"(\A[!#$%&'*+.^_`|~\w-]+\z)");
    static const QRegularExpression fieldValue(R"(\A[\t\x20-\x7e\x80-\xff]*\z)");
    static const QStringList managed{"connection", "content-length",    "host",
                                     "upgrade",    "transfer-encoding", "accept-encoding"};
    QD_TRY(require(
        method.contains(token) && method.toUpper() != u"CONNECT",
        QStringLiteral("Invalid method \"%1\"").arg(method)));
    if (bodyBytes > ScriptSystem::kMaxBodyBytes)
        return fail(sizeLimitError(ScriptSystem::kMaxBodyBytes).during("Cannot send the body"));
    QNetworkRequest request(url);
    request.setAttribute(
        QNetworkRequest::RedirectPolicyAttribute, QNetworkRequest::ManualRedirectPolicy);
    request.setAttribute(QNetworkRequest::CookieLoadControlAttribute, QNetworkRequest::Manual);
    request.setAttribute(QNetworkRequest::CookieSaveControlAttribute, QNetworkRequest::Manual);
    request.setRawHeader("User-Agent", "Quarterdeck");
    if (bodyBytes > 0) // Qt would call it a form
        request.setRawHeader("Content-Type", "application/octet-stream");
    for (qsizetype i = 0; i + 1 < headers.size(); i += 2) {
        QD_TRY(require(
            headers[i].contains(token) && headers[i + 1].contains(fieldValue),
            QStringLiteral("Invalid header \"%1\"").arg(headers[i])));
        if (!managed.contains(headers[i], Qt::CaseInsensitive))
            request.setRawHeader(headers[i].toLatin1(), headers[i + 1].toLatin1());
    }
    return request;
}

/// The head of a response as JSON. Errors name only the host: a webhook's path is its secret.
Result<QString> headOf(const http::FinishedReply &reply, const QString &authority)
{
    const QString action = QStringLiteral("Cannot fetch from ") + authority;
    if (reply.isTooLarge)
        return fail(sizeLimitError(ScriptSystem::kMaxBodyBytes).during(action));
    const bool isStatusError =
        reply.status >= 400 && reply.error >= QNetworkReply::ContentAccessDenied;
    if (reply.status == 0 || (reply.error != QNetworkReply::NoError && !isStatusError))
        return fail(code::unreachable, action + QStringLiteral(": ") + reply.errorText);
    QJsonObject headers;
    for (auto header = reply.headers.cbegin(); header != reply.headers.cend(); ++header)
        headers.insert(QString::fromLatin1(header.key()), QString::fromLatin1(header.value()));
    return QString::fromUtf8(compactJson(QJsonObject{
        {"status", reply.status},
        {"statusText", reply.statusText.section(u' ', 2)},
        {"headers", headers}}));
}

} // namespace

ScriptSystem::ScriptSystem(ScriptEngine &engine, Permissions permissions)
    : m_engine(engine)
    , m_permissions(std::move(permissions))
{
    // A directory that cannot be resolved allows nothing.
    for (QStringList *paths : {&m_permissions.read, &m_permissions.write}) {
        for (QString &path : *paths)
            path = resolvePath(path).value_or(QString());
    }
}

Result<void>
ScriptSystem::permit(const PermissionKind &kind, const QString &subject, bool isAllowed)
{
    if (isAllowed)
        return {};
    const QString option = QStringLiteral("--allow-%1=%2").arg(QLatin1String(kind.name), subject);
    if (!m_engine.m_options.prompts)
        return fail(code::denied, QStringLiteral("Permission denied; the script needs ") + option);
    const std::optional<bool> answer =
        m_declined.contains(option) ? false : m_engine.askPermission(kind.name, subject);
    if (answer == true) {
        (m_permissions.*kind.list).append(subject);
        return {};
    }
    if (answer)
        m_declined.insert(option);
    return fail(code::denied, QStringLiteral("Access to %1 was declined").arg(subject));
}

Result<QString>
ScriptSystem::permitPath(const PermissionKind &kind, const Result<QString> &resolved)
{
    QD_TRY(resolved);
    QD_TRY(permit(kind, *resolved, allowsPath(m_permissions.*kind.list, *resolved)));
    return resolved;
}

Result<void> ScriptSystem::permitUrl(const QUrl &url)
{
    QD_TRY(require(
        url.isValid() && (url.scheme() == u"http" || url.scheme() == u"https") &&
            !url.host().isEmpty() && url.userInfo().isEmpty(),
        QStringLiteral("Invalid URL; expected http or https, without a user or password")));
    return permitHost(url, url.scheme() == u"https" ? 443 : 80);
}

Result<void> ScriptSystem::permitHost(const QUrl &url, int defaultPort)
{
    QD_TRY(require(url.isValid() && !url.host().isEmpty(), "Invalid host"));
    const auto port = quint16(url.port(defaultPort));
    return permit(
        kNet, formatHostPort(url.host(QUrl::FullyEncoded), port),
        allowsHost(m_permissions.net, url.host(), port));
}

QStringList ScriptSystem::variable(const QString &name)
{
    static const QRegularExpression valid(R"(\A[^=\0]+\z)");
    const auto permitted = require(name.contains(valid), "Invalid variable name").and_then([&] {
        return permit(kEnv, name, m_permissions.env.contains(name));
    });
    if (!permitted)
        m_engine.raise(permitted.error());
    const QByteArray key = name.toUtf8();
    return permitted && qEnvironmentVariableIsSet(key) ? QStringList{qEnvironmentVariable(key)}
                                                       : QStringList();
}

QByteArray ScriptSystem::readFile(const QString &path)
{
    const auto bytes = permitPath(kRead, resolvePath(path)).and_then(os::confined::read);
    if (!bytes)
        m_engine.raise(bytes.error());
    return bytes.value_or(QByteArray());
}

QString ScriptSystem::inspect(const QString &path, bool lists)
{
    const auto found = permitPath(kRead, resolvePath(path))
                           .and_then(lists ? os::confined::list : os::confined::describe);
    if (!found)
        m_engine.raise(found.error());
    return QString::fromUtf8(compactJson(found.value_or(QJsonValue())));
}

void ScriptSystem::changeFile(const QString &verb, const QString &path, const QByteArray &bytes)
{
    if (const auto changed = change(verb, path, bytes); !changed)
        m_engine.raise(changed.error());
}

Result<void> ScriptSystem::change(const QString &verb, const QString &path, const QByteArray &bytes)
{
    Result<QString> resolved = resolvePath(path);
    // A link is removed itself, not what it points to.
    const QString name = QDir::fromNativeSeparators(path).section(u'/', -1);
    if (verb == u"remove" && !QStringList{"", ".", ".."}.contains(name) && !name.contains(QChar(0)))
        resolved = resolvePath(path.chopped(name.size()) + u'.').map([&](const QString &parent) {
            return parent.endsWith(u'/') ? parent + name : parent + u'/' + name;
        });
    QD_TRY_ASSIGN(target, permitPath(kWrite, resolved));
    if (m_engine.m_options.dryRun) {
        m_engine.say(QStringLiteral("dry-run: files.%1 %2").arg(verb, *target), OutputKind::Print);
        return {};
    }
    if (verb == u"remove")
        return os::confined::remove(*target);
    if (verb == u"makeDirectory")
        return os::confined::makeDirectory(*target);
    return verb == u"append" ? os::confined::append(*target, bytes, m_writesPrivately)
                             : os::confined::write(*target, bytes, m_writesPrivately);
}

int ScriptSystem::request(
    const QString &method, const QString &url, const QStringList &headers, const QByteArray &body,
    const JsValue &done)
{
    const QUrl target(url);
    auto made = permitUrl(target).and_then(
        [&] { return makeRequest(method, target, headers, body.size()); });
    if (m_requests.size() >= kMaxRequests)
        made = fail(code::limit, QStringLiteral("More than 256 fetches are in flight"));
    if (!made) {
        m_engine.raise(made.error());
        return 0;
    }
    const int id = m_nextId++;
    if (m_engine.m_options.dryRun && method != u"GET" && method != u"HEAD") {
        m_engine.say(
            QStringLiteral("dry-run: fetch %1 %2").arg(method, authorityOf(target)),
            OutputKind::Print);
        m_requests.insert(id, nullptr);
        QTimer::singleShot(0, this, [this, id, done] {
            if (m_requests.remove(id))
                m_engine.callBack(done, {QVariant(), QStringLiteral(R"({"status":204})")});
        });
        return id;
    }
    if (m_network == nullptr)
        m_network = new QNetworkAccessManager(this);
    follow(
        id,
        method == u"HEAD"  ? m_network->head(*made)
        : method == u"GET" ? m_network->get(*made)
                           : m_network->sendCustomRequest(*made, method.toLatin1(), body),
        done);
    return id;
}

void ScriptSystem::follow(int id, QNetworkReply *reply, const JsValue &done)
{
    m_requests.insert(id, reply);
    const QString authority = authorityOf(reply->url());
    http::readReply(reply, kMaxBodyBytes, [=, this](const http::FinishedReply &finished) {
        if (!m_requests.remove(id))
            return;
        if (const auto head = headOf(finished, authority))
            m_engine.callBack(done, {QVariant(), *head, finished.body});
        else
            m_engine.callBack(done, {m_engine.errorObject(head.error())});
    });
}

void ScriptSystem::abort(int id)
{
    if (QNetworkReply *const reply = m_requests.take(id))
        reply->abort();
    m_engine.checkIdleLater();
}

void ScriptSystem::cancelAll()
{
    for (const int id : m_requests.keys())
        abort(id);
}

} // namespace qd::scripting
