// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/streams/engine/multiplexer.h"
#include "shared/net/http/message.h"
#include "shared/protocol/api/methods/pod_streams.h"

#include <QJsonObject>

/// Validates requests for a pod's streams. Errors are those of shared/formats/kube/status.h.
namespace qd::kube::streams {

/// Each port of the channel protocol takes two of its 255 channels.
inline constexpr qsizetype kMaxForwardedPorts = 127;

struct StreamRequest {
    api::PodStream target;
    std::optional<qint64> limitBytes; ///< of a log
    bool standardOutput = false;
    bool standardError = false;
    QList<quint16> ports; ///< only the channel protocol names its ports in the query
};

/// `kind` is the subresource. `nowMs` is the origin of sinceSeconds.
Result<StreamRequest>
parseRequest(const QJsonObject &pod, const QString &kind, QByteArrayView query, qint64 nowMs);

std::optional<quint16> parsePort(const QByteArray &text);

struct Upgrade {
    QByteArray responseFields;
    std::unique_ptr<Multiplexer> multiplexer;
    bool sendsStatus = true; ///< before version 4, the error stream has only a failure's message
};

/// Selects the transport and the subprotocol for exec, attach or portforward.
Result<Upgrade> negotiate(const http::Request &headers, const StreamRequest &request);

/// The Status that ends an exec or attach.
QJsonObject exitStatus(const Result<std::optional<int>> &exitCode, bool isAttach);

} // namespace qd::kube::streams
