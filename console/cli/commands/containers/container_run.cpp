// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/container_options.h"
#include "console/cli/core/workload_output.h"

namespace qd::cli {
namespace {

constexpr int kSlowStartMs = 3'000;

Result<api::ContainerRun> runRequestOf(const Values &values)
{
    QD_TRY_ASSIGN(environment, environmentOf(values));
    QD_TRY_ASSIGN(memory, values.has("memory") ? parseMemorySize(values.text("memory")) : 0);
    QD_TRY_ASSIGN(millicores, values.has("cpus") ? parseMillicores(values.text("cpus")) : 0);
    api::ContainerRun request;
    request.image = values.text("IMAGE");
    request.node = values.text("node");
    request.name = values.text("name");
    request.runtime = values.text("runtime");
    request.command = values.all("COMMAND");
    if (values.has("entrypoint")) {
        const QString program = values.all("entrypoint").last();
        request.entrypoint = program.isEmpty() ? QStringList() : QStringList{program};
    }
    request.environment = *environment;
    request.volumes = values.all("volume");
    request.ports = values.all("publish");
    request.network = values.text("network");
    request.user = values.text("user");
    request.workingDirectory = values.text("workdir");
    request.hostname = values.text("hostname");
    request.memoryBytes = *memory;
    request.cpuMillicores = *millicores;
    request.maxProcesses = values.number("pids-limit", 0);
    request.readOnly = values.has("read-only");
    request.restart = values.text("restart");
    request.pull = values.text("pull");
    request.attach = !values.has("detach");
    return request;
}

/// One `container run`: starts the container and, without --detach, follows it until it exits.
class ContainerLaunch : public QObject {
public:
    ContainerLaunch(Invocation &run, const api::ContainerRun &request)
        : m_run(run)
    {
        run.onInterrupt([this] { interrupt(); });
        QTimer::singleShot(kSlowStartMs, this, [this] {
            if (!hasStarted() && m_run.out().isTerminal() && !m_run.isOver())
                m_run.out().note("Waiting for the container. `qdctl image list` shows a pull.");
        });
        // No deadline: a pull takes as long as it takes, and a lost node ends the call.
        run.then(
            run.call(api::kContainerRun, request, {0, {}}),
            [this](const Container &container) { started(container); });
    }

private:
    bool hasStarted() const { return !m_container.id.isEmpty(); }
    bool isDetached() const { return m_run.values().has("detach"); }

    void started(const Container &container)
    {
        m_container = container;
        if (isDetached()) {
            if (m_run.json())
                m_run.out().json(codec::toJson(container));
            else
                m_run.out().line(visible(container.id));
            return m_run.finish();
        }
        m_output = std::make_unique<session::ContainerStream>(
            m_run.client(), api::ContainerName{container.id, container.node});
        printContainerOutput(m_run, *m_output);
        connect(m_output.get(), &session::ContainerStream::output, this, [this] {
            if (m_run.out().writeError() != 0 && !std::exchange(m_isAbandoned, true))
                abandon();
        });
        connect(
            m_output.get(), &session::ContainerStream::finished, this, &ContainerLaunch::exited);
        if (m_isStopping)
            stop();
    }

    /// The output cannot be written any more, so the container is stopped.
    void abandon()
    {
        m_output.release()->deleteLater();
        m_run.settle(act(m_run.values().has("rm") ? "remove" : "stop"), [this](const auto &done) {
            done ? finishIfOutputFailed(m_run) : m_run.fail(done.error());
        });
    }

    void exited(const Result<std::optional<int>> &exitCode)
    {
        if (m_isAbandoned)
            return;
        if (!exitCode)
            return m_run.fail(exitCode.error().during(
                QStringLiteral("Cannot follow the container %1, which remains on %2")
                    .arg(m_container.name, m_container.nodeName)));
        if (!m_run.values().has("rm"))
            return finishWithExitCode(m_run, exitCode);
        m_run.settle(act("remove"), [this, exitCode](const Result<void> &removed) {
            if (removed || removed.error().code == code::notFound)
                finishWithExitCode(m_run, exitCode);
            else
                m_run.fail(removed.error().during("Cannot remove " + m_container.name));
        });
    }

    void interrupt()
    {
        if (isDetached() || std::exchange(m_isStopping, true)) {
            m_run.out().error("Interrupted. The container may remain; see `qdctl container list`.");
            return m_run.finish(exit_status::interrupted);
        }
        m_run.out().note("Stopping the container. Press Ctrl+C again to stop waiting.");
        if (hasStarted())
            stop();
    }

    void stop()
    {
        m_run.settle(act("stop"), [this](const Result<void> &stopped) {
            if (!stopped && stopped.error().code != code::notFound)
                m_run.out().error(explain(stopped.error()));
        });
    }

    QFuture<Result<void>> act(const QString &verb)
    {
        const api::ContainerAction action{
            .verb = verb,
            .name = m_container.id,
            .node = m_container.node,
            .force = verb == u"remove"};
        return m_run.call(api::kContainerAct, action, {session::kWorkloadDeadlineMs, {}});
    }

    Invocation &m_run;
    Container m_container;
    std::unique_ptr<session::ContainerStream> m_output;
    bool m_isStopping = false;
    bool m_isAbandoned = false;
};

void runContainer(Invocation &run)
{
    const auto request = runRequestOf(run.values());
    if (!request)
        return run.wrongUsage(request.error().message);
    if (run.values().has("rm") && run.values().has("detach"))
        return run.wrongUsage("--rm cannot be used with --detach: qdctl removes the container "
                              "after it exits. Use `qdctl container rm` instead.");
    if (run.values().has("rm") && !request->restart.isEmpty() && request->restart != u"no")
        return run.wrongUsage("--rm cannot be used with --restart.");
    run.keep(std::make_unique<ContainerLaunch>(run, *request));
}

Option choiceOption(const QString &name, const QString &value, const QStringList &choices)
{
    Option option = singleOption(
        name, value, choices.first() + " (default), " + choices.at(1) + " or " + choices.at(2));
    option.choices = choices;
    return option;
}

QList<Option> containerRunOptions()
{
    Option processes = singleOption("pids-limit", "N", "limit the number of processes");
    processes.number = true;
    return {
        singleOption("node", "NAME", "node name or ID (default: the connected node)"),
        runtimeOption("native (default) or docker"),
        {"detach", {}, "print the container's ID and return", u'd'},
        {"rm", {}, "remove the container after it exits"},
        singleOption("name", "NAME", "container name (default: generated)"),
        environmentOption(),
        {"volume", "SOURCE:PATH[:ro]", "mount a path of the node, or a named volume", u'v'},
        {"publish", "[IP:]PORT:PORT[/udp]", "forward a port of the node to the container", u'p'},
        choiceOption("network", "NETWORK", {"bridge", "host", "none"}),
        containerUserOption(),
        singleOption("workdir", "PATH", "working directory in the container", u'w'),
        singleOption("hostname", "NAME", "host name in the container", u'h'),
        singleOption("memory", "SIZE", "memory limit, e.g. 512m", u'm'),
        singleOption("cpus", "N", "CPU limit, e.g. 0.5"),
        processes,
        choiceOption("restart", "POLICY", {"no", "on-failure", "always"}),
        {"entrypoint", "PROGRAM", "replace the image's entrypoint; \"\" removes it"},
        {"read-only", {}, "mount the root file system read-only"},
        choiceOption("pull", "POLICY", {"missing", "always", "never"})};
}

} // namespace

QD_COMMAND(590)
Applet containerRunApplet()
{
    Applet applet;
    applet.words = QStringList{"container", "run"};
    applet.summary = "Create and start a container on a node.";
    applet.details =
        "Without --detach, shows the container's output until it exits; Ctrl+C stops it. Its\n"
        "standard input is empty. For a shell, start it with --detach and use `container exec "
        "-it`.\n"
        "Options must precede IMAGE.";
    applet.arguments = {
        {"IMAGE", "image name, e.g. busybox:latest"},
        {"COMMAND", "command and arguments (default: the image's)", Argument::Count::Rest}};
    applet.options = containerRunOptions();
    applet.examples = QStringList{
        "qdctl container run --rm busybox echo hello",
        "qdctl container run -d --node node-2 --name web -p 8080:80 busybox httpd -f",
        "qdctl container run --rm --runtime docker -m 64m -v /etc:/host:ro busybox ls /host"};
    applet.exits = QStringList{"N without --detach, the container's exit status"};
    applet.run = runContainer;
    return applet;
}

} // namespace qd::cli
