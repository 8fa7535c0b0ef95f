// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/output_pipe.h"

#include <cerrno>
#include <fcntl.h>
#include <unistd.h>

namespace qd::nodeunits {
namespace {

constexpr qsizetype kPiece = 64 * 1024;

/// Up to where they end with a whole character of UTF-8. What is no text waits no longer than that.
qsizetype wholeCharacters(const QByteArray &bytes)
{
    for (qsizetype back = 1; back <= qMin(qsizetype(3), bytes.size()); ++back) {
        const auto byte = uchar(bytes.at(bytes.size() - back));
        if ((byte & 0xC0) == 0x80)
            continue; // in the middle of one
        const int length = byte >= 0xF0 ? 4 : byte >= 0xE0 ? 3 : byte >= 0xC0 ? 2 : 1;
        return bytes.size() - (length > back ? back : 0);
    }
    return bytes.size();
}

} // namespace

OutputPipe::OutputPipe(QObject *parent)
    : QObject(parent)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return;
    m_read = ends[0];
    m_write = ends[1];
    listen();
}

void OutputPipe::listen()
{
    fcntl(m_read, F_SETFL, O_NONBLOCK);
    m_notifier = std::make_unique<QSocketNotifier>(m_read, QSocketNotifier::Read);
    connect(m_notifier.get(), &QSocketNotifier::activated, this, &OutputPipe::read);
}

OutputPipe::~OutputPipe()
{
    close();
}

void OutputPipe::close()
{
    closeWritingEnd();
    m_notifier.reset();
    if (m_read >= 0)
        ::close(m_read);
}

void OutputPipe::readFrom(int file)
{
    close();
    m_read = file;
    listen();
}

void OutputPipe::closeWritingEnd()
{
    if (m_write >= 0)
        ::close(m_write);
    m_write = -1;
}

void OutputPipe::setReading(bool on)
{
    if (m_notifier)
        m_notifier->setEnabled(on);
}

bool OutputPipe::read()
{
    const qsizetype before = m_bytes.size();
    m_bytes.resize(before + kPiece);
    const ssize_t size = ::read(m_read, m_bytes.data() + before, kPiece);
    m_bytes.truncate(before + qMax(ssize_t(0), size));
    if (size == 0 || (size < 0 && errno != EAGAIN && errno != EINTR))
        setReading(false); // nobody can write any more
    if (size <= 0)
        return false;
    give(wholeCharacters(m_bytes));
    return true;
}

void OutputPipe::readRest()
{
    while (isOpen() && read()) {
    }
    give(m_bytes.size());
}

void OutputPipe::give(qsizetype size)
{
    const QByteArray bytes = m_bytes.first(size);
    m_bytes.remove(0, size);
    if (!bytes.isEmpty())
        Q_EMIT came(bytes);
}

} // namespace qd::nodeunits
