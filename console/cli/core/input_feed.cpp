// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/input_feed.h"

#include <QtEndian>
#include <array>
#include <cerrno>
#include <fcntl.h>
#include <unistd.h>

namespace qd::cli {

InputFeed::InputFeed(session::ByteStream &to)
    : m_to(to)
{
    // First of all who hear it: why it has ended is told at a terminal that is one again.
    connect(&to, &session::ByteStream::ended, this, &InputFeed::leaveTerminal);
}

InputFeed::~InputFeed()
{
    leaveTerminal();
}

void InputFeed::becomeTerminal()
{
    constexpr int kLookMs = 250;
    if (m_rawMode || !m_rawMode.emplace().isTerminal())
        return;
    connect(&m_looks, &QTimer::timeout, this, &InputFeed::tellSize);
    m_looks.start(kLookMs);
    tellSize();
}

void InputFeed::leaveTerminal()
{
    m_looks.stop();
    m_rawMode.reset();
}

void InputFeed::tellSize()
{
    const QSize window = windowSize(STDIN_FILENO);
    if (m_isOver || !window.isValid())
        return;
    const std::array<quint16, 4> frame{
        0xffff, 0xffff, qToBigEndian(quint16(window.height())),
        qToBigEndian(quint16(window.width()))};
    const QByteArray size(reinterpret_cast<const char *>(frame.data()), sizeof frame);
    if (size != std::exchange(m_size, size))
        m_to.write(size);
}

void InputFeed::allow(qint64 bytes)
{
    m_allowed += bytes;
    if (m_isOver)
        return;
    if (!m_notifier && fcntl(STDIN_FILENO, F_GETFD) < 0)
        return send({}); // there is none
    if (!m_notifier) {
        m_notifier = std::make_unique<QSocketNotifier>(STDIN_FILENO, QSocketNotifier::Read);
        connect(m_notifier.get(), &QSocketNotifier::activated, this, &InputFeed::read);
    }
    m_notifier->setEnabled(true);
}

void InputFeed::read()
{
    constexpr qint64 kPiece = 64 * 1024;
    QByteArray bytes(qMin(kPiece, m_allowed), Qt::Uninitialized);
    const ssize_t size = ::read(STDIN_FILENO, bytes.data(), size_t(bytes.size()));
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    bytes.truncate(qMax(ssize_t(0), size));
    m_allowed -= bytes.size();
    send(bytes);
    m_notifier->setEnabled(m_allowed > 0 && !m_isOver);
}

void InputFeed::send(const QByteArray &bytes)
{
    const quint32 size = qToBigEndian(quint32(bytes.size()));
    m_isOver = bytes.isEmpty();
    m_to.write(QByteArray(reinterpret_cast<const char *>(&size), sizeof size) + bytes);
}

} // namespace qd::cli
