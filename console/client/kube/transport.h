// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QObject>
#include <QStringList>
#include <memory>

namespace qd::session {
class Client;
}

namespace qd::kubeclient {

struct Request {
    QByteArray method = "GET";
    QString path;
    QList<std::pair<QString, QString>> query;
    QByteArray contentType;
    QByteArray body;
    /// Not empty: upgrade to a WebSocket with one of these subprotocols.
    QByteArrayList protocols;
    /// The response may pause indefinitely, as a watch or a followed log does.
    bool isOpenEnded = false;
    /// Prefer a meta.k8s.io Table as the response.
    bool wantsTable = false;

    /// Skips an empty value.
    void add(const char *name, const QString &value)
    {
        if (!value.isEmpty())
            query.emplaceBack(QString::fromLatin1(name), value);
    }
    /// The first value of a query parameter.
    QString value(const char *name) const;
};

/// One request in flight. Destroying it cancels the request, also from within its signals.
/// Signals come from the event loop; ended() is the last.
class Stream : public QObject {
    Q_OBJECT
public:
    /// Sends one WebSocket message. May be called before opened().
    virtual void send(const QByteArray & /*message*/) {}
    /// The bytes of send() that have not left yet. A large writer waits for drained().
    virtual qint64 queued() const { return 0; }
    /// While paused, nothing is read, so the server has to wait.
    virtual void setPaused(bool /*paused*/) {}

    QStringList warnings; ///< the server's Warning headers; set before opened()
    QByteArray protocol;  ///< the WebSocket subprotocol; set before opened()

Q_SIGNALS:
    /// The server has accepted the request.
    void opened();
    /// A piece of the body, or one WebSocket message.
    void received(const QByteArray &bytes);
    void drained();
    /// The code is empty for an orderly end. A refusal is an error of shared/formats/kube/status.h.
    void ended(const qd::Error &error);
};

/// Carries requests to one API server. A stream may outlive its transport.
class Transport {
public:
    virtual ~Transport() = default;
    virtual std::unique_ptr<Stream> open(const Request &request) = 0;

    /// Whether a read that got no response is sent again, because another node may serve it.
    bool repeatsReads = false;
};

/// Implemented by a session::Client that has no network behind it, such as the demo's.
class TransportProvider {
public:
    virtual ~TransportProvider() = default;
    virtual std::shared_ptr<Transport> kubeTransport() = 0;
};

/// The API server of the node that `session` is connected to, with the session's identity and jump
/// host. Nothing is sent before the first request. Requests fail once the session is destroyed.
std::shared_ptr<Transport> sessionTransport(session::Client &session);

} // namespace qd::kubeclient
