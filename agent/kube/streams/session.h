// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/local_pods.h"
#include "agent/kube/streams/engine/requests.h"
#include "shared/net/http/answer.h"

#include <QSize>

namespace qd::kube::streams {

using AttachmentPtr = LocalPods::AttachmentPtr;
/// Opens a stream on the pod's node.
using Opener = std::function<Task<AttachmentPtr>(const api::PodStream &)>;

/// An upgraded connection, with the commands or TCP connections that its streams lead to. Neither
/// protocol has flow control for a single stream, so one slow endpoint pauses all input, and a slow
/// client pauses all endpoints. It deletes itself after the connection has closed.
class Session : public QObject {
public:
    static constexpr qint64 kMaxUnwrittenBytes = 256 * 1024;

    Session(http::Answer answer, Opener opener, QObject *parent);
    ~Session() override;
    void start(Upgrade upgrade);

protected:
    virtual void handle(const StreamEvent &event) = 0;
    virtual void output(quint32 endpoint, const QByteArray &bytes, bool isStandardError) = 0;
    /// The endpoint could not be opened, or has ended. It has been removed.
    virtual void finished(quint32 endpoint, const Result<std::optional<int>> &exitCode) = 0;
    virtual void disconnected() { deleteLater(); }

    /// The subclass chooses the endpoint's number. Input may be passed while it is being opened;
    /// input for an unknown endpoint is dropped.
    void open(quint32 endpoint, const api::PodStream &target);
    void write(quint32 endpoint, const QByteArray &bytes);
    void closeInput(quint32 endpoint);
    void resize(quint32 endpoint, QSize size);
    void remove(quint32 endpoint);

    /// Its output is sent when the current callback returns.
    Multiplexer &client() { return *m_client; }
    bool isConnected() const { return m_answer.isOpen(); }
    /// Sends the output and closes the connection.
    void hangUp();

private:
    struct Endpoint {
        TaskHandle opening;
        containers::Attachment *attachment = nullptr; ///< a child of the session
        QByteArray earlyInput;
        std::optional<QSize> size;
        qint64 unwrittenBytes = 0;
        bool isInputClosed = false;
    };
    Endpoint *find(quint32 endpoint);
    Task<> attach(quint32 endpoint, api::PodStream target);
    void end(quint32 endpoint, const Result<std::optional<int>> &exitCode);
    void receive(const QByteArray &bytes);
    void flush();
    void pauseOutput(bool paused);
    void addUnwritten(Endpoint &endpoint, qint64 bytes);

    http::Answer m_answer;
    Opener m_opener;
    std::unique_ptr<Multiplexer> m_client;
    std::map<quint32, Endpoint> m_endpoints;
    QTimer m_heartbeat;
    int m_blockedEndpoints = 0; ///< that have more than kMaxUnwrittenBytes
    bool m_isOutputPaused = false;
};

} // namespace qd::kube::streams
