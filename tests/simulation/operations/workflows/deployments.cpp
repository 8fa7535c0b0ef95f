// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/workflows/deployments.h"

#include "shared/protocol/deployment/runner.h"
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/network.h"

namespace qd::opsim {
namespace {

constexpr const char *kBlog = R"(
{apiVersion: v1, kind: ConfigMap, metadata: {name: old, namespace: blog}, data: {a: b}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: blog},
 spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}},
        spec: {hostname: old, containers: [{name: web, image: "web:1"}]}}}}
)";

/// In place of the API server. A request with an order starts it.
Task<QCborMap> serveDeployment(deployments::Handler handler, QJsonObject order)
{
    const auto call = std::make_shared<kube::server::Call>(http::Request(), http::Answer());
    call->method = order.isEmpty() ? http::Method::Get : http::Method::Post;
    call->body = kube::toCompactJson(order);
    call->route.ns = call->route.name = "blog";
    call->user = kube::server::userOfToken({"blog", "maria"});
    QD_CO_TRY_ASSIGN(response, co_await handler(call, QByteArray()));
    co_return QCborMap::fromJsonObject(
        kube::objectsAt(*kube::parseJsonObject(response->body), "items").value(0));
}

/// A confined user updates a workload, adds one object and deletes another. All of it happens, or
/// none.
template <bool IsHealthy>
class Deploy final : public Workflow {
    void extend(Agent &agent) override { serveDeployments(agent); }

    Task<> prepare() override
    {
        QD_CO_TRY(co_await createObjects(kBlogAccess));
        QD_CO_TRY(co_await createObjects(kBlog));
        const QByteArray revision = kube::toCompactJson(deploy::encodeRevision(m_app, 1));
        QD_CO_TRY(co_await createObjects(revision));
        co_return co_await until([] {
            return kube::integerAt(inBlog(kube::Kind::Deployment, "web"), "status.readyReplicas") ==
                   1;
        });
    }

    QCborMap order() const
    {
        using deploy::Change;
        const QJsonObject before = inBlog(kube::Kind::Deployment, "web");
        const QJsonObject old = inBlog(kube::Kind::ConfigMap, "old");
        const QJsonObject added = deploy::referenceTo("ConfigMap", "blog", "new");
        QJsonObject web = deploy::referenceTo(before);
        web.insert(u"spec", before[u"spec"]);
        kube::setAt(web, "spec.template.spec.hostname", "new");
        if (!IsHealthy)
            kube::setAt(web, "spec.template.spec.nodeSelector.disk", "none");
        deploy::Plan plan{
            m_app,
            {{Change::Create, added},
             {Change::Update, web, before, web},
             {Change::Delete, old, old}},
            {},
            1};
        plan.application.objects << added << web;
        return QCborMap::fromJsonObject(
            deploy::Order{plan, {.timeoutSeconds = IsHealthy ? 600 : 5}}.encode());
    }

    Task<> run() override
    {
        deploy::Deployment seen;
        while (seen.finishedMs == 0) {
            QD_CO_TRY_ASSIGN(reply, co_await insistOn("deploy", QCborMap()));
            seen = api::fromCbor<deploy::Deployment>(*reply).value();
            if (seen.id.isEmpty())
                ignore(co_await callMethod("deploy", order()));
            co_await sleepFor(std::chrono::seconds(3));
        }
        // Several faults in a row can keep a pod from starting in time.
        if (seen.phase != (IsHealthy ? deploy::phase::kSucceeded : deploy::phase::kRolledBack) &&
            (seen.phase != deploy::phase::kRolledBack || world().faults < 2))
            violated("the deployment has ended as " + seen.summary());
        m_hasSucceeded = seen.hasSucceeded();
        co_return {};
    }

    void check() override
    {
        using kube::Kind;
        const auto has = [](Kind kind, const char *name) { return !inBlog(kind, name).isEmpty(); };
        const bool isNew =
            kube::stringAt(inBlog(Kind::Deployment, "web"), "spec.template.spec.hostname") ==
            u"new";
        if ((isNew && !hasRevision(2)) || hasRevision(4))
            violated("a revision is missing, or was recorded twice");
        for (const bool isDeployed :
             {isNew, has(Kind::ConfigMap, "new"), !has(Kind::ConfigMap, "old"), !hasRevision(3)}) {
            if (m_hasSucceeded && isDeployed != *m_hasSucceeded)
                violated("the objects do not match the outcome of the deployment");
        }
    }

    QString unfinished() override
    {
        check();
        const deploy::Status status = deploy::statusOf(inBlog(kube::Kind::Deployment, "web"));
        return status.state == deploy::Status::Done ? QString() : status.text;
    }
    QStringList leftovers() const override { return {"deployment.failed"}; }

    deploy::Application m_app{"blog", "blog", "manifests"};
    std::optional<bool> m_hasSucceeded;
};

const bool kHasDeploy = addWorkflow<Deploy<true>>("deploy");
const bool kHasDeployRollback = addWorkflow<Deploy<false>>("deploy-rollback", "deploy");

} // namespace

QJsonObject inBlog(kube::Kind kind, const QString &name)
{
    const kube::ObjectPtr object = world().objects().find({kind, "blog", name});
    return object ? object->json : QJsonObject();
}

/// World::objects() lacks the Secrets that are encrypted.
bool hasRevision(int number)
{
    const QString key = "/registry/secrets/blog/quarterdeck.blog.v" + QString::number(number);
    return world().log.truth.getLocal({key}).has_value();
}

deployments::Handler serveDeployments(Agent &agent)
{
    deployments::Handler handler;
    agent.features.add(deployments::start(*agent.context, nullptr, &handler));
    agent.methods.add("deploy", security::Role::Admin, [handler, &agent](const rpc::CallPtr &call) {
        serveDeployment(handler, call->params().toJsonObject())
            .spawn(&agent, std::bind_front(&rpc::Call::reply, call));
    });
    return handler;
}

} // namespace qd::opsim

qd::Result<qd::deployments::Author>
qd::deployments::Authors::of(const kube::server::Call &call, const QByteArray &) const
{
    if (call.user.groups.contains(u"quarterdeck:admin"))
        return ofCaller(call.user.auditName, security::roleName(security::Role::Admin));
    const QJsonObject account = opsim::inBlog(kube::Kind::ServiceAccount, "maria");
    return Author{{}, "blog", "maria", kube::stringAt(account, "metadata.uid"), LLONG_MAX};
}
