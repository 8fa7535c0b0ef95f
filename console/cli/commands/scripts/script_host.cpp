// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/scripts/script_options.h"
#include "console/cli/core/invocation.h"
#include "console/cli/core/stale_output.h"
#include "console/scripting/fall.h"
#include "console/scripting/line_reader.h"
#include "console/scripting/script_supervisor.h"
#include "shared/os/text_file.h"

#include <QLoggingCategory>
#include <csignal>
#include <sys/prctl.h>

namespace qd::cli {
namespace {

/// It ends with whoever started it, and leaves Ctrl+C to him.
void belongToSupervisor()
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    std::signal(SIGINT, SIG_IGN);
    std::signal(SIGTERM, SIG_DFL);
}

/// With --prompt, standard input carries commands, of which the first is then the script.
bool isTextInCommand(const Values &values)
{
    return values.has(QStringLiteral("prompt")) && values.has(QStringLiteral("stdin"));
}

Result<QString> textOf(const Values &values)
{
    if (values.has(QStringLiteral("repl")) || isTextInCommand(values))
        return QString();
    const auto text = values.has(QStringLiteral("stdin"))
                          ? readStdinText(kMaxScriptBytes)
                          : readTextFile(values.text(QStringLiteral("FILE")), kMaxScriptBytes);
    if (!text)
        return fail(text.error());
    return QString::fromUtf8(*text);
}

/// Passes the commands on standard input to a REPL, or to a script that prompts.
class ReplCommands {
public:
    using Start = std::function<void(const QString &text)>;
    /// `start`, if set, takes the first command.
    ReplCommands(Invocation &run, scripting::ScriptHost &script, Start start)
        : m_start(std::move(start))
        , m_reader(kMaxScriptBytes, [this, &run, &script](const scripting::LineReader::Line &line) {
            if (!line)
                return run.fail(line.error());
            if (!*line)
                return script.endInput();
            if (m_start)
                std::exchange(m_start, {})(scripting::textOfCommand(**line));
            else
                scripting::dispatchReplCommand(script, **line);
            m_reader.request();
        })
    {
        QObject::connect(&script, &scripting::ScriptHost::ready, &run, [&run] {
            run.out().bytes(scripting::kReadyLine);
        });
        QObject::connect(
            &script, &scripting::ScriptHost::permissionWanted, &run,
            [&run](const QString &kind, const QString &subject) {
                run.out().bytes(scripting::encodePrompt(kind, subject));
            });
        m_reader.request();
    }

private:
    Start m_start;
    scripting::LineReader m_reader;
};

Result<scripting::ScriptOptions> hostOptions(const Values &values)
{
    QD_TRY_ASSIGN(permissions, permissionsOf(values));
    scripting::ScriptOptions options;
    options.dryRun = values.has(QStringLiteral("dry-run"));
    options.readOnly = values.has(QStringLiteral("read-only"));
    options.extension = values.text(QStringLiteral("extension"));
    options.directory = values.text(QStringLiteral("directory"));
    options.permissions = *permissions;
    options.prompts = values.has(QStringLiteral("prompt"));
    if (values.has(QStringLiteral("module")))
        options.mode = scripting::ScriptMode::Module;
    if (values.has(QStringLiteral("repl")))
        options.mode = scripting::ScriptMode::Repl;
    return options;
}

void host(Invocation &run)
{
    belongToSupervisor();
    // The supervisor would report these warnings as the reason for a nonzero exit status.
    QLoggingCategory::setFilterRules(QStringLiteral(
        "qd.*.info=false\nqd.*.debug=false\nqt.qml.compiler=false\nqt.network.*=false"));
    const Values &values = run.values();
    const auto text = textOf(values);
    const auto options = hostOptions(values);
    if (!text || !options) {
        run.fail(text ? options.error() : text.error());
        return;
    }
    scripting::ScriptLimits limits;
    limits.turnMs = int(values.number(QStringLiteral("turn-ms"), limits.turnMs));
    limits.memoryMiB = int(values.number(QStringLiteral("memory-mib"), limits.memoryMiB));
    auto *const script = run.keep(std::make_unique<scripting::ScriptHost>(run.client(), limits));
    using scripting::ScriptHost;
    QObject::connect(
        script, &ScriptHost::output, &run, [&run](const QString &line, scripting::OutputKind kind) {
            run.out().bytes(scripting::encodeOutput(line, kind));
        });
    QObject::connect(
        script, &ScriptHost::finished, &run, [&run](int status) { run.finish(status); });
    warnAboutQuorum(run.client(), run, [&run](const QString &text) {
        run.out().bytes(scripting::encodeOutput(text, scripting::OutputKind::Alert));
    });
    if (const auto limited = scripting::fall::limitMemory(limits.memoryMiB); !limited) {
        run.fail(limited.error());
        return;
    }
    const ReplCommands::Start start = [script, values, options](const QString &source) {
        script->run(
            source, values.text(QStringLiteral("FILE")), values.all(QStringLiteral("ARGS")),
            *options);
    };
    if (options->mode == scripting::ScriptMode::Repl || options->prompts)
        run.keep(std::make_unique<ReplCommands>(
            run, *script, isTextInCommand(values) ? start : nullptr));
    if (!isTextInCommand(values))
        start(*text);
}

} // namespace

QD_COMMAND(410)
Applet scriptHostApplet()
{
    Applet applet;
    applet.words = QStringList{"script-host"};
    applet.summary = "Host one script (started by qdctl run and the console).";
    applet.arguments = {
        {"FILE", "script file; with --stdin, the name used in error messages"},
        {"ARGS", "arguments passed to the script", Argument::Count::Rest}};
    applet.options = {
        {"turn-ms",
         "MS",
         "stop the script if it runs for MS milliseconds without yielding",
         {},
         {},
         true},
        {"memory-mib", "MIB", "memory limit of the script", {}, {}, true},
        {"dry-run", {}, "print changes instead of sending them"},
        {"read-only", {}, "refuse changes"},
        {"extension", "JSON", "run FILE as an extension of the console"},
        {"directory", "DIR", "where imports start"},
        {"prompt", {}, "request missing permissions; standard input carries commands"},
        {"module", {}, "load FILE as an ES module"},
        {"repl", {}, "read REPL commands from standard input"},
        {"stdin", {}, "read the script from standard input"}};
    applet.options += permissionOptions();
    applet.examples = QStringList{"qdctl script-host tour.js"};
    applet.hidden = true;
    applet.json = false;
    applet.run = host;
    return applet;
}

} // namespace qd::cli
