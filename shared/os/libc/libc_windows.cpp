// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/libc/libc.h"

#include <QDateTime>
#include <fcntl.h>
#include <io.h>
#include <windows.h>

namespace qd::libc {

QString errorText(int number)
{
    return QString::fromLocal8Bit(std::strerror(number));
}

const char *findBytes(QByteArrayView text, QByteArrayView part)
{
    const qsizetype at = text.indexOf(part);
    return at < 0 ? nullptr : text.data() + at;
}

QByteArray formatTime(time_t seconds, const char *format, bool isUtc)
{
    std::tm parts{};
    if ((isUtc ? gmtime_s(&parts, &seconds) : localtime_s(&parts, &seconds)) != 0)
        return {};
    QByteArray pattern(format);
    pattern.replace("%Z", "%z"); // zones have no abbreviations here
    if (pattern.contains("%z"))  // Windows would print the zone's name
        pattern.replace(
            "%z", isUtc ? QByteArray("+0000")
                        : QDateTime::fromSecsSinceEpoch(seconds).toString("tt").toLatin1());
    char text[128];
    return {text, qsizetype(strftime(text, sizeof text, pattern.constData(), &parts))};
}

time_t parseUtcTime(const char *text)
{
    std::tm parts{};
    std::sscanf(
        text, "%4d-%2d-%2dT%2d:%2d:%2d", &parts.tm_year, &parts.tm_mon, &parts.tm_mday,
        &parts.tm_hour, &parts.tm_min, &parts.tm_sec);
    parts.tm_year -= 1900;
    parts.tm_mon -= 1;
    return _mkgmtime64(&parts);
}

bool isTerminal(int file)
{
    DWORD mode = 0;
    return GetConsoleMode(HANDLE(_get_osfhandle(file)), &mode);
}

void prepareStandardStreams()
{
    for (FILE *const stream : {stdin, stdout, stderr})
        _setmode(_fileno(stream), _O_BINARY);
    if (!isTerminal(_fileno(stdout)) && !isTerminal(_fileno(stderr)))
        return;
    for (const DWORD stream : {STD_OUTPUT_HANDLE, STD_ERROR_HANDLE}) {
        if (DWORD mode = 0; GetConsoleMode(GetStdHandle(stream), &mode))
            SetConsoleMode(GetStdHandle(stream), mode | ENABLE_VIRTUAL_TERMINAL_PROCESSING);
    }
    // The code page belongs to the console, so it would outlast this process.
    static const UINT earlier = GetConsoleOutputCP();
    if (earlier != CP_UTF8 && SetConsoleOutputCP(CP_UTF8))
        std::atexit([] { SetConsoleOutputCP(earlier); });
}

} // namespace qd::libc
