// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/transport.h"
#include "console/client/offline/data_set.h"
#include "console/client/session/client.h"

#include <QPointer>
#include <optional>

namespace qd::demo {

struct CannedSubscription : session::Subscription {
    QString collection;
    QCborMap params;
};

struct CannedStream : session::ByteStream {
    QString method;
    QByteArray written;

    void write(const QByteArray &bytes) override { written += bytes; }
    void close() override {}
};

/// A client that serves the rows and replies of a DataSet and knows no feature. Responses arrive
/// through the event loop. The variant "loading" never responds; "failing" denies every request.
class CannedClient : public session::Client, public kubeclient::TransportProvider {
    Q_OBJECT
public:
    explicit CannedClient(DataSet data, QObject *parent = nullptr);

    State state() const override { return m_state; }
    QCborMap welcome() const override;
    QFuture<Result<QCborMap>> call(
        const QString &method, const QCborMap &params,
        const session::CallOptions &options = {}) override;
    std::unique_ptr<session::Subscription>
    subscribe(const QString &collection, const QCborMap &params = {}) override;
    std::unique_ptr<session::ByteStream> open(
        const QString &method, const QCborMap &params,
        const session::CallOptions &options = {}) override;
    /// A Kubernetes API on the same data; console/README.md describes the mapping.
    std::shared_ptr<kubeclient::Transport> kubeTransport() override;

    DataSet &dataSet() { return m_dataSet; }
    void setState(State state);
    void connectAgain(const QString &nodeName);
    void setRole(const QString &role) { m_role = role; }
    /// The next call of this method, or subscription to this collection, fails with the error.
    void failNext(const QString &name, const Error &error) { m_failures.insert(name, error); }
    /// The methods called so far, each with its `name` parameter: "unit.start hello.service".
    const QStringList &calls() const { return m_calls; }
    /// The parameters of the most recent call or stream of this method.
    QCborMap lastRequest(const QString &method) const { return m_lastRequests.value(method); }
    /// The newest stream of this method that its caller still holds, or null.
    CannedStream *stream(const QString &method) const;
    bool isSubscribed(const QString &collection) const;
    void
    publish(const QString &collection, const QList<QCborMap> &changed, const QStringList &removed);

Q_SIGNALS:
    void published(const QString &collection);

protected:
    /// Handles a method that has no canned reply.
    virtual Result<QCborMap>
    answer(const QString &method, const QCborMap &params, const QString &nodeId);
    /// The rows of a collection, except those in which a field contradicts a parameter.
    virtual Result<QList<QCborMap>> rows(const QString &collection, const QCborMap &params) const;

    /// Sends the current rows to each subscriber of the collection.
    void publishAll(const QString &collection, const QStringList &removed = {});
    void recordCall(const QString &call) { m_calls.append(call); }
    bool isLoading() const { return m_dataSet.variant() == QLatin1String("loading"); }
    /// The error of the "failing" variant; none in other variants.
    std::optional<Error> denial() const;
    QString nodeName() const { return m_nodeName; }

private:
    std::optional<Error> takeFailure(const QString &name);
    Result<QCborMap> respond(const QString &method, const QCborMap &params, const QString &nodeId);
    /// The first case of the method that matches, with its placeholders filled in.
    Result<QCborMap> matchCase(const QString &method, const QCborMap &params) const;
    QCborValue fillIn(const QCborValue &value, const QCborMap &params) const;

    DataSet m_dataSet;
    State m_state = State::Connected;
    QString m_role = QStringLiteral("admin");
    QString m_nodeName = QStringLiteral("node-1");
    QStringList m_calls;
    QHash<QString, QCborMap> m_lastRequests;
    QHash<QString, Error> m_failures;
    QList<QPointer<CannedStream>> m_streams;
    QList<QPointer<CannedSubscription>> m_subscriptions;
    /// Owns the pending responses, so they end before the client's children that wait for them.
    QObject m_pending;
};

} // namespace qd::demo
