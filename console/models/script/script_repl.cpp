// SPDX-License-Identifier: GPL-3.0-or-later
#include "script_repl.h"

#include "console/client/session/secret_store.h"
#include "console/models/common/preferences.h"
#include "script_console.h"
#include "script_library.h"
#include "shared/os/text_file.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>

namespace qd::models {
namespace {

constexpr int kReplHistoryVersion = 1;

} // namespace

ScriptRepl::ScriptRepl(ScriptConsole &console)
    : ScriptOutput(&console)
    , m_console(console)
{
    connect(&console, &ScriptConsole::runnerChanged, this, &ScriptRepl::reset);
}

void ScriptRepl::setProfile(const QString &profile)
{
    if (std::exchange(m_profile, profile) == profile)
        return;
    const QString directory = Preferences::instance().stateDirectory();
    m_history.clear();
    m_historyFile.clear();
    if (!directory.isEmpty()) {
        const QString file =
            directory + "/script-history/" + QUrl::toPercentEncoding(profile) + ".json";
        const QJsonDocument stored =
            QJsonDocument::fromJson(readFileBytes(file, kMaxHistoryBytes).value_or(QByteArray()));
        if (stored[u"version"].toInt() <= kReplHistoryVersion) {
            m_historyFile = file;
            m_history = stored[u"inputs"].toVariant().toStringList().mid(0, kMaxHistory);
        }
    }
    Q_EMIT historyChanged();
}

void ScriptRepl::remember(const QString &input)
{
    if (input.startsWith(u' ') || input.size() > kMaxHistoryEntry)
        return;
    m_history.removeAll(input);
    m_history.append(input);
    m_history = m_history.last(qMin(m_history.size(), kMaxHistory));
    Q_EMIT historyChanged();
    if (m_historyFile.isEmpty())
        return;
    const QJsonObject stored{
        {"version", kReplHistoryVersion}, {"inputs", QJsonArray::fromStringList(m_history)}};
    const auto written = session::writePrivately(m_historyFile, QJsonDocument(stored).toJson());
    if (!written) {
        append(written.error().text(), ScriptRunner::Kind::Error);
        m_historyFile.clear();
    }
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
