// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_orders/client_target.h"
#include "console/client/app_orders/deploy.h"
#include "console/client/app_orders/sources.h"
#include "shared/async/backoff.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/application/databases.h"

namespace qd::deploy {
namespace {

using kubeclient::Client;

constexpr std::chrono::minutes kMaxSilence{2};

const QString kStaysOpen =
    QStringLiteral("The cluster cannot run this deployment, so this client must stay open");

kubeclient::Request requestOf(
    const QByteArray &method, const QString &ns, const QString &name, const QJsonObject &body = {})
{
    QStringList path{kDeploymentsPath, ns, ns.isEmpty() ? QString() : name};
    path.removeAll(QString());
    if (body.isEmpty())
        return {method, path.join(u'/')};
    return {method, path.join(u'/'), {}, "application/json", kube::toCompactJson(body)};
}

struct Records {
    QList<Deployment> items;
    QStringList warnings;
    QD_FIELDS(items, warnings)
};

/// Fails with code::unsupported if the server runs no deployments, or not this one.
Task<Records> askCluster(Client client, kubeclient::Request request)
{
    if (request.body.size() > kMaxOrderBytes)
        co_return fail(code::unsupported, "The order is too large");
    const auto response = co_await client.send(request);
    if (!response) {
        const auto details =
            kube::parseJsonObject(response.error().detail.value("details").toUtf8());
        if (details && kube::hasReason(response.error(), "Refused"))
            co_return fail(kube::stringAt(*details, "code"), response.error().text());
        // Other servers refuse the unknown path, and name it.
        const int status = kube::httpCodeOf(response.error());
        const QString text = response.error().text();
        const bool isAbsent = status == 404 || status == 405 || status == 413 ||
                              (status == 403 && text.contains(kDeploymentsPath));
        co_return isAbsent ? fail(code::unsupported, text) : fail(response.error());
    }
    co_return api::fromCbor<Records>(QCborMap::fromJsonObject(response->object));
}

/// Waits for the application's earlier commands.
Task<Records>
submit(Client client, kubeclient::Request request, int timeoutSeconds, Progress progress)
{
    for (const QDeadlineTimer deadline(timeoutSeconds * 1000LL);;) {
        auto accepted = co_await askCluster(client, request); // the server holds it for a while
        if (accepted || !kube::hasReason(accepted.error(), kBusyReason) || deadline.hasExpired())
            co_return accepted;
        if (const Progress report = std::exchange(progress, {}))
            report("Waiting", {Status::Waiting, accepted.error().text()});
    }
}

Task<Deployment> runHere(ClientTarget *target, Order order, Observer observer)
{
    Execution run = Execution::begin(order, randomHex(8), target->nowMs());
    run.deployment.notes += kStaysOpen;
    return target->execute(order, run, std::move(observer));
}

/// Only the cluster can read a database's major version, so a client must not run such an order.
bool needsVersionGuard(const Order &order)
{
    return order.options.keepsMajor &&
           std::ranges::any_of(order.plan.changes, [&order](const Change &change) {
               return order.options.renews(nameOf(change.object)) &&
                      databases::mayChangeMajor(change);
           });
}

/// `here` runs it if the cluster cannot.
Task<Deployment> runOrder(Client client, ClientTarget *here, Order order, Observer observer)
{
    const Application &app = order.plan.application;
    const bool isGuarded = needsVersionGuard(order);
    const int version = order.options.upgradesDatabase || isGuarded ? kUpgradeOrderVersion : 1;
    const auto request = requestOf("POST", app.ns, app.name, order.encode(version));
    const auto started =
        co_await submit(client, request, order.options.timeoutSeconds, observer.progress);
    if (started && !started->items.isEmpty())
        co_return co_await followDeployment(client, started->items.first(), observer);
    if (!started && started.error().code != code::unsupported)
        co_return fail(started.error());
    if (!started && isGuarded)
        co_return fail(started.error().during("Cannot check the database's major version"));
    co_return co_await runHere(here, order, observer);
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
    ClientTarget here(client, plan.application.ns);
    QD_CO_TRY_ASSIGN(order, co_await orderFor(&here, plan, options));
    co_return co_await runOrder(client, &here, *order, observer);
}

Task<Deployment>
runCommand(ClientTarget *here, Application application, Command command, Observer observer)
{
    const Client client = here->client();
    const auto request =
        requestOf("PUT", application.ns, application.name, api::toMap(command).toJsonObject());
    const auto started =
        co_await submit(client, request, command.timeoutSeconds, observer.progress);
    if (!started && started.error().code != code::unsupported)
        co_return fail(started.error());
    if (started) {
        if (observer.planned)
            observer.planned(started->warnings);
        const Deployment accepted = started->items.value(0, {.phase = phase::kSucceeded});
        co_return co_await followDeployment(client, accepted, observer);
    }

    QD_CO_TRY_ASSIGN(order, co_await planCommand(here, application, command));
    if (observer.planned)
        observer.planned(order->plan.warnings);
    if (command.action == action::kRemove)
        QD_CO_TRY(co_await forgetDeployment(client, application.ns, application.name));
    if (order->mode == Order::Script && order->script.isEmpty())
        co_return Deployment{.phase = phase::kSucceeded};
    co_return co_await runHere(here, *order, observer);
}

Task<QStringList>
runRemoval(Client client, Plan plan, Progress progress, int timeoutSeconds, bool waits)
{
    Command command = removalOf(plan);
    command.timeoutSeconds = timeoutSeconds;
    command.waits = waits;
    ClientTarget here(client, plan.application.ns);
    const Observer observer{progress};
    QD_CO_TRY_ASSIGN(end, co_await runCommand(&here, plan.application, command, observer));
    QD_CO_TRY(outcomeOf(*end));
    co_return end->notes;
}

Task<Deployment> runHelmDeployment(
    session::Client &session, Plan plan, QStringList arguments, Options options, Observer observer)
{
    QD_CO_TRY(require(
        !options.restoresData && !options.switchesData(),
        "The data of a Helm release must be restored or upgraded separately"));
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
    ClientTarget here(client, app.ns);
    QD_CO_TRY_ASSIGN(prepared, co_await runOrder(client, &here, order, early));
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
        // The server holds each request until `next` or the end, unless it has failed.
        co_await sleepFor(std::chrono::milliseconds(next.remainingTime()));
        next.setRemainingTime(pause.next());
        const bool isCommand = !deployment.action.isEmpty();
        const bool aborts =
            !hasAborted && !isCommand && observer.wantsAbort && observer.wantsAbort();
        auto request = requestOf(aborts ? "PATCH" : "GET", deployment.ns, deployment.name);
        request.add("waitMs", QString::number(next.remainingTime()));
        request.add("id", isCommand ? deployment.id : QString());
        const auto found = (co_await askCluster(client, request)).map(&Records::items);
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
    if (!deployment.action.isEmpty())
        return fail(deployment.code, deployment.cause);
    return fail(deployment.code, (QStringList(deployment.summary()) + deployment.log).join("\n  "));
}

Task<QList<Deployment>> deployments(Client client, QString ns, QString name)
{
    auto found = (co_await askCluster(client, requestOf("GET", ns, name))).map(&Records::items);
    if (!found && found.error().code == code::unsupported)
        co_return QList<Deployment>();
    if (found && !name.isEmpty())
        found->removeIf([&name](const Deployment &each) { return each.name != name; });
    co_return found;
}

Task<> abortDeployment(Client client, QString ns, QString name)
{
    QD_CO_TRY_ASSIGN(found, co_await askCluster(client, requestOf("PATCH", ns, name)));
    co_return require(found->items.value(0).isRunning(), name + " is not being deployed");
}

Task<> forgetDeployment(Client client, QString ns, QString name)
{
    QD_CO_TRY_ASSIGN(found, co_await deployments(client, ns, name));
    if (!found->isEmpty())
        QD_CO_TRY(co_await askCluster(client, requestOf("DELETE", ns, name)));
    co_return {};
}

} // namespace qd::deploy
