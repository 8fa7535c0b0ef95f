// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/journal/journal_calls.h"

#include "agent/units/journal/journal_writer.h"

#include "shared/base/json_text.h"
#include <QJsonDocument>
#include <QJsonObject>
#include <QLocalSocket>
#include <QPointer>
#include <QTimer>

namespace qd {

namespace {

constexpr qint64 kMostRequest = 64 * 1024;
constexpr int kAnswerMs = 10'000;
const QString kServer = QStringLiteral("/run/systemd/journal/io.systemd.journal");

QByteArray message(const QJsonObject &object)
{
    return compactJson(object) + '\0';
}

} // namespace

JournalCalls::JournalCalls(JournalWriter &writer, std::function<void()> takeAll, QObject *parent)
    : QObject(parent)
    , m_writer(writer)
    , m_takeAll(std::move(takeAll))
{
    m_server.setSocketOptions(QLocalServer::UserAccessOption);
    connect(&m_server, &QLocalServer::newConnection, this, [this] {
        QLocalSocket *socket = m_server.nextPendingConnection();
        socket->setReadBufferSize(kMostRequest);
        connect(socket, &QLocalSocket::disconnected, socket, &QObject::deleteLater);
        connect(socket, &QLocalSocket::readyRead, this, [this, socket] { read(socket); });
    });
}

Result<void> JournalCalls::listen(const QString &path)
{
    QLocalServer::removeServer(path);
    if (!m_server.listen(path))
        return fail(
            code::io, QStringLiteral("cannot listen on %1: %2").arg(path, m_server.errorString()));
    return {};
}

void JournalCalls::read(QLocalSocket *socket)
{
    for (;;) {
        const qsizetype end = socket->peek(kMostRequest).indexOf('\0');
        if (end < 0)
            break;
        answer(socket, socket->read(end + 1).chopped(1));
    }
    if (socket->bytesAvailable() >= kMostRequest)
        socket->abort();
}

void JournalCalls::answer(QLocalSocket *socket, const QByteArray &request)
{
    const QString method =
        QJsonDocument::fromJson(request).object().value(QStringLiteral("method")).toString();
    const auto done = [socket = QPointer(socket)] {
        if (socket)
            socket->write(message({{QStringLiteral("parameters"), QJsonObject()}}));
    };
    m_takeAll();
    if (method == u"io.systemd.Journal.Synchronize")
        m_writer.sync(done);
    else if (method == u"io.systemd.Journal.Rotate")
        m_writer.rotate(done);
    else if (
        method == u"io.systemd.Journal.FlushToVar" || method == u"io.systemd.Journal.RelinquishVar")
        done(); // the files are where they stay
    else
        socket->write(message(
            {{QStringLiteral("error"), QStringLiteral("org.varlink.service.MethodNotFound")},
             {QStringLiteral("parameters"), QJsonObject{{QStringLiteral("method"), method}}}}));
}

void askJournal(
    const QString &server, const QString &method, QObject *context,
    const std::function<void(const Result<void> &)> &done)
{
    auto *socket = new QLocalSocket(context); // goes with the answer
    const auto finish = [socket, done](const Result<void> &result) {
        socket->disconnect();
        socket->deleteLater();
        done(result);
    };
    const Error silent{
        code::nodeUnreachable,
        QStringLiteral("This node's journal writer is not responding."),
        {},
        nullptr};
    QObject::connect(socket, &QLocalSocket::connected, socket, [socket, method] {
        socket->write(message(
            {{QStringLiteral("method"), QStringLiteral("io.systemd.Journal.") + method},
             {QStringLiteral("parameters"), QJsonObject()}}));
    });
    QObject::connect(socket, &QLocalSocket::readyRead, socket, [socket, finish] {
        const QByteArray answer = socket->peek(kMostRequest);
        const qsizetype end = answer.indexOf('\0');
        if (end < 0)
            return;
        const QString error = QJsonDocument::fromJson(answer.first(end))
                                  .object()
                                  .value(QStringLiteral("error"))
                                  .toString();
        finish(error.isEmpty() ? Result<void>() : fail(code::unsupported, error));
    });
    QObject::connect(
        socket, &QLocalSocket::errorOccurred, socket, [finish, silent] { finish(fail(silent)); });
    QTimer::singleShot(kAnswerMs, socket, [finish, silent] { finish(fail(silent)); });
    socket->connectToServer(server.isEmpty() ? kServer : server);
}

} // namespace qd
