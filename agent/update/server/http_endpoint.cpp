// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/http_endpoint.h"

#include "shared/base/string_utils.h"
#include "shared/net/http/client.h"

#include <QRegularExpression>
#include <QUuid>

namespace qd::update::server {
namespace {

struct ByteRange {
    qint64 begin = 0;
    qint64 end = 0; ///< exclusive; not above `begin` if the range cannot be satisfied
};

/// Nothing if the field is to be ignored, as a list of ranges is.
std::optional<ByteRange> parseRange(const QString &field, qint64 size)
{
    static const QRegularExpression form(
        R"(\Abytes=(?:([0-9]{1,18})-([0-9]{0,18})|-([0-9]{1,18}))\z)");
    const auto match = form.match(field);
    if (!match.hasMatch())
        return std::nullopt;
    if (match.hasCaptured(3))
        return ByteRange{std::max<qint64>(0, size - match.captured(3).toLongLong()), size};
    const qint64 end = match.captured(2).isEmpty() ? size : match.captured(2).toLongLong() + 1;
    return ByteRange{match.captured(1).toLongLong(), std::min(end, size)};
}

http::Response errorResponse(int status, const QString &message, const QByteArray &fields = {})
{
    http::Response response = http::text(status, message.toUtf8());
    response.fields += fields;
    return response;
}

http::Response xmlResponse(const omaha::Response &response)
{
    return {200, "Content-Type: text/xml; charset=utf-8\r\n", omaha::encode(response)};
}

/// The URL of this endpoint as the caller reaches it; empty if the request does not say.
QString baseUrlOf(const http::Request &request)
{
    const QString host = QString::fromLatin1(request.field("Host"));
    const bool isEncrypted = (request.client && request.client->isEncrypted()) ||
                             request.field("X-Forwarded-Proto") == QByteArrayView("https");
    if (!matchesWhole(host, R"([A-Za-z0-9._:\[\]-]{1,261})"))
        return {};
    return (isEncrypted ? "https://" : "http://") + host + kEndpointPath + '/';
}

} // namespace

HttpEndpoint::HttpEndpoint(StoredState &stored, ReleaseFiles &files, Rollouts &rollouts)
    : m_stored(stored)
    , m_files(files)
    , m_rollouts(rollouts)
{
}

bool HttpEndpoint::handle(const http::Request &request, const http::Answer &answer)
{
    const QString path = QString::fromLatin1(request.path);
    if (path != kEndpointPath && !path.startsWith(kEndpointPath + '/'))
        return false;
    const QStringList parts = path.mid(kEndpointPath.size()).split('/', Qt::SkipEmptyParts);
    const bool isHead = request.method == http::Method::Head;
    if (parts.isEmpty()) {
        exchange(request, answer);
    } else if (parts.size() != 3 || !parts[2].endsWith(u".gz")) {
        answer.send(errorResponse(404, "Expected /v1/update/BOARD/VERSION/update.gz"));
    } else if (request.method != http::Method::Get && !isHead) {
        answer.send(errorResponse(405, "Expected GET or HEAD", "Allow: GET, HEAD\r\n"));
    } else if (m_downloads.use_count() > kMaxDownloads) {
        answer.send(errorResponse(503, "Too many downloads", "Retry-After: 30\r\n"));
    } else {
        const Download download{
            parts[2] == kPackageName ? parts[0]
                                     : QString(parts[0] + kExtraFileSeparator + parts[2]),
            parts[1],
            QString::fromLatin1(request.field("Range")),
            request.field("If-Range").toByteArray(),
            isHead,
            answer};
        const TaskHandle task = serve(download).spawn(this, [answer](const Result<void> &served) {
            if (!served)
                answer.send(errorResponse(503, served.error().text()));
        });
        if (task.isRunning())
            answer.hold(std::shared_ptr<void>(nullptr, [task](void *) { task.cancel(); }));
    }
    return true;
}

void HttpEndpoint::exchange(const http::Request &request, const http::Answer &answer)
{
    const QString baseUrl = baseUrlOf(request);
    if (request.method != http::Method::Post || baseUrl.isEmpty())
        return answer.send(errorResponse(400, "Expected an Omaha request: a POST with a Host"));
    const auto parsed = omaha::parseRequest(request.body.toByteArray());
    if (!parsed)
        return answer.send(
            errorResponse(parsed.error().code == code::limit ? 413 : 400, parsed.error().text()));
    if (QUuid::fromString(parsed->appId) != QUuid::fromString(omaha::kAppId))
        return answer.send(
            xmlResponse({.appId = parsed->appId, .appStatus = "error-unknownApplication"}));
    const QString address = request.client ? QString::fromLatin1(request.client->address()) : "";
    const auto inquiry = makeInquiry(*parsed, Origin::External, address);
    if (!inquiry)
        return answer.send(errorResponse(400, inquiry.error().text()));
    if (m_exchanges >= kMaxExchanges)
        return answer.send(errorResponse(503, "The update server is busy"));
    ++m_exchanges;
    m_rollouts.exchange(*inquiry).spawn(this, [this, answer, baseUrl](const auto &result) {
        --m_exchanges;
        if (!result)
            return answer.send(errorResponse(503, result.error().text()));
        omaha::Response response = *result;
        if (response.update)
            response.update->codebases.first().prepend(baseUrl);
        answer.send(xmlResponse(response));
    });
}

/// Fails only before the response has begun.
Task<> HttpEndpoint::serve(Download download)
{
    const Download asked = std::move(download);
    const http::Answer &answer = asked.answer;
    const auto slot = m_downloads;
    if (!findRelease(m_stored.catalog(), asked.board, asked.version)) {
        QD_CO_TRY(co_await m_stored.refresh(kCatalogKey));
    }
    const ReleaseRecord *found = findRelease(m_stored.catalog(), asked.board, asked.version);
    if (!found) {
        answer.send(errorResponse(404, "No such release"));
        co_return {};
    }
    const QString sha256 = found->sha256;
    const QByteArray tag = '"' + sha256.toLatin1() + '"';
    const QByteArray total = '/' + QByteArray::number(found->sizeBytes) + "\r\n";
    const bool isSameFile = asked.ifRange.isEmpty() || asked.ifRange == tag;
    const auto partial = parseRange(isSameFile ? asked.range : QString(), found->sizeBytes);
    const ByteRange range = partial.value_or(ByteRange{0, found->sizeBytes});
    if (range.begin >= range.end) {
        answer.send(errorResponse(416, "Range not satisfiable", "Content-Range: bytes *" + total));
        co_return {};
    }
    QByteArray fields = "Content-Length: " + QByteArray::number(range.end - range.begin) +
                        "\r\nContent-Type: application/octet-stream\r\nAccept-Ranges: bytes\r\n" +
                        "ETag: " + tag + "\r\n";
    if (partial)
        fields += "Content-Range: bytes " + QByteArray::number(range.begin) + '-' +
                  QByteArray::number(range.end - 1) + total;
    for (qint64 offset = range.begin; offset < range.end;) {
        const auto bytes = co_await m_files.read(sha256, offset, range.end - offset);
        if (!bytes && offset == range.begin)
            co_return fail(bytes.error());
        if (!bytes || bytes->isEmpty()) {
            answer.abort();
            co_return {};
        }
        if (offset == range.begin)
            answer.begin(partial ? 206 : 200, fields);
        offset = asked.isHead ? range.end : offset + bytes->size();
        if (answer.part(*bytes) || offset == range.end)
            continue;
        auto drained = fromCallback<void>(
            [&answer](const auto &done) { answer.whenRoom([done] { done(Result<void>()); }); });
        ignore(co_await drained);
    }
    answer.end();
    co_return {};
}

} // namespace qd::update::server
