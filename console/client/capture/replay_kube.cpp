// SPDX-License-Identifier: GPL-3.0-or-later
// The Kubernetes API of a capture: get, list and watch.
#include "console/client/capture/replay_client.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"

#include <QJsonArray>
#include <QPointer>
#include <QTimer>

namespace qd::capture {
namespace {

/// A listing's resourceVersion is its position, so a watch knows what its client has seen.
class ReplayKubeStream final : public kubeclient::Stream {
public:
    ReplayKubeStream(ReplayClient *client, const kubeclient::Request &request)
        : m_client(client)
    {
        QStringList path = request.path.split(u'/').mid(request.path.startsWith("/apis/") ? 4 : 3);
        if (path.size() > 2 && path.first() == QLatin1String("namespaces")) {
            m_fields.append("metadata.namespace=" + path[1]);
            path.remove(0, 2);
        }
        if (request.method == "GET" && path.size() <= 2)
            m_source = "kube." + path.value(0);
        m_name = path.value(1);
        if (!m_name.isEmpty())
            m_fields.append("metadata.name=" + m_name);
        for (const auto &[name, value] : request.query)
            m_query.insert(name, value);
        m_fields += m_query.value("fieldSelector").split(u',', Qt::SkipEmptyParts);
        m_labels = kube::Selector::parse(m_query.value("labelSelector")).value_or(m_labels);
        QTimer::singleShot(0, this, &ReplayKubeStream::respond);
    }

private:
    /// Empty if the request does not select it.
    QJsonObject objectOf(const QByteArray &row) const
    {
        const QJsonObject object = decodeRow(row).toJsonObject();
        const bool matches =
            std::all_of(m_fields.begin(), m_fields.end(), [&](const QString &term) {
                return kube::stringAt(object, term.section(u'=', 0, 0).toStdString()) ==
                       term.section(u'=', -1);
            });
        return matches && m_labels.matches(kube::stringMapAt(object, "metadata.labels"))
                   ? object
                   : QJsonObject();
    }

    void respond()
    {
        if (!m_client)
            return Q_EMIT ended(notCaptured());
        if (m_query.contains("watch"))
            return startWatch();
        const Capture::Change state = m_client->capture().at(m_source, m_client->position());
        if (m_source == QLatin1String("kube.statefulsets")) // as a Quarterdeck cluster responds
            return Q_EMIT ended(kube::statusError(404, "NotFound", notCaptured().message));
        if (state.kind == Capture::Kind::Missing)
            return Q_EMIT ended(missing());
        QJsonArray items;
        for (const QByteArray &row : state.rows) {
            if (const QJsonObject object = objectOf(row); !object.isEmpty())
                items.append(object);
        }
        if (!m_name.isEmpty() && items.isEmpty())
            return Q_EMIT ended(kube::statusError(404, "NotFound", m_name + " not found"));
        const QJsonObject list{
            {"items", items},
            {"metadata", QJsonObject{{"resourceVersion", QString::number(m_client->position())}}}};
        QTimer::singleShot(0, this, [this] { Q_EMIT ended({}); });
        Q_EMIT received(kube::toCompactJson(m_name.isEmpty() ? list : items.first().toObject()));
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
        m_known = m_client->capture().at(m_source, m_query["resourceVersion"].toLongLong()).rows;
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
    QString m_source;
    QString m_name;
    QHash<QString, QString> m_query;
    QStringList m_fields;
    kube::Selector m_labels;
    Capture::Rows m_known;
};

struct ReplayKube final : kubeclient::Transport {
    QPointer<ReplayClient> client;

    std::unique_ptr<kubeclient::Stream> open(const kubeclient::Request &request) override
    {
        return std::make_unique<ReplayKubeStream>(client, request);
    }
};

} // namespace

std::shared_ptr<kubeclient::Transport> ReplayClient::kubeTransport()
{
    const auto transport = std::make_shared<ReplayKube>();
    transport->client = this;
    return transport;
}

} // namespace qd::capture
