// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/capture/capture.h"
#include "console/client/kube/transport.h"
#include "console/client/session/client.h"

namespace qd::capture {

/// Serves a capture as it was at one time. A request for anything else fails with
/// code::unsupported, so that no view appears empty or healthy for lack of data.
class ReplayClient : public session::Client, public kubeclient::TransportProvider {
    Q_OBJECT
public:
    /// The position is the capture's end.
    explicit ReplayClient(Capture capture);

    const Capture &capture() const { return m_capture; }
    qint64 position() const { return m_position; }
    void seek(qint64 time);

    State state() const override;
    QCborMap welcome() const override;
    QFuture<Result<QCborMap>> call(
        const QString &method, const QCborMap &params,
        const session::CallOptions &options = {}) override;
    std::unique_ptr<session::Subscription>
    subscribe(const QString &collection, const QCborMap &params = {}) override;
    std::unique_ptr<session::ByteStream> open(
        const QString &method, const QCborMap &params,
        const session::CallOptions &options = {}) override;
    std::shared_ptr<kubeclient::Transport> kubeTransport() override;

Q_SIGNALS:
    void moved();

private:
    Capture m_capture;
    qint64 m_position = 0;
    QCborMap m_session;
};

Error notCaptured();

} // namespace qd::capture
