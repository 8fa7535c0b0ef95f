// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/applets.h"
#include "console/cli/invocation.h"
#include "console/scripting/script_supervisor.h"
#include "shared/base/text_file.h"

#include <QCoreApplication>

namespace qd::cli {
namespace {

QStringList sessionOptions(const Values &values)
{
    QStringList out;
    for (const QString &name : {QStringLiteral("config"), QStringLiteral("profile")}) {
        if (values.has(name))
            out << QStringLiteral("--") + name << values.text(name);
    }
    return out;
}

void print(Invocation &run, const QString &line, scripting::OutputKind kind)
{
    switch (kind) {
    case scripting::OutputKind::Print:
        run.out().line(line);
        break;
    case scripting::OutputKind::Alert:
        run.out().note(QStringLiteral("alert: ") + line);
        break;
    case scripting::OutputKind::Error:
        run.out().note(QStringLiteral("qdctl: ") + line); // as the script's host has said it
        break;
    }
}

void start(Invocation &run)
{
    const Values &values = run.values();
    const QString file = values.text(QStringLiteral("FILE"));
    // Read here, because a pipe such as /dev/stdin is not the same in the script's process.
    const auto text = readTextFile(file, kMaxScriptBytes);
    if (!text)
        return run.fail(text.error());
    if (const int line = firstNonUtf8Line(*text); line > 0)
        run.out().note(
            QStringLiteral(
                "%1:%2: warning: invalid UTF-8 is read as U+FFFD; save the file as UTF-8")
                .arg(file, QString::number(line)));
    scripting::ScriptLimits limits;
    limits.turnMs = int(qMin<qint64>(values.number(QStringLiteral("seconds"), 30), 86'400) * 1000);
    limits.memoryMiB = int(qMin<qint64>(values.number(QStringLiteral("memory"), 512), 1 << 20));
    auto *const supervisor = run.keep(std::make_unique<scripting::ScriptSupervisor>(
        QCoreApplication::applicationFilePath(), sessionOptions(values), limits));
    using scripting::ScriptSupervisor;
    QObject::connect(
        supervisor, &ScriptSupervisor::output, &run,
        [&run](const QString &line, scripting::OutputKind kind) { print(run, line, kind); });
    QObject::connect(
        supervisor, &ScriptSupervisor::finished, &run, [&run](int status) { run.finish(status); });
    run.onInterrupt([supervisor] { supervisor->stop(); });
    supervisor->startText(QString::fromUtf8(*text), file, values.all(QStringLiteral("ARGS")));
}

} // namespace

Applet runApplet()
{
    Applet applet;
    applet.words = QStringList{"run"};
    applet.summary = "Run a script against the cluster.";
    applet.details =
        "The script runs in a separate process. Its globals are `cluster`, `args` (its\n"
        "arguments), `print`, `table`, `sleep`, `waitUntil`, `task`, `alert` and `exit`.";
    applet.arguments = {
        {"FILE", "JavaScript file to run"},
        {"ARGS", "arguments passed to the script", Argument::Count::Rest}};
    applet.options = {
        {"seconds",
         "N",
         "stop the script if it runs for N seconds without yielding (default: 30)",
         {},
         {},
         true},
        {"memory", "MIB", "memory limit of the script (default: 512)", {}, {}, true}};
    applet.examples = QStringList{"qdctl run tour.js", "qdctl run rolling-restart.js web@"};
    applet.exits = QStringList{
        "0 the script completed", "1 the script raised an error or exceeded a limit",
        "130 interrupted by Ctrl+C", "137 the script exceeded its memory limit or was killed",
        "N the script called exit(N)"};
    applet.json = false;
    applet.needsCluster = false; // the script's own process does
    applet.run = start;
    return applet;
}

} // namespace qd::cli
