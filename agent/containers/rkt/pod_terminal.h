// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/os/file_descriptor.h"

#include <QElapsedTimer>
#include <optional>
#include <poll.h>
#include <string>
#include <termios.h>

namespace qd::appc {

/// Stage1's standard input. It passes the input to an interactive app, and watches a terminal for
/// the escape sequence: Ctrl+] three times within a second.
class PodTerminal {
public:
    explicit PodTerminal(bool isInteractive);
    ~PodTerminal();
    Q_DISABLE_COPY_MOVE(PodTerminal)

    bool isTerminal() const { return m_saved.has_value(); }
    /// `input` is the app's terminal, or the pipe to its standard input.
    void attach(FileDescriptor input);
    void copyWindowSize() const;

    pollfd watched() const;
    /// Call this when watched() is ready. Returns whether the user has typed the escape sequence.
    bool advance();

private:
    const bool m_isInteractive;
    std::optional<termios> m_saved;
    FileDescriptor m_appInput;
    std::string m_pending;
    bool m_isAtEnd = false;
    int m_escapes = 0;
    QElapsedTimer m_sinceFirstEscape;
};

} // namespace qd::appc
