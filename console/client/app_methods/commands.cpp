// SPDX-License-Identifier: GPL-3.0-or-later
// Hands a change to the cluster, and follows it.
#include "console/client/app_methods/target.h"
#include "console/client/app_orders/client_target.h"
#include "shared/protocol/api/methods/displaced_data.h"
#include "shared/protocol/api/methods/volumes.h"

namespace qd::applications {
namespace {

using deploy::DataCopy;
using deploy::DataPoint;
using deploy::Deployment;

/// Runs a command that the cluster has declined, as it does while it holds its pods after a
/// restore. It restores data through the control methods.
class RestoringTarget final : public deploy::ClientTarget {
public:
    /// The request must outlive it.
    explicit RestoringTarget(const applications::Target &request)
        : ClientTarget(request.client, request.ns)
        , m_request(request)
    {
    }

    Task<> checkData(DataPoint data) override
    {
        if (data.kind != deploy::data::kBackup)
            co_return require(
                data.kind == deploy::data::kDisplaced,
                "Only the cluster can restore this data, and it cannot run the command now");
        QD_CO_TRY_ASSIGN(backups, co_await readBackups(&m_request));
        if (std::ranges::count(*backups, data.id, &Backup::id) == 0)
            co_return fail(code::notFound, "The backup " + data.id + " no longer exists");
        co_return {};
    }

    Task<DataCopy> restore(DataPoint data, QString) override
    {
        const auto restored = co_await restoreOnce(data);
        if (!restored)
            co_return fail(deploy::withoutRetry(restored.error()));
        co_return restored;
    }

private:
    Task<DataCopy> restoreOnce(DataPoint data) const
    {
        constexpr int deadlineMs = applications::Target::kTransferMs;
        const api::AppVolumes volumes{m_request.ns, data.claims, data.id};
        if (data.kind == deploy::data::kBackup) {
            QD_CO_TRY_ASSIGN(done, co_await m_request.call(api::kAppRestore, volumes, deadlineMs));
            co_return DataCopy{data.id, {}, done->message};
        }
        QD_CO_TRY_ASSIGN(copies, co_await m_request.call(api::kAppDisplaced, volumes));
        for (const api::DisplacedCopy &copy : copies->items) {
            const api::Name claim{m_request.ns + u'/' + copy.claim};
            if (copy.id == data.id && copy.state == u"fenced") // only the trash can restore it
                QD_CO_TRY(co_await m_request.call(api::kVolumePrune, claim, deadlineMs));
        }
        const api::TrashRestore entry{data.id, true};
        QD_CO_TRY(co_await m_request.call(api::kTrashRestore, entry, deadlineMs));
        co_return DataCopy{data.id};
    }

    const applications::Target &m_request;
};

/// A command without waits ends at once, but a deployment always waits for its pods. So that is
/// left to the cluster if the request does not wait.
Task<Deployment>
followUnlessDetached(Target *target, std::function<Task<Deployment>(deploy::Observer)> start)
{
    QObject following;
    auto running = fromCallback<Deployment>([&](const auto &done) {
        const auto detach = [done, target](const Deployment &state) {
            if (state.isInCluster && state.action.isEmpty() && !target->waits() &&
                !state.isSwitchingData())
                done(state);
        };
        const auto warn = [target](const QStringList &warnings) { target->warnings += warnings; };
        start({target->progress, detach, {}, warn}).spawn(&following, done);
    });
    QD_CO_TRY_ASSIGN(deployment, co_await running);
    co_await yield(); // leaves the deployment's task before `following` cancels it
    auto outcome = deployment->isRunning() ? Result<void>() : deploy::outcomeOf(*deployment);
    if (!outcome && !deployment->undo.isEmpty())
        outcome.error().message += ". " + deployment->undo;
    QD_CO_TRY(outcome);
    co_return deployment;
}

} // namespace

deploy::Command commandFor(const Target &target, const QString &action, const Objects &workloads)
{
    deploy::Command command{
        .action = action, .waits = target.waits(), .timeoutSeconds = target.timeoutSeconds()};
    for (const QJsonObject &each : workloads)
        command.objects.emplace_back(deploy::ObjectName::of(each)).uid.clear();
    return command;
}

Task<Deployment> carryOut(Target *target, deploy::Command command)
{
    RestoringTarget here(*target);
    const deploy::Application application{target->ns, target->name};
    auto running = followUnlessDetached(
        target, std::bind_front(deploy::runCommand, &here, application, command));
    co_return co_await running;
}

Task<Deployment> carryOut(Target *target, definition::Proposal proposal, deploy::Options options)
{
    deploy::ClientTarget cluster(target->client, target->ns);
    QD_CO_TRY(co_await deploy::requireOwnNamespace(&cluster, proposal.plan, deploy::kRightsKinds));
    target->warnings += proposal.plan.warnings;
    options.timeoutSeconds = target->timeoutSeconds();
    auto running = followUnlessDetached(target, [&](const deploy::Observer &observer) {
        definition::Executor executor{target->client, observer};
        executor.helm = target->direct ? target->direct : &target->session;
        return definition::execute(executor, proposal, options);
    });
    co_return co_await running;
}

QJsonObject replyOf(const Target &target, const Deployment &deployment)
{
    const QStringList lines =
        QStringList(target.key() + ": " + deployment.summary()) + deployment.notes;
    return {
        {"message", lines.join(". ")},
        {"revision", deployment.revision},
        {"backup", deployment.backup}};
}

Task<> awaitHealthy(const Target *target, Objects workloads)
{
    const QList<deploy::Step> steps = deploy::stepsToAwait(workloads, commandFor(*target, {}, {}));
    if (steps.isEmpty())
        co_return {};
    const deploy::Plan plan{{target->ns, target->name}, steps.first().awaited};
    const QDeadlineTimer deadline(target->timeoutSeconds() * 1000LL);
    co_return co_await deploy::waitUntilReady(target->client, plan, target->progress, deadline);
}

Task<deploy::Past> readPast(const Target *target)
{
    deploy::ClientTarget cluster(target->client, target->ns);
    const deploy::Application application{target->ns, target->name};
    co_return co_await deploy::readPast(&cluster, application);
}

} // namespace qd::applications
