// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/progress_bar.h"
#include "shared/base/visible.h"

#include <QByteArray>
#include <QJsonObject>
#include <QStringList>
#include <functional>
#include <memory>

namespace qd::cli {

/// The sentence with a full stop, where it has no end of its own.
QString ended(const QString &sentence);

enum class Tone { Plain, Head, Good, Warning, Bad, Faint };

/// Where an applet writes: the shell's two streams, or a test's strings.
class Output {
public:
    using Sink = std::function<void(const QByteArray &)>;
    /// `terminal`: someone reads it as it comes; only then there are colours.
    Output(Sink out, Sink err, bool terminal)
        : m_out(std::move(out))
        , m_err(std::move(err))
        , m_terminal(terminal)
    {
    }
    /// stdout and stderr, which filterTerminalOutput() protects. NO_COLOR is respected.
    static Output standard();

    /// The errno of the last failed write to stdout, or 0. SIGPIPE is ignored once a socket exists.
    int writeError() const { return *m_writeError; }
    bool isTerminal() const { return m_terminal; }
    void line(const QString &text) { m_out(text.toUtf8() + '\n'); }
    void bytes(const QByteArray &bytes) { m_out(bytes); }
    void json(const QJsonObject &object);
    void jsonLine(const QJsonObject &object);
    /// Call it before printing a secret. If stdout is a file, only its owner may then read it.
    void makePrivate();
    /// "qdctl: sentence" on stderr; a full stop is added where none is.
    void error(const QString &sentence);
    /// The output of an interactive remote session, which may control the terminal.
    void sessionBytes(const QByteArray &bytes) { (m_session ? m_session : m_out)(bytes); }
    /// For the person who waits, on stderr; nothing that a script would read.
    void note(const QString &text) { m_err(text.toUtf8() + '\n'); }
    /// On stderr, as they are: another program's errors.
    void errorBytes(const QByteArray &bytes) { m_err(bytes); }
    /// The result is only for line() and bytes(): see trustedEscape().
    QString coloured(const QString &text, Tone tone) const;

    /// Writes all further output above `bar`. standard() calls this if stderr is a terminal.
    void setProgressBar(const std::shared_ptr<ProgressBar> &bar);
    /// Null if there is no terminal. Applets use Invocation::showProgress().
    ProgressBar *progressBar() const { return m_bar.get(); }

    using JsonFilter = std::function<QJsonObject(const QJsonObject &)>;
    /// While `stale`, nothing is green. `mark`, if set, is applied to each JSON document.
    void setStale(bool stale, JsonFilter mark)
    {
        m_stale = stale;
        m_mark = std::move(mark);
    }

    /// If set, a Table prints only the rows that it accepts. It is first called without cells.
    std::function<bool(const QStringList &headings, const QStringList &cells)> rowFilter;

private:
    Sink m_out;
    Sink m_err;
    Sink m_session; ///< stdout without the terminal filter; empty: m_out
    std::shared_ptr<int> m_writeError = std::make_shared<int>(0); ///< shared with the sinks
    std::shared_ptr<ProgressBar> m_bar;
    bool m_terminal;
    bool m_isStandard = false;
    bool m_stale = false;
    JsonFilter m_mark;
};

} // namespace qd::cli
