// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/deploy/client_target.h"
#include "console/client/deploy/revisions.h"
#include "console/client/deploy/sources.h"
#include "shared/async/backoff.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"

namespace qd::deploy {
namespace {

using kubeclient::Client;

constexpr std::chrono::minutes kMaxSilence{2};

/// Fails with code::unsupported if the server runs no deployments, or not this one.
Task<QList<Deployment>> askCluster(
    Client client, QByteArray method, QString ns, QString name, QByteArray body, qint64 waitMs = 0)
{
    QStringList path{kDeploymentsPath, ns, ns.isEmpty() ? QString() : name};
    path.removeAll(QString());
    kubeclient::Request request{
        method, path.join(u'/'), {}, body.isEmpty() ? "" : "application/json", body};
    if (waitMs > 0)
        request.add("waitMs", QString::number(waitMs));
    const auto response = co_await client.send(request);
    if (!response) {
        // Other servers refuse the unknown path, and name it.
        const int status = kube::httpCodeOf(response.error());
        const QString text = response.error().text();
        const bool isAbsent = status == 404 || status == 405 || status == 413 ||
                              (status == 403 && text.contains(kDeploymentsPath));
        co_return isAbsent ? fail(code::unsupported, text) : fail(response.error());
    }
    co_return api::fromCbor<QList<Deployment>>(
        QCborValue::fromJsonValue(kube::arrayAt(response->object, "items")));
}

Task<Deployment> runOrder(Client client, Order order, Observer observer)
{
    const Application &app = order.plan.application;
    const QByteArray body = kube::toCompactJson(order.encode());
    if (body.size() <= kMaxOrderBytes) {
        const auto started = co_await askCluster(client, "POST", app.ns, app.name, body);
        if (started && !started->isEmpty())
            co_return co_await followDeployment(client, started->first(), observer);
        if (!started && started.error().code != code::unsupported)
            co_return fail(started.error());
    }
    ClientTarget target(client, app.ns);
    Execution run = Execution::begin(order, randomHex(8), target.nowMs());
    run.deployment.notes += "The cluster cannot run this deployment, so this client must stay open";
    co_return co_await target.execute(order, run, observer);
}

class HelmTarget final : public ClientTarget {
public:
    HelmTarget(session::Client &session, Application release, QStringList arguments, Revision last)
        : ClientTarget(Client(kubeclient::sessionTransport(session)), release.ns)
        , m_session(session)
        , m_release(std::move(release))
        , m_arguments(std::move(arguments))
        , m_last(std::move(last))
    {
    }

    Task<> runHelm(bool rollsBack) override
    {
        QStringList arguments = m_arguments;
        if (rollsBack) {
            QD_CO_TRY_ASSIGN(history, co_await revisions(m_client, m_release));
            const int added = history->value(0).number - m_last.number;
            if (added == 0) // helm has failed before its first change
                co_return {};
            if (added != 1 || history->value(1).application.objects != m_last.application.objects)
                co_return fail(kInterrupted, "The release's history was changed meanwhile");
            // The plan has not shown the old revision's hooks.
            arguments = QStringList{
                "rollback", "--no-hooks", m_release.name, QString::number(m_last.number)};
        }
        QD_CO_TRY(co_await deploy::runHelm(m_session, m_release, arguments));
        co_return {};
    }

private:
    session::Client &m_session;
    Application m_release;
    QStringList m_arguments;
    Revision m_last;
};

} // namespace

Task<Deployment> runDeployment(Client client, Plan plan, Options options, Observer observer)
{
    QD_CO_TRY(require(!plan.application.objects.isEmpty(), "The plan deploys nothing"));
    options.backsUp = options.backsUp || options.restoresData;
    QD_CO_TRY_ASSIGN(order, co_await orderOf(client, plan, options));
    co_return co_await runOrder(client, *order, observer);
}

Task<Deployment> runHelmDeployment(
    session::Client &session, Plan plan, QStringList arguments, Options options, Observer observer)
{
    QD_CO_TRY(require(
        !options.restoresData && options.restoreFrom.isEmpty(),
        "The data of a Helm release must be restored separately"));
    const Client client(kubeclient::sessionTransport(session));
    const Application &app = plan.application;
    Order order{plan, options};
    order.options.onlyPrepares = true;
    Observer early{.wantsAbort = observer.wantsAbort};
    early.changed = [&observer](Deployment state) {
        state.isInCluster = false;
        if (observer.changed && !state.hasSucceeded())
            observer.changed(state);
    };
    QD_CO_TRY_ASSIGN(prepared, co_await runOrder(client, order, early));
    if (!prepared->hasSucceeded() || options.onlyPrepares)
        co_return prepared;
    QD_CO_TRY(co_await forgetDeployment(client, app.ns, app.name)); // it would read as a success
    QD_CO_TRY_ASSIGN(history, co_await revisions(client, app));
    const Revision last = history->value(0);
    for (const QJsonObject &object : last.application.objects) {
        if (std::ranges::count(plan.changes, object, &Change::before) == 0)
            co_return fail(
                code::conflict, nameOf(object) + " was changed after this plan; plan again");
    }
    plan.baseRevision = last.number;
    order = Order{plan, options, Order::Helm};
    HelmTarget target(session, app, arguments, last);
    Execution run = Execution::begin(order, prepared->id, target.nowMs());
    ++run.deployment.revision;
    run.deployment.backup = prepared->backup;
    run.deployment.notes = prepared->notes;
    if (prepared->isInCluster)
        run.deployment.notes += "helm runs in this client, which must stay open";
    co_return co_await target.execute(order, run, observer);
}

Task<Deployment> followDeployment(Client client, Deployment deployment, Observer observer)
{
    notify(observer, {}, deployment);
    Backoff pause(std::chrono::milliseconds(100), std::chrono::milliseconds(400));
    QDeadlineTimer silence(kMaxSilence);
    bool hasAborted = false;
    QDeadlineTimer next(0);
    while (deployment.isRunning()) {
        // The server holds each request until `next` or the end, unless it is older or has failed.
        co_await sleepFor(std::chrono::milliseconds(next.remainingTime()));
        next.setRemainingTime(pause.next());
        const bool aborts = !hasAborted && observer.wantsAbort && observer.wantsAbort();
        const QByteArray method = aborts ? "PATCH" : "GET";
        const auto found = co_await askCluster(
            client, method, deployment.ns, deployment.name, QByteArray(), next.remainingTime());
        if (!found && (silence.hasExpired() || kube::httpCodeOf(found.error()) < 429))
            co_return fail(
                found.error().during("Cannot follow the deployment, which may continue"));
        if (!found)
            continue;
        if (found->value(0).id != deployment.id)
            co_return fail(code::conflict, deployment.name + " was deployed again or removed");
        silence.setRemainingTime(kMaxSilence);
        hasAborted = hasAborted || aborts;
        notify(observer, std::exchange(deployment, found->first()), found->first());
    }
    co_return deployment;
}

Result<void> outcomeOf(const Deployment &deployment)
{
    if (deployment.hasSucceeded())
        return {};
    return fail(deployment.code, (QStringList(deployment.summary()) + deployment.log).join("\n  "));
}

Task<QList<Deployment>> deployments(Client client, QString ns, QString name)
{
    auto found = co_await askCluster(client, "GET", ns, name, QByteArray());
    if (!found && found.error().code == code::unsupported)
        co_return QList<Deployment>();
    if (found && !name.isEmpty())
        found->removeIf([&name](const Deployment &each) { return each.name != name; });
    co_return found;
}

Task<> abortDeployment(Client client, QString ns, QString name)
{
    QD_CO_TRY_ASSIGN(found, co_await askCluster(client, "PATCH", ns, name, QByteArray()));
    co_return require(found->value(0).isRunning(), name + " is not being deployed");
}

Task<> forgetDeployment(Client client, QString ns, QString name)
{
    QD_CO_TRY_ASSIGN(found, co_await deployments(client, ns, name));
    if (!found->isEmpty())
        QD_CO_TRY(co_await askCluster(client, "DELETE", ns, name, QByteArray()));
    co_return {};
}

} // namespace qd::deploy
