// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_methods/git.h"

#include "console/client/app_methods/target.h"
#include "console/client/app_orders/client_target.h"
#include "console/client/app_sources/pipeline.h"
#include "console/client/app_sources/relocation.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"
#include "shared/formats/kube/yaml.h"
#include "shared/protocol/application/record.h"
#include "shared/protocol/planning/docker_access.h"

#include <QDir>

namespace qd::applications {

using namespace kube;

namespace {

/// For a commit that has changed nothing, perhaps because its image is still being built.
constexpr int kMaxAttempts = 12;
constexpr qsizetype kMinMaskedLength = 6;

/// In messages, and as the note of its revision.
QString titleOf(const QString &commit)
{
    return deploy::kCommitNote + commit.left(12);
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

/// Sets `objects` if it has manifests, and otherwise returns its Compose files.
Result<definition::ComposeInput> readCheckout(const Checkout &checkout, Objects &objects)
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
        .transfers = true};
    const definition::ComposeInput input{
        options, files, definition::setter::kGit, {.origin = definition::origin::kGit}};
    for (const QString &name : *names) {
        if (matchesWhole(name, isFile ? ".*compose.*" : R"((docker-)?compose\.ya?ml)"))
            return input;
    }
    qsizetype leftBytes = kMaxManifestBytes;
    for (const QString &name : *names) {
        if (!isFile && !matchesWhole(name, R"([^.].*\.(ya?ml|json))"))
            continue;
        QD_TRY_ASSIGN(text, files.read(options.directory + u'/' + name, leftBytes));
        leftBytes -= text->size();
        const auto read = deploy::parseManifests(*text);
        if (!read)
            return fail(read.error().during(name));
        if (isFile && read->value(0).contains("services"))
            return input;
        objects += *read;
    }
    QD_TRY(require(!objects.isEmpty(), "It has no Compose file or manifests in /" + checkout.path));
    return input;
}

Task<definition::Draft>
withCheckout(kubeclient::Client client, definition::Draft draft, Checkout checkout)
{
    Objects manifests;
    auto input = readCheckout(checkout, manifests);
    QD_CO_TRY(input);
    draft.note = titleOf(checkout.commit);
    if (!manifests.isEmpty()) {
        draft.definition.source = {"manifests", definition::origin::kGit};
        draft.definition.source.commit = checkout.commit;
        draft.definition.objects = manifests;
        co_return draft;
    }
    QD_CO_TRY(definition::continueInCheckout(draft, *input));
    input->source.commit = checkout.commit;
    QD_CO_TRY_ASSIGN(converted, co_await definition::withCompose(client, draft, *input));
    QD_CO_TRY(require(
        converted->project->builds.isEmpty(),
        "The cluster builds no images; push them, and remove `build`"));
    for (const compose::Upload &upload : converted->project->uploads)
        QD_CO_TRY(require(
            isPathWithin(QDir::cleanPath(upload.source), checkout.directory),
            "It is outside the repository: " + upload.source));
    co_return converted;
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
    kubeclient::Client client, Checkout checkout, definition::Draft opened, QStringList *log)
{
    QD_CO_TRY_ASSIGN(draft, co_await withCheckout(client, opened, checkout));
    QD_CO_TRY_ASSIGN(proposal, co_await definition::propose(client, *draft));
    // The task may have rights in every namespace, which those who can push must not get.
    deploy::Plan others = proposal->plan;
    const auto securityOf = [](const QJsonObject &ns) {
        kube::StringMap labels = kube::stringMapAt(ns, "metadata.labels");
        const QString level = "pod-security.kubernetes.io/enforce";
        return std::pair(labels[level], labels[level + "-version"]);
    };
    others.changes.removeIf([&](const deploy::Change &change) {
        const bool isHarmless = change.action == deploy::Change::Create ||
                                (change.action == deploy::Change::Update &&
                                 securityOf(change.before) == securityOf(change.after));
        return isHarmless && deploy::nameOf(change.object) == "Namespace/" + checkout.ns;
    });
    deploy::ClientTarget cluster(client, checkout.ns);
    if (const auto own = co_await deploy::requireOwnNamespace(&cluster, others, QStringList());
        !own)
        co_return fail(own.error().during("Git deploys only into the namespace " + checkout.ns));
    std::ranges::transform(
        proposal->project.warnings, std::back_inserter(*log), &compose::Warning::text);
    *log += proposal->plan.warnings;
    std::ranges::transform(
        proposal->summary, std::back_inserter(*log), &definition::SummaryLine::text);
    auto running = definition::execute({client}, *proposal, {});
    QD_CO_TRY_ASSIGN(ended, co_await running);
    *log += ended->notes;
    co_return ended;
}

Task<> saveState(kubeclient::Client client, Checkout checkout, StringMap state)
{
    auto patching = client.patch(
        resourceOf(Kind::ConfigMap), checkout.ns, gitStateName(checkout.name), PatchType::Merge,
        toCompactJson({{"data", toJsonObject(state)}}));
    QD_CO_TRY(co_await patching);
    co_return {};
}

Task<> awaitExclusiveDeployment(kubeclient::Client client, Checkout checkout)
{
    QD_CO_TRY_ASSIGN(known, co_await deploy::deployments(client, checkout.ns, checkout.name));
    if (const deploy::Deployment last = known->value(0); last.isExclusive())
        QD_CO_TRY(co_await deploy::followDeployment(client, last, deploy::Observer()));
    co_return {};
}

/// The cluster continues a deployment after the run that began it has died or lost contact. Until
/// its outcome is stored, "base" has the number of the revision that preceded the attempt.
Task<StringMap> readSettledState(kubeclient::Client client, Checkout checkout)
{
    QD_CO_TRY_ASSIGN(
        stored,
        co_await client.get(resourceOf(Kind::ConfigMap), checkout.ns, gitStateName(checkout.name)));
    StringMap state = stringMapAt(*stored, "data");
    if (state.value("base").isEmpty() || state.value("attempts").toInt() == 0)
        co_return state;
    QD_CO_TRY(co_await awaitExclusiveDeployment(client, checkout));
    const deploy::Application application{checkout.ns, checkout.name};
    QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(client, application));
    const QString tried = state.value("tried");
    StringMap outcome{{"base", QString()}};
    switch (deploy::fateOf(*history, state.value("base").toInt(), titleOf(tried))) {
    case deploy::RevisionFate::Unrecorded:
        break;
    case deploy::RevisionFate::Newest: // another attempt completes it, and replaces no pod
        outcome.insert({{"commit", tried}, {"attempts", "0"}});
        break;
    case deploy::RevisionFate::Superseded:
        outcome.insert({{"commit", tried}, {"error", QString()}});
        break;
    case deploy::RevisionFate::RolledBack:
        outcome.insert(
            {{"attempts", QString::number(kMaxAttempts)},
             {"error", "Rolled back after its run was interrupted"}});
    }
    QD_CO_TRY(co_await saveState(client, checkout, outcome));
    state.insert(outcome);
    co_return state;
}

/// A commit is deployed once, so a rollback or a local deployment lasts until the next one.
Task<QStringList> describeDeployed(kubeclient::Client client, Checkout checkout)
{
    const deploy::Application application{checkout.ns, checkout.name};
    QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(client, application));
    const QString title = titleOf(checkout.commit);
    if (runningCommitOf(*history, checkout.commit) == checkout.commit)
        co_return QStringList(title + " is deployed");
    const QString instead =
        history->isEmpty()
            ? QStringLiteral("the project is down")
            : QStringLiteral("revision %1 runs instead").arg(history->first().number);
    co_return QStringList(title + " does not run: " + instead + ". To deploy it, follow again");
}

} // namespace

QString runningCommitOf(const QList<deploy::Revision> &history, const QString &lastDeployed)
{
    if (history.isEmpty())
        return {};
    const auto source = definition::definitionIn(history).value_or(definition::Definition()).source;
    if (!source.commit.isEmpty())
        return source.commit;
    // Earlier releases name the commit only in the note of the revision that was made from it.
    const QString note = definition::originalOf(history).note;
    return note == titleOf(lastDeployed) || (source.origin == definition::origin::kGit &&
                                             !note.startsWith(deploy::kCommitNote))
               ? lastDeployed
               : note.section(deploy::kCommitNote, 1);
}

Task<QStringList> deployCommit(kubeclient::Client client, Checkout checkout, Task<QString> cloning)
{
    QString commit = titleOf(checkout.commit);
    QD_CO_TRY_ASSIGN(settled, co_await readSettledState(client, checkout));
    StringMap state = *settled;
    int attempts = state["tried"] == checkout.commit ? state["attempts"].toInt() : 0;
    if (attempts > 0 && state["error"].isEmpty())
        co_return co_await describeDeployed(client, checkout);
    if (attempts >= kMaxAttempts)
        co_return invalid(commit + " is not tried again: " + state["error"]);
    QD_CO_TRY(co_await awaitExclusiveDeployment(client, checkout));
    QD_CO_TRY_ASSIGN(draft, co_await definition::open(client, checkout.ns, checkout.name));
    QD_CO_TRY_ASSIGN(isHeld, co_await hasStoppedService(client, draft->last.application));
    QD_CO_TRY(require(!*isHeld, commit + " waits until all services are started"));
    const bool isDown = draft->last.number == 0 && !state.value("commit").isEmpty();
    QD_CO_TRY(require(
        !isDown, commit + " waits, because the project is down; to deploy it, follow again"));
    const auto cloned = co_await cloning;
    if (cloned && *cloned != checkout.commit) { // another push has followed the poll
        checkout.commit = *cloned;
        commit = titleOf(checkout.commit);
        attempts = 0;
    }
    const auto save = [&](int count, const QString &error) {
        state.insert(
            {{"tried", checkout.commit}, {"attempts", QString::number(count)}, {"error", error}});
        return saveState(client, checkout, state);
    };
    if (!cloned && cloned.error().code == code::limit) // or each poll would download it again
        QD_CO_TRY(co_await save(kMaxAttempts, cloned.error().text()));
    QD_CO_TRY(cloned);
    state["base"] = QString::number(draft->last.number);
    QD_CO_TRY(co_await save(attempts + 1, "Interrupted"));
    QStringList log;
    const auto deployment = co_await deployFiles(client, checkout, *draft, &log);
    if (deployment)
        state["base"].clear();
    if (deployment && deployment->hasSucceeded()) {
        state["commit"] = checkout.commit;
        QD_CO_TRY(co_await save(attempts + 1, QString()));
        co_return log << commit + " is deployed";
    }
    const bool hasRun = deployment && deployment->phase != deploy::phase::kRefused;
    const int count = hasRun ? kMaxAttempts : attempts + 1;
    QString cause = deployment ? deployment->summary() : deployment.error().text();
    cause.remove(checkout.directory + u'/');
    const QStringList values = checkout.variables.values() +
                               draft->stored.source.compose.envValues.values() +
                               definition::valuesOf(draft->stored.settings.variables).values();
    for (const QString &value : values) { // viewers can read it
        if (value.size() >= kMinMaskedLength)
            cause.replace(value, "***");
    }
    QD_CO_TRY(co_await save(count, cause));
    co_return invalid(commit + ": " + cause);
}

} // namespace qd::applications
