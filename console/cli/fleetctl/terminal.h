// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/ssh/channel.h"

namespace qd::fleetctl {

/// Whether somebody sits at standard input.
bool isAtTerminal();
ssh::TerminalSize terminalSize();

/// Standard input as it is typed, each key at once and none with a meaning here, while this lives.
/// A signal that ends the program gives the terminal back, too.
class RawTerminal {
public:
    /// `translatesNewlines`: the terminal keeps turning a written newline into CRLF.
    explicit RawTerminal(bool translatesNewlines = false);
    ~RawTerminal();
    Q_DISABLE_COPY_MOVE(RawTerminal)
};

} // namespace qd::fleetctl
