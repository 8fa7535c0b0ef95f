// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

#include <QNetworkReply>

/// For servers outside the cluster, which need what QNetworkAccessManager provides: proxies,
/// redirects and compression. The caller sets those policies on its manager and request.
namespace qd::http {

/// The outcome of a QNetworkReply.
struct FinishedReply {
    int status = 0;                       ///< 0: there was no response
    QString statusText;                   ///< "HTTP 404 Not Found"
    QMap<QByteArray, QByteArray> headers; ///< by lowercase name
    QByteArray body;                      ///< empty if the transfer was aborted or too large
    bool isTooLarge = false;
    QNetworkReply::NetworkError error = QNetworkReply::NoError; ///< also set for 4xx and 5xx
    QString errorText; ///< Qt's; it may contain the URL with its password
};

/// Reads `reply` to its end and deletes it. `done` runs from the event loop, so it may destroy the
/// manager. It is not called if the manager is destroyed first.
void readReply(
    QNetworkReply *reply, qsizetype maxBodyBytes,
    const std::function<void(const FinishedReply &)> &done);
/// The same as a task, which never fails. Await it before returning to the event loop.
Task<FinishedReply> readReply(QNetworkReply *reply, qsizetype maxBodyBytes);

} // namespace qd::http
