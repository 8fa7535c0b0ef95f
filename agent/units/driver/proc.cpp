// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/proc.h"

#include "shared/base/hidden_words.h"
#include "shared/os/files.h"
#include "shared/os/proc.h"
#include <QDir>
#include <algorithm>
#include <climits>
#include <unistd.h>

namespace qd::units {

namespace {

constexpr qsizetype kMostBytes = 64 * 1024;

/// A word as a shell would need it, in double quotes where it has to be.
QByteArray quoted(const QByteArray &word)
{
    constexpr QByteArrayView kSpecial = "\"\\`$*?['()<>|&;! \t\n\r";
    const bool plain = !word.isEmpty() && std::none_of(word.begin(), word.end(), [&](char c) {
        return kSpecial.contains(c) || uchar(c) < 32 || c == 127;
    });
    if (plain)
        return word;
    QByteArray out = "\"";
    for (const char c : word) {
        if (c == '\n')
            out.append("\\n");
        else if (c == '\t')
            out.append("\\t");
        else if (uchar(c) < 32 || c == 127)
            out.append("\\x").append(QByteArray(1, c).toHex());
        else if (QByteArrayView("\"\\`$").contains(c))
            out.append('\\').append(c);
        else
            out.append(c);
    }
    return out.append('"');
}

} // namespace

QList<pid_t> procChildren(pid_t pid)
{
    QList<pid_t> out;
    const QString tasks = QStringLiteral("/proc/%1/task").arg(pid);
    for (const QString &task : QDir(tasks).entryList(QDir::Dirs | QDir::NoDotAndDotDot)) {
        const QString path = tasks + u'/' + task + QStringLiteral("/children");
        for (const QByteArray &word : readOrEmpty(path).split(' ')) {
            if (const pid_t child = word.toInt(); child > 0)
                out.append(child);
        }
    }
    return out;
}

QByteArray procEnvironment(pid_t pid, const QByteArray &name)
{
    const QByteArray wanted = name + '=';
    for (const QByteArray &entry : procFile(pid, "environ", kMostBytes).split('\0')) {
        if (entry.startsWith(wanted))
            return entry.mid(wanted.size());
    }
    return {};
}

QByteArray procProgram(pid_t pid)
{
    QByteArray out(PATH_MAX, '\0');
    const QByteArray link = "/proc/" + QByteArray::number(pid) + "/exe";
    const ssize_t size = readlink(link.constData(), out.data(), size_t(out.size()));
    return size > 0 ? out.first(size) : QByteArray();
}

QByteArray procCommandLine(pid_t pid)
{
    constexpr qsizetype kMaxEnvironmentBytes = 2 << 20;
    const bool isSecret =
        procFile(pid, "environ", kMaxEnvironmentBytes).contains(kHiddenWordPrefix);
    QByteArray text = isSecret ? QByteArray() : procFile(pid, "cmdline", kMostBytes);
    if (text.isEmpty()) {
        const QByteArray name = procFile(pid, "comm").trimmed();
        return name.isEmpty() ? name : '[' + name + ']';
    }
    if (text.endsWith('\0'))
        text.chop(1);
    QByteArrayList words = text.split('\0');
    for (QByteArray &word : words)
        word = quoted(word);
    return words.join(' ');
}

} // namespace qd::units
