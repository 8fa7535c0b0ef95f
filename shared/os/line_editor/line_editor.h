// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/os/input.h"

#include <functional>
#include <optional>

namespace qd::os {

/// Reads lines from the terminal with GNU Readline, without blocking the event loop. Readline's
/// state is global, so only one may exist. Windows uses the console's own editing.
class LineEditor {
public:
    /// Receives a line without its terminator, or nothing at the end of the input.
    using Handler = std::function<void(const std::optional<QByteArray> &)>;

    LineEditor(const QString &historyFile, Handler onLine);
    ~LineEditor();
    Q_DISABLE_COPY_MOVE(LineEditor)

    /// Shows the prompt and calls the handler once. Discards a line that is being edited.
    void request(const char *prompt);
    /// Calls `print` with the prompt and the edited line off the screen.
    void printAbove(const std::function<void()> &print);

private:
    static void takeLine(char *line);
    void stop();

    QByteArray m_historyFile;
    Handler m_onLine;
    InputReader m_input;
};

} // namespace qd::os
