// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/guarded_client.h"

#include "console/client/api/quorum_watch.h"
#include "console/client/session/refusal.h"
#include "shared/protocol/api/catalog.h"

#include <QFutureWatcher>
#include <QPointer>
#include <QSet>

namespace qd::models {
namespace {

using kubeclient::Stream;
using session::ByteStream;

Error readOnlyError()
{
    return fail(
               code::denied,
               GuardedClient::tr("This cluster is in read-only mode. Turn it off to make changes."))
        .value();
}

/// Forwards to a stream of either kind until read-only mode is turned on.
template <class Base>
class RevocableStream : public Base {
public:
    /// A null `inner` is refused at once.
    RevocableStream(std::unique_ptr<Base> inner, const GuardedClient *client)
        : m_inner(std::move(inner))
    {
        if (!m_inner) {
            revoke();
            return;
        }
        QObject::connect(m_inner.get(), &Base::received, this, &Base::received);
        QObject::connect(m_inner.get(), &Base::drained, this, &Base::drained);
        m_revocation =
            QObject::connect(client, &GuardedClient::becameReadOnly, this, [this] { revoke(); });
        QObject::connect(m_inner.get(), &Base::ended, this, [this](const Error &error) {
            QObject::disconnect(m_revocation);
            Q_EMIT this->ended(error);
        });
    }

protected:
    Base *inner() const { return m_inner.get(); }

private:
    void revoke()
    {
        QObject::disconnect(m_revocation);
        if (m_inner)
            m_inner->disconnect(this);
        m_inner.reset();
        QTimer::singleShot(0, this, [this] { Q_EMIT this->ended(readOnlyError()); });
    }

    std::unique_ptr<Base> m_inner;
    QMetaObject::Connection m_revocation;
};

class GuardedStream final : public RevocableStream<ByteStream> {
public:
    GuardedStream(std::unique_ptr<ByteStream> stream, const GuardedClient *client)
        : RevocableStream(std::move(stream), client)
    {
        connect(inner(), &ByteStream::opened, this, &ByteStream::opened);
    }
    void write(const QByteArray &bytes) override { inner() ? inner()->write(bytes) : void(); }
    void close() override { inner() ? inner()->close() : void(); }
    void setPaced() override { inner() ? inner()->setPaced() : void(); }
    void consumed(qsizetype bytes) override { inner() ? inner()->consumed(bytes) : void(); }
    qsizetype queued() const override { return inner() ? inner()->queued() : 0; }
};

class GuardedKubeStream final : public RevocableStream<Stream> {
public:
    GuardedKubeStream(std::unique_ptr<Stream> stream, const GuardedClient *client)
        : RevocableStream(std::move(stream), client)
    {
        if (!inner())
            return;
        connect(inner(), &Stream::opened, this, [this] {
            warnings = inner()->warnings;
            protocol = inner()->protocol;
            Q_EMIT opened();
        });
    }
    void send(const QByteArray &message) override { inner() ? inner()->send(message) : void(); }
    void setPaused(bool paused) override { inner() ? inner()->setPaused(paused) : void(); }
    qint64 queued() const override { return inner() ? inner()->queued() : 0; }
};

struct GuardedKube final : kubeclient::Transport {
    QPointer<GuardedClient> client;
    std::shared_ptr<Transport> inner;

    /// Without a quorum, the node refuses a read unless it accepts any version. The window then
    /// marks all state as stale, so every view may show the node's last one.
    kubeclient::Request allowingStale(kubeclient::Request read) const
    {
        if (client && session::stalenessOf(*client).cause == session::Staleness::Cause::NoQuorum &&
            !read.isOpenEnded && read.value("resourceVersion").isEmpty())
            read.add("resourceVersion", "0");
        return read;
    }

    std::unique_ptr<Stream> open(const kubeclient::Request &request) override
    {
        // Exec, attach and port-forward are GET requests that upgrade to a WebSocket.
        const bool isUpgrade = !request.protocols.isEmpty();
        if (request.method == "GET" && !isUpgrade)
            return inner->open(allowingStale(request));
        if (!client || client->isReadOnly())
            return std::make_unique<GuardedKubeStream>(nullptr, client);
        if (isUpgrade)
            return std::make_unique<GuardedKubeStream>(inner->open(request), client);
        auto stream = inner->open(request);
        QObject::connect(stream.get(), &Stream::opened, client, [to = client, request] {
            Q_EMIT to->kubeChangeMade(request);
        });
        return stream;
    }
};

} // namespace

GuardedClient::GuardedClient(std::unique_ptr<session::Client> inner)
    : m_inner(std::move(inner))
{
    connect(m_inner.get(), &Client::stateChanged, this, &Client::stateChanged);
    connect(m_inner.get(), &Client::trouble, this, &Client::trouble);
}

GuardedClient::~GuardedClient()
{
    m_inner->disconnect(this);
}

void GuardedClient::setReadOnly(bool readOnly)
{
    if (!std::exchange(m_readOnly, readOnly) && readOnly)
        Q_EMIT becameReadOnly();
}

QFuture<Result<QCborMap>> GuardedClient::call(
    const QString &method, const QCborMap &params, const session::CallOptions &options)
{
    if (api::isDeclaredRead(method))
        return m_inner->call(method, params, options);
    if (m_readOnly)
        return session::finishedCall(fail(readOnlyError()));
    m_changes.removeIf([](const auto &change) { return change.isFinished(); });
    auto change = m_inner->call(method, params, options);
    m_changes.append(change);
    // A watcher, because a future has only one continuation, which is the caller's.
    auto *const watcher = new QFutureWatcher<Result<QCborMap>>(this);
    connect(watcher, &QFutureWatcherBase::finished, this, [=, this, node = options.node] {
        watcher->deleteLater();
        if (change.resultCount() > 0 && change.result())
            Q_EMIT changeMade(method, params, node);
    });
    watcher->setFuture(change);
    return change;
}

int GuardedClient::pendingChanges() const
{
    return int(std::count_if(m_changes.begin(), m_changes.end(), [](const auto &change) {
        return !change.isFinished();
    }));
}

std::unique_ptr<session::Subscription>
GuardedClient::subscribe(const QString &collection, const QCborMap &params)
{
    return m_inner->subscribe(collection, params);
}

std::unique_ptr<ByteStream> GuardedClient::open(
    const QString &method, const QCborMap &params, const session::CallOptions &options)
{
    if (api::isDeclaredRead(method))
        return m_inner->open(method, params, options);
    if (m_readOnly)
        return session::refusedStream(readOnlyError());
    auto stream = std::make_unique<GuardedStream>(m_inner->open(method, params, options), this);
    connect(stream.get(), &ByteStream::opened, this, [=, this, node = options.node] {
        Q_EMIT changeOpened(method, params, node);
    });
    return stream;
}

std::shared_ptr<kubeclient::Transport> GuardedClient::kubeTransport()
{
    const auto transport = std::make_shared<GuardedKube>();
    transport->client = this;
    transport->inner = kubeclient::sessionTransport(*m_inner);
    return transport;
}

} // namespace qd::models
