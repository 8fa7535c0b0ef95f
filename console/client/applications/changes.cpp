// SPDX-License-Identifier: GPL-3.0-or-later
// The operations that deploy a new revision.
#include "console/client/applications/target.h"
#include "console/client/deploy/deployment.h"
#include "console/client/kube/discovery.h"

namespace qd::applications {

using namespace kube;

namespace {

/// Scaling and stopping record no revision, and must outlast a change.
void keepReplicas(deploy::Application &app, const Objects &live)
{
    for (QJsonObject &object : app.objects) {
        const auto found = std::ranges::find(live, deploy::nameOf(object), deploy::nameOf);
        if (found == live.end() ||
            (replicasOf(*found) > 1 && !singleWriterOf(object, live).isEmpty()))
            continue;
        for (const char *path : {"spec.replicas", "spec.suspend"}) {
            if (!valueAt(object, path).isUndefined())
                setAt(object, path, valueAt(*found, path));
        }
    }
}

/// The newest revision, with the images that run now.
Task<deploy::Application> editable(const Target *target)
{
    const QString &source = target->group.source;
    QD_CO_TRY(
        require(source != u"helm", "Helm manages " + target->key() + "; edit its values instead"));
    QD_CO_TRY(require(
        !source.isEmpty(), "Another tool has deployed " + target->key() +
                               "; change it there, or deploy its manifests here"));
    QD_CO_TRY_ASSIGN(revisions, co_await readRevisions(target));
    QD_CO_TRY(require(!revisions->isEmpty(), target->key() + " has no revision; deploy it again"));
    deploy::Application app = revisions->first().application;
    app.images.clear();
    for (const QJsonObject &live : target->group.objects) {
        const auto own = std::ranges::find(app.objects, deploy::nameOf(live), deploy::nameOf);
        if (own != app.objects.end() && !podTemplateOf(live).isEmpty())
            setImage(*own, stringAt(mainContainerOf(live), "image"));
    }
    co_return app;
}

Result<qsizetype> indexOfService(const Target &target, const deploy::Application &app)
{
    QD_TRY_ASSIGN(service, target.onlyService());
    const auto own = std::ranges::find(app.objects, deploy::nameOf(*service), deploy::nameOf);
    QD_TRY(
        require(own != app.objects.end(), "The last revision lacks " + deploy::nameOf(*service)));
    return own - app.objects.begin();
}

/// Any operator of a namespace can rewrite its revisions, and nobody reviews this plan.
Task<> requireHarmless(kubeclient::Client client, deploy::Plan plan)
{
    const deploy::Application &app = plan.application;
    auto discovery = kubeclient::discover(client);
    QD_CO_TRY_ASSIGN(served, co_await discovery);
    for (const deploy::Change &change : std::as_const(plan.changes)) {
        if (app.source != u"helm" &&
            (change.action == deploy::Change::Unchanged || change.action == deploy::Change::Keep))
            continue;
        const QString group = stringAt(change.object, "apiVersion").section(u'/', -2, -2);
        const auto *const kind = served->find(stringAt(change.object, "kind") + u'.' + group);
        if (!kind || !kind->type.has(Resource::Namespaced) ||
            matchesWhole(kind->type.kindName, "Role|RoleBinding|ResourceQuota|LimitRange") ||
            valueAt(change.object, "metadata.namespace").toString(app.ns) != app.ns)
            co_return fail(
                code::denied, "This would change " + deploy::nameOf(change.object) +
                                  "; review the plan in the console");
    }
    co_return {};
}

Result<QJsonObject> replyOf(Target *target, const deploy::Deployment &deployment)
{
    if (!deployment.isRunning())
        QD_TRY(deploy::outcomeOf(deployment));
    const QStringList lines =
        QStringList(target->key() + ": " + deployment.summary()) + deployment.notes;
    return QJsonObject{
        {"message", lines.join(". ")},
        {"revision", deployment.revision},
        {"backup", deployment.backup}};
}

Response deployRevision(Target *target, deploy::Application app, deploy::Options options)
{
    keepReplicas(app, target->group.objects + target->group.shared);
    QD_CO_TRY_ASSIGN(plan, co_await deploy::plan(target->client, app));
    QD_CO_TRY(require(
        plan->baseRevision == target->group.revision,
        app.name + " was deployed meanwhile; try again"));
    QD_CO_TRY(co_await requireHarmless(target->client, *plan));
    target->warnings += plan->warnings;
    options.timeoutSeconds = target->timeoutSeconds();
    QObject following;
    auto running = fromCallback<deploy::Deployment>([&](const auto &done) {
        const auto detach = [done, target](const deploy::Deployment &state) {
            if (state.isInCluster && !target->waits())
                done(state);
        };
        deploy::runDeployment(target->client, *plan, options, {target->progress, detach})
            .spawn(&following, done);
    });
    QD_CO_TRY_ASSIGN(deployment, co_await running);
    co_await yield(); // leaves the deployment's task before `following` cancels it
    co_return replyOf(target, *deployment);
}

Response rollBackRelease(Target *target, deploy::Revision revision, deploy::Revision newest)
{
    const deploy::Application &app = revision.application;
    const deploy::Plan plan{
        app, deploy::compare(newest.application.objects, app.objects), {}, newest.number};
    QD_CO_TRY(co_await requireHarmless(target->client, plan));
    if (!stringAt(app.input, "hooks").isEmpty())
        target->warnings += QStringLiteral("The chart's hooks were not run");
    auto running = deploy::runHelmDeployment(
        target->direct ? *target->direct : target->session, plan,
        {"rollback", "--no-hooks", app.name, QString::number(revision.number)},
        {.timeoutSeconds = target->timeoutSeconds()}, {target->progress});
    QD_CO_TRY_ASSIGN(deployment, co_await running);
    co_return replyOf(target, *deployment);
}

Response rollBackTemplate(Target *target, QJsonObject old)
{
    QJsonObject live = target->objectsOf(u"Deployment").value(0);
    setAt(live, "spec.template", podTemplateOf(old));
    auto replacing = target->client.replace(live);
    QD_CO_TRY(co_await replacing);
    QD_CO_TRY(co_await awaitHealthy(target, Objects(1, live)));
    co_return messageOf(QObject::tr("Rolled back %1").arg(deploy::nameOf(live)));
}

/// The revision to which an automatic rollback has returned without its data, if that rollback has
/// failed or there is nothing earlier to go back to. Otherwise -1.
Task<int> revisionAwaitingData(const Target *target, QList<deploy::Revision> all, int current)
{
    const int returned = undoneTo(all.value(0));
    if (returned == 0 || all.value(1).backup.isEmpty())
        co_return -1;
    QD_CO_TRY_ASSIGN(runs, co_await deploy::deployments(target->client, target->ns, target->name));
    const bool hasFailed = runs->value(0).phase == deploy::phase::kFailed;
    co_return hasFailed || all.last().number >= current ? returned : -1;
}

} // namespace

Response setVariables(Target *target)
{
    auto app = co_await editable(target);
    QD_CO_TRY(app);
    QD_CO_TRY_ASSIGN(index, indexOfService(*target, *app));
    QD_CO_TRY(editVariables(*app, *index, target->request));
    app->note = "Variables of " + serviceNameOf(app->objects.at(*index));
    if (app->source != u"form")
        target->warnings += QObject::tr("Change its files too, or deploying them undoes this");
    const deploy::Options options;
    co_return co_await deployRevision(target, *app, options);
}

Response update(Target *target)
{
    auto app = co_await editable(target);
    QD_CO_TRY(app);
    QD_CO_TRY_ASSIGN(services, target->services());
    deploy::Options options{.pullsNewest = true, .backsUp = boolAt(target->request, "backup")};
    options.restoresData = boolAt(target->request, "restore");
    std::ranges::transform(*services, std::back_inserter(options.pullsOnly), deploy::nameOf);
    app->note = "Update";
    if (const QString image = target->text("image"); !image.isEmpty()) {
        QD_CO_TRY_ASSIGN(index, indexOfService(*target, *app));
        setImage(app->objects[*index], image);
        if (app->source == u"form")
            app->input["image"] = image;
        else
            target->warnings += QObject::tr("Change its files too, or deploying them undoes this");
    }
    QD_CO_TRY_ASSIGN(reply, co_await deployRevision(target, *app, options));
    if (target->group.hasNewerImage) // the tag may have moved only for another architecture
        target->orWarn(co_await checkImages(target));
    co_return reply;
}

Response rollBack(Target *target)
{
    QD_CO_TRY_ASSIGN(all, co_await readRevisions(target));
    int current = all->value(0).number;
    for (const deploy::Revision &each : *all) { // skips the revisions that have failed
        if (each.number == current && undoneTo(each) > 0)
            current = undoneTo(each);
    }
    int named = target->request.value("revision").toInt(-1);
    if (named < 0 && boolAt(target->request, "restore")) {
        QD_CO_TRY_ASSIGN(returned, co_await revisionAwaitingData(target, *all, current));
        named = *returned;
    }
    const auto chosen = std::ranges::find_if(*all, [&](const deploy::Revision &each) {
        return named >= 0 ? each.number == named
                          : each.number < current &&
                                stringAt(each.record, "metadata.labels.status") != u"failed";
    });
    QD_CO_TRY(require(
        chosen != all->end(),
        target->key() + (named < 0 ? " has no earlier revision" : " has no such revision")));
    deploy::Options options;
    if (boolAt(target->request, "restore")) {
        options.restoreFrom = all->value(chosen - all->begin() - 1).backup;
        QD_CO_TRY(require(
            !options.restoreFrom.isEmpty(), "No backup was taken when that revision was replaced"));
    }
    deploy::Application app = chosen->application;
    app.note = "Rollback to " + QString::number(chosen->number);
    if (app.source == u"helm")
        co_return co_await rollBackRelease(target, *chosen, all->first());
    if (app.source == u"deployment")
        co_return co_await rollBackTemplate(target, app.objects.first());
    co_return co_await deployRevision(target, app, options);
}

} // namespace qd::applications
