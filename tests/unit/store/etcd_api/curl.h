// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayList>
#include <QTcpSocket>

namespace qd::test {

/// One HTTP exchange at a time, read far enough to know its parts.
class Curl {
public:
    explicit Curl(quint16 port)
    {
        QObject::connect(
            &m_socket, &QTcpSocket::readyRead, &m_socket, [this] { got += m_socket.readAll(); });
        m_socket.connectToHost(QHostAddress::LocalHost, port);
    }

    void ask(const QByteArray &method, const QByteArray &path, const QByteArray &form = {})
    {
        got.clear();
        QByteArray request = method + ' ' + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\n" + fields;
        if (!form.isEmpty())
            request += "Content-Type: " + type +
                       "\r\nContent-Length: " + QByteArray::number(form.size()) + "\r\n";
        m_socket.write(request + "\r\n" + form);
    }
    void leave() { m_socket.abort(); }
    /// Whether the whole answer is there (watches: never).
    bool isDone() const
    {
        const qsizetype end = got.indexOf("\r\n\r\n");
        return end >= 0 && got.size() - end - 4 == field("Content-Length").toInt();
    }
    bool hasHead() const { return got.contains("\r\n\r\n"); }
    int status() const { return got.mid(9, 3).toInt(); }
    QByteArray field(const QByteArray &name) const
    {
        const qsizetype at = got.indexOf("\r\n" + name + ": ");
        const qsizetype from = at + name.size() + 4;
        return at < 0 ? QByteArray() : got.mid(from, got.indexOf("\r\n", from) - from);
    }
    QByteArray body() const { return got.mid(got.indexOf("\r\n\r\n") + 4); }
    /// The JSON documents of an answer in chunks, one a line.
    QByteArrayList events() const
    {
        QByteArrayList out;
        for (const QByteArray &line : body().split('\n')) {
            if (line.startsWith('{'))
                out.append(line);
        }
        return out;
    }
    bool hasEnded() const { return got.endsWith("0\r\n\r\n"); }

    QByteArray got;
    QByteArray fields; ///< further ones of each request
    QByteArray type = "application/x-www-form-urlencoded";

private:
    QTcpSocket m_socket;
};

} // namespace qd::test
