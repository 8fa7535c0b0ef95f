// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/workflows/app_commands.h"

#include "console/client/app_methods/applications.h"
#include "console/client/app_sources/pipeline.h"
#include "shared/base/invalid.h"
#include "shared/protocol/api/methods/applications.h"
#include "shared/protocol/application/record.h"
#include "tests/simulation/operations/network.h"

namespace qd::opsim::apps {
namespace {

using definition::Draft;
using kube::objectsAt;
using kube::stringAt;

const QString kDeclaredHost = QStringLiteral("file.blog.test");
const QStringList kAddedHosts{
    "one.blog.test", "two.blog.test", "three.blog.test", "four.blog.test"};
const QStringList kEdits{"same",      "variable",   "password", "backup",
                         "rename-db", "rename-web", "domain"};

kubeclient::Client clientOf(User *user)
{
    return kubeclient::Client(user->session.kubeTransport());
}

Task<> change(User *user, QString operation, QJsonObject request = {})
{
    QD_CO_TRY(co_await callApp(user, operation, request));
    co_return {};
}

/// Counts from the newest, so that a variant survives shrinking.
Result<QJsonObject> pick(const QList<QJsonObject> &candidates, const QString &variant)
{
    QD_TRY(require(!candidates.isEmpty(), "There is nothing to choose from"));
    return candidates[variant.section(u'.', -1).toInt() % candidates.size()];
}

void expectVersion(User *user, const QStringList &version)
{
    if (!version.isEmpty())
        user->promise.goal = [version](const View &after) { return after.version() == version; };
}

// Files

/// Those that no file has, and so no `up` may drop.
QSet<QString> settingsIn(const View &view)
{
    QSet<QString> settings(view.hosts.keyBegin(), view.hosts.keyEnd());
    for (const Service &each : view.services)
        settings += each.variables.value("NOTE");
    return settings -= {kDeclaredHost, QString()};
}

QString edit(User *user, const QString &variant)
{
    Project &project = user->project;
    const QString number = QString::number(++user->edits);
    if (variant == u"variable" || variant == u"backup")
        project.mode = "mode-" + number;
    else if (variant == u"rename-db")
        project.db = "db-" + number;
    else if (variant == u"rename-web")
        project.web = "web-" + number;
    else if (variant == u"domain")
        project.declaresDomain = !project.declaresDomain;
    user->hasRenamedDb |= variant == u"rename-db";
    if (variant == u"password") {
        project.password = "secret-" + number;
        user->promise.output += "The user has edited " + kPassword;
    }
    user->promise.goal = [project, settings = settingsIn(user->seen)](const View &after) {
        return after.version() == QStringList{project.db, project.web, project.mode} &&
               settingsIn(after).contains(settings);
    };
    return project.text();
}

Task<Draft> withText(User *user, Draft draft, QString text)
{
    const definition::ComposeInput input{
        .options = {.name = "blog"},
        .source = {.origin = definition::origin::kText, .text = std::move(text)}};
    return definition::withCompose(clientOf(user), std::move(draft), input);
}

Task<Draft> openDraft(User *user)
{
    return definition::open(clientOf(user), "blog", "blog");
}

Task<> execute(User *user, definition::Proposal proposal, bool backsUp = false)
{
    QStringList lines = proposal.plan.warnings;
    for (const definition::SummaryLine &line : std::as_const(proposal.summary))
        lines += line.text();
    user->promise.plan = lines.join(u'\n');
    const definition::Executor executor{clientOf(user)};
    const deploy::Options options{.rollsBack = backsUp, .backsUp = backsUp};
    QD_CO_TRY_ASSIGN(ended, co_await definition::execute(executor, proposal, options));
    co_return deploy::outcomeOf(*ended);
}

/// It exports the application first, for a later import.
Task<> up(User *user, QString variant)
{
    QD_CO_TRY_ASSIGN(opened, co_await openDraft(user));
    if (opened->last.number > 0 && definition::hasDefinition(opened->last.application)) {
        user->exported = opened->stored;
        user->exportedVersion = user->seen.version();
    }
    QD_CO_TRY_ASSIGN(draft, co_await withText(user, *opened, edit(user, variant)));
    QD_CO_TRY_ASSIGN(proposal, co_await definition::propose(clientOf(user), *draft));
    co_return co_await execute(user, *proposal, variant == u"backup");
}

/// As definition::readBundle(), without its files.
Task<> import(User *user, QString)
{
    auto opened = co_await openDraft(user);
    QD_CO_TRY(opened);
    opened->definition.settings = user->exported->settings;
    opened->isImport = true;
    QD_CO_TRY_ASSIGN(draft, co_await withText(user, *opened, user->exported->source.text));
    QD_CO_TRY_ASSIGN(proposal, co_await definition::propose(clientOf(user), *draft));
    expectVersion(user, user->exportedVersion);
    co_return co_await execute(user, *proposal);
}

// Settings and tasks

Task<> setVariable(User *user, QString variant)
{
    const bool isPassword = variant == u"password";
    const QString role = isPassword ? "db" : variant;
    const QString name = isPassword ? kPassword : "NOTE";
    const QString value = "value-" + QString::number(++user->edits);
    user->promise.output += "The user has set " + name;
    user->promise.goal = [=](const View &after) {
        return after.services.value(role).variables.value(name) == value;
    };
    return change(
        user, "env", {{"service", user->seen.nameOf(role)}, {"set", QJsonObject{{name, value}}}});
}

Task<> addDomain(User *user, QString host)
{
    user->promise.goal = [host](const View &after) { return after.hosts.contains(host); };
    const QString service = user->seen.nameOf("web") + ":80";
    return change(user, "domain", {{"host", host}, {"service", service}});
}

Task<> removeDomain(User *user, QString host)
{
    user->model.unlock(host);
    user->promise.goal = [host](const View &after) { return !after.hosts.contains(host); };
    return change(user, "domain", {{"host", host}, {"remove", true}});
}

template <bool Locks>
Task<> setRestriction(User *user, QString host)
{
    if (!Locks)
        user->model.unlock(host);
    user->promise.goal = [host](const View &after) { return after.hosts.value(host) == Locks; };
    const QJsonObject options{{"password", Locks ? "ann:sesame" : ""}};
    return change(user, "domain", {{"host", host}, {"options", options}});
}

/// Between one replica and two.
int expectScaling(User *user, const QString &role)
{
    const int count = user->seen.services.value(role).replicas == 1 ? 2 : 1;
    user->promise.goal = [=](const View &after) { return after.services[role].replicas == count; };
    return count;
}

Task<> scale(User *user, QString role)
{
    const int count = expectScaling(user, role);
    return change(user, "scale", {{"service", user->seen.nameOf(role)}, {"replicas", count}});
}

Task<> scaleAsKubectl(User *user, QString role)
{
    QD_CO_TRY(co_await clientOf(user).scale(
        kube::resourceOf(kube::Kind::Deployment), "blog", user->seen.nameOf(role),
        expectScaling(user, role)));
    co_return {};
}

Task<> schedule(User *user, QString role)
{
    return change(
        user, "schedule",
        {{"task", "in-" + role},
         {"schedule", "2099-01-01"},
         {"service", user->seen.nameOf(role)},
         {"command", QJsonArray{"true"}}});
}

Task<> unschedule(User *user, QString task)
{
    user->tasks.remove(task);
    user->removedTasks.remove(task);
    return change(user, "unschedule", {{"task", task}});
}

// Going back

Task<> backUp(User *user, QString)
{
    const QList<int> tokens = Model::presentTokens();
    QD_CO_TRY_ASSIGN(reply, co_await callApp(user, "backup"));
    user->backups.insert(stringAt(*reply, "id"), tokens.value(tokens.size() - 1));
    co_return {};
}

Task<> restore(User *user, QString variant)
{
    QD_CO_TRY_ASSIGN(listed, co_await callApp(user, "backups"));
    QD_CO_TRY_ASSIGN(backup, pick(objectsAt(*listed, "items"), variant));
    const QString id = stringAt(*backup, "id");
    user->promise.replacesData = true;
    user->promise.goal = [user, token = user->backups.value(id)](const View &after) {
        return after.version() == user->seen.version() &&
               (token == 0 || Model::presentTokens().contains(token));
    };
    const QJsonObject request{{"id", id}};
    co_return co_await change(user, "restore", request);
}

/// The variant is WHAT.INDEX.
Task<> revert(User *user, QString variant)
{
    const QString what = variant.section(u'.', 0, 0);
    QD_CO_TRY_ASSIGN(timeline, co_await callApp(user, "timeline"));
    QList<QJsonObject> offers;
    for (const QJsonObject &point : objectsAt(*timeline, "items")) {
        for (QJsonObject way : objectsAt(point, "ways")) {
            way["point"] = point["id"];
            if (way["what"] == what)
                offers += way;
        }
    }
    QD_CO_TRY_ASSIGN(way, pick(offers, variant));

    user->promise.plan =
        (kube::stringsAt(*way, "effects") << stringAt(*way, "warning")).join(u'\n');
    user->promise.replacesData = what != u"version";
    if (what == u"data")
        expectVersion(user, user->seen.version());
    const QJsonObject request{{"point", way->value("point")}, {"what", what}};
    co_return co_await change(user, "revert", request);
}

Task<> rollBack(User *user, QString variant)
{
    const deploy::Application app{"blog", "blog"};
    QD_CO_TRY_ASSIGN(history, co_await deploy::revisions(clientOf(user), app));
    const bool restores = user->promise.replacesData = variant.startsWith(u"restore");
    QList<QJsonObject> requests;
    for (qsizetype i = 1; i < history->size(); ++i) {
        if (!restores || !history->at(i - 1).backup.isEmpty())
            requests += QJsonObject{{"revision", history->at(i).number}, {"restore", restores}};
    }
    QD_CO_TRY_ASSIGN(request, pick(requests, variant));
    expectVersion(user, user->versions.value(request->value("revision").toInt()));
    co_return co_await change(user, "rollback", *request);
}

// Removing and undeleting

void expectRemoval(User *user, bool deletesData)
{
    user->hasRemoved = true;
    user->hasDeletedBareClaims |= deletesData && !user->seen.isDeployed();
    user->removedTasks = user->seen.isDeployed() ? user->tasks : QSet<QString>();
    user->promise.replacesData = deletesData;
    user->promise.goal = [deletesData](const View &after) {
        return !after.isDeployed() && after.hosts.isEmpty() && after.hasClaim != deletesData;
    };
}

template <bool DeletesData>
Task<> down(User *user, QString)
{
    expectRemoval(user, DeletesData);
    user->promise.endsTasks = DeletesData;
    const deploy::Application app{"blog", "blog", "compose"};
    const deploy::Removal removal{DeletesData};
    QD_CO_TRY_ASSIGN(plan, co_await definition::planRemoval(clientOf(user), app, removal, true));
    QD_CO_TRY(co_await deploy::runRemoval(clientOf(user), *plan, deploy::Progress(), 600));
    co_return {};
}

Task<> removeApp(User *user, QString data)
{
    expectRemoval(user, data != u"keep");
    user->promise.endsTasks = true;
    return change(user, "remove", {{"data", data}});
}

/// By its name, the last removal over the present application, or what a rename has left.
Task<> undelete(User *user, QString variant)
{
    const bool replaces = variant == u"replace";
    user->promise.replacesData = replaces || !user->seen.hasClaim;
    user->promise.goal = [](const View &after) { return after.services.size() == 2; };
    QJsonObject request{{"replace", replaces}};
    if (variant != u"plain") {
        const api::AppName scope{"blog"};
        QD_CO_TRY_ASSIGN(reply, co_await command(api::kAppDeleted, scope));
        auto entries = api::fromCbor<api::Items<TrashEntry>>(*reply).value().items;
        entries.removeIf([replaces](const TrashEntry &each) {
            const auto has = [&each](const char *name) {
                return !each.objects.filter(name).isEmpty();
            };
            // A rename may leave "web" beside an expired revision. By its ID, it would run again.
            const bool isRemoval = has("Secret/quarterdeck.blog.v") &&
                                   (has("Deployment/db") || !has("Deployment/web"));
            return replaces ? each.directories.isEmpty() && !isRemoval : has("Deployment/web");
        });
        QD_CO_TRY(require(!entries.isEmpty(), "The trash has no such entry"));
        request["name"] = "blog/" + entries.first().id;
    }
    QD_CO_TRY(co_await change(user, "undelete", request));
    if (variant == u"plain")
        user->tasks += user->removedTasks;
    if (user->promise.output.filter("is not in the trash; deploy").isEmpty())
        co_return {};
    user->seen = View::now(); // what the next plan starts from
    co_return co_await up(user, "same");
}

/// Erases the entries that have no data, as their expiry would.
Task<> emptyTrash(User *user, QString)
{
    user->removedTasks.clear();
    QD_CO_TRY_ASSIGN(reply, co_await command(api::kTrashList));
    QD_CO_TRY_ASSIGN(entries, api::fromCbor<api::Items<TrashEntry>>(*reply));
    for (const TrashEntry &entry : std::as_const(entries->items)) {
        const api::TrashEmpty request{entry.id};
        if (entry.directories.isEmpty())
            QD_CO_TRY(co_await command(api::kTrashEmpty, request));
    }
    co_return {};
}

// Running

Task<> setRunning(User *user, const QString &operation)
{
    user->promise.goal = [runs = operation != u"stop"](const View &after) {
        return std::ranges::all_of(
            after.services, [runs](const Service &each) { return (each.replicas > 0) == runs; });
    };
    return change(user, operation);
}

Task<> stop(User *user, QString)
{
    co_return co_await setRunning(user, "stop");
}

Task<> start(User *user, QString)
{
    co_return co_await setRunning(user, "start");
}

Task<> restart(User *user, QString)
{
    co_return co_await setRunning(user, "restart");
}

// The variants

QStringList when(bool condition, const QStringList &variants = {QString()})
{
    return condition ? variants : QStringList();
}

QStringList ifDeployed(const User &user)
{
    return when(user.seen.isDeployed());
}

QStringList rolesOf(const User &user)
{
    return user.seen.services.keys();
}

QStringList editsOf(const User &)
{
    return kEdits;
}

QStringList addedHosts(const User &user, bool areServed)
{
    QStringList hosts = when(user.seen.isDeployed(), kAddedHosts);
    hosts.removeIf(
        [&](const QString &host) { return user.seen.hosts.contains(host) != areServed; });
    return hosts;
}

QStringList pointsOf(const User &user)
{
    return when(
        user.seen.isDeployed(),
        {"version.0", "version.1", "version.3", "both.0", "both.1", "data.0", "data.1", "data.2"});
}

QStringList removalsOf(const User &user)
{
    if (!user.seen.isDeployed())
        return {"plain", "plain", "replace"};
    return when(user.hasRemoved, {"replace"}) + when(user.hasRenamedDb, {"leftover"});
}

} // namespace

QString Project::text() const
{
    const QString domains = declaresDomain
                                ? "x-quarterdeck-domains: [{host: " + kDeclaredHost + ", port: 80}]"
                                : QString();
    return QStringLiteral(R"(
services:
  %1: {image: "db:1", restart: always, environment: {DB_PASSWORD: %2}, volumes: ["data:/data"]}
  %3: {image: "web:1", restart: always, environment: {MODE: %4}, depends_on: [%1], %5}
volumes: {data: {}}
)")
        .arg(db, password, web, mode, domains);
}

Task<QJsonObject> callApp(User *user, QString operation, QJsonObject request)
{
    request["name"] = request.value("name").toString("blog/blog");
    const applications::Context context{user->session};
    auto reply = co_await applications::callByName(context, operation, request);
    if (reply)
        user->promise.output += kube::stringsAt(*reply, "warnings");
    co_return reply;
}

const QList<CommandKind> &commandKinds()
{
    using U = const User &;
    static const QList<CommandKind> all{
        {"up", 5, editsOf, up},
        {"import", 2, [](U user) { return when(user.exported.has_value()); }, import},
        {"env", 2,
         [](U user) {
             return when(user.seen.isDeployed(), {"db", "web", "password"});
         },
         setVariable},
        {"domain-add", 2, [](U user) { return addedHosts(user, false); }, addDomain},
        {"domain-remove", 3, [](U user) { return addedHosts(user, true); }, removeDomain},
        {"restrict", 3, [](U user) { return user.seen.hosts.keys(false); }, setRestriction<true>},
        {"unrestrict", 3, [](U user) { return user.seen.hosts.keys(true); }, setRestriction<false>},
        {"scale", 2, [](U user) { return when(user.seen.isDeployed(), {"web"}); }, scale},
        {"kubectl-scale", 3, rolesOf, scaleAsKubectl},
        {"schedule", 2, rolesOf, schedule},
        {"unschedule", 3, [](U user) { return user.tasks.values(); }, unschedule},
        {"backup", 2, ifDeployed, backUp},
        {"restore", 3,
         [](U user) {
             return when(user.seen.isDeployed(), {"0", "1", "2"});
         },
         restore},
        {"revert", 5, pointsOf, revert},
        {"rollback", 3,
         [](U user) {
             return when(user.seen.isDeployed(), {"0", "1", "3", "restore.0"});
         },
         rollBack},
        {"down", 2, ifDeployed, down<false>},
        {"down-v", 2, [](U user) { return when(user.seen.hasClaim); }, down<true>},
        {"remove", 2,
         [](U user) {
             return when(user.seen.isDeployed(), {"keep", "volumes"});
         },
         removeApp},
        {"undelete", 5, removalsOf, undelete},
        {"empty-trash", 2, [](U) { return when(true); }, emptyTrash},
        {"stop", 2, ifDeployed, stop},
        {"start", 2, ifDeployed, start},
        {"restart", 2, ifDeployed, restart}};
    return all;
}

} // namespace qd::opsim::apps
