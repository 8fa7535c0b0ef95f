// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/ssh/channel.h"

#include <QPointer>
#include <algorithm>
#include <libssh/callbacks.h>
#include <libssh/libssh.h>

namespace qd::ssh {

namespace {

constexpr qsizetype kPiece = 32 * 1024; // what the library sends at once it sends without a pause

/// As a shell counts a program that a signal has ended.
int statusOfSignal(const QByteArray &name)
{
    static const QMap<QByteArray, int> numbers{
        {"HUP", 1},  {"INT", 2},   {"QUIT", 3},  {"ILL", 4},   {"ABRT", 6}, {"FPE", 8},
        {"KILL", 9}, {"SEGV", 11}, {"PIPE", 13}, {"ALRM", 14}, {"TERM", 15}};
    return 128 + numbers.value(name);
}

} // namespace

Channel::Channel(ssh_channel_struct *channel, Steps steps, bool isWay)
    : m_channel(channel)
    , m_callbacks(std::make_unique<ssh_channel_callbacks_struct>())
    , m_steps(std::move(steps))
    , m_isWay(isWay)
    , m_isOpen(m_steps.empty())
{
    hook();
}

Channel::~Channel()
{
    if (m_channel == nullptr)
        return;
    ssh_remove_channel_callbacks(m_channel, m_callbacks.get());
    // The library tells a close only behind an end of input that it has sent before.
    if (m_isOpen && ssh_is_connected(ssh_channel_get_session(m_channel)) != 0)
        ssh_channel_send_eof(m_channel);
    ssh_channel_free(m_channel);
}

/// The library calls these while it reads packets: they only take notes.
void Channel::hook()
{
    m_callbacks->size = sizeof(ssh_channel_callbacks_struct);
    m_callbacks->userdata = this;
    m_callbacks->channel_data_function = [](ssh_session, ssh_channel, void *data, uint32_t size,
                                            int isError, void *self) {
        auto *const channel = static_cast<Channel *>(self);
        (isError != 0 ? channel->m_errors : channel->m_out)
            .append(static_cast<const char *>(data), qsizetype(size));
        channel->tellSoon();
        return int(size);
    };
    m_callbacks->channel_eof_function = [](ssh_session, ssh_channel, void *self) {
        auto *const channel = static_cast<Channel *>(self);
        if (channel->m_isWay)
            channel->endInput();
    };
    m_callbacks->channel_exit_status_function = [](ssh_session, ssh_channel, int status,
                                                   void *self) {
        static_cast<Channel *>(self)->m_status = status;
    };
    m_callbacks->channel_exit_signal_function = [](ssh_session, ssh_channel, const char *signal,
                                                   int, const char *, const char *, void *self) {
        static_cast<Channel *>(self)->m_status = statusOfSignal(signal);
    };
    m_callbacks->channel_close_function = [](ssh_session, ssh_channel, void *self) {
        static_cast<Channel *>(self)->end({});
    };
    ssh_set_channel_callbacks(m_channel, m_callbacks.get());
}

void Channel::write(const QByteArray &bytes)
{
    m_toWrite += bytes;
    Q_EMIT roused();
}

void Channel::endInput()
{
    m_inputEnds = true;
    Q_EMIT roused();
}

void Channel::resize(const TerminalSize &size)
{
    m_size = size;
    Q_EMIT roused();
}

bool Channel::step()
{
    while (!m_steps.empty() && !m_isOver) {
        const int result = m_steps.front()(m_channel);
        if (result == SSH_AGAIN)
            return false;
        if (result != SSH_OK) {
            const char *const why = ssh_get_error(ssh_channel_get_session(m_channel));
            end({code::denied, QString::fromUtf8(why), {}, nullptr});
        } else {
            m_steps.pop_front();
            m_isOpen = true;
            tellSoon();
        }
    }
    if (m_isOver)
        return true;
    if (m_size)
        ssh_channel_change_pty_size(m_channel, m_size->columns, m_size->rows);
    m_size.reset();
    return flush();
}

/// A piece goes when the one before has left: so the library never has to wait for the network.
bool Channel::flush()
{
    const ssh_session session = ssh_channel_get_session(m_channel);
    while (!m_toWrite.isEmpty()) {
        if ((ssh_get_poll_flags(session) & SSH_WRITE_PENDING) != 0)
            return false;
        const int count = ssh_channel_write(
            m_channel, m_toWrite.constData(), uint32_t(std::min(m_toWrite.size(), kPiece)));
        if (count == 0)
            return false; // the far side takes no more for now
        // What is closed takes nothing: its end is told by itself.
        m_toWrite.remove(0, count > 0 ? count : m_toWrite.size());
        m_hasWritten = true;
        tellSoon();
    }
    if (m_inputEnds && !m_toldInputEnd)
        ssh_channel_send_eof(m_channel);
    m_toldInputEnd = m_inputEnds;
    return true;
}

void Channel::end(const Error &trouble)
{
    if (m_isOver)
        return;
    m_isOver = true;
    m_trouble = trouble;
    tellSoon();
}

void Channel::tellSoon()
{
    if (!std::exchange(m_tells, true))
        QMetaObject::invokeMethod(this, &Channel::tell, Qt::QueuedConnection);
}

void Channel::tell()
{
    m_tells = false;
    const QPointer<Channel> self(this); // whoever hears of it may be done with it
    const QByteArray out = std::exchange(m_out, {});
    const QByteArray errors = std::exchange(m_errors, {});
    if (m_isOpen && !std::exchange(m_reportedOpen, true))
        Q_EMIT opened();
    if (self && !out.isEmpty())
        Q_EMIT received(out);
    if (self && !errors.isEmpty())
        Q_EMIT complained(errors);
    if (self && m_toWrite.isEmpty() && std::exchange(m_hasWritten, false))
        Q_EMIT written();
    if (self && m_isOver && !std::exchange(m_toldEnd, true))
        Q_EMIT ended(m_status, m_trouble);
}

} // namespace qd::ssh
