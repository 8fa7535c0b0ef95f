// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/input_pipe.h"

#include "shared/os/terminal.h"
#include <QtEndian>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <unistd.h>

namespace qd::nodeunits {

namespace {

constexpr qsizetype kMostBytes = 1024 * 1024; ///< of a frame

} // namespace

InputPipe::InputPipe(QObject *parent)
    : QObject(parent)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return;
    m_read = ends[0];
    writeTo(ends[1]);
}

InputPipe::InputPipe(int file, QObject *parent)
    : QObject(parent)
{
    writeTo(file);
}

void InputPipe::writeTo(int file)
{
    m_write = file;
    if (file < 0)
        return;
    fcntl(m_write, F_SETFL, O_NONBLOCK);
    signal(SIGPIPE, SIG_IGN); // that nobody reads any more is said by the write itself
    m_notifier = std::make_unique<QSocketNotifier>(m_write, QSocketNotifier::Write);
    m_notifier->setEnabled(false);
    connect(m_notifier.get(), &QSocketNotifier::activated, this, &InputPipe::write);
}

InputPipe::~InputPipe()
{
    closeReadingEnd();
    close();
}

void InputPipe::closeReadingEnd()
{
    if (m_read >= 0)
        ::close(m_read);
    m_read = -1;
}

void InputPipe::close()
{
    if (m_write < 0)
        return;
    m_notifier->setEnabled(false);
    m_notifier.release()->deleteLater(); // it may be what calls us
    ::close(m_write);
    m_write = -1;
}

void InputPipe::take(const QByteArray &bytes)
{
    m_frames += bytes;
    unpack();
    write();
}

void InputPipe::unpack()
{
    constexpr qsizetype kHead = sizeof(quint32);
    qsizetype at = 0;
    while (m_frames.size() - at >= kHead) {
        const auto length = qFromBigEndian<quint32>(m_frames.constData() + at);
        const bool isSize = length == ~0U;
        const auto size = qsizetype(isSize ? 2 * sizeof(quint16) : length);
        if (size > kMostBytes) { // nobody has been allowed to send that
            m_isEnding = true;
            return m_frames.clear();
        }
        if (m_frames.size() - at - kHead < size)
            break;
        if (isSize)
            resize(m_frames.constData() + at + kHead);
        else
            m_bytes.append(m_frames.constData() + at + kHead, size);
        m_isEnding = m_isEnding || size == 0;
        at += kHead + size;
    }
    m_frames.remove(0, at);
}

void InputPipe::resize(const char *size) const
{
    const int rows = qFromBigEndian<quint16>(size);
    setWindowSize(m_write, {qFromBigEndian<quint16>(size + sizeof(quint16)), rows});
}

void InputPipe::write()
{
    const bool isOpen = m_write >= 0;
    ssize_t size = isOpen && !m_bytes.isEmpty()
                       ? ::write(m_write, m_bytes.constData(), size_t(m_bytes.size()))
                       : 0;
    const bool isGone = !isOpen || (size < 0 && errno != EAGAIN && errno != EINTR);
    if (isGone)
        size = m_bytes.size(); // whoever sends it need not wait
    m_bytes.remove(0, qMax(ssize_t(0), size));
    if (isGone || (m_isEnding && m_bytes.isEmpty()))
        close();
    else
        m_notifier->setEnabled(!m_bytes.isEmpty());
    if (size > 0)
        Q_EMIT had(size);
}

} // namespace qd::nodeunits
