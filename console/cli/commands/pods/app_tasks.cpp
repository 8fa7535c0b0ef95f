// SPDX-License-Identifier: GPL-3.0-or-later
// The commands for what the cluster does for an application by itself.
#include "console/cli/commands/pods/deploy_output.h"
#include "console/cli/core/confirm.h"
#include "console/cli/core/invocation.h"
#include "console/cli/core/workload_output.h"
#include "console/client/app_methods/applications.h"
#include "shared/formats/kube/json.h"

namespace qd::cli {
namespace {

/// Options and arguments have the names of the request's fields.
QJsonObject taskRequest(const Invocation &run)
{
    const Values &values = run.values();
    QJsonObject request{{"name", values.text("APP")}};
    if (run.applet().words.last() == u"follow") // scripts rely on it to return at once
        request["wait"] = wasTypedAtPrompt() && !run.json();
    for (const Option &option : run.applet().options) {
        const QString &name = option.name;
        if (!values.has(name) || name == u"kubeconfig" || name == u"output")
            continue;
        if (name == u"off" || name.startsWith(u"no-"))
            request[name == u"off" ? "enabled" : name.mid(3)] = false;
        else if (option.number)
            request[name] = values.number(name, 0);
        else
            request[name] = option.value.isEmpty() ? QJsonValue(true) : values.text(name);
    }
    for (const Argument &argument : run.applet().arguments.mid(1)) {
        const QString field = argument.name == u"SERVICE" ? "services" : argument.name.toLower();
        if (argument.count == Argument::Count::One)
            request[field] = values.text(argument.name);
        else
            request[field] = QJsonArray::fromStringList(values.all(argument.name));
    }
    return request;
}

void printTaskText(Output &out, const QString &text)
{
    for (const QString &line : text.split(u'\n', Qt::SkipEmptyParts))
        out.line(visible(line));
}

void printTaskReply(Invocation &run, const QJsonObject &reply, const QString &columns)
{
    Output &out = run.out();
    for (const char *field : {"output", "message", "key"})
        printTaskText(out, kube::stringAt(reply, field));
    if (reply.contains("url"))
        printTaskText(
            out, "URL:    " + kube::stringAt(reply, "url") +
                     "\nSecret: " + kube::stringAt(reply, "secret"));
    if (columns.isEmpty())
        return;
    const QList<QJsonObject> items = kube::objectsAt(reply, "items");
    Table table(columns.toUpper().remove("RUN").split(u' '));
    for (const QJsonObject &item : items) {
        QList<Cell> cells;
        for (const QString &column : columns.split(u' ')) {
            const QVariant value = item[column].toVariant();
            cells += visible(
                item[column].isArray() ? value.toStringList().join(u' ') : value.toString());
        }
        table.add(cells);
    }
    table.print(out);
    for (const QJsonObject &item : run.values().has("output") ? items : QList<QJsonObject>()) {
        out.line({});
        out.line(QStringLiteral("Run %1:").arg(kube::integerAt(item, "number")));
        printTaskText(out, kube::stringAt(item, "output"));
    }
}

/// `example` starts with the operation.
Applet taskApplet(
    const QString &example, const QString &summary, QList<Argument> arguments = {},
    QList<Option> options = {}, const QString &columns = {})
{
    const QString operation = example.section(u' ', 0, 0);
    arguments.prepend({"APP", "NAMESPACE/NAME, or a name that only one application has"});
    options += singleOption("kubeconfig", "FILE", "connect with this file, such as an invitation");
    const auto start = [operation, columns](Invocation &run) {
        applications::callByName({run.client()}, operation, taskRequest(run))
            .spawn(&run, [&run, columns](const Result<QJsonObject> &reply) {
                if (!reply)
                    return run.fail(reply.error());
                printWarnings(run.out(), kube::stringsAt(*reply, "warnings"));
                if (reply->contains("secret"))
                    run.out().makePrivate();
                run.json() ? run.out().json(*reply) : printTaskReply(run, *reply, columns);
                if (run.applet().words.last() != u"follow" || !reply->contains("output"))
                    return run.finish();
                // It has waited for the first deployment.
                printLiveState(&run, run.values().text("APP"))
                    .spawn(&run, [&run](const Result<void> &) { run.finish(); });
            });
    };
    return {
        .words = {"app", operation},
        .summary = summary,
        .arguments = arguments,
        .options = options,
        .examples = {"qdctl app " + example},
        .run = start};
}

QList<Option> runWaitOptions()
{
    return {
        {"no-wait", {}, "do not wait for the result"},
        {"timeout", "SECONDS", "the time to wait for it (default: 600)", {}, {}, true}};
}

} // namespace

QD_COMMAND(654)
QList<Applet> appGitApplets()
{
    const QList<Option> source{
        singleOption("ref", "NAME", "a branch or tag"),
        singleOption("path", "PATH", "a Compose file, a manifest or a directory"),
        singleOption("schedule", "WHEN", "a calendar event (default: every 5 minutes)"),
        singleOption("secret", "NAME", "a Secret with the Git login and Compose's variables"),
        singleOption("fingerprint", "SHA256", "pin this host key of the SSH server")};
    return {
        taskApplet(
            "follow shop/shop https://git.example.org/shop.git",
            "Deploy each new commit of a Git repository.",
            {{"REPOSITORY", "its http, https or SSH URL"}},
            source + runWaitOptions()
                << Option{"wait", {}, "wait for the first run, also in a script"}),
        taskApplet("unfollow shop", "Stop following a Git repository."),
        taskApplet(
            "deploykey shop/shop", "Print the public SSH key with which an application reads Git.",
            {}, {{"replace", {}, "generate another key"}}),
        taskApplet(
            "webhook shop", "Turn on the webhook for pushes, and print its URL and secret.", {},
            {{"replace", {}, "generate another secret"}, {"off", {}, "turn it off"}})};
}

QD_COMMAND(654)
QList<Applet> appTaskApplets()
{
    const Argument task{"TASK", "git, update, or the name of a scheduled command"};
    return {
        taskApplet(
            "autoupdate shop web --schedule 'Sun 04:00'",
            "Deploy newer images on a schedule, after a backup.",
            {{"SERVICE", "only these services", Argument::Count::Any}},
            {singleOption("schedule", "WHEN", "a calendar event (default: 04:00 UTC)"),
             {"window", "MINUTES", "how late an update may start (default: 60)", {}, {}, true},
             {"no-backup", {}, "do not back up the volumes first"},
             {"restore", {}, "a rollback also restores the backup"},
             {"off", {}, "stop updating"}}),
        taskApplet(
            "schedule shop cleanup hourly -s web -- php cron.php",
            "Run a command in a service on a schedule.",
            {{"TASK", "a name for it"},
             {"SCHEDULE", "a calendar event or cron's five fields, such as 03:00 or '*/5 * * * *'"},
             {"COMMAND", "with its arguments, after --", Argument::Count::Many}},
            {singleOption("service", "NAME", "the service, if there are several", u's'),
             {"timeout", "SECONDS", "the time for one run (default: 3600)", {}, {}, true}}),
        taskApplet("unschedule shop cleanup", "Remove a task and its history.", {task}),
        taskApplet(
            "tasks shop", "List what the cluster does for an application on a schedule.", {}, {},
            "task state schedule lastRun nextRun services command message"),
        taskApplet(
            "runs shop cleanup", "List the last runs of a task.", {task},
            {{"output", {}, "also print the end of each run's output"}},
            "number state trigger started finished message"),
        taskApplet("trigger shop cleanup", "Run a task now.", {task}, runWaitOptions())};
}

} // namespace qd::cli
