// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/output.h"

#include "shared/base/json_text.h"
#include "shared/base/terminal_filter.h"
#include "shared/os/file_status.h"
#include "shared/os/libc/libc.h"
#include "shared/os/terminal.h"

#include <cerrno>
#include <cstdio>

namespace qd::cli {
namespace {

const char *code(Tone tone)
{
    switch (tone) {
    case Tone::Head:
        return "[1m";
    case Tone::Good:
        return "[32m";
    case Tone::Warning:
        return "[33m";
    case Tone::Bad:
        return "[31m";
    case Tone::Faint:
        return "[2m";
    case Tone::Plain:
        break;
    }
    return "";
}

Output::Sink to(FILE *file, const std::shared_ptr<int> &error = {})
{
    return [file, error](const QByteArray &bytes) {
        if (!libc::writeStream(file, bytes) && error)
            *error = errno;
    };
}

int stderrColumns()
{
    const int columns = windowSize(STDERR_FILENO).width();
    return columns > 0 ? columns : 80;
}

} // namespace

Output Output::standard()
{
    const bool colours = libc::isTerminal(stdout) && !qEnvironmentVariableIsSet("NO_COLOR");
    const auto toStderr = [write = to(stderr),
                           isFiltered = unfiltered(stderr) != stderr](QByteArray bytes) {
        write(isFiltered ? bytes : bytes.replace(trustedEscape(), "\x1b"));
    };
    const auto writeError = std::make_shared<int>(0);
    Output out(to(stdout, writeError), toStderr, colours);
    out.m_session = to(unfiltered(stdout), writeError);
    out.m_writeError = writeError;
    out.m_isStandard = true;
    if (libc::isTerminal(stderr) && qgetenv("TERM") != "dumb")
        out.setProgressBar(std::make_shared<ProgressBar>(to(unfiltered(stderr)), stderrColumns));
    return out;
}

void Output::setProgressBar(const std::shared_ptr<ProgressBar> &bar)
{
    m_bar = bar;
    for (Sink *const sink : {&m_out, &m_err})
        *sink = [bar, write = *sink](const QByteArray &bytes) { bar->writeAbove(write, bytes); };
}

void Output::json(const QJsonObject &object)
{
    m_out(QJsonDocument(m_mark ? m_mark(object) : object).toJson(QJsonDocument::Indented));
}

void Output::jsonLine(const QJsonObject &object)
{
    m_out(compactJson(m_mark ? m_mark(object) : object) + '\n');
}

void Output::makePrivate()
{
    if (!m_isStandard)
        return;
    if (const auto made = os::makePrivate(STDOUT_FILENO); !made)
        error("Warning: other users may read the secrets in the output: " + made.error().text());
}

void Output::error(const QString &sentence)
{
    m_err("qdctl: " + ended(sentence).toUtf8() + '\n');
}

QString ended(const QString &sentence)
{
    const QString text = sentence.trimmed();
    const bool whole = text.isEmpty() || QStringLiteral(".?!").contains(text.back());
    return whole ? text : text + QLatin1Char('.');
}

QString Output::coloured(const QString &text, Tone tone) const
{
    if (!m_terminal || tone == Tone::Plain || text.isEmpty() || (m_stale && tone == Tone::Good))
        return text;
    const QString escape = QString::fromLatin1(trustedEscape());
    return escape + QLatin1String(code(tone)) + text + escape + QLatin1String("[0m");
}

} // namespace qd::cli
