// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_orders/client_target.h"

namespace qd::deploy {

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

} // namespace qd::deploy
