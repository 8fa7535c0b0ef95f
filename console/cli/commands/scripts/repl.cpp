// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/scripts/script_options.h"
#include "console/cli/core/applet.h"
#include "console/client/session/user_profiles.h"
#include "console/scripting/line_reader.h"
#include "console/scripting/repl_input.h"
#include "shared/os/libc/libc.h"
#include "shared/os/text_file.h"

namespace qd::cli {
namespace {

/// Collects lines into complete inputs and passes them to the script host, one at a time.
class Repl {
public:
    Repl(Invocation &run, const scripting::Permissions &permissions)
        : m_run(run)
        , m_editor(makeEditor())
        , m_supervisor(*makeScriptSupervisor(run, permissions, m_editor.get()))
        , m_reader(scripting::kMaxReplInputBytes, [this](const Line &line) { take(line); })
    {
        using scripting::ScriptSupervisor;
        QObject::connect(&m_supervisor, &ScriptSupervisor::ready, &run, [this] { readNext(); });
        QObject::connect(&m_supervisor, &ScriptSupervisor::finished, &run, [this](int status) {
            m_run.finish(m_status.value_or(status));
        });
        run.onInterrupt([this] { interrupt(); });
        m_supervisor.startRepl(run.values().all(QStringLiteral("ARGS")));
    }

private:
    using Line = scripting::LineReader::Line;

    std::unique_ptr<os::LineEditor> makeEditor()
    {
        if (!libc::isTerminal(stdin) || !libc::isTerminal(stderr))
            return nullptr;
        const QString given = m_run.values().text(QStringLiteral("config"));
        return std::make_unique<os::LineEditor>(
            (given.isEmpty() ? session::configFolder() : given) + QStringLiteral("/repl-history"),
            [this](const std::optional<QByteArray> &line) { take(line); });
    }

    void prompt()
    {
        const char *const text = m_input.isEmpty() ? "> " : "... ";
        if (m_editor)
            m_editor->request(text);
        else if (m_isTerminal)
            m_run.out().errorBytes(text);
    }

    void readNext()
    {
        m_isReading = true;
        prompt();
        if (!m_editor)
            m_reader.request();
    }

    void take(const Line &line)
    {
        m_isReading = false;
        if (!line)
            return abort(line.error());
        if (!*line)
            return endInput();
        const auto text = decodeText(**line + '\n');
        if (!text)
            return abort(text.error());
        m_input += *text;
        if (m_input.size() > scripting::kMaxReplInputBytes)
            return abort(sizeLimitError(scripting::kMaxReplInputBytes));
        if (!scripting::isCompleteInput(QString::fromUtf8(m_input.chopped(1))))
            return readNext();
        evaluate();
    }

    void evaluate() { m_supervisor.evaluate(QString::fromUtf8(std::exchange(m_input, {}))); }

    void abort(const Error &error)
    {
        m_run.out().error(explain(error.during(QStringLiteral("Cannot read input"))));
        m_status = exit_status::failed;
        m_supervisor.interrupt();
        m_supervisor.endInput();
    }

    void endInput()
    {
        if (!m_input.isEmpty())
            return evaluate(); // reports the syntax error
        if (m_isTerminal) {
            m_status = exit_status::done;
            m_run.out().note({});
            m_supervisor.interrupt();
        }
        m_supervisor.endInput();
    }

    void interrupt()
    {
        if (m_isTerminal)
            m_run.out().note({});
        if (m_input.isEmpty())
            m_supervisor.interrupt();
        m_input.clear();
        if (m_isReading)
            prompt();
    }

    Invocation &m_run;
    std::unique_ptr<os::LineEditor> m_editor; ///< null unless the user is at a terminal
    scripting::ScriptSupervisor &m_supervisor;
    scripting::LineReader m_reader;
    QByteArray m_input;
    bool m_isTerminal = libc::isTerminal(stdin);
    bool m_isReading = false;
    std::optional<int> m_status; ///< replaces the exit status of the script host
};

} // namespace

QD_COMMAND(400)
Applet replApplet()
{
    Applet applet;
    applet.words = QStringList{"repl"};
    applet.summary = "Evaluate JavaScript interactively against the cluster.";
    applet.details =
        "Reads inputs from standard input and prints each result. The globals are those of\n"
        "`qdctl run`; `_` is the last result. Ctrl+C stops the running input and all\n"
        "subscriptions. Ctrl+D or exit() ends the session.";
    applet.arguments = {{"ARGS", "values of `args`", Argument::Count::Any}};
    applet.options = scriptOptions();
    applet.examples = QStringList{"qdctl repl", "qdctl repl --dry-run"};
    applet.exits = QStringList{
        "1 standard input is not a terminal, and an input failed",
        "137 the session exceeded its memory limit or was killed", "N an input called exit(N)"};
    applet.json = false;
    applet.needsCluster = false; // the script host connects
    applet.run = [](Invocation &run) {
        const auto permissions = permissionsOf(run.values());
        if (!permissions)
            return run.wrongUsage(permissions.error().text());
        run.keep(std::make_unique<Repl>(run, *permissions));
    };
    return applet;
}

} // namespace qd::cli
