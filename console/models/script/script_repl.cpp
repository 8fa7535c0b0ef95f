// SPDX-License-Identifier: GPL-3.0-or-later
#include "script_repl.h"

#include "console/models/shell/preferences.h"
#include "script_console.h"
#include "script_library.h"

namespace qd::models {
namespace {

const QString kReplHistoryKey = QStringLiteral("script/history");

} // namespace

ScriptRepl::ScriptRepl(ScriptConsole &console)
    : ScriptOutput(&console)
    , m_console(console)
{
    connect(&console, &ScriptConsole::runnerChanged, this, &ScriptRepl::reset);
    connect(&Preferences::instance(), &Preferences::changed, this, [this](const QString &key) {
        if (key == kReplHistoryKey)
            Q_EMIT historyChanged();
    });
}

QStringList ScriptRepl::history() const
{
    return Preferences::instance().value(kReplHistoryKey, QStringList()).toStringList();
}

void ScriptRepl::remember(const QString &input)
{
    if (input.startsWith(u' ') || input.size() > kMaxHistoryEntry)
        return;
    QStringList inputs = history();
    inputs.removeAll(input);
    inputs.append(input);
    Preferences::instance().setValue(
        kReplHistoryKey, inputs.last(qMin(inputs.size(), kMaxHistory)));
}

bool ScriptRepl::isComplete(const QString &input) const
{
    const auto runner = m_console.newRunner();
    return !runner || runner->isComplete(input);
}

bool ScriptRepl::submit(const QString &input, bool dryRun)
{
    if (m_busy || input.trimmed().isEmpty())
        return false;
    if (input.size() > ScriptFile::kMaxBytes) {
        append(tr("The input is larger than 1 MiB."), ScriptRunner::Kind::Error);
        return false;
    }
    if (m_runner && (m_runner->options().readOnly != m_console.isReadOnly() ||
                     m_runner->options().dryRun != dryRun))
        discardRunner(tr("The REPL was restarted in the new mode. Its variables are cleared."));
    append(input, ScriptRunner::Kind::Input);
    remember(input);
    m_busy = true;
    if (m_runner) {
        m_runner->evaluate(input);
    } else {
        m_firstInput = input;
        if (!start(dryRun))
            discardRunner(tr("The REPL needs a connection to a real cluster."));
    }
    Q_EMIT stateChanged();
    return true;
}

bool ScriptRepl::start(bool dryRun)
{
    m_runner = m_console.newRunner();
    if (!m_runner)
        return false;
    ScriptRunner *const runner = m_runner.get();
    connect(runner, &ScriptRunner::output, this, [this](const QString &line, auto kind) {
        if (kind != ScriptRunner::Kind::Message)
            append(line, kind);
        if (kind == ScriptRunner::Kind::Alert)
            Q_EMIT m_console.alerted(QString(), line);
    });
    connect(runner, &ScriptRunner::ready, this, [this] {
        if (!m_firstInput.isEmpty())
            return m_runner->evaluate(std::exchange(m_firstInput, {}));
        flush();
        m_busy = false;
        Q_EMIT stateChanged();
    });
    connect(runner, &ScriptRunner::finished, this, [this](int status) {
        discardRunner(
            tr("The REPL exited with status %1. The next input restarts it.").arg(status));
    });
    ScriptRunner::Options options;
    options.repl = true;
    options.dryRun = dryRun;
    options.readOnly = m_console.isReadOnly();
    runner->setOptions(options);
    runner->start({}, QStringLiteral("repl"));
    return true;
}

void ScriptRepl::interrupt()
{
    if (!m_firstInput.isEmpty())
        discardRunner(tr("Interrupted"));
    else if (m_runner)
        m_runner->interrupt();
}

void ScriptRepl::reset()
{
    if (m_runner)
        discardRunner(tr("The REPL was reset. Its variables are cleared."));
}

void ScriptRepl::enforceReadOnly()
{
    if (m_runner && m_console.isReadOnly() && !m_runner->options().readOnly)
        discardRunner(tr("The REPL was reset because the session is now read-only."));
}

void ScriptRepl::discardRunner(const QString &notice)
{
    retireRunner(std::move(m_runner), this);
    m_firstInput.clear();
    m_busy = false;
    append(notice, ScriptRunner::Kind::Alert);
    Q_EMIT stateChanged();
}

} // namespace qd::models
