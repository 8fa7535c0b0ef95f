// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_orders/client_target.h"
#include "console/client/app_orders/sources.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"
#include "shared/protocol/planning/history.h"

namespace qd::deploy {

using kubeclient::Client;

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

const kube::Resource &claimResource()
{
    static const kube::Resource type{
        {}, kClaimKind, {}, "persistentvolumeclaims", {}, kube::Resource::Namespaced};
    return type;
}

Task<QList<QJsonObject>> ownedObjects(Client client, Application application, kube::Resource type)
{
    ClientTarget cluster(client, application.ns);
    co_return co_await ownedObjects(&cluster, application, type.kindName);
}

Task<bool> isQuarterdeck(Client client)
{
    const kubeclient::Request request{"GET", "/version"}; // every user may read it
    QD_CO_TRY_ASSIGN(server, co_await client.send(request));
    co_return kube::stringAt(server->object, "gitVersion").endsWith(u"+quarterdeck");
}

Task<QList<QJsonObject>> keptSecrets(Client client, Application application)
{
    ClientTarget cluster(client, application.ns);
    co_return co_await keptSecrets(&cluster, application);
}

Task<QList<Revision>> revisions(Client client, Application application)
{
    ClientTarget cluster(client, application.ns);
    co_return co_await readRevisions(&cluster, application);
}

Task<Plan> plan(Client client, Application application, ChangeFilter isSkipped)
{
    ClientTarget cluster(client, application.ns);
    co_return co_await planChanges(&cluster, application, isSkipped);
}

Task<Plan> planRemoval(Client client, Application application, Removal removal)
{
    ClientTarget cluster(client, application.ns);
    co_return co_await planDeletion(&cluster, application, removal);
}

Task<> waitUntilReady(Client client, Plan plan, Progress progress, QDeadlineTimer deadline)
{
    const Order order{plan, {.rollsBack = false}, Order::WaitOnly};
    ClientTarget target(client, plan.application.ns);
    Execution run = Execution::begin(order, randomHex(8), target.nowMs());
    run.deadlineMs = deadline.isForever() ? LLONG_MAX : target.nowMs() + deadline.remainingTime();
    const Observer observer{progress};
    QD_CO_TRY_ASSIGN(end, co_await target.execute(order, run, observer));
    if (!end->hasSucceeded())
        co_return fail(end->code, end->cause);
    co_return {};
}

} // namespace qd::deploy
