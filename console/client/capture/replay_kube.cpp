// SPDX-License-Identifier: GPL-3.0-or-later
// The Kubernetes API of a capture: get, list and watch.
#include "console/client/capture/replay_client.h"
#include "console/client/kube/offline_api.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"

#include <QPointer>
#include <QTimer>

namespace qd::capture {
namespace {

/// A listing's resourceVersion is its position, so a watch knows what its client has seen.
class ReplayKubeStream final : public kubeclient::Stream {
public:
    ReplayKubeStream(ReplayClient *client, const kubeclient::Request &request)
        : m_client(client)
        , m_selection(request)
        , m_source(m_selection.isRead ? "kube." + m_selection.plural : QString())
    {
        QTimer::singleShot(0, this, &ReplayKubeStream::respond);
    }

private:
    /// Empty if the request does not select it.
    QJsonObject objectOf(const QByteArray &row) const
    {
        const QJsonObject object = decodeRow(row).toJsonObject();
        return m_selection.matches(object) ? object : QJsonObject();
    }

    void respond()
    {
        if (!m_client)
            return Q_EMIT ended(notCaptured());
        if (m_selection.query.contains("watch"))
            return startWatch();
        const Capture::Change state = m_client->capture().at(m_source, m_client->position());
        // A capture of an earlier release has no StatefulSets.
        if (state.kind == Capture::Kind::Missing && m_source == u"kube.statefulsets" &&
            m_client->capture().at(m_source, m_client->capture().end()).kind ==
                Capture::Kind::Missing)
            return Q_EMIT ended(kube::statusError(404, "NotFound", notCaptured().message));
        if (state.kind == Capture::Kind::Missing)
            return Q_EMIT ended(missing());
        QJsonArray items;
        for (const QByteArray &row : state.rows) {
            if (const QJsonObject object = objectOf(row); !object.isEmpty())
                items.append(object);
        }
        const auto response = m_selection.responseOf(items, QString::number(m_client->position()));
        if (!response)
            return Q_EMIT ended(response.error());
        QTimer::singleShot(0, this, [this] { Q_EMIT ended({}); });
        Q_EMIT received(*response);
    }

    /// An informer retries after code::io, and so recovers at a position that has the rows.
    Error missing() const
    {
        const Capture &capture = m_client->capture();
        const bool isKnown =
            capture.between(m_source, 0, capture.end()).kind != Capture::Kind::Delta;
        return notCaptured().as(isKnown ? code::io : code::unsupported);
    }

    void startWatch()
    {
        const qint64 listed = m_selection.query.value("resourceVersion").toLongLong();
        m_known = m_client->capture().at(m_source, listed).rows;
        connect(m_client, &ReplayClient::moved, this, &ReplayKubeStream::sendEvents);
        QTimer::singleShot(0, this, &ReplayKubeStream::sendEvents);
        Q_EMIT opened();
    }

    void sendEvents()
    {
        if (!m_client)
            return;
        const Capture::Change state = m_client->capture().at(m_source, m_client->position());
        if (state.kind == Capture::Kind::Missing)
            return Q_EMIT ended(kube::statusError(410, "Expired", notCaptured().message));
        QByteArray lines;
        const auto add = [&](const char *type, const QByteArray &row) {
            if (const QJsonObject object = objectOf(row); !object.isEmpty())
                lines += kube::toCompactJson({{"type", type}, {"object", object}}) + '\n';
        };
        for (auto row = state.rows.cbegin(); row != state.rows.cend(); ++row) {
            if (m_known.take(row.key()) != *row)
                add("MODIFIED", *row);
        }
        for (const QByteArray &row : std::exchange(m_known, state.rows))
            add("DELETED", row);
        if (!lines.isEmpty())
            Q_EMIT received(lines);
    }

    QPointer<ReplayClient> m_client;
    kubeclient::Selection m_selection;
    QString m_source;
    Capture::Rows m_known;
};

} // namespace

std::shared_ptr<kubeclient::Transport> ReplayClient::kubeTransport()
{
    return kubeclient::offlineTransport(
        [client = QPointer(this)](const kubeclient::Request &request) {
            return std::make_unique<ReplayKubeStream>(client, request);
        });
}

} // namespace qd::capture
