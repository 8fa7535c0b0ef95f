// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/external_etcd/etcd_client.h"

#include "shared/net/http/client_tls.h"
#include "shared/os/text_file.h"

#include <QRandomGenerator>

namespace qd::externalstore {
namespace {

/// etcd does not answer a request that was forwarded to a dead leader, so the first deadline is
/// about one election.
constexpr int kFirstDeadlineMs = 1'500;
constexpr int kMaxDeadlineSteps = 6;
constexpr qsizetype kMinTimedOutAttempts = 3;
/// etcd hashes the password, which is slow by design.
constexpr int kLoginDeadlineMs = 5'000;

bool needsLogin(const Error &error)
{
    return grpc::statusOf(error) == grpc::Code::Unauthenticated ||
           error.message.contains(u"invalid auth token") ||
           error.message.contains(u"user name is empty") ||
           error.message.contains(u"revision in header is old") ||
           error.message.contains(u"revision of auth store is old");
}

QString errorCodeOf(const Error &error)
{
    using grpc::Code;
    const Code status = grpc::statusOf(error);
    const QString &text = error.message;
    if (error.code == code::unreachable || text.endsWith(u"no leader") ||
        text.endsWith(u"too many requests") || text.endsWith(u"not supported for learner"))
        return code::noLeader;
    if (text.endsWith(u"database space exceeded"))
        return code::noSpace;
    if (status == Code::ResourceExhausted || text.endsWith(u"request is too large"))
        return code::limit;
    if (status == Code::OutOfRange)
        return code::notFound;
    if (error.code == code::denied || status == Code::PermissionDenied ||
        status == Code::InvalidArgument || needsLogin(error))
        return code::denied;
    return code::unknownOutcome;
}

QString describe(const Endpoint &endpoint, const Error &error)
{
    const QString place = endpoint.url() + QStringLiteral(": ");
    return QStringLiteral("etcd at ") + place + error.text().remove(place);
}

Result<void> checkOptions(const node::ExternalEtcdOptions &options, const QList<Endpoint> &all)
{
    const auto invalid = [](const char *text) { return fail(code::badInput, QLatin1String(text)); };
    if (all.size() > kMaxEndpoints)
        return invalid("--etcd-endpoints lists more than 16 URLs");
    if (options.value("prefix").toUtf8().size() > kMaxPrefixBytes)
        return invalid("--etcd-prefix is longer than 256 bytes");
    if (options.contains("certfile") != options.contains("keyfile"))
        return invalid("--etcd-certfile and --etcd-keyfile must be given together");
    const bool hasPassword = options.contains("password") || options.contains("password-file");
    if (options.contains("username") != hasPassword)
        return invalid("--etcd-username must be given together with --etcd-password-file or "
                       "--etcd-password");
    const bool hasTlsFiles = options.contains("cafile") || options.contains("certfile");
    if (hasTlsFiles && !std::ranges::all_of(all, &Endpoint::isHttps))
        return invalid("--etcd-cafile and --etcd-certfile need https:// URLs in --etcd-endpoints");
    return {};
}

} // namespace

Result<std::unique_ptr<EtcdClient>> EtcdClient::create(const node::ExternalEtcdOptions &options)
{
    if (!options.contains("endpoints"))
        return fail(code::badInput, QStringLiteral("an external etcd needs --etcd-endpoints"));
    const auto endpoints = endpointsFromUrls(options["endpoints"].split(u','));
    if (!endpoints)
        return fail(endpoints.error().during(QStringLiteral("--etcd-endpoints")));
    QD_TRY(checkOptions(options, *endpoints));
    const auto tls = http::clientTls({options["certfile"], options["keyfile"], options["cafile"]});
    QD_TRY(tls);
    auto client = std::make_unique<EtcdClient>();
    client->m_options = options;
    QD_TRY(client->password());
    client->m_endpoints = *endpoints;
    client->m_prefix = options.value("prefix", QStringLiteral("/quarterdeck")).toUtf8();
    if (!client->m_prefix.endsWith('/'))
        client->m_prefix += '/';
    grpc::Channel::Options channel;
    channel.tls = *tls;
    for (const Endpoint &endpoint : *endpoints)
        client->m_channels.push_back(std::make_unique<grpc::Channel>(endpoint, channel));
    client->m_current = QRandomGenerator::global()->bounded(int(endpoints->size()));
    return client;
}

/// Read for each login, so that the password can change without a restart.
Result<QByteArray> EtcdClient::password() const
{
    if (!m_options.contains("password-file"))
        return m_options["password"].toUtf8();
    auto text = readTextFile(m_options["password-file"], kMaxPasswordFileBytes);
    if (!text)
        return fail(uncapitalized(text.error()).as(code::denied));
    while (text->endsWith('\n'))
        text->chop(1);
    return text;
}

grpc::CallOptions EtcdClient::callOptions(bool needsLeader) const
{
    grpc::CallOptions options;
    if (needsLeader)
        options.metadata.emplace_back("hasleader", "true");
    if (m_token && !m_token->isEmpty())
        options.metadata.emplace_back("token", *m_token);
    return options;
}

void EtcdClient::failOver()
{
    m_current = (m_current + 1) % m_endpoints.size();
    Q_EMIT failedOver();
}

Task<QByteArray> EtcdClient::send(
    qsizetype endpoint, const char *path, const QByteArray &request, grpc::CallOptions options)
{
    return fromCallback<QByteArray>([=, this, options = std::move(options)](const auto &done) {
        m_channels[size_t(endpoint)]->call(path, request, options, done);
    });
}

Task<> EtcdClient::logIn(qsizetype endpoint)
{
    QD_CO_TRY_ASSIGN(secret, password());
    const kv::AuthenticateRequest request{m_options["username"].toUtf8(), *secret};
    grpc::CallOptions options;
    options.timeoutMs = kLoginDeadlineMs;
    auto call = decoded<kv::AuthenticateResponse>(
        send(endpoint, kv::path::kAuthenticate, kv::encode(request), options));
    const auto response = co_await call;
    if (!response && !response.error().message.endsWith(u"authentication is not enabled")) {
        // The caller's own request has not been sent.
        const bool isDenied = errorCodeOf(response.error()) == code::denied;
        co_return fail(Error(response.error()).as(isDenied ? code::denied : code::unreachable));
    }
    m_token = response ? response->token : QByteArray();
    co_return {};
}

Task<QByteArray>
EtcdClient::authorized(qsizetype endpoint, const char *path, QByteArray request, bool needsLeader)
{
    const bool hasUser = m_options.contains("username");
    for (bool isRetry = false;; isRetry = true) {
        if (hasUser && !m_token) {
            QD_CO_TRY(co_await logIn(endpoint));
        }
        grpc::CallOptions options = callOptions(needsLeader);
        options.timeoutMs = kFirstDeadlineMs * (1 + m_timeouts) + int(request.size() / 256);
        auto call = send(endpoint, path, request, options);
        auto response = co_await call;
        if (response || isRetry || !hasUser || !needsLogin(response.error()))
            co_return response;
        m_token.reset();
    }
}

Task<QByteArray> EtcdClient::invoke(const char *path, QByteArray request)
{
    bool mayHaveApplied = false;
    for (qsizetype attempt = 1;; ++attempt) {
        const qsizetype endpoint = m_current;
        auto call = authorized(endpoint, path, request, true);
        auto response = co_await call;
        if (response) {
            m_timeouts = 0;
            co_return response;
        }
        const bool timedOut = response.error().code == code::deadline;
        if (timedOut)
            m_timeouts = std::min(m_timeouts + 1, kMaxDeadlineSteps);
        const QString errorCode = errorCodeOf(response.error());
        mayHaveApplied = mayHaveApplied || errorCode == code::unknownOutcome;
        const bool isTransient = errorCode == code::unknownOutcome || errorCode == code::noLeader;
        if (isTransient && endpoint == m_current)
            failOver();
        if (!isTransient ||
            attempt >= std::max(m_endpoints.size(), timedOut ? kMinTimedOutAttempts : 1))
            co_return fail(
                mayHaveApplied ? code::unknownOutcome : errorCode,
                describe(m_endpoints[endpoint], response.error()));
    }
}

std::unique_ptr<grpc::ClientStream> EtcdClient::openWatch(
    std::function<void(const QByteArray &)> received,
    std::function<void(const Result<void> &)> ended)
{
    return m_channels[size_t(m_current)]->open(
        kv::path::kWatch, callOptions(true), std::move(received), std::move(ended));
}

} // namespace qd::externalstore
