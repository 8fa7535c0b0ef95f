// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/container_options.h"
#include "console/cli/core/exec_input.h"
#include "console/cli/core/workload_output.h"
#include "shared/os/libc/libc.h"

#include <QJsonDocument>

namespace qd::cli {
namespace {

constexpr qsizetype kCommandColumnWidth = 40;
const session::CallOptions kContainerCall{session::kWorkloadDeadlineMs, {}};

int intOption(const Values &values, const QString &name, int otherwise)
{
    return int(std::min<qint64>(values.number(name, otherwise), std::numeric_limits<int>::max()));
}

Cell containerStateCell(const Container &container)
{
    const auto cell = [&container](const QString &text, Tone tone) {
        return liveStateCell(text, tone, container.stale);
    };
    switch (container.state) {
    case Container::State::Running:
        return cell("running", Tone::Good);
    case Container::State::Paused:
        return cell("paused", Tone::Warning);
    case Container::State::Restarting:
        return cell("restarting", Tone::Warning);
    case Container::State::Exited:
        return cell(
            QStringLiteral("exited (%1)").arg(container.exitCode),
            container.exitCode == 0 ? Tone::Faint : Tone::Bad);
    case Container::State::Created:
        break;
    }
    return cell("created", Tone::Plain);
}

void printContainers(Invocation &run, const QList<Container> &containers)
{
    Table table(
        {"ID", "NAME", "NODE", "RUNTIME", "IMAGE", "STATE", "CREATED", "ADDRESS", "PORTS", "UNIT",
         "COMMAND"});
    for (const Container &row : containers) {
        const QString command = row.command.size() > kCommandColumnWidth
                                    ? row.command.first(kCommandColumnWidth - 1) + u'…'
                                    : row.command;
        table.add(
            {shortId(row.id), row.name, row.nodeName, row.runtime, row.image,
             containerStateCell(row), ageText(row.created), row.address, row.ports.join(u','),
             row.unit, command});
    }
    if (run.values().has("quiet"))
        table.printFirstColumn(run.out());
    else
        table.print(run.out());
}

void printUntilOutputFails(Invocation &run, session::ContainerStream &stream, bool isTerminal)
{
    printContainerOutput(run, stream, isTerminal);
    QObject::connect(
        &stream, &session::ContainerStream::output, &run, [&run] { finishIfOutputFailed(run); });
}

void showContainerLogs(Invocation &run)
{
    const Values &values = run.values();
    const api::ContainerLogs request{
        values.text("CONTAINER"), values.text("node"), intOption(values, "tail", -1),
        values.has("follow")};
    auto *const logs = run.keep(std::make_unique<session::ContainerStream>(run.client(), request));
    printUntilOutputFails(run, *logs, false);
    QObject::connect(logs, &session::ContainerStream::finished, &run, [&run](const auto &end) {
        end ? run.finish() : run.fail(end.error());
    });
    if (request.follow)
        run.onInterrupt([&run] { run.finish(); });
}

Applet containerLogsApplet()
{
    Applet applet;
    applet.words = QStringList{"container", "logs"};
    applet.summary = "Print a container's output.";
    applet.arguments = {containerArgument()};
    applet.options = {
        containerNodeOption(),
        {"follow", {}, "keep printing until the container exits", u'f'},
        {"tail", "N", "start with the last N lines (default: all)", u'n', {}, true}};
    applet.examples = QStringList{"qdctl container logs web", "qdctl container logs -f -n 20 web"};
    applet.run = showContainerLogs;
    return applet;
}

void execInContainer(Invocation &run)
{
    const Values &values = run.values();
    const auto environment = environmentOf(values);
    if (!environment)
        return run.wrongUsage(environment.error().message);
    api::ContainerExec request{
        .name = values.text("CONTAINER"),
        .node = values.text("node"),
        .command = values.all("COMMAND") + values.all("ARGS"),
        .environment = *environment,
        .user = values.text("user"),
        .input = values.has("interactive"),
        .terminal = values.has("tty")};
    if (request.input && request.terminal && !libc::isTerminal(stdin))
        return run.wrongUsage("Standard input is not a terminal. To pipe input, omit --tty.");
    if (request.terminal) {
        request.columns = terminalSize().width();
        request.rows = terminalSize().height();
        if (!request.environment.join(u'\n').prepend(u'\n').contains(QLatin1String("\nTERM=")))
            request.environment.append("TERM=" + qEnvironmentVariable("TERM", "xterm"));
    }
    auto *const stream =
        run.keep(std::make_unique<session::ContainerStream>(run.client(), request));
    run.keep(std::make_unique<ExecInput>(*stream, request));
    printUntilOutputFails(run, *stream, request.terminal);
    QObject::connect(stream, &session::ContainerStream::finished, &run, [&run](const auto &end) {
        finishWithExitCode(run, end);
    });
}

Applet containerExecApplet()
{
    Applet applet;
    applet.words = QStringList{"container", "exec"};
    applet.summary = "Run a command in a running container.";
    applet.details =
        "Uses the control connection, so it needs no SSH. Options must precede COMMAND.";
    applet.arguments = {
        containerArgument(),
        {"COMMAND", "program to run"},
        {"ARGS", "arguments passed to the program", Argument::Count::Rest}};
    applet.options = {
        containerNodeOption(),
        {"interactive", {}, "connect standard input", u'i'},
        {"tty", {}, "run the command on a pseudo-terminal", u't'},
        environmentOption(),
        containerUserOption()};
    applet.examples = QStringList{
        "qdctl container exec web ls -l /", "qdctl container exec -it web sh",
        "qdctl container exec -i db psql shop <tables.sql"};
    applet.exits = QStringList{"N the command's exit status"};
    applet.run = execInContainer;
    return applet;
}

void inspectContainer(Invocation &run)
{
    const api::ContainerName request{run.values().text("CONTAINER"), run.values().text("node")};
    run.then(
        run.call(api::kContainerInspect, request, kContainerCall),
        [&run](const api::ContainerDetails &details) {
            run.out().makePrivate(); // it includes the environment
            run.out().json(
                {{"container", codec::toJson(details.container)},
                 {"details", QJsonValue::fromVariant(
                                 QJsonDocument::fromJson(details.json.toUtf8()).toVariant())}});
            run.finish();
        });
}

Applet containerInspectApplet()
{
    Applet applet;
    applet.words = QStringList{"container", "inspect"};
    applet.summary = "Print a container's state and configuration as JSON.";
    applet.details = "The output includes the environment, so this needs the operator role.";
    applet.arguments = {containerArgument()};
    applet.options = {containerNodeOption()};
    applet.examples = QStringList{"qdctl container inspect web"};
    applet.run = inspectContainer;
    return applet;
}

struct ContainerVerb {
    const char *word;
    const char *verb; ///< of container.act
    const char *participle;
    const char *summary;
};

/// A failure does not skip the remaining containers; the first one decides the exit status.
void actOnContainers(Invocation &run, const ContainerVerb &verb, QStringList names, int status)
{
    if (names.isEmpty())
        return run.finish(status);
    const api::ContainerAction action{
        verb.verb, names.takeFirst(), run.values().text("node"),
        intOption(run.values(), "time", api::ContainerAction().timeoutSeconds),
        run.values().has("force")};
    run.settle(
        run.call(api::kContainerAct, action, kContainerCall),
        [&run, verb, names, status, name = action.name](const Result<void> &done) {
            if (!done)
                run.out().error(explain(done.error()));
            else if (run.json())
                run.out().jsonLine({{verb.participle, name}});
            else
                run.out().line(visible(name) + u' ' + verb.participle);
            const bool keepsStatus = done || status != exit_status::done;
            actOnContainers(run, verb, names, keepsStatus ? status : statusOf(done.error()));
        });
}

Applet containerVerbApplet(const ContainerVerb &verb)
{
    const QString word = verb.word;
    Applet applet;
    applet.words = QStringList{"container", word};
    applet.summary = verb.summary;
    applet.arguments = {containerArgument(Argument::Count::Many)};
    applet.options = {containerNodeOption()};
    if (word == u"stop" || word == u"restart")
        applet.options.append(
            {"time", "SECONDS", "time between SIGTERM and SIGKILL (default: 10)", u't', {}, true});
    if (word == u"rm")
        applet.options.append({"force", {}, "kill the container if it is running", u'f'});
    applet.examples = QStringList{
        "qdctl container " + word + " web", "qdctl container " + word + " --node node-2 web cache"};
    applet.run = [verb](Invocation &run) {
        actOnContainers(run, verb, run.values().all("CONTAINER"), exit_status::done);
    };
    return applet;
}

} // namespace

QD_COMMAND(580)
Applet containerListApplet()
{
    Applet applet;
    applet.words = QStringList{"container", "list"};
    applet.summary = "List the containers of all nodes, running or not.";
    applet.details = "A node that cannot be reached is reported as a warning on standard error.";
    applet.options = {
        singleOption("node", "NAME", "only the containers of this node"),
        anyRuntimeOption("only the containers of this runtime: native, docker or rkt"),
        {"quiet", {}, "print only the IDs", u'q'}};
    applet.examples =
        QStringList{"qdctl container list", "qdctl container list --node node-2 --json"};
    applet.run = [](Invocation &run) { listWorkloads(run, api::kContainerList, printContainers); };
    return applet;
}

QD_COMMAND(600)
QList<Applet> containerApplets()
{
    return {
        containerLogsApplet(),
        containerExecApplet(),
        containerInspectApplet(),
        containerVerbApplet({"start", "start", "started", "Start stopped containers."}),
        containerVerbApplet({"stop", "stop", "stopped", "Stop containers."}),
        containerVerbApplet({"restart", "restart", "restarted", "Restart containers."}),
        containerVerbApplet({"kill", "kill", "killed", "Send SIGKILL to containers."}),
        containerVerbApplet({"pause", "pause", "paused", "Freeze the processes of containers."}),
        containerVerbApplet({"unpause", "unpause", "unpaused", "Resume paused containers."}),
        containerVerbApplet({"rm", "remove", "removed", "Remove containers."})};
}

} // namespace qd::cli
