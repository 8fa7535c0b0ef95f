// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/offline/canned_client.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"

namespace qd::demo {
namespace {

bool matchesQuery(const QJsonObject &object, const QCborMap &params)
{
    const auto parameter = [&params](const char *name) {
        return params.value(QLatin1String(name)).toString();
    };
    const QString ns = parameter("namespace");
    const QStringList field = parameter("fieldSelector").split(u'=');
    return (ns.isEmpty() || kube::stringAt(object, "metadata.namespace") == ns) &&
           (field.size() < 2 || kube::stringAt(object, field[0].toStdString()) == field[1]) &&
           kube::Selector::parse(parameter("labelSelector"))
               .value_or(kube::Selector())
               .matches(kube::stringMapAt(object, "metadata.labels"));
}

/// Reads come from the collection "kube.PLURAL". Any other request is a stream of the method
/// "kube.METHOD", or "kube.SUBRESOURCE".
class CannedKubeStream final : public kubeclient::Stream {
public:
    CannedKubeStream(CannedClient &client, const kubeclient::Request &request)
        : m_isChannel(!request.protocols.isEmpty())
    {
        QStringList path = request.path.split(u'/').mid(request.path.startsWith("/apis/") ? 4 : 3);
        if (path.size() > 2 && path.first() == QLatin1String("namespaces")) {
            m_params.insert(QStringLiteral("namespace"), path[1]);
            path.remove(0, 2);
        }
        for (const auto &[name, value] : request.query)
            m_params.insert(name, value);
        m_params.insert(QStringLiteral("path"), request.path);
        m_params.insert(QStringLiteral("name"), path.value(1));
        m_params.insert(QStringLiteral("body"), QString::fromUtf8(request.body));
        if (request.method == "GET" && (path.size() == 1 || path.size() == 2))
            read(client, path.first(), path.value(1));
        else
            relay(client, "kube." + path.value(2, QString::fromLatin1(request.method.toLower())));
    }

    void send(const QByteArray &message) override
    {
        if (m_stream)
            m_stream->write(message);
    }

private:
    void read(CannedClient &client, const QString &plural, const QString &name)
    {
        const bool isWatch = m_params.contains(QLatin1String("watch"));
        m_rows = client.subscribe("kube." + plural);
        connect(m_rows.get(), &session::Subscription::failed, this, &CannedKubeStream::refuse);
        connect(m_rows.get(), &session::Subscription::reset, this, [=, this](const auto &rows) {
            if (isWatch)
                return Q_EMIT opened();
            QJsonArray items;
            for (const QCborMap &row : rows) {
                const QJsonObject object = row.toJsonObject();
                if (matchesQuery(object, m_params) &&
                    (name.isEmpty() || kube::stringAt(object, "metadata.name") == name))
                    items.append(object);
            }
            if (!name.isEmpty() && items.isEmpty())
                return Q_EMIT ended(kube::statusError(404, "NotFound", name + " not found"));
            const QPointer self(this);
            const QJsonObject list{
                {"items", items}, {"metadata", QJsonObject{{"resourceVersion", "1"}}}};
            // NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): QPointer tests `this` for null
            Q_EMIT received(kube::toCompactJson(name.isEmpty() ? list : items.first().toObject()));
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

    void relay(CannedClient &client, const QString &method)
    {
        m_stream = client.open(method, m_params);
        connect(m_stream.get(), &session::ByteStream::opened, this, &Stream::opened);
        connect(m_stream.get(), &session::ByteStream::ended, this, &CannedKubeStream::refuse);
        connect(
            m_stream.get(), &session::ByteStream::received, this, [this](const QByteArray &bytes) {
                Q_EMIT received(m_isChannel ? '\1' + bytes : bytes);
            });
    }

    void refuse(const Error &error)
    {
        Q_EMIT ended(
            error.code == code::denied ? kube::statusError(403, "Forbidden", error.text()) : error);
    }

    QCborMap m_params;
    std::unique_ptr<session::Subscription> m_rows;
    std::unique_ptr<session::ByteStream> m_stream;
    bool m_isChannel;
};

struct CannedKube final : kubeclient::Transport {
    QPointer<CannedClient> client;

    std::unique_ptr<kubeclient::Stream> open(const kubeclient::Request &request) override
    {
        if (!client)
            return std::make_unique<kubeclient::Stream>();
        return std::make_unique<CannedKubeStream>(*client, request);
    }
};

} // namespace

std::shared_ptr<kubeclient::Transport> CannedClient::kubeTransport()
{
    const auto transport = std::make_shared<CannedKube>();
    transport->client = this;
    return transport;
}

} // namespace qd::demo
