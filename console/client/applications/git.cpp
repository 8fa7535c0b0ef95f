// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/applications/git.h"

#include "console/client/applications/target.h"
#include "console/client/deploy/deployment.h"
#include "console/client/deploy/logins.h"
#include "console/client/deploy/project_origin.h"
#include "console/client/deploy/sources.h"
#include "console/client/project/project.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"
#include "shared/formats/kube/yaml.h"

#include <QDir>

namespace qd::applications {

using namespace kube;

namespace {

/// For a commit that has changed nothing, perhaps because its image is still being built.
constexpr int kMaxAttempts = 12;
constexpr qsizetype kMinMaskedLength = 6;

QJsonObject gitStateOf(const QString &ns, const QString &name, const StringMap &data)
{
    QJsonObject state{{"apiVersion", "v1"}, {"kind", "ConfigMap"}, {"data", toJsonObject(data)}};
    state["metadata"] = QJsonObject{{"namespace", ns}, {"name", gitStateName(name)}};
    setEntry(state, "metadata.annotations", deploy::kOwnerAnnotation, QString(ns + u'/' + name));
    return state;
}

/// Unlike the other operations, these also accept an application that does not exist yet.
Task<> locate(Target *target)
{
    const auto found = co_await findApplication(target);
    if (found || found.error().code != code::notFound)
        co_return found;
    co_return require(!target->ns.isEmpty(), found.error().text() + "; name it as NAMESPACE/NAME");
}

compose::Files filesWithin(const QString &root)
{
    const compose::Files disk = compose::localFiles();
    const auto check = [root](const QString &path) {
        return require(
            isPathWithin(QDir::cleanPath(path), root), "It is outside the repository: " + path);
    };
    return {
        [=](const QString &path) { return check(path) ? disk.info(path) : compose::FileInfo(); },
        [=](const QString &path) { return check(path).and_then([&] { return disk.list(path); }); },
        [=](const QString &path, qsizetype maxBytes) {
            return check(path).and_then([&] { return disk.read(path, maxBytes); });
        }};
}

/// Manifests come as a project without `files`.
Result<compose::Project> readCheckout(const Checkout &checkout, bool hasDockerDefaults)
{
    const compose::Files files = filesWithin(checkout.directory);
    const QFileInfo place(QDir::cleanPath(checkout.directory + u'/' + checkout.path));
    const bool isFile = files.info(place.filePath()).isFile;
    QD_TRY_ASSIGN(names, isFile ? QStringList(place.fileName()) : files.list(place.filePath()));
    compose::Options options{
        .directory = isFile ? place.path() : place.filePath(),
        .files = isFile ? *names : QStringList(),
        .name = checkout.name,
        .environment = checkout.variables,
        .ns = checkout.ns,
        .transfers = true,
        .hasDockerDefaults = hasDockerDefaults};
    for (const QString &name : *names) {
        if (matchesWhole(name, isFile ? ".*compose.*" : R"((docker-)?compose\.ya?ml)"))
            return compose::convert(options, files);
    }
    compose::Project project;
    qsizetype leftBytes = kMaxManifestBytes;
    for (const QString &name : *names) {
        if (!isFile && !matchesWhole(name, R"([^.].*\.(ya?ml|json))"))
            continue;
        QD_TRY_ASSIGN(text, files.read(options.directory + u'/' + name, leftBytes));
        leftBytes -= text->size();
        const auto objects = deploy::parseManifests(*text);
        if (!objects)
            return fail(objects.error().during(name));
        if (isFile && objects->value(0).contains("services"))
            return compose::convert(options, files);
        project.objects += *objects;
    }
    QD_TRY(require(
        !project.objects.isEmpty(), "It has no Compose file or manifests in /" + checkout.path));
    return project;
}

/// A commit must not start a stopped application.
Task<bool> hasStoppedService(kubeclient::Client client, deploy::Application last)
{
    for (const QJsonObject &object : std::as_const(last.objects)) {
        if (podTemplateOf(object).isEmpty())
            continue;
        const auto stored = co_await client.getStored(object, last.ns); // the plan reports errors
        if (stored && isStopped(*stored))
            co_return true;
    }
    co_return false;
}

Task<deploy::Deployment> deployFiles(
    kubeclient::Client client, Checkout checkout, deploy::Application last, QStringList *log)
{
    QD_CO_TRY_ASSIGN(isNew, co_await deploy::hasDockerDefaults(client, checkout.ns, checkout.name));
    QD_CO_TRY_ASSIGN(read, readCheckout(checkout, *isNew));
    QD_CO_TRY(require(
        read->builds.isEmpty(), "The cluster builds no images; push them, and remove `build`"));
    for (const compose::Upload &upload : read->uploads)
        QD_CO_TRY(require(
            isPathWithin(QDir::cleanPath(upload.source), checkout.directory),
            "It is outside the repository: " + upload.source));
    std::ranges::transform(read->warnings, std::back_inserter(*log), &compose::Warning::text);
    deploy::Application app{
        checkout.ns, checkout.name, read->files.isEmpty() ? "manifests" : "compose", read->objects};
    app.note = "Commit " + checkout.commit.left(12);
    for (const char *field : {"domain", "service", "logins"}) // from the console
        setAt(app.input, field, valueAt(last.input, field));
    if (!stringAt(app.input, "domain").isEmpty())
        QD_CO_TRY(deploy::addDomain(app));
    QD_CO_TRY(deploy::addLogins(app));
    QD_CO_TRY_ASSIGN(plan, co_await deploy::plan(client, app));
    auto uploading = project::upload(client, *read, *plan, {});
    QD_CO_TRY_ASSIGN(rest, co_await uploading);
    *log += plan->warnings + rest->warnings;
    auto running = deploy::runDeployment(client, *rest, {}, {});
    co_return co_await running;
}

} // namespace

Task<QStringList> deployCommit(kubeclient::Client client, Checkout checkout)
{
    const QString commit = "Commit " + checkout.commit.left(12);
    QD_CO_TRY_ASSIGN(
        stored,
        co_await client.get(resourceOf(Kind::ConfigMap), checkout.ns, gitStateName(checkout.name)));
    StringMap state = stringMapAt(*stored, "data");
    const int attempts = state["tried"] == checkout.commit ? state["attempts"].toInt() : 0;
    if (attempts > 0 && state["error"].isEmpty())
        co_return QStringList(commit + " is deployed");
    if (attempts >= kMaxAttempts)
        co_return invalid(commit + " is not tried again: " + state["error"]);
    const deploy::Application named{checkout.ns, checkout.name};
    QD_CO_TRY_ASSIGN(revisions, co_await deploy::revisions(client, named));
    const deploy::Application last = revisions->value(0).application;
    QD_CO_TRY_ASSIGN(isHeld, co_await hasStoppedService(client, last));
    QD_CO_TRY(require(!*isHeld, commit + " waits until all services are started"));
    const auto save = [&](int count, const QString &error) {
        state.insert(
            {{"tried", checkout.commit}, {"attempts", QString::number(count)}, {"error", error}});
        return client.patch(
            resourceOf(Kind::ConfigMap), checkout.ns, gitStateName(checkout.name), PatchType::Merge,
            toCompactJson({{"data", toJsonObject(state)}}));
    };
    QD_CO_TRY(co_await save(attempts + 1, "Interrupted"));
    QStringList log;
    const auto deployment = co_await deployFiles(client, checkout, last, &log);
    if (deployment && deployment->hasSucceeded()) {
        state["commit"] = checkout.commit;
        QD_CO_TRY(co_await save(attempts + 1, QString()));
        co_return log << commit + " is deployed";
    }
    const bool hasRun = deployment && deployment->phase != deploy::phase::kRefused;
    const int count = hasRun ? kMaxAttempts : attempts + 1;
    QString cause = deployment ? deployment->summary() : deployment.error().text();
    cause.remove(checkout.directory + u'/');
    for (const QString &value : std::as_const(checkout.variables)) { // viewers can read it
        if (value.size() >= kMinMaskedLength)
            cause.replace(value, "***");
    }
    QD_CO_TRY(co_await save(count, cause));
    co_return invalid(commit + ": " + cause);
}

Response follow(Target *target)
{
    QD_CO_TRY(co_await locate(target));
    const api::AppRepository request{
        target->ns,
        target->name,
        target->text("repository"),
        target->text("ref"),
        target->text("path"),
        target->text("schedule"),
        target->text("secret")};
    QD_CO_TRY(require(isDnsLabel(request.name), "Invalid name; expected a-z, 0-9 and -"));
    QD_CO_TRY(require(
        request.repository.startsWith(u"http"), "Enter the repository's http or https URL"));
    QD_CO_TRY(require(target->group.source != u"helm", "A Helm release cannot follow Git"));
    QJsonObject home{{"apiVersion", "v1"}, {"kind", "Namespace"}};
    setAt(home, "metadata.name", request.ns);
    const kubeclient::WriteOptions options{.force = true};
    const auto stored = co_await target->client.getStored(home, request.ns); // may be forbidden
    if (!stored && hasReason(stored.error(), "NotFound"))
        QD_CO_TRY(co_await target->client.create(home, options));
    const QJsonObject state = gitStateOf(request.ns, request.name, {{"attempts", "0"}});
    QD_CO_TRY(co_await target->client.apply(state, options));
    QD_CO_TRY(co_await target->call(api::kAppFollow, request));
    co_return messageOf(QObject::tr("%1 follows %2").arg(target->key(), request.repository));
}

Response unfollow(Target *target)
{
    QD_CO_TRY(co_await locate(target));
    const api::AppRepository request{target->ns, target->name};
    QD_CO_TRY(co_await target->call(api::kAppFollow, request));
    co_return messageOf(QObject::tr("%1 no longer follows Git").arg(target->key()));
}

} // namespace qd::applications
