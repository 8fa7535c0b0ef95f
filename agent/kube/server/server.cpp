// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/server.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/interfaces.h"
#include "agent/kube/core/dns_service.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/server/action_review.h"
#include "agent/kube/server/client_release.h"
#include "agent/kube/server/engine/forwarding.h"
#include "agent/kube/server/engine/impersonation.h"
#include "agent/kube/server/engine/options.h"
#include "agent/kube/server/handlers.h"
#include "agent/kube/server/token_issuer.h"
#include "agent/kube/stats/node_pages.h"
#include "shared/async/async.h"
#include "shared/async/timeout.h"
#include "shared/base/log.h"
#include "shared/formats/kube/confined_users.h"
#include "shared/formats/kube/status.h"
#include "shared/net/http/client.h"
#include "shared/net/http/site_guard.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/kube.h"

#include <QPointer>

namespace qd::kube::server {
namespace {

constexpr qsizetype kMaxRequestBytes = 3 << 20;
constexpr qsizetype kMaxConnections = 2'048;
/// How long the request that activates a cluster waits for the members' Node objects, and for the
/// CA's ConfigMap, without which pods get no token.
constexpr qint64 kAwaitNodesMs = 3'000;
constexpr std::chrono::milliseconds kAwaitNodesStep(10);
constexpr std::chrono::seconds kAwaitDnsService(3);
constexpr std::chrono::seconds kTokenRecheck(4);

http::Limits httpLimits()
{
    http::Limits limits;
    limits.bodyBytes = kMaxRequestBytes;
    limits.connections = kMaxConnections;
    return limits;
}

User localUserOf(const http::AccessPolicy &policy, const http::Request &request)
{
    const QString name = http::callerName(request);
    const bool isPrivileged = http::isPrivileged(policy, request);
    return {
        isPrivileged ? Privilege::Operator : Privilege::LocalUser,
        name,
        {"system:authenticated"},
        {},
        name};
}

/// Empty unless the value of an Authorization header has a bearer token.
QByteArray bearerTokenOf(const QByteArray &authorization)
{
    const qsizetype space = authorization.indexOf(' ');
    const bool isBearer = authorization.left(space).toLower() == "bearer";
    return isBearer ? authorization.mid(space + 1).trimmed() : QByteArray();
}

/// The same for a request of which only the beginning has arrived.
QByteArray bearerTokenIn(QByteArrayView request)
{
    const QByteArray head =
        request.first(std::max<qsizetype>(request.indexOf("\r\n\r\n"), 0)).toByteArray();
    for (const QByteArray &line : head.split('\n')) {
        if (constexpr QByteArrayView name = "authorization:"; line.toLower().startsWith(name))
            return bearerTokenOf(line.mid(name.size()).trimmed());
    }
    return {};
}

/// Likewise the path of a POST; empty for another method.
QByteArrayView postedPathIn(QByteArrayView request)
{
    constexpr QByteArrayView method = "POST ";
    const qsizetype end = request.startsWith(method) ? request.indexOf(' ', method.size()) : -1;
    return end < 0 ? QByteArrayView() : request.first(end).sliced(method.size());
}

/// Go's WebSocket library must send an origin, and Kubernetes' clients give it this one. A page
/// cannot change the User-Agent of a WebSocket, so it cannot pass for such a program.
bool hasPlaceholderOrigin(const http::Request &request)
{
    const QByteArrayView origin = request.field("Origin");
    return request.client->isEncrypted() &&
           (origin == "http://localhost" || origin == "http://localhost/") &&
           !request.field("Sec-WebSocket-Key").isEmpty() &&
           !request.field("User-Agent").startsWith("Mozilla/");
}

/// Ends the response once its token has expired or was revoked.
Task<> closeWithToken(Authenticator *authenticator, http::Answer answer, QByteArray token)
{
    co_await sleepFor(kTokenRecheck);
    while (answer.isOpen()) {
        if (const auto user = co_await authenticator->identifyToken(token); !user)
            answer.abort();
        co_await sleepFor(kTokenRecheck);
    }
    co_return {};
}

Error noPodAccessError()
{
    return statusError(503, "ServiceUnavailable", "this node cannot reach the pods' containers");
}

} // namespace

Server::Server(
    const Context &context, const control::FeatureContext &agent, Setup setup, PodAccess *pods)
    : m_context(context)
    , m_membership(agent.membership)
    , m_setup(std::move(setup))
    , m_pods(pods)
    , m_authenticator(
          m_context, m_setup.access,
          QStringList{m_setup.address, context.nodeIp, context.nodeName} + m_setup.outsideAddresses)
    , m_gateway({context.cache, agent.methods, m_membership, agent.machineId, m_setup.credentials})
    , m_http(std::bind_front(&Server::accept, this), httpLimits())
{
    m_http.setTrustCheck([this](const http::Client &client, QByteArrayView input) {
        if (!client.isEncrypted())
            return true; // loopback only
        if (client.certificate().isEmpty())
            return m_authenticator.isSignedHere(bearerTokenIn(input)) ||
                   isWebhook(postedPathIn(input));
        const auto peer =
            m_setup.access.gate.identify({QSslCertificate(client.certificate(), QSsl::Der)});
        return peer && peer->identity.kind != security::Identity::Kind::Worker &&
               m_authenticator.isStillAccepted(*peer);
    });
    listen(agent);
    rpc::serve(agent.methods, api::kKubeEndpoint, [this](const auto &call) {
        call.reply(m_listening.and_then([this] { return m_authenticator.authority(); })
                       .map([this](const security::Authority &authority) {
                           return api::KubeEndpoint{
                               m_setup.port, kServerName,
                               QString::fromLatin1(authority.certificatePem()),
                               m_context.cache.isActive()};
                       }));
    });
}

void Server::listen(const control::FeatureContext &agent)
{
    const auto report = [&agent](const Result<void> &listening) -> Result<void> {
        if (listening)
            return {};
        ClusterEvent event;
        event.severity = ClusterEvent::Severity::Warning;
        event.kind = "kube.unavailable";
        event.subject = agent.nodeName;
        event.message = "Cannot serve the Kubernetes API: " + listening.error().text();
        qCWarning(lcNode).noquote() << event.message;
        agent.events.record(event);
        return fail(code::notFound, event.message);
    };
    const QHostAddress address(m_setup.address);
    if (m_setup.insecurePort != 0) {
        const QHostAddress loopback = address.isLoopback() ? address : QHostAddress::LocalHost;
        std::ignore = report(m_http.listen(loopback, m_setup.insecurePort));
    }
    if (m_setup.port == 0) {
        m_listening =
            fail(code::notFound, "The Kubernetes API is off on this node (--kube-port 0).");
        return;
    }
    const auto tls = m_authenticator.serverTls();
    const auto listenOn = [&](const QHostAddress &each) {
        return report(tls.and_then([&](const http::TlsContext &context) {
            return m_http.listenTls(each, m_setup.port, context);
        }));
    };
    if (m_setup.listensOnAll) {
        m_listening = listenOn(QHostAddress::Any);
        m_floatingKey.emplace(
            agent.store, control::kApiAddressKey,
            store::KeyMirror::Handlers{
                [this](const store::Node &key) { m_authenticator.setFloatingAddress(key.value); },
                [this](const QString &) { m_authenticator.setFloatingAddress({}); }});
        return m_floatingKey->start();
    }
    m_listening = listenOn(address);
    // Pods reach the `kubernetes` Service at this address.
    if (const QHostAddress nodeIp(m_context.nodeIp); m_listening && nodeIp != address)
        std::ignore = listenOn(nodeIp);
    if (!tls)
        return;
    m_floating = std::make_unique<control::FloatingListener>(
        agent.store, m_setup.port, [this, tls = *tls](int socket, const QString &floating) {
            m_authenticator.setFloatingAddress(floating);
            m_http.adoptRelayed(socket, floating.toLatin1(), tls);
        });
}

void Server::recheck()
{
    std::erase_if(m_streams, [](const OpenStream &stream) { return !stream.answer.isOpen(); });
    const std::vector<OpenStream> streams = m_streams;
    for (const OpenStream &stream : streams) {
        if (!m_authenticator.isStillAccepted(stream.peer))
            stream.answer.abort();
    }
}

void Server::accept(const http::Request &request, const http::Answer &answer)
{
    if (isWebhook(request.path)) {
        serveWebhook(request).spawn(&m_calls, [answer](const Result<http::Response> &response) {
            answer.send(response ? *response : http::text(503, response.error().text().toUtf8()));
        });
        return;
    }
    if (hasPlaceholderOrigin(request)) {
        http::Request plain = request;
        std::erase_if(plain.fields, [](const http::Field &field) {
            return field.name.compare("Origin", Qt::CaseInsensitive) == 0;
        });
        return accept(plain, answer);
    }
    if (!http::SiteGuard({}, {}).admits(request, answer))
        return;
    Credentials credentials{request.client->certificate(), std::nullopt};
    if (!request.client->isEncrypted())
        credentials.localUser = localUserOf(m_setup.localAccess, request);
    const auto call = std::make_shared<Call>(request, answer);
    serve(call, std::move(credentials)).spawn(&m_calls, [call](const Result<void> &served) {
        if (!served)
            call->answer.send(jsonResponse(httpCodeOf(served.error()), toStatus(served.error())));
    });
}

Task<> Server::serve(CallPtr call, Credentials credentials)
{
    QD_CO_TRY_ASSIGN(peer, co_await authenticate(call, credentials));
    QD_CO_TRY_ASSIGN(path, splitPath(call->path));
    if (const rbac::Action get{.verb = "get", .path = u'/' + path->join(u'/')};
        !isAllowedPath(call->user.privilege, get.path) &&
        !isAllowed(m_context.state(), call->user, get))
        co_return fail(unauthorizedError());
    QD_CO_TRY(co_await impersonate(call));
    if (const auto parsed = call->query.add(call->rawQuery); !parsed)
        co_return fail(badRequestError(parsed.error().text()));
    QD_CO_TRY(co_await checkClientRelease(m_context.cache, call, *path));
    if (const ObjectPtr apiService = apiServiceFor(m_context.state(), *path)) {
        QD_CO_TRY(trackStream(*call, *peer));
        co_return co_await forward(call, *path, apiService);
    }
    if (path->size() == 3 && path->at(0) == u"quarterdeck" && path->at(1) == u"v1") {
        QD_CO_TRY(trackStream(*call, *peer));
        co_return co_await m_gateway.serve(call, path->last());
    }
    if (deployments && path->value(0) == u"quarterdeck-deployments")
        co_return co_await serveDeployments(call, *path, credentials.certificate);
    const auto send = [&call](const http::Response &response) { call->answer.send(response); };
    if (!isResourcePath(*path)) {
        const auto response = co_await serveNonResource(call, *path);
        co_return response.map(send);
    }
    const bool watches = queryFlag(call->query, "watch").value_or(false);
    auto route = parseRoute(call->method, *path, watches, &m_context.state());
    // Another node may just have stored the definition. An outdated one would prune new fields.
    if (route ? route->resource->custom && route->isChange() : path->value(1).contains(u'.')) {
        QD_CO_TRY(co_await syncCache(m_context.cache));
        route = parseRoute(call->method, *path, watches, &m_context.state());
    }
    QD_CO_TRY(route);
    call->route = *route;
    countResponse(*call);
    const rbac::Action action = actionOf(*route, queryText(call->query, "fieldSelector"));
    if (route->isChange())
        auditResponse(call, action);
    QD_CO_TRY(co_await authorize(call, action));
    const Endpoint endpoint = route->resource->endpoint;
    if (endpoint == Endpoint::Review) {
        QD_CO_TRY_ASSIGN(seat, co_await admit(call));
        if (const QByteArray accept = call->header("Accept");
            accept.count("as=Table") > accept.count(','))
            co_return fail(
                statusError(406, "NotAcceptable", "a review cannot be converted to a Table"));
        auto review = route->resource->kindName == u"TokenReview"
                          ? m_authenticator.reviewToken(call)
                          : serveReview(m_context, call);
        const auto response = co_await review;
        co_return response.map(send);
    }
    // An active cluster can serve stale reads without a quorum; any other request then fails
    // itself.
    if (const auto active = co_await awaitActivation(); !active && !m_context.cache.isActive())
        co_return active;
    if (route->verb == Verb::Watch || endpoint == Endpoint::Log || endpoint == Endpoint::Connect ||
        endpoint == Endpoint::Proxy)
        co_return co_await serveStream(call, *peer);
    QD_CO_TRY_ASSIGN(seat, co_await admit(call));
    const auto response = co_await dispatch(call);
    co_return response.map(send);
}

/// Sets the call's user. Produces the holder of the certificate, if that is what identified it.
Task<std::optional<security::Peer>> Server::authenticate(CallPtr call, Credentials credentials)
{
    const QByteArray authorization = call->header("Authorization");
    if (!credentials.certificate.isEmpty()) {
        QD_CO_TRY_ASSIGN(peer, co_await m_authenticator.identify(credentials.certificate));
        call->user = Authenticator::userOf(*peer);
        call->certificate = call->user.certificate;
        co_return std::optional(*peer);
    }
    if (credentials.localUser) {
        call->user = *credentials.localUser;
    } else if (!authorization.isEmpty()) {
        const QByteArray token = bearerTokenOf(authorization);
        QD_CO_TRY_ASSIGN(user, co_await m_authenticator.identifyToken(token));
        call->user = *user;
    }
    co_return std::nullopt;
}

/// Fails with 403. A binding may just have been made on another node, so a refusal is confirmed.
Task<> Server::authorize(CallPtr call, rbac::Action action)
{
    if (isAllowed(m_context.state(), call->user, action))
        co_return {};
    const auto synced = co_await m_context.cache.sync();
    if (synced && isAllowed(m_context.state(), call->user, action))
        co_return {};
    co_return fail(rbac::refusalOf(call->user.name, action));
}

/// Replaces the call's user if the request asks for it.
Task<> Server::impersonate(CallPtr call)
{
    QD_CO_TRY_ASSIGN(wanted, parseImpersonation(call->headers));
    if (!*wanted)
        co_return {};
    Impersonation impersonation = **wanted;
    for (const rbac::Action &action : std::as_const(impersonation.required)) {
        QD_CO_TRY(co_await authorize(call, action));
    }
    impersonation.user.auditName = call->user.auditName + " as " + impersonation.user.name;
    call->user = impersonation.user;
    co_return {};
}

Task<http::Response> Server::serveNonResource(CallPtr call, QStringList path)
{
    if (call->method != http::Method::Get && call->method != http::Method::Head)
        co_return fail(methodNotAllowedError());
    const QString joined = path.join(u'/');
    if (joined == u"readyz") {
        const auto synced = co_await syncCache(m_context.cache);
        co_return synced.map([] { return http::text(200, "ok"); });
    }
    if (joined == u"healthz" || joined == u"livez")
        co_return http::text(200, "ok");
    if (const QString absolute = u'/' + joined; joined == u"metrics" || isIssuerPath(absolute))
        co_return co_await serveRestricted(call, absolute);
    co_return co_await serveDocument(m_context, call, path);
}

/// The paths for which a service account needs a role.
Task<http::Response> Server::serveRestricted(CallPtr call, QString path)
{
    // After an upgrade, this creates the role for the issuer's documents.
    if (m_context.cache.isActive())
        ignore(co_await awaitActivation());
    const rbac::Action action{.verb = "get", .path = path};
    QD_CO_TRY(co_await authorize(call, action));
    if (path == kIssuerPath)
        co_return jsonResponse(200, issuerDocument());
    if (path == kKeySetPath) {
        QD_CO_TRY_ASSIGN(keys, m_authenticator.tokens().keys());
        co_return http::Response{
            200, "Content-Type: application/jwk-set+json\r\n",
            R"({"keys":[)" + toCompactJson(keys->pair.publicKey()) + "]}"};
    }
    Exposition page;
    stats::addProcessMetrics(page);
    m_metrics.addTo(page, m_context.state());
    co_return http::Response{
        200, "Content-Type: " + QByteArray(Exposition::kContentType) + "\r\n", page.text()};
}

Task<> Server::serveDeployments(CallPtr call, QStringList path, QByteArray certificate)
{
    if (path.value(1) != u"v1" || path.size() > 4)
        co_return fail(unknownPathError());
    call->route.ns = path.value(2);
    call->route.name = path.value(3);
    if (!http::onlyReads(call->method)) {
        const QString verb = call->method == http::Method::Post    ? "start"
                             : call->method == http::Method::Put   ? "command"
                             : call->method == http::Method::Patch ? "abort"
                                                                   : "forget";
        auditResponse(call, {verb, {}, "deployment"});
    }
    QD_CO_TRY_ASSIGN(response, co_await deployments(call, certificate));
    call->answer.send(*response);
    co_return {};
}

/// Reaches only the kubelet: the agent connects as root, which a node's other ports trust.
Task<> Server::serveNodeProxy(CallPtr call)
{
    const QString target = call->route.name.mid(call->route.name.startsWith(u"https:") ? 6 : 0);
    const Key key{Kind::Node, {}, target.section(u':', 0, 0)};
    QD_CO_TRY_ASSIGN(node, co_await findCurrent(m_context.cache, key));
    if (const QString port = target.section(u':', 1);
        !port.isEmpty() &&
        port != QString::number(
                    integerAt((*node)->json, "status.daemonEndpoints.kubeletEndpoint.Port")))
        co_return fail(forbiddenError(key, "only the kubelet's port is proxied"));
    QD_CO_TRY_ASSIGN(segments, splitPath(call->path));
    const QString path = u'/' + segments->last(call->route.proxiedSegments).join(u'/');
    QD_CO_TRY_ASSIGN(page, co_await m_setup.nodePage(key.name, path));
    call->answer.send(*page);
    co_return {};
}

Task<> Server::forward(CallPtr call, QStringList path, ObjectPtr apiService)
{
    const bool watches = queryFlag(call->query, "watch").value_or(false);
    QD_CO_TRY_ASSIGN(action, aggregatedActionOf(call->method, path, watches));
    call->route.ns = action->ns;
    call->route.name = action->name;
    if (!http::onlyReads(call->method))
        auditResponse(call, *action);
    QD_CO_TRY(co_await authorize(call, *action));
    QD_CO_TRY_ASSIGN(authority, m_authenticator.authority());
    co_return co_await serveAggregated(m_context, call, std::move(apiService), *authority);
}

/// Closes the response when a person's access ends. A workload's stays open, as in Kubernetes.
Result<void> Server::trackStream(const Call &call, const std::optional<security::Peer> &peer)
{
    if (!peer && call.user.auditName.startsWith(rbac::kAccountPrefix + confined::kHome + u':'))
        closeWithToken(&m_authenticator, call.answer, bearerTokenOf(call.header("Authorization")))
            .spawn(&m_calls, ignore);
    if (!peer)
        return {};
    // It may have been revoked while the request waited for the activation.
    if (!m_authenticator.isStillAccepted(*peer))
        return fail(unauthorizedError());
    std::erase_if(m_streams, [](const OpenStream &stream) { return !stream.answer.isOpen(); });
    m_streams.push_back({*peer, call.answer});
    return {};
}

Task<> Server::serveStream(CallPtr call, std::optional<security::Peer> peer)
{
    QD_CO_TRY(co_await reviewConnection(m_context, call));
    QD_CO_TRY(trackStream(*call, peer));
    if (call->route.resource->name() == u"nodes/proxy")
        co_return co_await serveNodeProxy(call);
    if (call->route.resource->endpoint == Endpoint::Proxy)
        co_return co_await serveProxy(m_context, call);
    if (call->route.verb == Verb::Watch)
        co_return co_await serveWatch(m_context, call);
    const Key key = call->route.key();
    const auto pod = co_await findCurrent(m_context.cache, key);
    if (!pod || !m_pods)
        co_return fail(pod ? noPodAccessError() : pod.error());
    if (call->answer.isOpen())
        m_pods->serve(*pod, call->route.resource->subresource, call->request(), call->answer);
    co_return {};
}

Task<http::Response> Server::dispatch(CallPtr call)
{
    switch (call->route.resource->endpoint) {
    case Endpoint::Scale:
        return serveScale(m_context, call);
    case Endpoint::Eviction:
        return serveEviction(m_context, call);
    case Endpoint::Binding:
        return serveBinding(m_context, call);
    case Endpoint::Finalize:
        return serveFinalize(m_context, call);
    case Endpoint::Components:
        return serveComponents(m_context, call, m_setup.hasLeader);
    case Endpoint::Token:
        return m_authenticator.issueToken(call);
    case Endpoint::Metrics:
        if (!m_pods)
            return fromCallback<http::Response>(
                [](const auto &done) { done(fail(noPodAccessError())); });
        return serveMetrics(m_context, *m_pods, call);
    default:
        break;
    }
    switch (call->route.verb) {
    case Verb::Get:
    case Verb::List:
        return serveRead(m_context, call);
    case Verb::Delete:
        return serveDelete(m_context, call);
    case Verb::DeleteCollection:
        return serveDeleteCollection(m_context, call);
    default:
        return serveWrite(m_context, call);
    }
}

void Server::countResponse(Call &call)
{
    call.observe([self = QPointer(this),
                  series = RequestMetrics::seriesOf(call.route, call.methodName),
                  startMs = m_context.clock.monotonicMs()](int status) {
        if (self)
            self->m_metrics.record(series, status, self->m_context.clock.monotonicMs() - startMs);
    });
}

/// Records a change when its status is sent. Neither the body nor the query is recorded.
void Server::auditResponse(const CallPtr &call, const rbac::Action &request)
{
    const Route &route = call->route;
    const QString action = request.resource.contains(u'/')
                               ? QString(request.resource).replace(u'/', u'.')
                               : QString(request.resource + u'.' + request.verb);
    // A create learns its name later, but a stream's status may come when the call is gone.
    const auto record = [this, alive = QPointer<QObject>(this), weak = std::weak_ptr(call), route,
                         user = call->user.auditName, certificate = call->certificate,
                         action](int status) {
        const CallPtr current = weak.lock();
        QStringList target{route.ns, current ? current->route.name : route.name};
        target.removeAll(QString());
        if (alive && !(current && current->isDryRun))
            m_setup.audit(
                {user, "kubernetes", action, target.join(u'/').left(http::kMaxChangeTarget), status,
                 certificate});
    };
    call->observe(record);
}

/// Each agent runs activate() once, which also completes an activation that was interrupted.
Task<> Server::awaitActivation()
{
    return fromCallback<void>([this](const auto &done) {
        if (m_isActivated)
            return done({});
        m_activationWaiters.push_back(done);
        if (m_activationWaiters.size() > 1)
            return;
        activate().spawn(&m_calls, [this](const Result<void> &result) {
            m_isActivated = result.has_value();
            for (const auto &waiter : std::exchange(m_activationWaiters, {}))
                waiter(result);
        });
    });
}

Task<> Server::activate()
{
    QD_CO_TRY(co_await syncCache(m_context.cache));
    const qint64 deadlineMs =
        m_context.clock.monotonicMs() + (m_context.cache.isActive() ? 0 : kAwaitNodesMs);
    QD_CO_TRY(co_await m_context.api.activate());
    // A webhook or a quota may refuse it, and a webhook may itself be waiting for this server.
    auto creating = withTimeout(shielded(&m_calls, createDnsService()), kAwaitDnsService);
    if (const auto created = co_await creating; !created)
        qCWarning(lcNode).noquote()
            << "Cannot create the Service kube-dns:" << created.error().text();
    const State &state = m_context.state();
    while (m_context.clock.monotonicMs() < deadlineMs &&
           (std::ssize(state.all(Kind::Node)) < m_membership.members().size() ||
            !state.find({Kind::ConfigMap, "default", kRootCaConfigMap})))
        co_await sleepFor(kAwaitNodesStep);
    co_return {};
}

Task<> Server::createDnsService()
{
    const State &state = m_context.state();
    const QString address = dnsAddress(state.serviceRange());
    for (const auto &entry : state.all(Kind::Service)) {
        if (entry.first == kDnsService || stringAt(entry.second->json, "spec.clusterIP") == address)
            co_return {};
    }
    auto creating =
        m_context.api.create(Kind::Service, builtInDnsService(state.serviceRange()), {});
    if (const auto created = co_await creating;
        !created && !hasReason(created.error(), "AlreadyExists"))
        co_return fail(created.error());
    co_return {};
}

} // namespace qd::kube::server
