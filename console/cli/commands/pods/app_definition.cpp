// SPDX-License-Identifier: GPL-3.0-or-later
// The commands of `qdctl app` that edit, export and import an application's definition.
#include "console/cli/commands/pods/compose_changes.h"
#include "console/cli/commands/pods/compose_command.h"
#include "console/cli/commands/pods/deploy_output.h"
#include "console/cli/core/workload_output.h"
#include "console/client/app_methods/applications.h"
#include "console/client/app_sources/bundle.h"
#include "console/client/app_sources/pipeline.h"
#include "shared/base/invalid.h"
#include "shared/formats/routes/options.h"

namespace qd::cli {
namespace {

deploy::Progress notedProgress(Invocation *run)
{
    return run->json() ? deploy::Progress() : deployProgress(run);
}

applications::Context contextOf(Invocation *run)
{
    return {run->client(), notedProgress(run)};
}

QJsonObject replyWith(const QString &message, const QStringList &warnings)
{
    return {{"message", message}, {"warnings", QJsonArray::fromStringList(warnings)}};
}

void printDefinitionReply(Invocation &run, const QJsonObject &reply)
{
    printWarnings(run.out(), kube::stringsAt(reply, "warnings"));
    if (run.json())
        run.out().json(reply);
    else
        run.out().line(visible(kube::stringAt(reply, "message")));
}

Task<> changeDomain(Invocation *run)
{
    const Values &values = run->values();
    QD_CO_TRY_ASSIGN(options, routes::declarationOf(values.all("option")));
    auto changing = applications::kDomain(
        contextOf(run), {.name = values.text("APP"),
                         .host = values.text("HOST"),
                         .service = values.text("service"),
                         .options = *options,
                         .remove = run->applet().words.last() == u"remove"});
    QD_CO_TRY_ASSIGN(reply, co_await changing);
    printDefinitionReply(*run, *reply);
    co_return co_await printLiveState(run, values.text("APP"));
}

Task<> resetApp(Invocation *run)
{
    const QString name = run->values().text("APP");
    auto resetting = applications::kReset(contextOf(run), {name, run->values().all("SETTING")});
    QD_CO_TRY_ASSIGN(reply, co_await resetting);
    printDefinitionReply(*run, *reply);
    co_return co_await printLiveState(run, name);
}

Task<> exportApp(Invocation *run)
{
    auto showing = applications::kShow(contextOf(run), {run->values().text("APP")});
    QD_CO_TRY_ASSIGN(app, co_await showing);
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    QD_CO_TRY_ASSIGN(
        draft, co_await definition::open(
                   client, kube::stringAt(*app, "namespace"), kube::stringAt(*app, "name")));
    const QString directory = run->values().text("DIRECTORY");
    QD_CO_TRY_ASSIGN(warnings, definition::writeBundle(draft->definition, directory));
    const QString message =
        "Exported to " + directory + ", with its secrets and without its volumes";
    printDefinitionReply(*run, replyWith(message, *warnings));
    co_return {};
}

Task<> importApp(Invocation *run)
{
    const Values &values = run->values();
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    auto reading = definition::readBundle(
        client, values.text("DIRECTORY"), values.text("namespace"), values.has("share"), {});
    auto draft = co_await reading;
    if (draft && draft->project)
        draft = co_await definition::withBuiltImages(run->client(), *draft);
    QD_CO_TRY(draft);
    draft->isImport = true;
    const QString key = draft->definition.key();
    if (!draft->stored.source.kind.isEmpty() && !values.has("replace"))
        co_return fail(
            code::conflict, key + " exists; pass --replace to replace its source and settings");
    auto proposal = co_await definition::propose(client, *draft);
    QD_CO_TRY(proposal);
    if (values.has("accept-changes"))
        proposal->needsConsent.clear();
    QD_CO_TRY_ASSIGN(unserved, co_await definition::domainWarnings(run->client(), *proposal));
    for (const definition::SummaryLine &line : proposal->summary)
        run->out().note(visible(line.text()));
    auto running =
        definition::execute({client, {notedProgress(run)}, transferProgress(run)}, *proposal, {});
    QD_CO_TRY_ASSIGN(ended, co_await running);
    QD_CO_TRY(deploy::outcomeOf(*ended));
    printDefinitionReply(
        *run, replyWith("Deployed " + key, proposal->plan.warnings + *unserved + ended->notes));
    co_return co_await printLiveState(run, key);
}

Applet definitionApplet(Task<> (*action)(Invocation *), Applet applet)
{
    applet.options +=
        singleOption("kubeconfig", "FILE", "connect with this file, such as an invitation");
    applet.json = true;
    applet.run = [action](Invocation &run) {
        action(&run).spawn(&run, [&run](const Result<void> &done) {
            done ? run.finish() : run.fail(done.error());
        });
    };
    return applet;
}

} // namespace

QD_COMMAND(654)
QList<Applet> appDefinitionApplets()
{
    const Argument app{"APP", "NAMESPACE/NAME, or a name that only one application has"};
    const Argument host{"HOST", "such as shop.example.com"};
    return {
        definitionApplet(
            changeDomain,
            {.words = {"app", "domain", "add"},
             .summary = "Serve an application at a domain, or change that domain.",
             .arguments = {app, host},
             .options =
                 {singleOption(
                      "service", "NAME[:PORT]", "where it leads, if there is a choice", u's'),
                  {"option", "NAME=VALUE", "such as timeout=10m; an empty value removes it"}},
             .examples =
                 {"qdctl app domain add shop shop.example.com --service web:80",
                  "qdctl app domain add shop shop.example.com --option allow-list=10.0.0.0/8"}}),
        definitionApplet(
            changeDomain, {.words = {"app", "domain", "remove"},
                           .summary = "Remove a domain from an application.",
                           .arguments = {app, host},
                           .examples = {"qdctl app domain remove shop shop.example.com"}}),
        definitionApplet(
            resetApp,
            {.words = {"app", "reset"},
             .summary = "Remove settings, so that the source's values apply again.",
             .arguments = {app, {"SETTING", "as qdctl app show lists it", Argument::Count::Many}},
             .examples = {"qdctl app reset shop web.replicas web.env.MODE"}}),
        definitionApplet(
            exportApp, {.words = {"app", "export"},
                        .summary = "Write an application's source and settings as files.",
                        .arguments = {app, {"DIRECTORY", "a new directory"}},
                        .examples = {"qdctl app export shop shop-files"}}),
        definitionApplet(
            importApp,
            {.words = {"app", "import"},
             .summary = "Deploy an exported application.",
             .arguments = {Argument{"DIRECTORY", "from qdctl app export"}},
             .options =
                 {singleOption("namespace", "NAME", "another namespace than it had", u'n'),
                  {"replace", {}, "replace an application of the same name"},
                  composeConsentOption(),
                  {"share",
                   {},
                   "in another namespace, share named volumes and paths as the files say"}},
             .examples = {"qdctl app import shop-files"}})};
}

} // namespace qd::cli
