// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/journal/kernel_log.h"

#include "shared/os/files.h"
#include <QSocketNotifier>
#include <array>
#include <cerrno>
#include <fcntl.h>
#include <unistd.h>

namespace qd {

namespace {

constexpr qsizetype kRecordBytes = 8192; ///< the kernel's own limit
constexpr int kFacilityBits = 3;
constexpr int kLevelMask = 7;
constexpr int kHexDigits = 2;

/// The kernel writes bytes that are not printable as \x and two digits.
QByteArray unescaped(const QByteArray &text)
{
    QByteArray out;
    for (qsizetype i = 0; i < text.size(); ++i) {
        const QByteArray digits = text.mid(i + 2, kHexDigits);
        bool isHex = text[i] == '\\' && text.mid(i + 1, 1) == "x" && digits.size() == kHexDigits;
        const int byte = isHex ? digits.toInt(&isHex, 16) : 0;
        out += isHex ? char(byte) : text[i];
        i += isHex ? 1 + kHexDigits : 0;
    }
    return out;
}

} // namespace

std::optional<KernelRecord> readKernelRecord(const QByteArray &line)
{
    const qsizetype semicolon = line.indexOf(';');
    const QList<QByteArray> head = line.left(semicolon).split(',');
    if (semicolon < 0 || head.size() < 3)
        return std::nullopt;
    bool hasPriority = false;
    bool hasNumber = false;
    const int priority = head[0].toInt(&hasPriority);
    KernelRecord out;
    out.number = head[1].toULongLong(&hasNumber);
    // What programs have written there is theirs, and they have a log of their own.
    if (!hasPriority || !hasNumber || priority >> kFacilityBits != 0)
        return std::nullopt;
    out.entry.add("MESSAGE", unescaped(line.mid(semicolon + 1)))
        .add("PRIORITY", QByteArray::number(priority & kLevelMask))
        .add("SYSLOG_FACILITY", "0")
        .add("SYSLOG_IDENTIFIER", "kernel")
        .add("_TRANSPORT", "kernel")
        .add("_SOURCE_MONOTONIC_TIMESTAMP", head[2]);
    return out;
}

KernelLog::KernelLog(QString numberFile, Sink sink, QObject *parent)
    : QObject(parent)
    , m_numberFile(std::move(numberFile))
    , m_sink(std::move(sink))
{
    m_next = readOrEmpty(m_numberFile).trimmed().toULongLong();
}

KernelLog::~KernelLog() = default;

Result<void> KernelLog::open(const QString &path)
{
    m_file = openFile(path, O_RDONLY | O_NONBLOCK);
    if (!m_file.isValid())
        return errnoFailure("cannot read " + path);
    m_notifier = new QSocketNotifier(m_file.get(), QSocketNotifier::Read, this);
    connect(m_notifier, &QSocketNotifier::activated, this, &KernelLog::read);
    read();
    return {};
}

void KernelLog::read()
{
    const quint64 before = m_next;
    std::array<char, kRecordBytes> buffer{};
    for (;;) {
        const ssize_t size = ::read(m_file.get(), buffer.data(), buffer.size());
        if (size < 0 && (errno == EPIPE || errno == EINTR))
            continue; // what was next is overwritten already: on with what there is
        if (size <= 0) {
            m_notifier->setEnabled(size < 0 && errno == EAGAIN);
            break;
        }
        // One record a read, from the kernel; a pipe may give several lines at once.
        for (const QByteArray &line : QByteArray(buffer.data(), size).split('\n')) {
            if (!line.isEmpty() && line[0] != ' ')
                take(line);
        }
    }
    if (m_next != before)
        ignore(overwriteFile(m_numberFile, QByteArray::number(m_next)));
}

void KernelLog::take(const QByteArray &line)
{
    auto read = readKernelRecord(line);
    if (!read || read->number < m_next)
        return;
    m_next = read->number + 1;
    m_sink(std::move(read->entry));
}

} // namespace qd
