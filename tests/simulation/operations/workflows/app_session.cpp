// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/workflows/app_session.h"

#include "agent/kube/server/handlers.h"
#include "shared/formats/codec/codec.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/deployment/record.h"
#include "tests/simulation/operations/network.h"

#include <QPromise>

namespace qd::opsim {
namespace {

/// The routing of the API server, for an administrator.
Task<http::Response>
routeRequest(Agent *agent, deployments::Handler deployments, kubeclient::Request request)
{
    using namespace kube::server;
    using http::Method;
    static const QHash<QByteArray, Method> methods{
        {"GET", Method::Get},
        {"POST", Method::Post},
        {"PUT", Method::Put},
        {"PATCH", Method::Patch},
        {"DELETE", Method::Delete}};
    const auto call = std::make_shared<Call>(http::Request(), http::Answer());
    call->method = methods.value(request.method);
    call->body = request.body;
    call->headers.emplace_back("Content-Type", request.contentType);
    call->user = Authenticator::userOf(
        {{security::Identity::Kind::Person, {}, security::Role::Admin, "admin"}});
    for (const auto &[name, value] : std::as_const(request.query))
        QD_CO_TRY(call->query.add(name.toUtf8() + '=' + value.toUtf8().toPercentEncoding()));

    const QStringList path = request.path.mid(1).split(u'/');
    if (request.path.startsWith(deploy::kDeploymentsPath)) {
        call->route.ns = path.value(2);
        call->route.name = path.value(3);
        co_return co_await deployments(call, QByteArray());
    }
    if (!isResourcePath(path))
        co_return co_await serveDocument(agent->kubernetes, call, path);

    QD_CO_TRY_ASSIGN(route, parseRoute(call->method, path, false, &agent->cache.state()));
    call->route = *route;
    const auto handler = path.last() == u"scale"          ? serveScale
                         : call->method == Method::Get    ? serveRead
                         : call->method == Method::Delete ? serveDelete
                                                          : serveWrite;
    co_return co_await handler(agent->kubernetes, call);
}

Task<> awaitDeath(const Agent *agent)
{
    return until([agent] { return !agent->process.isAlive; });
}

struct SessionTransport final : kubeclient::Transport {
    explicit SessionTransport(AppSession &session)
        : session(session)
    {
    }

    std::unique_ptr<kubeclient::Stream> open(const kubeclient::Request &request) override
    {
        auto stream = std::make_unique<kubeclient::Stream>();
        session.send(request).spawn(
            stream.get(), [open = stream.get()](const Result<QByteArray> &body) {
                if (body) {
                    Q_EMIT open->opened();
                    Q_EMIT open->received(*body);
                }
                Q_EMIT open->ended(body ? Error() : body.error());
            });
        return stream;
    }

    AppSession &session;
};

} // namespace

std::shared_ptr<kubeclient::Transport> AppSession::kubeTransport()
{
    return std::make_shared<SessionTransport>(*this);
}

Task<QByteArray> AppSession::send(kubeclient::Request request)
{
    co_await sleepBetween(1, 5);
    if (vanish && accepted)
        co_return fail(kube::badRequestError("The client has vanished"));
    const Machine *machine = &world().machines[between(0, kNodes - 1)];
    for (int tries = 1; tries < kNodes && !machine->isVoting(); ++tries)
        machine = &world().machines[(machine->index + 1) % kNodes];

    Agent *const agent = machine->agent;
    QObject waiting;
    auto exchange = fromCallback<http::Response>([&](const auto &done) {
        awaitDeath(agent).spawn(&waiting, [done](const Result<void> &) {
            after(0, outside(), [done] { done(fail(code::unreachable, "Connection lost")); });
        });
        after(0, agent->process, [agent, done, request, handler = handlers.value(agent)] {
            routeRequest(agent, handler, request).spawn(agent, [done](const auto &response) {
                after(1, outside(), [done, response] { done(response); });
            });
        });
    });
    const auto response = co_await exchange;
    if (!response) // as the server's Status would arrive
        co_return fail(kube::fromStatus(kube::toStatus(response.error())));

    if (request.path.startsWith(deploy::kDeploymentsPath) && request.method != "GET") {
        accepted = kube::stringsAt(*kube::parseJsonObject(response->body), "warnings");
        if (vanish)
            vanish();
    }
    co_return response->body;
}

QFuture<Result<QCborMap>>
AppSession::call(const QString &method, const QCborMap &params, const session::CallOptions &)
{
    const auto promise = std::make_shared<QPromise<Result<QCborMap>>>();
    promise->start();
    callMethod(method, params).spawn(this, [promise](const Result<QCborMap> &reply) {
        promise->addResult(reply);
        promise->finish();
    });
    return promise->future();
}

std::unique_ptr<session::Subscription> AppSession::subscribe(const QString &, const QCborMap &)
{
    auto events = std::make_unique<session::Subscription>();
    QTimer::singleShot(1, events.get(), [live = events.get()] {
        QList<QCborMap> rows;
        for (const ClusterEvent &event : std::as_const(world().events))
            rows += codec::toCbor(event);
        Q_EMIT live->reset(rows);
    });
    return events;
}

} // namespace qd::opsim
