// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/fetch.h"

#include "shared/os/text_file.h"

namespace qd::http {

QByteArray formatRequest(
    const QByteArray &method, const QByteArray &target, const QByteArray &host,
    const QByteArray &fields, const std::optional<QByteArray> &body)
{
    QByteArray head = method + ' ' + target + " HTTP/1.1\r\n";
    if (!host.isEmpty())
        head += "Host: " + host + "\r\n";
    head += fields;
    if (!body)
        return head + "\r\n";
    return head + "Content-Length: " + QByteArray::number(body->size()) + "\r\n\r\n" + *body;
}

Task<Response>
fetch(Exchange::Place place, QByteArray request, Exchange::Times times, qsizetype maxBodyBytes)
{
    Response response;
    std::optional<Exchange> exchange;
    auto ended = fromCallback<void>([&](const auto &done) {
        // Deferred, because the task destroys the exchange when it resumes.
        const auto end = [done](const Result<void> &outcome) {
            QTimer::singleShot(0, [done, outcome] { done(outcome); });
        };
        const auto head = [&response](const AnswerReader::Head &received) {
            response = {received.status, received.fields, {}};
        };
        const auto part = [&, end](const QByteArray &bytes) {
            if (response.body.append(bytes).size() <= maxBodyBytes)
                return;
            exchange->pause();
            end(fail(sizeLimitError(maxBodyBytes)));
        };
        exchange.emplace(
            std::move(place), std::move(request), times, Exchange::Ears{head, part, end});
    });
    const auto outcome = co_await ended;
    QD_CO_TRY(outcome);
    co_return response;
}

} // namespace qd::http
