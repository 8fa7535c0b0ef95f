// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/pods/deploy_output.h"
#include "console/cli/commands/pods/service_logs.h"
#include "console/cli/core/confirm.h"
#include "console/cli/core/container_options.h"
#include "console/cli/core/health.h"
#include "console/cli/core/pod_streams.h"
#include "console/cli/core/workload_output.h"
#include "console/client/app_methods/applications.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QTemporaryFile>

namespace qd::cli {
namespace {

Cell appCell(const QJsonObject &row, const QString &path)
{
    const QJsonValue value = kube::valueAt(row, path.toStdString());
    const QString text = value.isArray() ? value.toVariant().toStringList().join(", ")
                                         : value.toVariant().toString();
    if (path == u"state" && row.contains(u"stateCause"))
        return stateCell(text);
    if (path.endsWith(u"bytes", Qt::CaseInsensitive))
        return value.toInteger() > 0 ? formatSize(value.toInteger()) : QString();
    if (value.isDouble() && matchesWhole(path, "created|deleted|.*expires"))
        return QDateTime::fromMSecsSinceEpoch(value.toInteger()).toUTC().toString(Qt::ISODate);
    if (path == u"pods") {
        qint64 restarts = 0;
        for (const QJsonObject &pod : kube::objectsAt(row, "pods"))
            restarts += kube::integerAt(pod, "restarts");
        return restarts;
    }
    if (path == u"ways") {
        QStringList ways;
        for (const QJsonObject &way : kube::objectsAt(row, "ways"))
            ways += way["what"].toString();
        return ways.join(u',');
    }
    if (path == u"current" || path == u"latest")
        return shortId(text);
    return path == u"value" && text.isEmpty() && row["secret"].toBool() ? QString("********")
                                                                        : visible(text);
}

/// Each column is a field of the rows, or HEADING=FIELD.
void printAppRows(Output &out, const QList<QJsonObject> &rows, const QString &columns)
{
    QStringList headings;
    for (const QString &column : columns.split(u' '))
        headings += column.section(u'=', 0, 0).toUpper();
    Table table(headings);
    for (const QJsonObject &row : rows) {
        QList<Cell> cells;
        for (const QString &column : columns.split(u' '))
            cells += appCell(row, column.section(u'=', -1));
        table.add(cells);
    }
    table.print(out);
}

constexpr const char *kVariableColumns = "service variable=name value from";
constexpr const char *kHistoryColumns = "revision time images state backup note";

void printApp(Output &out, const QJsonObject &app)
{
    for (const QString field :
         {"Name=key", "State=state", "Cause=stateCause", "Until=until", "Source=source",
          "URLs=urls", "Deployment=deployment.message", "Follows=git.repository",
          "Commit=git.commit", "Git error=git.error"}) {
        if (const Cell cell = appCell(app, field.section(u'=', 1)); !cell.text.isEmpty())
            out.line(
                QString(field.section(u'=', 0, 0) + u':').leftJustified(12) +
                out.coloured(cell.text, cell.tone));
    }
    const std::pair<const char *, const char *> tables[] = {
        {"services", "service=name kind state image newer=newerImage restarts=pods status"},
        {"reach", "service network=state reached-by=from visitors=entrances"},
        {"variables", kVariableColumns},
        {"domains",
         "domain=host state certificate=certificate.state expires=certificate.expires message"},
        {"volumes", "volume=name state used=usedBytes capacity node copies backup=lastBackup"},
        {"settings", "setting=id value"},
        {"history", kHistoryColumns}};
    for (const auto &[field, columns] : tables) {
        if (const auto rows = kube::objectsAt(app, field); !rows.isEmpty()) {
            out.line({});
            printAppRows(out, rows, columns);
        }
    }
}

/// Options and arguments have the names of the request's fields.
Result<QJsonObject> appRequest(const Invocation &run)
{
    const Values &values = run.values();
    QJsonObject request;
    for (const Option &option : run.applet().options) {
        const QString &name = option.name;
        if (!values.has(name) || matchesWhole(name, "yes|kubeconfig|secret-file|filter|watch"))
            continue;
        if (name.startsWith(u"no-") || name == u"off")
            request[name == u"off" ? "enabled" : name.mid(3)] = false;
        else if (name == u"unset")
            request[name] = QJsonArray::fromStringList(values.all(name));
        else if (option.number)
            request[name] = values.number(name, 0);
        else
            request[name] = option.value.isEmpty() ? QJsonValue(true) : values.text(name);
    }
    for (const Argument &argument : run.applet().arguments) {
        const QString field = argument.name == u"APP" ? "name" : argument.name.toLower();
        const QStringList words = values.all(argument.name);
        QD_TRY(require(!words.contains(QString()), argument.name + " is empty"));
        if (words.isEmpty() || field == u"variable")
            continue;
        if (field == u"service")
            request["services"] = QJsonArray::fromStringList(words);
        else if (matchesWhole(field, "replicas|revision") && matchesWhole(words[0], "[0-9]{1,9}"))
            request[field] = words[0].toInt();
        else
            request[field] = words[0];
    }
    for (const QString &word : values.all("VARIABLE")) {
        QD_TRY(
            require(word.contains(u'='), "Expected NAME=VALUE; choose a service with --service"));
        kube::setEntry(request, "set", word.section(u'=', 0, 0), word.section(u'=', 1));
    }
    for (const QString &word : values.all("secret-file")) {
        QD_TRY(require(word.contains(u'='), "Expected --secret-file NAME=FILE"));
        QD_TRY_ASSIGN(bytes, readTextFileOrStdin(word.section(u'=', 1), kMaxConfigFileBytes));
        const qsizetype ending = bytes->endsWith("\r\n") ? 2 : bytes->endsWith('\n');
        kube::setEntry(
            request, "secrets", word.section(u'=', 0, 0),
            QString::fromUtf8(bytes->chopped(ending)));
    }
    return request;
}

Task<> runApp(Invocation *run, QString columns)
{
    const QString verb = run->applet().words.last();
    auto request = appRequest(*run);
    if (!request) {
        run->wrongUsage(request.error().text());
        co_return {};
    }
    const bool removes = verb == u"remove";
    const bool replaces = verb == u"restore" || request->contains("replace") ||
                          (verb == u"rollback" && request->contains("restore"));
    if ((removes || replaces) && !confirmAtPrompt(
                                     *run, (removes ? "Remove " : "Replace the data of ") +
                                               visible(run->values().text("APP")) + u'?'))
        co_return fail(code::cancelled, "Cancelled");
    const bool listsVariables = verb == u"env" && !request->contains("set") &&
                                !request->contains("secrets") && !request->contains("unset");
    applications::Context context{run->client()};
    context.consent = [run](const QStringList &losses) {
        return obtainConsent(*run, losses, "Delete this data?");
    };
    if (!run->json())
        context.progress = deployProgress(run);
    const QString operation = listsVariables ? "show" : verb;
    auto reply = co_await applications::callByName(context, operation, *request);
    QD_CO_TRY(reply);
    printWarnings(run->out(), kube::stringsAt(*reply, "warnings"));
    if (run->values().has("reveal"))
        run->out().makePrivate();
    if (listsVariables)
        reply = QJsonObject{{"items", reply->value("variables")}};
    if (run->json())
        run->out().json(*reply);
    else if (verb == u"show")
        printApp(run->out(), *reply);
    else if (reply->contains("items"))
        printAppRows(run->out(), kube::objectsAt(*reply, "items"), columns);
    else
        run->out().line(visible(kube::stringAt(*reply, "message")));
    if (const QString undo = kube::stringAt(*reply, "undo"); !undo.isEmpty() && !run->json())
        run->out().note(visible(undo));
    for (const QJsonObject &item : kube::objectsAt(*reply, "items"))
        QD_CO_TRY(
            require(kube::stringAt(item, "error").isEmpty(), "Not all images could be checked"));
    if (matchesWhole(operation, "env|connect|update|rollback|restore"))
        co_return co_await printLiveState(run, run->values().text("APP"));
    co_return {};
}

/// Prints the effects, and then takes the very way that they describe.
Task<> revertApp(Invocation *run, QString verb)
{
    auto request = appRequest(*run);
    QD_CO_TRY(request);
    request->insert("plan", true);
    const applications::Context context{run->client()};
    auto reply = co_await applications::callByName(context, verb, *request);
    QD_CO_TRY(reply);
    QStringList lines = kube::stringsAt(*reply, "effects") << kube::stringAt(*reply, "warning");
    lines.removeAll(QString());
    if (!run->values().has("plan")) {
        printWarnings(run->out(), kube::stringsAt(*reply, "warnings"));
        if (!confirmLosses(*run, lines, "Go back?"))
            co_return fail(code::cancelled, "Cancelled");
        request->remove("plan");
        request->insert("point", reply->value("point"));
        reply = co_await applications::callByName(context, verb, *request);
        QD_CO_TRY(reply);
        lines = QStringList(kube::stringAt(*reply, "message"));
    }
    printWarnings(run->out(), kube::stringsAt(*reply, "warnings"));
    if (run->json())
        run->out().json(*reply);
    for (const QString &line : run->json() ? QStringList() : lines)
        run->out().line(visible(line));
    if (!run->values().has("plan"))
        co_return co_await printLiveState(run, run->values().text("APP"));
    co_return {};
}

/// A load reads the end of its input first, so that nothing stops for a dump that was cut off, or
/// while a slow pipe fills. The file is on a disk, which /tmp may not be, and has no name on Linux.
Result<void> spoolStandardInput(QTemporaryFile &spool)
{
    const QString onDisk = QDir("/var/tmp").exists() ? "/var/tmp" : QDir::tempPath();
    spool.setFileTemplate(qEnvironmentVariable("TMPDIR", onDisk) + "/quarterdeck-load-XXXXXX");
    QFile input;
    if (!input.open(stdin, QIODevice::ReadOnly) || !spool.open())
        return fail(code::io, "Cannot store the input: " + spool.errorString());
    for (QByteArray piece; !(piece = input.read(1 << 20)).isEmpty();) {
        if (spool.write(piece) != piece.size() || !spool.flush())
            return fail(code::io, "Cannot store the input: " + spool.errorString());
    }
    return require(input.error() == QFile::NoError, "Cannot read the input");
}

/// `dump` and `load`.
Task<> transferDump(Invocation *run, QString verb)
{
    auto request = appRequest(*run);
    QD_CO_TRY(request);
    const bool isStandard = request->value("file").toString("-") == u"-";
    applications::Context context{run->client()};
    context.consent = [run](const QStringList &losses) {
        return obtainConsent(*run, losses, "Load in place?");
    };
    if (request->take("in-place").toBool())
        request->insert("inPlace", true);
    QTemporaryFile spool;
    if (verb == u"dump" && isStandard) {
        QD_CO_TRY(require(!run->json(), "--json needs a FILE for the dump"));
        request->remove("file");
        run->out().makePrivate();
        context.output = [run](const QByteArray &bytes) {
            run->out().bytes(bytes);
            finishIfOutputFailed(*run);
            return Result<void>();
        };
    } else if (isStandard) {
        QD_CO_TRY(spoolStandardInput(spool));
        context.input = &spool;
    } else if (
        verb == u"load" &&
        !confirmAtPrompt(
            *run, "Replace the data of " + visible(run->values().text("APP")) + u'?')) {
        co_return fail(code::cancelled, "Cancelled");
    }

    QD_CO_TRY_ASSIGN(reply, co_await applications::callByName(context, verb, *request));
    printWarnings(run->out(), kube::stringsAt(*reply, "warnings"));
    if (run->json())
        run->out().json(*reply);
    else if (!context.output)
        run->out().line(visible(kube::stringAt(*reply, "message")));
    co_return {};
}

/// `logs` and `exec`.
Task<> reachAppPods(Invocation *run, QString verb)
{
    const Values &values = run->values();
    auto showing =
        applications::kShow({run->client()}, {values.text("APP"), values.text("service")});
    QD_CO_TRY_ASSIGN(app, co_await showing);
    const QString ns = kube::stringAt(*app, "namespace");
    LoggedServices services;
    for (const QJsonObject &service : kube::objectsAt(*app, "services")) {
        QList<LoggedPod> &pods = services[service["name"].toString()];
        for (const QJsonObject &pod : kube::objectsAt(service, "pods"))
            pods += LoggedPod{
                pod["name"].toString(), pod["containers"][0].toString(), pod["status"].toString()};
    }
    QD_CO_TRY(require(!services.isEmpty(), "No pod is running"));
    if (verb == u"logs")
        co_return co_await printServiceLogs(run, ns, services, run->values());
    QD_CO_TRY(require(services.size() == 1, "Choose a service with --service"));
    const QList<LoggedPod> pods = services.first();
    const auto pod = std::ranges::find(pods, QString("Running"), &LoggedPod::status);
    QD_CO_TRY(require(pod != pods.end(), "No pod is running"));
    const kubeclient::ExecOptions options{
        pod->container, values.all("COMMAND"), values.has("interactive"), values.has("tty")};
    QD_CO_TRY_ASSIGN(status, co_await execInPod(run, ns, pod->name, options));
    run->finish(*status);
    co_return {};
}

/// `example` starts with the verb.
Applet appApplet(
    const QString &example, const QString &summary, const QList<Argument> &arguments,
    const QList<Option> &options = {}, const QString &columns = {},
    Task<> (*action)(Invocation *, QString) = runApp)
{
    return {
        .words = {"app", example.section(u' ', 0, 0)},
        .summary = summary,
        .arguments = arguments,
        .options =
            options + QList{singleOption(
                          "kubeconfig", "FILE", "connect with this file, such as an invitation")},
        .examples = {"qdctl app " + example},
        .json = action != reachAppPods,
        .run = [columns, action](Invocation &run) {
            action(&run, columns).spawn(&run, [&run](const Result<void> &done) {
                done ? run.finish() : run.fail(done.error());
            });
        }};
}

struct AppCommands {
    using enum Argument::Count;
    const Argument app{"APP", "NAMESPACE/NAME, or a name that only one application has"};
    const Argument services{"SERVICE", "only these services", Any};
    const Option ns = singleOption("namespace", "NAME", "only this namespace", u'n');
    const Option service =
        singleOption("service", "NAME", "the service, if there are several", u's');
    const Option reveal{"reveal", {}, "print the values of secrets"};
    const Option yes{"yes", {}, "do not ask for confirmation", u'y'};
    const Option noWait{"no-wait", {}, "do not wait for the result"};
    const Option timeout{"timeout", "SECONDS", "the time to become healthy (default: 600)",
                         {},        {},        true};

    QList<Applet> forRunning() const
    {
        return {
            appApplet(
                "list", "List the applications.", {}, {ns},
                "namespace name state source urls cause=stateCause"),
            appApplet(
                "show shop", "Show an application's health, services, domains and volumes.", {app},
                {reveal}),
            appApplet(
                "logs shop -f", "Print an application's logs, also of crashed and replaced pods.",
                {app}, QList{service} + serviceLogOptions(), "logs", reachAppPods),
            appApplet(
                "exec shop -s web -it -- sh", "Run a command in a service's first pod.",
                {app, {"COMMAND", "with its arguments, after --", Many}},
                {service,
                 {"interactive", {}, "forward standard input", u'i'},
                 {"tty", {}, "allocate a terminal", u't'}},
                "exec", reachAppPods),
            appApplet(
                "restart shop web", "Replace an application's pods.", {app, services},
                {noWait, timeout}),
            appApplet(
                "stop shop", "Stop an application, and remember its replicas.", {app, services},
                {noWait, timeout}),
            appApplet(
                "start shop", "Start a stopped application.", {app, services}, {noWait, timeout}),
            appApplet(
                "scale shop 3 -s web", "Set the number of a service's replicas.",
                {app, {"REPLICAS", "the number"}}, {service, noWait, timeout}),
            appApplet(
                "env shop -s web MODE=fast --unset DEBUG", "List, set or unset variables.",
                {app, {"VARIABLE", "NAME=VALUE", Any}},
                {service,
                 {"secret-file", "NAME=FILE", "set a secret from a file; - for stdin"},
                 {"unset", "NAME", "remove a variable"},
                 reveal,
                 noWait,
                 timeout},
                kVariableColumns),
            appApplet(
                "connect blog shop -s db", "Let CLIENT reach APP, until app reset undoes it.",
                {{"CLIENT",
                  "an application, NAMESPACE/* for all pods there, or * for every client"},
                 app},
                {service}),
            appApplet(
                "check shop", "Ask the registries whether tags have newer images.", {app}, {},
                "service image current latest newer error"),
            appApplet(
                "watch shop", "Check for newer images every 6 hours.", {app},
                {{"off", {}, "stop checking"}}),
            appApplet(
                "update shop --backup", "Deploy the newest images, and roll back if that fails.",
                {app, services},
                {singleOption("image", "IMAGE", "give one service another image"),
                 {"backup", {}, "back up the volumes first"},
                 {"restore", {}, "as --backup, and a rollback restores that backup"},
                 {"upgrade",
                  {},
                  "convert PostgreSQL's data for a new major version; no rollback after that"},
                 noWait,
                 timeout})};
    }

    QList<Applet> forHistory() const
    {
        return {
            appApplet(
                "timeline shop", "List deployments, crashes, backups, drills and displaced data.",
                {app}, {}, "point=id time event=title back=ways detail"),
            appApplet(
                "revert shop 3 --what both", "Go back to a point of the timeline.",
                {app, {"POINT", "as in app timeline"}},
                {{"what",
                  "PART",
                  "what goes back (default: version)",
                  {},
                  {"version", "both", "data"}},
                 {"plan", {}, "only print what would change and be lost"},
                 yes,
                 timeout},
                "revert", revertApp),
            appApplet(
                "history shop", "List an application's revisions.", {app}, {}, kHistoryColumns),
            appApplet(
                "rollback shop", "Deploy an earlier revision, with the images that it had.",
                {app, {"REVISION", "default: the previous one that worked", Optional}},
                {{"restore", {}, "also restore the backup from before the next update"},
                 yes,
                 noWait,
                 timeout}),
            appApplet("backup shop", "Back up an application's volumes.", {app}),
            appApplet(
                "backups shop", "List the backups that have an application's volumes.", {app}, {},
                "id created state volumes"),
            appApplet(
                "restore shop", "Replace an application's data with that of a backup.",
                {app, {"ID", "the backup (default: the newest consistent one)", Optional}},
                {yes, noWait, timeout}),
            appApplet(
                "dump shop shop.sql", "Write a database's contents as SQL.",
                {app, {"FILE", "default: standard output", Optional}}, {service}, "dump",
                transferDump),
            appApplet(
                "load shop shop.sql", "Load SQL into a copy of a database, and switch to that.",
                {app, {"FILE", "a dump; - for standard input"}},
                {service,
                 {"in-place", {}, "load into the data itself, without a copy"},
                 {"no-backup", {}, "take no backup before a load in place"},
                 yes,
                 timeout},
                "load", transferDump),
            appApplet(
                "remove shop", "Move an application to the trash.", {app},
                {{"data",
                  "WHAT",
                  "the data to delete too (default: keep)",
                  {},
                  {"keep", "volumes", "all"}},
                 consentOption(),
                 noWait,
                 timeout}),
            appApplet(
                "deleted", "List the applications in the trash.", {}, {ns},
                "id name state deleted expires data=bytes"),
            appApplet(
                "undelete shop", "Bring an application back from the trash.",
                {{"APP", "its name, or its ID in the trash"}},
                {{"replace", {}, "if it is deployed again, replace its data and Secrets"},
                 yes,
                 noWait,
                 timeout})};
    }
};

} // namespace

QD_COMMAND(654)
QList<Applet> appApplets()
{
    const AppCommands commands;
    return commands.forRunning() + commands.forHistory();
}

} // namespace qd::cli
