// SPDX-License-Identifier: GPL-3.0-or-later
#include "script_console.h"

#include "console/models/common/script_arguments.h"
#include "script_documents.h"
#include "script_extensions.h"
#include "script_library.h"
#include "script_prompts.h"
#include "script_recorder.h"
#include "script_repl.h"

#include <QFileInfo>

namespace qd::models {
namespace {

constexpr qsizetype kMaxErrorMarks = 100;

} // namespace

ScriptConsole::ScriptConsole(QObject *parent)
    : ScriptOutput(parent)
    , m_library(new ScriptLibrary(this))
    , m_documents(new ScriptDocuments(this))
    , m_repl(new ScriptRepl(*this))
    , m_extensions(new ScriptExtensions(*this))
    , m_prompts(new ScriptPrompts(this))
    , m_recorder(new ScriptRecorder(*m_documents, this))
{
    connect(m_documents, &ScriptDocuments::textChanged, this, [this] {
        clearMarks();
        Q_EMIT textChanged();
    });
    connect(m_documents, &ScriptDocuments::saved, m_library, &ScriptLibrary::refresh);
}

void ScriptConsole::setRunner(std::unique_ptr<ScriptRunner> runner)
{
    m_runner = std::move(runner);
    m_running = false;
    m_prompts->forgetGrants();
    if (m_runner) {
        m_prompts->watch(*m_runner);
        connect(m_runner.get(), &ScriptRunner::output, this, &ScriptConsole::take);
        connect(m_runner.get(), &ScriptRunner::finished, this, &ScriptConsole::finish);
    }
    Q_EMIT runnerChanged();
    Q_EMIT runningChanged();
}

std::unique_ptr<ScriptRunner> ScriptConsole::newRunner() const
{
    auto runner = m_runner ? m_runner->clone() : nullptr;
    if (runner)
        m_prompts->watch(*runner);
    return runner;
}

QString ScriptConsole::text() const
{
    return m_documents->text();
}

void ScriptConsole::setText(const QString &text)
{
    m_documents->setText(text);
}

void ScriptConsole::clearMarks()
{
    if (m_marks.isEmpty())
        return;
    m_marks.clear();
    Q_EMIT marksChanged();
}

int ScriptConsole::lineNamedIn(const QString &output) const
{
    for (const QString &name : {m_documents->name(), m_documents->path()}) {
        if (name.isEmpty() || !output.startsWith(name + u':'))
            continue;
        const int line = output.mid(name.size() + 1).section(u':', 0, 0).toInt();
        return line > 0 && line <= text().count(u'\n') + 1 ? line : 0;
    }
    return 0;
}

void ScriptConsole::run()
{
    if (!m_runner || m_running)
        return;
    clear();
    clearMarks();
    m_runName = m_documents->name();
    const bool isModule = m_runName.endsWith(u".mjs");
    const auto arguments = splitScriptArguments(m_arguments);
    if (!arguments || (isModule && m_documents->isModified())) {
        append(
            arguments ? tr("Save the module first: it is loaded from its file.")
                      : tr("Invalid arguments: a quotation mark is not closed."),
            ScriptRunner::Kind::Error);
        return finish(1);
    }
    ScriptRunner::Options options;
    options.arguments = *arguments;
    options.dryRun = m_dryRun;
    options.readOnly = isReadOnly();
    options.modulePath = isModule ? m_documents->path() : QString();
    if (!m_documents->path().isEmpty())
        options.directory = QFileInfo(m_documents->path()).path();
    m_runner->setOptions(options);
    m_running = true;
    m_status = -1;
    Q_EMIT runningChanged();
    m_runner->start(text(), m_runName);
}

void ScriptConsole::stop()
{
    if (m_runner && m_running)
        m_runner->stop();
}

void ScriptConsole::finish(int status)
{
    flush();
    m_running = false;
    m_status = status;
    Q_EMIT runningChanged();
}

void ScriptConsole::take(const QString &line, ScriptRunner::Kind kind)
{
    if (kind == ScriptRunner::Kind::Message)
        return;
    append(line, kind);
    if (kind == ScriptRunner::Kind::Alert)
        Q_EMIT alerted(m_runName, line);
    if (kind != ScriptRunner::Kind::Error || m_marks.size() >= kMaxErrorMarks)
        return;
    if (const int at = lineNamedIn(line); at > 0) {
        m_marks.append(QVariantMap{
            {"line", at}, {"severity", "Error"}, {"message", line.section(u':', 2).trimmed()}});
        Q_EMIT marksChanged();
    }
}

} // namespace qd::models
