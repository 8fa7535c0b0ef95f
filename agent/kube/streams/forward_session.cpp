// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/streams/responders.h"

#include <QHash>

namespace qd::kube::streams {
namespace {

/// Connects each pair of a data and an error stream to a port of the pod. The data stream's number
/// is also that of the endpoint.
class ForwardSession final : public Session {
public:
    ForwardSession(
        api::PodStream target, const http::Answer &answer, const Opener &opener, QObject *parent)
        : Session(answer, opener, parent)
        , m_target(std::move(target))
    {
    }

private:
    /// How long the pod may take to read the input of a client that has disconnected.
    static constexpr int kDrainMs = 30'000;

    struct Unpaired {
        quint32 stream = 0;
        bool isData = false;
    };
    struct Forward {
        quint32 errorStream = 0;
        int port = 0;
    };

    void handle(const StreamEvent &event) override
    {
        using Type = StreamEvent::Type;
        if (event.type == Type::Open)
            return addStream(event.stream, event.headers);
        if (m_forwards.contains(event.stream)) {
            if (event.type == Type::Data)
                write(event.stream, event.data);
            else if (event.type == Type::Close)
                closeInput(event.stream);
            else
                drop(event.stream);
            return;
        }
        // A data stream cannot be used before its error stream exists.
        const auto isAbandoned = [&](const QHash<QByteArray, Unpaired>::iterator &entry) {
            return entry->stream == event.stream && (entry->isData || event.type == Type::Reset);
        };
        if (m_unpaired.removeIf(isAbandoned) > 0)
            client().close(event.stream);
    }

    void addStream(quint32 stream, const Headers &headers)
    {
        const QByteArray id = headers.value("requestid");
        const QByteArray type = headers.value("streamtype");
        const bool isData = type == "data";
        const auto port = parsePort(headers.value("port"));
        const auto other = m_unpaired.constFind(id);
        const bool isFirst = other == m_unpaired.constEnd();
        if (!port || id.isEmpty() || (!isData && type != "error") ||
            (!isFirst && other->isData == isData))
            return client().close(stream);
        if (isFirst) {
            m_unpaired.insert(id, {stream, isData});
            return;
        }
        const quint32 earlier = m_unpaired.take(id).stream;
        const quint32 data = isData ? stream : earlier;
        m_forwards.insert(data, {isData ? earlier : stream, *port});
        m_target.port = *port;
        open(data, m_target);
    }

    void output(quint32 endpoint, const QByteArray &bytes, bool) override
    {
        if (isConnected())
            client().send(endpoint, bytes);
        else
            drop(endpoint); // as TCP resets a connection that has no reader
    }

    void finished(quint32 endpoint, const Result<std::optional<int>> &outcome) override
    {
        if (!outcome) {
            const Forward forward = m_forwards.value(endpoint);
            const QString message = QStringLiteral("error forwarding port %1 to pod %2: %3")
                                        .arg(forward.port)
                                        .arg(m_target.uid, outcome.error().text());
            client().send(forward.errorStream, message.toUtf8());
        }
        drop(endpoint);
    }

    void drop(quint32 endpoint)
    {
        remove(endpoint);
        client().close(endpoint);
        client().close(m_forwards.take(endpoint).errorStream);
        if (m_forwards.isEmpty() && !isConnected())
            deleteLater();
    }

    void disconnected() override
    {
        for (const quint32 endpoint : m_forwards.keys())
            closeInput(endpoint);
        QTimer::singleShot(m_forwards.isEmpty() ? 0 : kDrainMs, this, &QObject::deleteLater);
    }

    api::PodStream m_target;
    QHash<QByteArray, Unpaired> m_unpaired; ///< by request ID
    QHash<quint32, Forward> m_forwards;     ///< by data stream
};

} // namespace

void servePortForward(
    const StreamRequest &request, Upgrade upgrade, const http::Answer &answer, const Opener &opener,
    QObject *parent)
{
    (new ForwardSession(request.target, answer, opener, parent))->start(std::move(upgrade));
}

} // namespace qd::kube::streams
