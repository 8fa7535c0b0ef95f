// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/line_editor/line_editor.h"

#include "shared/os/libc/libc.h"

// The console itself edits the line, and keeps a history until it is closed.
namespace qd::os {

LineEditor::LineEditor(const QString &, Handler onLine)
    : m_onLine(std::move(onLine))
    , m_input([this, line = QByteArray()]() mutable {
        const QByteArray byte = m_input.read(1).value_or(QByteArray());
        if (!byte.isEmpty() && byte != "\n") {
            line += byte;
            return;
        }
        m_input.setEnabled(false);
        m_onLine(byte.isEmpty() ? std::nullopt : std::optional(std::exchange(line, {})));
    })
{
}

LineEditor::~LineEditor() = default;

void LineEditor::request(const char *prompt)
{
    libc::writeStream(stderr, prompt);
    m_input.setEnabled(true);
}

void LineEditor::printAbove(const std::function<void()> &print)
{
    print();
}

} // namespace qd::os
