// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/network_reply.h"

namespace qd::http {

void readReply(
    QNetworkReply *reply, qsizetype maxBodyBytes,
    const std::function<void(const FinishedReply &)> &done)
{
    reply->setReadBufferSize(maxBodyBytes);
    const auto out = std::make_shared<FinishedReply>();
    const auto receive = [reply, out, maxBodyBytes] {
        const qint64 wanted = maxBodyBytes + 1 - out->body.size();
        if (reply->isOpen())
            out->body += reply->read(std::min(reply->bytesAvailable(), wanted));
        const qint64 announced = reply->header(QNetworkRequest::ContentLengthHeader).toLongLong();
        const bool hasBody = reply->operation() != QNetworkAccessManager::HeadOperation;
        out->isTooLarge = hasBody && std::max<qint64>(out->body.size(), announced) > maxBodyBytes;
    };
    QObject::connect(reply, &QNetworkReply::readyRead, reply, [reply, out, receive] {
        receive();
        if (out->isTooLarge)
            reply->abort();
    });
    const auto finish = [reply, out, receive, done] {
        reply->deleteLater();
        receive();
        if (out->isTooLarge || !reply->isOpen())
            out->body.clear();
        out->status = reply->attribute(QNetworkRequest::HttpStatusCodeAttribute).toInt();
        out->statusText = QStringLiteral("HTTP %1 ").arg(out->status) +
                          reply->attribute(QNetworkRequest::HttpReasonPhraseAttribute).toString();
        for (const auto &header : reply->rawHeaderPairs())
            out->headers.insert(header.first.toLower(), header.second);
        out->error = reply->error();
        out->errorText = reply->errorString();
        done(*out);
    };
    QObject::connect(reply, &QNetworkReply::finished, reply, finish, Qt::QueuedConnection);
}

Task<FinishedReply> readReply(QNetworkReply *reply, qsizetype maxBodyBytes)
{
    return fromCallback<FinishedReply>(
        [reply, maxBodyBytes](const auto &done) { readReply(reply, maxBodyBytes, done); });
}

} // namespace qd::http
