// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/offline_api.h"
#include "console/client/offline/canned_client.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"

namespace qd::demo {
namespace {

/// Each column has the `path` of the field that it shows.
QByteArray cannedTable(const QJsonArray &columns, const QJsonArray &items)
{
    QJsonArray rows;
    for (const QJsonValue &item : items) {
        QJsonArray cells;
        for (const QJsonValue &column : columns)
            cells.append(kube::valueAt(item.toObject(), column["path"].toString().toStdString()));
        rows.append(QJsonObject{{"cells", cells}, {"object", item}});
    }
    return kube::toCompactJson({{"columnDefinitions", columns}, {"rows", rows}});
}

/// Reads come from the collection "kube.PLURAL". Any other request is a stream of the method
/// "kube.METHOD", or "kube.SUBRESOURCE".
class CannedKubeStream final : public kubeclient::Stream {
public:
    CannedKubeStream(CannedClient &client, const kubeclient::Request &request)
        : m_selection(request)
        , m_isChannel(!request.protocols.isEmpty())
    {
        if (request.path.startsWith("/apis/metrics.k8s.io/"))
            m_selection.plural += ".metrics";
        if (request.wantsTable)
            m_columns = client.dataSet().rows("kube.columns." + m_selection.plural).toJsonArray();
        if (request.path.startsWith("/openapi/"))
            m_selection.subresource = "openapi";
        if (m_selection.isRead && m_selection.subresource.isEmpty())
            read(client);
        else
            relay(client, request);
    }

    void send(const QByteArray &message) override
    {
        if (m_stream)
            m_stream->write(message);
    }

private:
    void read(CannedClient &client)
    {
        const bool isWatch = m_selection.query.contains("watch");
        m_rows = client.subscribe("kube." + m_selection.plural);
        connect(m_rows.get(), &session::Subscription::failed, this, &CannedKubeStream::refuse);
        connect(m_rows.get(), &session::Subscription::reset, this, [=, this](const auto &rows) {
            if (isWatch)
                return Q_EMIT opened();
            QJsonArray items;
            for (const QCborMap &row : rows) {
                if (const QJsonObject object = row.toJsonObject(); m_selection.matches(object))
                    items.append(object);
            }
            const auto response = m_selection.responseOf(items, "1");
            if (!response)
                return Q_EMIT ended(response.error());
            const QPointer self(this);
            // NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): QPointer tests `this` for null
            Q_EMIT received(m_columns.isEmpty() ? *response : cannedTable(m_columns, items));
            if (self)
                Q_EMIT ended({});
        });
        // A test publishes watch events as rows.
        connect(m_rows.get(), &session::Subscription::changed, this, [=, this](const auto &events) {
            QByteArray lines;
            for (const QCborMap &event : events)
                lines += kube::toCompactJson(event.toJsonObject()) + '\n';
            if (isWatch)
                Q_EMIT received(lines);
        });
    }

    void relay(CannedClient &client, const kubeclient::Request &request)
    {
        QCborMap params;
        if (!m_selection.ns.isEmpty())
            params.insert(QStringLiteral("namespace"), m_selection.ns);
        for (const auto &[name, value] : request.query)
            params.insert(name, value);
        params.insert(QStringLiteral("path"), request.path);
        params.insert(QStringLiteral("name"), m_selection.name);
        params.insert(QStringLiteral("body"), QString::fromUtf8(request.body));
        const QString verb = m_selection.subresource.isEmpty()
                                 ? QString::fromLatin1(request.method.toLower())
                                 : m_selection.subresource;
        m_stream = client.open("kube." + verb, params);
        connect(m_stream.get(), &session::ByteStream::opened, this, &Stream::opened);
        connect(m_stream.get(), &session::ByteStream::ended, this, &CannedKubeStream::refuse);
        connect(
            m_stream.get(), &session::ByteStream::received, this, [this](const QByteArray &bytes) {
                Q_EMIT received(m_isChannel ? '\1' + bytes : bytes);
            });
    }

    void refuse(const Error &error)
    {
        if (m_selection.subresource == u"exec" && error.code.isEmpty())
            Q_EMIT received("\3{\"status\": \"Success\"}");
        Q_EMIT ended(
            error.code == code::denied ? kube::statusError(403, "Forbidden", error.text()) : error);
    }

    kubeclient::Selection m_selection;
    std::unique_ptr<session::Subscription> m_rows;
    std::unique_ptr<session::ByteStream> m_stream;
    QJsonArray m_columns;
    bool m_isChannel;
};

} // namespace

std::shared_ptr<kubeclient::Transport> CannedClient::kubeTransport()
{
    return kubeclient::offlineTransport(
        [client = QPointer(this)](const kubeclient::Request &request) {
            return client ? std::make_unique<CannedKubeStream>(*client, request)
                          : std::make_unique<kubeclient::Stream>();
        });
}

} // namespace qd::demo
