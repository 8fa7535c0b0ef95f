// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/exec/terminal.h"

#include <QFile>
#include <fcntl.h>
#include <linux/kd.h>
#include <linux/vt.h>
#include <sys/ioctl.h>
#include <sys/ttydefaults.h>
#include <termios.h>
#include <unistd.h>

namespace qd::units {

namespace {

/// Nobody waits for a line that is not connected, and the engine gets no terminal by this.
int openTerminal(const QByteArray &path)
{
    const int file = open(path.constData(), O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);
    if (file >= 0 && isatty(file))
        return file;
    close(file);
    return -1;
}

/// As a person expects it at a prompt; speed and wires stay as they are.
void reset(int file)
{
    (void)ioctl(file, TIOCNXCL);
    (void)ioctl(file, KDSETMODE, KD_TEXT); // of screens alone, as the next one
    (void)ioctl(file, KDSKBMODE, K_UNICODE);
    termios line{};
    if (tcgetattr(file, &line) != 0)
        return;
    line.c_iflag = ICRNL | IXON | IMAXBEL | IUTF8;
    line.c_oflag |= OPOST | ONLCR;
    line.c_cflag |= CREAD;
    line.c_lflag = ISIG | ICANON | IEXTEN | ECHO | ECHOE | ECHOK | ECHOCTL | ECHOKE;
    const std::pair<int, int> keys[] = {{VINTR, CINTR},   {VQUIT, CQUIT},     {VERASE, CERASE},
                                        {VKILL, CKILL},   {VEOF, CEOF},       {VSTART, CSTART},
                                        {VSTOP, CSTOP},   {VSUSP, CSUSP},     {VEOL, 0},
                                        {VLNEXT, CLNEXT}, {VWERASE, CWERASE}, {VREPRINT, CREPRINT},
                                        {VEOL2, 0},       {VTIME, CTIME},     {VMIN, CMIN}};
    for (const auto &[key, character] : keys)
        line.c_cc[key] = cc_t(character);
    (void)tcsetattr(file, TCSANOW, &line);
    (void)tcflush(file, TCIOFLUSH);
}

/// The number of one of the machine's own screens, "/dev/tty5"; 0: it is none.
int screenNumber(const QByteArray &path)
{
    const QByteArray name = "/dev/tty";
    return path.startsWith(name) ? path.mid(name.size()).toInt() : 0;
}

/// What stands there is nobody's any more. A screen that is in front cannot be given up: it is
/// cleared, as other terminals are.
void deallocate(const QByteArray &path)
{
    const int screen = screenNumber(path);
    if (const int any = screen > 0 ? openTerminal("/dev/tty0") : -1; any >= 0) {
        const bool isGone = ioctl(any, VT_DISALLOCATE, screen) == 0;
        close(any);
        if (isGone)
            return;
    }
    const int file = openTerminal(path);
    if (file < 0)
        return;
    const QByteArray clear = "\033[r\033[H\033[2J\033[3J";
    (void)!write(file, clear.constData(), size_t(clear.size()));
    close(file);
}

} // namespace

void careForTerminal(const QString &path, const TerminalCare &care)
{
    const QByteArray name = path.isEmpty() ? QByteArray("/dev/console") : QFile::encodeName(path);
    if (const int file = care.hangsUp ? openTerminal(name) : -1; file >= 0) {
        (void)ioctl(file, TIOCVHANGUP); // this descriptor is cut off, too
        close(file);
    }
    const int file = openTerminal(name);
    if (file < 0)
        return;
    if (care.resets)
        reset(file);
    winsize size{};
    if ((care.rows > 0 || care.columns > 0) && ioctl(file, TIOCGWINSZ, &size) == 0) {
        size.ws_row = care.rows > 0 ? care.rows : size.ws_row;
        size.ws_col = care.columns > 0 ? care.columns : size.ws_col;
        (void)ioctl(file, TIOCSWINSZ, &size);
    }
    close(file); // a screen that is open cannot be given up
    if (care.deallocates)
        deallocate(name);
}

} // namespace qd::units
