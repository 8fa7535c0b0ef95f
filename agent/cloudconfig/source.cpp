// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cloudconfig/source.h"

#include "shared/base/text_file.h"

#include <QNetworkReply>
#include <QTimer>
#include <algorithm>
#include <utility>

namespace qd::cloudconfig {

namespace {

constexpr int kTransferMs = 30'000;
constexpr qint64 kLongestPauseMs = 30'000;

QString failureOf(const QNetworkReply &reply)
{
    const int status = reply.attribute(QNetworkRequest::HttpStatusCodeAttribute).toInt();
    if (status >= 400)
        return QStringLiteral("HTTP %1 %2")
            .arg(status)
            .arg(reply.attribute(QNetworkRequest::HttpReasonPhraseAttribute).toString());
    if (reply.error() == QNetworkReply::OperationCanceledError)
        return QStringLiteral("timed out after %1 s without data").arg(kTransferMs / 1000);
    return reply.errorString();
}

} // namespace

Fetching::Fetching(Source source, qint64 patienceMs, Say say, Done done)
    : m_source(std::move(source))
    , m_patienceMs(patienceMs)
    , m_say(std::move(say))
    , m_done(std::move(done))
{
}

void Fetching::start()
{
    m_clock.start();
    QTimer::singleShot(0, this, &Fetching::look);
}

void Fetching::look()
{
    m_say(QStringLiteral("Checking availability of \"%1\"").arg(m_source.type()));
    if (m_source.file.isEmpty() && !QUrl(m_source.url).isLocalFile())
        lookAtUrl();
    else
        lookAtFile();
}

void Fetching::lookAtFile()
{
    const QString path = m_source.file.isEmpty() ? QUrl(m_source.url).toLocalFile() : m_source.file;
    const auto bytes = readFileBytes(path, kMaxUserDataBytes);
    if (!bytes && bytes.error().code == code::notFound)
        return missing(bytes.error());
    found(bytes);
}

void Fetching::lookAtUrl()
{
    const QUrl url(m_source.url);
    if (!url.isValid() || !m_network.supportedSchemes().contains(url.scheme()))
        return found(fail(
            code::badInput,
            QStringLiteral("Invalid URL \"%1\"; expected http://HOST/PATH or https://HOST/PATH")
                .arg(m_source.url)));
    const QString action = QStringLiteral("Cannot download %1").arg(url.toDisplayString());
    QNetworkRequest request(url);
    request.setTransferTimeout(kTransferMs);
    QNetworkReply *const reply = m_network.get(request);
    reply->setReadBufferSize(kMaxUserDataBytes);
    const auto body = std::make_shared<QByteArray>();
    const auto receive = [this, reply, body, action] {
        *body += reply->read(
            std::min<qint64>(reply->bytesAvailable(), kMaxUserDataBytes + 1 - body->size()));
        const qint64 announced = reply->header(QNetworkRequest::ContentLengthHeader).toLongLong();
        if (std::max<qint64>(body->size(), announced) <= kMaxUserDataBytes)
            return true;
        reply->disconnect(this);
        reply->abort();
        found(fail(sizeLimitError(kMaxUserDataBytes).during(action)));
        return false;
    };
    connect(reply, &QNetworkReply::readyRead, this, receive);
    connect(reply, &QNetworkReply::finished, this, [this, reply, body, action, receive] {
        reply->deleteLater();
        if (reply->error() != QNetworkReply::NoError)
            missing(Error{code::unreachable, failureOf(*reply), {}, nullptr}.during(action));
        else if (receive())
            found(*body);
    });
}

void Fetching::found(const Result<QByteArray> &data)
{
    m_say(QStringLiteral("Fetching user-data from datasource of type \"%1\"").arg(m_source.type()));
    m_done(data);
}

void Fetching::missing(const Error &reason)
{
    if (std::exchange(m_lastReason, reason.text()) != reason.text())
        Q_EMIT unavailable(m_lastReason);
    if (m_clock.elapsed() + m_pauseMs > m_patienceMs)
        return m_done(fail(code::deadline, QStringLiteral("No datasources available in time")));
    QTimer::singleShot(int(m_pauseMs), this, &Fetching::look);
    m_pauseMs = std::min(2 * m_pauseMs, kLongestPauseMs);
}

} // namespace qd::cloudconfig
