// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/http/answer.h"
#include "shared/net/websocket/framer.h"

namespace qd::kube::streams {

/// The body of a log or a watch: chunks, or the messages of a WebSocket if the client asks for one.
class StreamedBody {
public:
    enum class Messages { Binary, Text, Base64 };

    /// `usual` applies unless the client selects base64.binary.k8s.io for binary messages.
    static Result<StreamedBody> negotiate(const http::Request &request, Messages usual);

    /// As the functions of http::Answer. `fields` are those of a plain response.
    void begin(const http::Answer &answer, const QByteArray &fields) const;
    bool part(const http::Answer &answer, QByteArrayView bytes) const;
    void end(const http::Answer &answer) const;

private:
    std::shared_ptr<websocket::Framer> m_framer; ///< null for chunks
    QByteArray m_upgradeFields;
    Messages m_messages = Messages::Binary;
};

} // namespace qd::kube::streams
