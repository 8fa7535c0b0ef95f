// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <cstdio>

/// Keeps data from controlling the user's terminal.
namespace qd {

/// Whether `c` is a bidirectional embedding, override or isolate, which reorders displayed text.
constexpr bool isBidiControl(char32_t c)
{
    return (c >= 0x202a && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
}

/// Escapes a byte stream for display. Newlines and tabs pass, and CRLF becomes a newline. Other C0
/// controls and invalid UTF-8 become \xNN. DEL, C1 and bidirectional controls become \uNNNN, which
/// keeps JSON valid. The result does not depend on how the stream is split.
class TerminalFilter {
public:
    /// `marker` is empty or starts with ESC. Each occurrence in the stream becomes a real ESC.
    explicit TerminalFilter(QByteArray marker = {});

    /// Holds back a tail that the next bytes may complete.
    QByteArray feed(QByteArrayView bytes);
    /// Returns the tail at the end of the stream.
    QByteArray finish();

private:
    QByteArray drain(bool atEnd);
    qsizetype convertOne(QByteArrayView rest, bool atEnd, QByteArray &out) const;

    QByteArray m_marker;
    QByteArray m_pending;
};

/// Routes stdout and stderr through a TerminalFilter if they are terminals. Pipes and files are
/// left alone. Call it once, first in main().
void filterTerminalOutput();

/// What the program writes to stdout in place of ESC, to start an escape sequence of its own. While
/// stdout is filtered, this is a random marker that data cannot contain; otherwise it is ESC.
const QByteArray &trustedEscape();

/// The stream behind stdout or stderr, for a remote session that is meant to control the terminal.
FILE *unfiltered(FILE *stream);

} // namespace qd
