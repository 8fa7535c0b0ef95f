// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/scripting/line_reader.h"

#include "shared/os/text_file.h"

#include <array>
#include <cerrno>
#include <poll.h>
#include <unistd.h>

namespace qd::scripting {

LineReader::LineReader(qsizetype maxLineBytes, std::function<void(const Line &)> onLine)
    : m_maxLineBytes(maxLineBytes)
    , m_onLine(std::move(onLine))
    , m_notifier(STDIN_FILENO, QSocketNotifier::Read)
{
    m_notifier.setEnabled(false);
    QObject::connect(&m_notifier, &QSocketNotifier::activated, &m_notifier, [this] { read(); });
}

void LineReader::request()
{
    QMetaObject::invokeMethod(
        &m_notifier, [this] { deliver(); }, Qt::QueuedConnection);
}

void LineReader::read()
{
    // Ctrl+C flushes a terminal's input, possibly after the notification.
    pollfd input{STDIN_FILENO, POLLIN, 0};
    if (::poll(&input, 1, 0) <= 0)
        return;
    std::array<char, 16384> bytes{};
    const ssize_t size = ::read(STDIN_FILENO, bytes.data(), bytes.size());
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    m_atEnd = size <= 0;
    if (!m_atEnd)
        m_buffer.append(bytes.data(), size);
    deliver();
}

void LineReader::deliver()
{
    const qsizetype newline = m_buffer.indexOf('\n');
    const qsizetype length = newline < 0 ? m_buffer.size() : newline;
    m_notifier.setEnabled(newline < 0 && !m_atEnd && length <= m_maxLineBytes);
    if (m_notifier.isEnabled())
        return;
    if (length > m_maxLineBytes)
        return m_onLine(fail(sizeLimitError(m_maxLineBytes)));
    std::optional<QByteArray> line;
    if (!m_buffer.isEmpty())
        line = m_buffer.first(length);
    m_buffer.remove(0, length + 1);
    m_onLine(line);
}

} // namespace qd::scripting
