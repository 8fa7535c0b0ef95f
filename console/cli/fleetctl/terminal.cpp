// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/terminal.h"

#include <csignal>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

namespace qd::fleetctl {

namespace {

termios g_before; // for the handler

void giveBack(int number)
{
    tcsetattr(STDIN_FILENO, TCSANOW, &g_before);
    std::signal(number, SIG_DFL);
    std::raise(number);
}

void onEndingSignals(void (*handler)(int))
{
    for (const int number : {SIGINT, SIGTERM, SIGHUP})
        std::signal(number, handler);
}

} // namespace

bool isAtTerminal()
{
    return ::isatty(STDIN_FILENO) == 1;
}

ssh::TerminalSize terminalSize()
{
    winsize size = {};
    if (::ioctl(STDIN_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0)
        return {};
    return {size.ws_col, size.ws_row};
}

RawTerminal::RawTerminal(bool translatesNewlines)
{
    tcgetattr(STDIN_FILENO, &g_before);
    termios raw = g_before;
    cfmakeraw(&raw);
    if (translatesNewlines)
        raw.c_oflag = g_before.c_oflag;
    onEndingSignals(giveBack);
    tcsetattr(STDIN_FILENO, TCSANOW, &raw);
}

RawTerminal::~RawTerminal()
{
    tcsetattr(STDIN_FILENO, TCSANOW, &g_before);
    onEndingSignals(SIG_DFL);
}

} // namespace qd::fleetctl
