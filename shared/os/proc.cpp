// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/proc.h"

#include "shared/os/files.h"

#include <QDir>

namespace qd {

std::optional<ProcStat> parseProcStat(const QByteArray &line)
{
    // The name is the second field. It may contain spaces and parentheses.
    const qsizetype open = line.indexOf('(');
    const qsizetype close = line.lastIndexOf(')');
    const QByteArrayList rest = line.mid(close + 1).simplified().split(' ');
    if (open < 0 || close < open || rest.size() + 2 < 24)
        return std::nullopt;
    const auto field = [&rest](int number) { return rest.at(number - 3).toLongLong(); };
    return ProcStat{
        .name = line.mid(open + 1, close - open - 1),
        .state = rest.first().front(),
        .parent = pid_t(field(4)),
        .processGroup = pid_t(field(5)),
        .session = pid_t(field(6)),
        .cpuTicks = field(14) + field(15),
        .threads = int(field(20)),
        .startTicks = field(22),
        .residentPages = field(24)};
}

std::optional<ProcStat> procStat(pid_t pid)
{
    return parseProcStat(procFile(pid, "stat"));
}

QByteArray procFile(pid_t pid, const char *name, qsizetype maxBytes)
{
    return readOrEmpty("/proc/" + QString::number(pid) + u'/' + QLatin1String(name), maxBytes);
}

QList<pid_t> allProcesses()
{
    QList<pid_t> pids;
    for (const QString &name : QDir("/proc").entryList(QDir::Dirs, QDir::Unsorted)) {
        if (const pid_t pid = name.toInt(); pid > 0)
            pids.append(pid);
    }
    return pids;
}

QByteArray kernelBootId()
{
    return readOrEmpty(QStringLiteral("/proc/sys/kernel/random/boot_id"), 64).trimmed();
}

QByteArrayList wordsAfter(const QByteArray &text, const QByteArray &label)
{
    const qsizetype line = text.startsWith(label) ? 0 : text.indexOf('\n' + label) + 1;
    if (line == 0 && !text.startsWith(label))
        return {};
    const qsizetype start = line + label.size();
    const qsizetype end = text.indexOf('\n', start);
    return text.mid(start, end < 0 ? -1 : end - start).simplified().split(' ');
}

qint64 numberAfter(const QByteArray &text, const QByteArray &label)
{
    bool isNumber = false;
    const qint64 number = wordsAfter(text, label).value(0).toLongLong(&isNumber);
    return isNumber && number >= 0 ? number : -1;
}

} // namespace qd
