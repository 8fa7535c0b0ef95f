// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/journal/log_messages.h"

#include "agent/units/journal/journal_file.h"
#include "shared/base/log_line.h"

#include <QtEndian>
#include <algorithm>

namespace qd::journal {

namespace {

using Fields = QList<JournalEntry::Field>;

constexpr int kLevelMask = 7;
constexpr int kFacilityBits = 3;
constexpr int kDefaultPriority = 14; ///< user.info, as journald has it
constexpr qsizetype kMostName = 64;
constexpr qsizetype kLengthBytes = 8;
constexpr int kHeadLines = 7;

/// "<30>" at the beginning; what is not one stays.
int takePriority(QByteArray &text)
{
    const qsizetype end = text.indexOf('>');
    bool ok = false;
    const int priority =
        text.startsWith('<') && end > 1 && end <= 4 ? text.mid(1, end - 1).toInt(&ok) : 0;
    if (!ok || priority < 0)
        return kDefaultPriority;
    text.remove(0, end + 1);
    return priority;
}

/// "Nov 27 00:31:27 ", which says nothing that the journal does not know better.
QByteArray takeTime(QByteArray &text)
{
    static const QByteArray form = "Aaa dd dd:dd:dd ";
    if (text.size() < form.size())
        return {};
    for (qsizetype i = 0; i < form.size(); ++i) {
        const char c = text.at(i);
        const bool isDigit = c >= '0' && c <= '9';
        const bool fits = form.at(i) == 'A'   ? c >= 'A' && c <= 'Z'
                          : form.at(i) == 'a' ? c >= 'a' && c <= 'z'
                          : form.at(i) == 'd' ? isDigit || (i == 4 && c == ' ')
                                              : c == form.at(i);
        if (!fits)
            return {};
    }
    const QByteArray time = text.left(form.size());
    text.remove(0, form.size());
    return time;
}

/// "name[17]: " or "name: ".
void takeIdentifier(QByteArray &text, QByteArray &name, QByteArray &pid)
{
    qsizetype end = 0;
    while (end < text.size() && !isBlank(text.at(end)))
        ++end;
    if (end == 0 || text.at(end - 1) != ':')
        return;
    QByteArray word = text.left(end - 1);
    if (word.endsWith(']') && word.contains('[')) {
        const qsizetype open = word.lastIndexOf('[');
        pid = word.mid(open + 1, word.size() - open - 2);
        word.truncate(open);
    }
    name = word;
    text.remove(0, end);
    while (!text.isEmpty() && isBlank(text.front()))
        text.remove(0, 1);
}

bool isName(const QByteArray &name)
{
    const auto isNameByte = [](char c) {
        return (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
    };
    return !name.isEmpty() && name.size() <= kMostName && name.front() != '_' &&
           !(name.front() >= '0' && name.front() <= '9') &&
           std::all_of(name.begin(), name.end(), isNameByte);
}

} // namespace

Fields readSyslog(QByteArray text)
{
    while (!text.isEmpty() && (text.back() == '\0' || isBlank(text.back())))
        text.chop(1);
    while (!text.isEmpty() && isBlank(text.front()))
        text.remove(0, 1);
    const qsizetype nul = text.indexOf('\0');
    if (nul >= 0)
        text.truncate(nul);
    const QByteArray raw = text;
    const int priority = takePriority(text);
    const QByteArray time = takeTime(text);
    QByteArray name, pid;
    takeIdentifier(text, name, pid);
    Fields out{
        {"PRIORITY", QByteArray::number(priority & kLevelMask)},
        {"SYSLOG_FACILITY", QByteArray::number(priority >> kFacilityBits)}};
    if (!name.isEmpty())
        out.append({"SYSLOG_IDENTIFIER", name});
    if (!pid.isEmpty())
        out.append({"SYSLOG_PID", pid});
    if (!time.isEmpty())
        out.append({"SYSLOG_TIMESTAMP", time});
    if (nul >= 0)
        out.append({"SYSLOG_RAW", raw});
    out.append({"MESSAGE", text});
    return out;
}

int readNative(const QByteArray &bytes, const std::function<void(Fields)> &take)
{
    int count = 0;
    Fields entry;
    const auto finish = [&] {
        if (entry.isEmpty())
            return;
        ++count;
        take(std::exchange(entry, {}));
    };
    for (qsizetype at = 0; at < bytes.size() && count < kMostEntries;) {
        const qsizetype end = bytes.indexOf('\n', at);
        const QByteArray line = bytes.mid(at, end < 0 ? -1 : end - at);
        const qsizetype next = end < 0 ? bytes.size() : end + 1;
        at = next;
        if (line.isEmpty()) {
            finish();
            continue;
        }
        if (line.startsWith('.') || line.startsWith('#'))
            continue; // said to be a comment
        const qsizetype equals = line.indexOf('=');
        QByteArray name = equals < 0 ? line : line.left(equals);
        QByteArray value = equals < 0 ? QByteArray() : line.mid(equals + 1);
        if (equals < 0) {
            if (end < 0 || bytes.size() - next < kLengthBytes)
                break;
            const auto size = qFromLittleEndian<quint64>(bytes.constData() + next);
            const qsizetype begin = next + kLengthBytes;
            // Behind the bytes there is a line break again.
            if (size > quint64(bytes.size() - begin) || begin + qsizetype(size) >= bytes.size() ||
                bytes.at(begin + qsizetype(size)) != '\n')
                break;
            value = bytes.mid(begin, qsizetype(size));
            at = begin + qsizetype(size) + 1;
        }
        if (isName(name) && entry.size() < kMostFields)
            entry.append({name, value});
    }
    finish();
    return count;
}

std::optional<StreamHead> readStreamHead(const QByteArray &bytes)
{
    QList<QByteArray> lines;
    qsizetype at = 0;
    for (int i = 0; i < kHeadLines; ++i) {
        const qsizetype end = bytes.indexOf('\n', at);
        if (end < 0)
            return std::nullopt;
        lines.append(bytes.mid(at, end - at));
        at = end + 1;
    }
    StreamHead out;
    out.identifier = lines.at(0);
    out.unit = lines.at(1);
    bool ok = false;
    const int priority = lines.at(2).toInt(&ok);
    out.priority = ok ? priority & kLevelMask : out.priority;
    out.levelPrefix = lines.at(3) == "1";
    out.size = at;
    return out;
}

StreamLine readStreamLine(const StreamHead &head, const QByteArray &bytes)
{
    const QByteArray line = withoutTrail(bytes).toByteArray();
    const bool prefixed = head.levelPrefix && line.size() >= 3 && line.at(0) == '<' &&
                          line.at(2) == '>' && line.at(1) >= '0' && line.at(1) <= '7';
    return prefixed ? StreamLine{line.mid(3), line.at(1) - '0'} : StreamLine{line, head.priority};
}

} // namespace qd::journal
