// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/gateway.h"

#include "console/client/kube/client.h"
#include "shared/base/single_shot_timer.h"
#include "shared/formats/codec/error_codec.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"

#include <QCborArray>
#include <QPointer>
#include <QPromise>

namespace qd::kubeclient {
namespace {

constexpr int kResubscribeMs = 2'000;

/// One request. It emits opened() for each result.
class GatewayStream final : public Stream {
public:
    GatewayStream(
        Transport &transport, const QString &name, const QCborMap &params, bool isWatch = false)
    {
        Request request{
            "POST",
            "/quarterdeck/v1/" + name,
            {},
            "application/json",
            kube::toCompactJson(params.toJsonObject())};
        request.isOpenEnded = true;
        request.add("watch", isWatch ? "true" : "");
        m_http = transport.open(request);
        connect(m_http.get(), &Stream::received, this, &GatewayStream::takeFrames);
        connect(m_http.get(), &Stream::ended, this, [this](const Error &error) {
            isRefused =
                kube::hasReason(error, "MethodNotAllowed") || kube::hasReason(error, "NotFound");
            end(isRefused
                    ? fail(code::unsupported, "Only a node of Quarterdeck can do this").value()
                    : Error(error));
        });
    }
    void end(const Error &error)
    {
        if (std::exchange(m_http, nullptr))
            Q_EMIT ended(error);
    }

    QCborMap result;
    bool isRefused = false; ///< the error is the agent's, and not the connection's

private:
    void takeFrames(const QByteArray &bytes)
    {
        if (m_partial.append(bytes).size() > kMaxResponseBytes)
            return end(fail(code::limit, "The response is too large").value());
        if (!bytes.contains('\n'))
            return;
        QByteArrayList lines = m_partial.split('\n');
        m_partial = lines.takeLast();
        for (const QPointer self(this); self && !lines.isEmpty();) {
            const QCborMap frame =
                QCborValue::fromCbor(QByteArray::fromBase64(lines.takeFirst())).toMap();
            if (frame.value("result").isMap()) {
                result = frame.value("result").toMap();
                Q_EMIT opened();
            } else {
                isRefused = true;
                return end(codec::errorFromCbor(frame.value("error").toMap()));
            }
        }
    }

    std::unique_ptr<Stream> m_http;
    QByteArray m_partial;
};

class GatewaySubscription final : public session::Subscription {
public:
    GatewaySubscription(const std::shared_ptr<Transport> &transport, const QString &name)
        : m_retry([=, this] { open(*transport, name); })
    {
        m_retry.start(0);
    }

private:
    void open(Transport &transport, const QString &name)
    {
        m_stream = std::make_unique<GatewayStream>(transport, name, QCborMap(), true);
        connect(m_stream.get(), &GatewayStream::opened, this, [this] {
            QList<QCborMap> rows;
            for (const auto &row : m_stream->result.value("items").toArray())
                rows.append(row.toMap());
            Q_EMIT reset(rows);
        });
        connect(m_stream.get(), &GatewayStream::ended, this, [this](const Error &error) {
            if (m_stream->isRefused || kube::httpCodeOf(error) == 401)
                return Q_EMIT failed(error);
            m_retry.start(kResubscribeMs);
        });
    }

    std::unique_ptr<GatewayStream> m_stream;
    SingleShotTimer m_retry;
};

} // namespace

QFuture<Result<QCborMap>> callGateway(
    Transport &transport, const QString &method, const QCborMap &params, int deadlineMs,
    QObject *owner)
{
    auto *const stream = new GatewayStream(transport, method, params);
    stream->setParent(owner);
    const auto promise = std::make_shared<QPromise<Result<QCborMap>>>();
    promise->start();
    QObject::connect(stream, &GatewayStream::ended, stream, [=](const Error &error) {
        stream->deleteLater();
        promise->addResult(error.code.isEmpty() ? Result<QCborMap>(stream->result) : fail(error));
        promise->finish();
    });
    if (deadlineMs > 0)
        QTimer::singleShot(deadlineMs, stream, [stream] {
            stream->end(fail(code::deadline, "Timed out").value());
        });
    return promise->future();
}

std::unique_ptr<session::Subscription>
subscribeToGateway(const std::shared_ptr<Transport> &transport, const QString &collection)
{
    return std::make_unique<GatewaySubscription>(transport, collection);
}

} // namespace qd::kubeclient
