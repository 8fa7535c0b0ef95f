// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/line_editor/line_editor.h"

#include "shared/base/terminal_filter.h"

#include <QFile>

// Readline's own headers define macros such as RETURN and TAB, which a unity build would spread.
extern "C" {
extern FILE *rl_outstream;
extern int rl_catch_signals;
extern int rl_inhibit_completion;
void rl_callback_handler_install(const char *prompt, void (*handler)(char *));
void rl_callback_handler_remove();
void rl_callback_read_char();
void rl_callback_sigcleanup();
int rl_clear_visible_line();
int rl_forced_update_display();
void add_history(const char *line);
void stifle_history(int maximum);
int read_history(const char *file);
int write_history(const char *file);
int append_history(int count, const char *file);
int history_truncate_file(const char *file, int lines);
}

namespace qd::os {
namespace {

constexpr int kMaxHistoryLines = 1000;
LineEditor *g_lineEditor = nullptr;

} // namespace

LineEditor::LineEditor(const QString &historyFile, Handler onLine)
    : m_historyFile(QFile::encodeName(historyFile))
    , m_onLine(std::move(onLine))
    , m_input(rl_callback_read_char)
{
    g_lineEditor = this;
    rl_outstream = unfiltered(stderr);
    rl_catch_signals = 0;
    rl_inhibit_completion = 1; // it would complete file names
    stifle_history(kMaxHistoryLines);
    history_truncate_file(m_historyFile.constData(), kMaxHistoryLines);
    read_history(m_historyFile.constData());
}

LineEditor::~LineEditor()
{
    stop();
    g_lineEditor = nullptr;
}

void LineEditor::stop()
{
    if (m_input.isEnabled())
        rl_callback_handler_remove();
    m_input.setEnabled(false);
}

void LineEditor::request(const char *prompt)
{
    if (m_input.isEnabled())
        rl_callback_sigcleanup();
    stop();
    rl_callback_handler_install(prompt, &LineEditor::takeLine);
    m_input.setEnabled(true);
}

void LineEditor::printAbove(const std::function<void()> &print)
{
    if (!m_input.isEnabled())
        return print();
    rl_clear_visible_line();
    std::fflush(rl_outstream);
    print();
    std::fflush(nullptr);
    rl_forced_update_display();
}

void LineEditor::takeLine(char *line)
{
    LineEditor &editor = *g_lineEditor;
    editor.stop();
    std::optional<QByteArray> text;
    if (line)
        text = QByteArray(line);
    std::free(line);
    if (text && !text->isEmpty() && !text->startsWith(' ')) {
        add_history(text->constData());
        if (append_history(1, editor.m_historyFile.constData()) != 0)
            write_history(editor.m_historyFile.constData()); // creates it, with mode 0600
    }
    QMetaObject::invokeMethod(
        &editor.m_input, [&editor, text] { editor.m_onLine(text); }, Qt::QueuedConnection);
}

} // namespace qd::os
