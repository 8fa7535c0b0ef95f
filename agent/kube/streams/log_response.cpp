// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/streams/engine/streamed_body.h"
#include "agent/kube/streams/responders.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"

#include <QPointer>

namespace qd::kube::streams {
namespace {

/// Copies a log into a response, at the client's pace. It deletes itself.
class LogResponse final : public QObject {
public:
    LogResponse(
        http::Answer answer, StreamedBody body, std::optional<qint64> limitBytes, QObject *parent)
        : QObject(parent)
        , m_answer(std::move(answer))
        , m_body(std::move(body))
        , m_remainingBytes(limitBytes.value_or(std::numeric_limits<qint64>::max()))
    {
        m_answer.hold(std::shared_ptr<void>(nullptr, [self = QPointer(this)](void *) {
            if (self)
                self->deleteLater();
        }));
    }
    ~LogResponse() override
    {
        if (m_log)
            m_log->disconnect(this);
        m_answer.abort();
    }

    Task<> run(Opener opener, api::PodStream target)
    {
        auto opened = co_await opener(target);
        QD_CO_TRY(opened);
        m_log = std::move(*opened);
        connect(m_log.get(), &containers::Attachment::output, this, &LogResponse::copy);
        connect(m_log.get(), &containers::Attachment::finished, this, &LogResponse::finish);
        m_body.begin(m_answer, "Content-Type: text/plain\r\nX-Content-Type-Options: nosniff\r\n");
        co_return {};
    }

private:
    void copy(const QByteArray &bytes)
    {
        const qint64 count = std::min<qint64>(bytes.size(), m_remainingBytes);
        m_remainingBytes -= count;
        const bool hasRoom = m_body.part(m_answer, QByteArrayView(bytes).first(count));
        if (m_remainingBytes == 0) {
            m_body.end(m_answer);
        } else if (!hasRoom) {
            m_log->setPaused(true);
            m_answer.whenRoom([this] { m_log->setPaused(false); });
        }
    }

    void finish(const Result<std::optional<int>> &outcome)
    {
        if (outcome)
            return m_body.end(m_answer);
        // The status has been sent. Like the kubelet, append the reason; then truncate the
        // response, so that the client does not take the log as complete.
        m_body.part(m_answer, "error: " + outcome.error().text().toUtf8() + '\n');
        m_answer.whenRoom([this] { deleteLater(); });
    }

    http::Answer m_answer;
    StreamedBody m_body;
    qint64 m_remainingBytes;
    AttachmentPtr m_log;
};

} // namespace

void serveLog(
    const StreamRequest &request, const http::Answer &answer, const Opener &opener, QObject *parent,
    const http::Request &headers)
{
    const auto body = StreamedBody::negotiate(headers, StreamedBody::Messages::Binary);
    if (!body)
        return sendError(answer, body.error());
    auto *const response = new LogResponse(answer, *body, request.limitBytes, parent);
    response->run(opener, request.target).spawn(response, [answer](const Result<void> &started) {
        if (!started)
            sendError(answer, started.error());
    });
}

void sendError(const http::Answer &answer, const Error &error)
{
    answer.send(
        {httpCodeOf(error), "Content-Type: application/json\r\n",
         toCompactJson(toStatus(error)) + '\n'});
}

} // namespace qd::kube::streams
