// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/os/file_descriptor.h"
#include "shared/os/terminal.h"

#include <QElapsedTimer>
#include <optional>
#include <poll.h>
#include <string>

namespace qd::appc {

/// Stage1's standard input. It passes the input to an interactive app, and watches a terminal for
/// the escape sequence: Ctrl+] three times within a second.
class PodTerminal {
public:
    explicit PodTerminal(bool isInteractive);

    bool isTerminal() const { return m_mode && m_mode->isTerminal(); }
    /// `input` is the app's terminal, or the pipe to its standard input.
    void attach(FileDescriptor input);
    void copyWindowSize() const;

    pollfd watched() const;
    /// Call this when watched() is ready. Returns whether the user has typed the escape sequence.
    bool advance();

private:
    const bool m_isInteractive;
    std::optional<RawTerminal> m_mode;
    FileDescriptor m_appInput;
    std::string m_pending;
    bool m_isAtEnd = false;
    int m_escapes = 0;
    QElapsedTimer m_sinceFirstEscape;
};

} // namespace qd::appc
