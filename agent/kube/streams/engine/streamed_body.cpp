// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/streams/engine/streamed_body.h"

#include "shared/formats/kube/status.h"
#include "shared/net/websocket/handshake.h"

namespace qd::kube::streams {

Result<StreamedBody> StreamedBody::negotiate(const http::Request &request, Messages usual)
{
    StreamedBody body;
    if (request.field("Upgrade").compare("websocket", Qt::CaseInsensitive) != 0)
        return body;
    QByteArrayList offered =
        request.field("Sec-WebSocket-Protocol").toByteArray().replace(" ", "").split(',');
    offered.removeIf([](const QByteArray &each) {
        return !each.isEmpty() && each != "binary.k8s.io" && each != "base64.binary.k8s.io";
    });
    if (offered.isEmpty())
        return fail(badRequestError(
            "unable to upgrade: server accepts [binary.k8s.io base64.binary.k8s.io]"));
    const auto fields = websocket::responseFields(
        request.field("Sec-WebSocket-Key"), request.field("Sec-WebSocket-Version"),
        offered.first());
    if (!fields)
        return fail(badRequestError(fields.error().text()));
    body.m_framer = std::make_shared<websocket::Framer>(websocket::Framer::Role::Server);
    body.m_upgradeFields = *fields;
    body.m_messages = usual == Messages::Binary && offered.first().startsWith("base64")
                          ? Messages::Base64
                          : usual;
    return body;
}

void StreamedBody::begin(const http::Answer &answer, const QByteArray &fields) const
{
    if (!m_framer)
        return answer.begin(200, fields);
    answer.upgrade(m_upgradeFields, [answer, framer = m_framer](const QByteArray &bytes) {
        const bool isOver = !framer->receive(bytes) || framer->isClosedByPeer();
        answer.part(framer->takeOutput());
        if (isOver)
            answer.end();
    });
}

bool StreamedBody::part(const http::Answer &answer, QByteArrayView bytes) const
{
    if (!m_framer)
        return answer.part(bytes);
    if (m_messages == Messages::Binary)
        m_framer->send(bytes);
    else if (m_messages == Messages::Text)
        m_framer->sendText(bytes);
    else
        m_framer->sendText(bytes.toByteArray().toBase64());
    return answer.part(m_framer->takeOutput());
}

void StreamedBody::end(const http::Answer &answer) const
{
    if (m_framer) {
        m_framer->close();
        answer.part(m_framer->takeOutput());
    }
    answer.end();
}

} // namespace qd::kube::streams
