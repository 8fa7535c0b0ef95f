// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/deploy/client_target.h"
#include "console/client/deploy/revisions.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"

namespace qd::deploy {
namespace {

Task<> runPart(kubeclient::Client client, Order order, Progress progress, QDeadlineTimer deadline)
{
    order.options.rollsBack = false;
    ClientTarget target(client, order.plan.application.ns);
    Execution run = Execution::begin(order, randomHex(8), target.nowMs());
    run.deadlineMs = deadline.isForever() ? LLONG_MAX : target.nowMs() + deadline.remainingTime();
    const Observer observer{progress};
    QD_CO_TRY_ASSIGN(end, co_await target.execute(order, run, observer));
    if (!end->hasSucceeded())
        co_return fail(end->code, end->cause);
    co_return {};
}

} // namespace

Task<QJsonObject> ClientTarget::send(Request request)
{
    kubeclient::Request sent{request.method, request.path, request.query};
    if (request.method != "GET") {
        sent.contentType = request.contentType;
        sent.body = kube::toCompactJson(request.body);
    }
    QD_CO_TRY_ASSIGN(response, co_await m_client.send(sent));
    warnings += response->warnings;
    co_return response->object;
}

/// Only Deployments, because each watch takes a connection.
void ClientTarget::startWatching()
{
    m_watch = m_client.transport().open(
        {.path = kube::resourceOf(kube::Kind::Deployment).path(namespaceOf({})),
         .query = {{"watch", "true"}},
         .isOpenEnded = true});
    QObject::connect(m_watch.get(), &kubeclient::Stream::received, [this] { noteChange(); });
}

Task<QByteArray> ClientTarget::readLog(QJsonObject pod, QString container, bool previous)
{
    kubeclient::Request request;
    request.path =
        kubeclient::podPath(namespaceOf(pod), kube::stringAt(pod, "metadata.name"), "log");
    request.add("container", container);
    request.add("previous", previous ? "true" : "");
    request.add("tailLines", QString::number(kLogLines));
    request.add("limitBytes", QString::number(kMaxLogBytes));
    co_return co_await m_client.read(request);
}

Task<Deployment> ClientTarget::execute(Order order, Execution run, Observer observer)
{
    for (const Change &change : std::as_const(order.plan.changes)) {
        if (isWrite(change) && kube::stringAt(change.object, "type").contains(u"/docker"))
            m_pullObstacle = "the plan changes a registry login";
    }
    if (order.options.pullsNewest)
        m_pullObstacle = "This cluster cannot deploy a moved tag; name another tag or a digest";
    notify(observer, {}, run.deployment);
    while (run.deployment.isRunning()) {
        if (observer.wantsAbort && observer.wantsAbort())
            run.abortedBy = "the user";
        QD_CO_TRY_ASSIGN(next, co_await deploy::advance(this, order, run, false));
        notify(observer, std::exchange(run, *next).deployment, next->deployment);
    }
    co_return run.deployment;
}

void notify(const Observer &observer, const Deployment &before, const Deployment &now)
{
    if (observer.changed && api::toMap(before) != api::toMap(now))
        observer.changed(now);
    for (qsizetype index = 0; observer.progress && index < now.objects.size(); ++index) {
        const auto &[object, state, text] = now.objects[index];
        if (const auto old = before.objects.value(index); old.state != state || old.text != text)
            observer.progress(
                object, {Status::State(std::clamp<int>(state, 0, Status::Failed)), text});
    }
}

Task<Order> orderOf(kubeclient::Client client, Plan plan, Options options)
{
    QD_CO_TRY_ASSIGN(history, co_await revisions(client, plan.application));
    if (history->value(0).number != plan.baseRevision)
        co_return fail(
            code::conflict, plan.application.name + " was deployed after this plan; plan again");
    Order order{plan, options, Order::Whole, history->value(0).application};
    for (const Revision &old : history->mid(kMaxRevisions - 1))
        order.expired += referenceTo(old.record);
    co_return order;
}

Task<Status> diagnose(kubeclient::Client client, QJsonObject object)
{
    const Status own = statusOf(object);
    const auto selector = kube::podSelectorOf(object);
    if (own.state == Status::Done || !selector || kube::stringAt(object, "kind") == u"Service")
        co_return own;
    const kubeclient::Query query{
        kube::stringAt(object, "metadata.namespace"), selector->toString()};
    const auto request = kubeclient::pageRequest(kube::resourceOf(kube::Kind::Pod), query, 50, {});
    const auto page = co_await client.send(request);
    if (!page)
        co_return Status{own.state, own.text + "; cannot read the pods: " + page.error().text()};
    co_return statusWithPods(object, kube::objectsAt(page->object, "items"));
}

Task<> apply(kubeclient::Client client, Plan plan, Progress progress, QDeadlineTimer deadline)
{
    Result<Order> order = Order{plan, {}};
    if (plan.application.objects.isEmpty())
        QD_CO_TRY(co_await forgetDeployment(client, plan.application.ns, plan.application.name));
    else
        order = co_await orderOf(client, plan, order->options);
    QD_CO_TRY(order);
    order->mode = Order::ApplyOnly;
    co_return co_await runPart(client, *order, progress, deadline);
}

Task<>
waitUntilReady(kubeclient::Client client, Plan plan, Progress progress, QDeadlineTimer deadline)
{
    return runPart(
        std::move(client), {std::move(plan), {}, Order::WaitOnly}, std::move(progress), deadline);
}

} // namespace qd::deploy
