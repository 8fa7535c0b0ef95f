// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/answer.h"

#include "shared/net/http/connection.h"

namespace qd::http {

Answer Answer::observed(std::function<void(int status)> observer) const
{
    Answer copy = *this;
    copy.m_observer = std::make_shared<std::function<void(int)>>(std::move(observer));
    return copy;
}

void Answer::reportStatus(int status) const
{
    if (m_observer && *m_observer)
        std::exchange(*m_observer, nullptr)(status);
}

void Answer::send(const Response &response) const
{
    reportStatus(response.status);
    if (const auto connection = m_connection.lock())
        connection->send(m_number, response);
}

void Answer::begin(int status, const QByteArray &fields) const
{
    reportStatus(status);
    if (const auto connection = m_connection.lock())
        connection->begin(m_number, status, fields);
}

bool Answer::part(QByteArrayView bytes) const
{
    const auto connection = m_connection.lock();
    return !connection || connection->part(m_number, bytes);
}

void Answer::whenRoom(std::function<void()> told) const
{
    if (const auto connection = m_connection.lock())
        connection->whenRoom(m_number, std::move(told));
}

void Answer::end() const
{
    if (const auto connection = m_connection.lock())
        connection->end(m_number);
}

void Answer::abort() const
{
    if (const auto connection = m_connection.lock())
        connection->abort(m_number);
}

void Answer::upgrade(
    const QByteArray &fields, std::function<void(const QByteArray &)> received) const
{
    reportStatus(101);
    if (const auto connection = m_connection.lock())
        connection->upgrade(m_number, fields, std::move(received));
}

void Answer::pauseInput(bool paused) const
{
    if (const auto connection = m_connection.lock())
        connection->pauseInput(m_number, paused);
}

void Answer::also(const QByteArray &fields) const
{
    if (const auto connection = m_connection.lock())
        connection->also(m_number, fields);
}

void Answer::hold(std::shared_ptr<void> owned) const
{
    if (const auto connection = m_connection.lock())
        connection->hold(m_number, std::move(owned));
}

bool Answer::isOpen() const
{
    const auto connection = m_connection.lock();
    return connection && connection->isOpen(m_number);
}

} // namespace qd::http
