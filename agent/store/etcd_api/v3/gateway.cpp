// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/v3/gateway.h"

#include "agent/store/etcd_api/event_json.h"
#include "agent/store/etcd_api/v3/call.h"

#include <QTimer>

namespace qd::etcd::v3 {

namespace {

constexpr char kGatewayFields[] = "Content-Type: application/json\r\n";

class GatewayCall final : public grpc::ServerCall {
public:
    GatewayCall(http::Answer answer, bool isStreaming, std::shared_ptr<Listener> &owner)
        : m_answer(std::move(answer))
        , m_isStreaming(isStreaming)
        , m_owner(owner)
    {
    }

    void listen(std::shared_ptr<Listener> listener) override
    {
        m_listener = listener;
        m_owner = std::move(listener);
    }
    bool send(const QByteArray &message) override
    {
        if (!m_isStreaming) {
            m_answer.send({200, kGatewayFields, message});
            return true;
        }
        m_answer.begin(200, kGatewayFields);
        m_begun = true;
        if (m_answer.part(QByteArray("{\"result\":" + message + "}\n")))
            return true;
        m_answer.whenRoom([weak = m_listener] {
            if (const auto listener = weak.lock())
                listener->writable();
        });
        return false;
    }
    void finish(grpc::Code status, const QString &message) override
    {
        const QByteArray body =
            status == grpc::Code::Ok ? QByteArray() : errorJson(status, message);
        if (!m_begun)
            return m_answer.send({httpStatus(status), kGatewayFields, body});
        m_answer.part(body);
        m_answer.end();
    }

private:
    QByteArray errorJson(grpc::Code status, const QString &message) const
    {
        QByteArray text;
        appendString(text, message.toUtf8());
        const QByteArray number = QByteArray::number(int(status));
        if (!m_isStreaming)
            return "{\"error\":" + text + ",\"message\":" + text + ",\"code\":" + number + '}';
        return "{\"error\":{\"grpc_code\":" + number +
               ",\"http_code\":" + QByteArray::number(httpStatus(status)) + ",\"message\":" + text +
               ",\"http_status\":\"" + http::reason(httpStatus(status)).toByteArray() + "\"}}\n";
    }

    http::Answer m_answer;
    bool m_isStreaming;
    bool m_begun = false;
    std::shared_ptr<Listener> &m_owner; ///< valid only while the call is being started
    std::weak_ptr<Listener> m_listener;
};

/// The length of the first JSON object, or of all the text if that object does not end.
qsizetype firstObjectSize(QByteArrayView text)
{
    qsizetype depth = 0;
    bool inString = false;
    for (qsizetype at = 0; at < text.size(); ++at) {
        if (inString && text[at] == '\\')
            ++at;
        else if (text[at] == '"')
            inString = !inString;
        else if (!inString && text[at] == '{')
            ++depth;
        else if (!inString && text[at] == '}' && --depth == 0)
            return at + 1;
    }
    return text.size();
}

/// Passes on the messages of a body, a limited number in each iteration of the event loop.
void feedMessages(
    const std::weak_ptr<grpc::ServerCall::Listener> &weak, const http::Answer &answer,
    const QByteArray &body, qsizetype at)
{
    constexpr int kMessagesPerTurn = 100;
    const auto listener = weak.lock();
    if (!listener)
        return;
    for (int count = 0; at < body.size() && answer.isOpen(); ++count) {
        if (count == kMessagesPerTurn)
            return QTimer::singleShot(0, [=] { feedMessages(weak, answer, body, at); });
        const qsizetype size = firstObjectSize(QByteArrayView(body).sliced(at));
        listener->received(body.sliced(at, size));
        at += size;
    }
    listener->inputEnded();
}

} // namespace

void callThroughGateway(
    const http::Request &request, const http::Answer &answer, bool isStreaming,
    const std::function<void(const std::shared_ptr<grpc::ServerCall> &)> &start)
{
    std::shared_ptr<grpc::ServerCall::Listener> listener;
    start(std::make_shared<GatewayCall>(answer, isStreaming, listener));
    if (!listener)
        return;
    const QByteArrayView body = request.body.trimmed();
    if (!isStreaming)
        return listener->received(body.isEmpty() ? QByteArray("{}") : body.toByteArray());
    answer.hold(listener);
    feedMessages(listener, answer, body.toByteArray(), 0);
}

} // namespace qd::etcd::v3
