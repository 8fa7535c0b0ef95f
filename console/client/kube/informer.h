// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/client.h"
#include "console/client/kube/object_store.h"
#include "shared/base/single_shot_timer.h"

#include <QSet>

namespace qd::kubeclient {

/// "namespace/name", or "/name" for a cluster-scoped object.
QString keyOf(const QJsonObject &object);

/// Mirrors a collection: lists it, then watches it. It resumes an interrupted watch, lists again
/// if its version has expired, and retries with back-off. It may be destroyed in its signals.
/// The query's namespace may be a comma-separated list; the state is then the worst of them.
class Informer : public QObject {
    Q_OBJECT
public:
    /// Loading: no listing yet. Stale: objects() is the last known state, and error() says why.
    /// Failed: there is no state to show. A refusal (4xx) is final; other errors are retried.
    enum class State { Loading, Live, Stale, Failed };
    static constexpr int kPollSeconds = 5;

    Informer(Client client, kube::Resource type, Query query, QObject *parent = nullptr);
    ~Informer() override;

    State state() const { return m_state; }
    const Error &error() const { return m_error; }
    /// Another attempt is scheduled or in flight.
    bool isRetrying() const { return m_failures > 0; }
    const kube::Resource &type() const { return m_type; }
    /// Those of the last listing, if the query asks for a Table.
    const QJsonArray &columns() const { return m_columns; }
    /// Lists every kPollSeconds instead of watching. A Table does so if its watch is refused.
    void startPolling() { m_isPolling = true; }
    bool isPolling() const { return m_isPolling; }
    /// By keyOf().
    const ObjectStore &objects() const { return m_objects; }

Q_SIGNALS:
    /// What a page of a listing or a batch of events has changed; a new listing reports only
    /// differences. `removed` has the last state of each deleted object.
    void changed(
        const QList<QJsonObject> &added, const QList<QJsonObject> &modified,
        const QList<QJsonObject> &removed);
    void stateChanged();
    /// A listing is complete.
    void listed();

protected:
    /// A subclass that keeps the collection in another form overrides these three.
    virtual Task<Listing> fetch();
    virtual std::optional<Error> applyEvents(const QByteArrayList &lines);
    virtual void clear();

    Client m_client;
    Query m_query;
    QString m_version; ///< where the watch resumes; empty: list first

private:
    void list();
    void startParts();
    void mergeStates();
    void takePage(const QList<QJsonObject> &items);
    void takeListing(const Listing &listing);
    void watch();
    void takeEvents(const QByteArray &bytes);
    void takeEndOfWatch(const Error &error);
    void retry(const Error &error);
    void setState(State state, const Error &error = {});

    kube::Resource m_type;
    ObjectStore m_objects;
    std::vector<std::unique_ptr<Informer>> m_parts; ///< one for each of several namespaces
    QJsonArray m_columns;
    QSet<QString> m_unlisted; ///< known keys that the listing in flight has not had yet
    std::unique_ptr<Stream> m_watch;
    QByteArray m_partialEvent;
    SingleShotTimer m_retryTimer{[this] { m_version.isEmpty() ? list() : watch(); }};
    State m_state = State::Loading;
    Error m_error;
    int m_failures = 0;
    bool m_hasListing = false;
    bool m_isPolling = false;
};

} // namespace qd::kubeclient
