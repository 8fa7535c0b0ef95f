// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/rpc/collection.h"
#include "shared/net/rpc/connection.h"
#include "shared/net/security/identity.h"

#include <QCborMap>
#include <QHash>
#include <QVersionNumber>
#include <functional>
#include <memory>

namespace qd::rpc {

/// Who asks. A node that routes a call speaks with the role of the one who asked it.
struct Caller {
    security::Identity identity;
    security::Role role = security::Role::None;
    QByteArray certificatePem = {}; ///< of the connection on which the call arrived
    QString origin = {};            ///< of a routed call: the original caller, as text
    bool isAudited = false;         ///< of a routed call: the routing node records it
    /// Of the program at the other end of the connection. Null for 0.5 and older, which do not say.
    QVersionNumber release = {};
    QString text() const { return origin.isEmpty() ? identity.text() : origin; }
};

/// Receives a call's result, once. An abandoned call ends with code::cancelled.
using ResultObserver = std::function<void(const Result<QCborMap> &)>;

/// One call that waits for its answer. Handlers keep it until they reply; it is answered for them
/// when they drop it.
class Call {
public:
    Call(Connection &connection, qint64 id, const QCborMap &frame, Caller caller);
    ~Call();
    Q_DISABLE_COPY_MOVE(Call)

    const QString &method() const { return m_method; }
    const QCborMap &params() const { return m_params; }
    const QString &node() const { return m_node; }
    const Caller &caller() const { return m_caller; }
    int deadlineMs() const { return m_deadlineMs; }

    /// Once; later replies are dropped.
    void reply(const Result<QCborMap> &result);
    /// Answers the call with {stream: true}; it goes on as a stream, which lives as long as it is
    /// held. Null when the caller is gone.
    std::shared_ptr<Stream> stream();
    /// Called when the caller no longer waits: cancelled, deadline, connection lost.
    void onCancel(std::function<void()> cancelled) { m_cancelled = std::move(cancelled); }
    bool isSettled() const { return m_settled; }

private:
    friend class Methods;
    friend class ServerSession;
    void abandon();

    QPointer<Connection> m_connection;
    qint64 m_id;
    QString m_method;
    QCborMap m_params;
    QString m_node;
    Caller m_caller;
    int m_deadlineMs;
    std::function<void()> m_cancelled;
    std::function<void()> m_onSettled;
    ResultObserver m_observer;
    bool m_settled = false;
};
using CallPtr = std::shared_ptr<Call>;
using Handler = std::function<void(const CallPtr &)>;
using CollectionPtr = std::shared_ptr<LiveCollection>;
using CollectionMaker = std::function<Result<CollectionPtr>(const QCborMap &params)>;
using CollectionDone = std::function<void(const Result<CollectionPtr> &)>;
/// Calls `done` once, now or later: it has to ask somebody first.
using CollectionAsker = std::function<void(const QCborMap &params, CollectionDone done)>;

/// A call of a method that changes something, before it runs or is refused.
struct ChangeAttempt {
    const Call &call;
    const QStringList &fields; ///< that the method's request declares
    security::Role needed;
    bool isAuthorized; ///< false also for a newcomer, whose token has not been checked yet
};
using ChangeObserver = std::function<ResultObserver(const ChangeAttempt &)>;

/// What a server can be asked: methods with the role that each needs, and live collections.
class Methods {
public:
    void add(const QString &name, security::Role needed, Handler handler);
    /// For a newcomer on qd-join/1, who has no certificate.
    void addForNewcomers(const QString &name, Handler handler);
    /// Between agents only: a node's certificate is needed.
    void addForNodes(const QString &name, Handler handler);
    /// The allow-list of workers: they may call no other method, and only on this node.
    void addForWorkers(const QString &name, bool alsoForNodes, Handler handler);
    void addCollection(const QString &name, LiveCollection &collection);
    /// A collection with parameters is made for each subscriber, and ends with it.
    void addCollection(const QString &name, CollectionMaker make);
    void addAskedCollection(const QString &name, CollectionAsker ask);
    /// Declares whether a registered method is a change, and the fields of its request.
    void describe(const QString &name, bool isChange, const QStringList &fields);
    /// The role needed to subscribe. The default is viewer.
    void setCollectionRole(const QString &name, security::Role needed);
    security::Role collectionRole(const QString &name) const;
    /// code::denied if the caller's role is too low for the collection.
    Result<void> checkSubscriber(const QString &name, const Caller &caller) const;
    /// Reports every change to `observer`, except those that another node records: routed calls,
    /// and the steps that agents request from each other.
    void setChangeObserver(ChangeObserver observer) { m_changeObserver = std::move(observer); }
    /// Passes the call to the change observer. Must precede any reply.
    void observe(Call &call) const;
    /// Refuses the methods and collections for whose names `guard` returns an error.
    void setGuard(std::function<Result<void>(const QString &)> guard)
    {
        m_guard = std::move(guard);
    }
    /// Takes the calls whose `node` is another machine than `self`.
    void setRouter(const QString &self, Handler router);

    /// Runs the call, or answers it with what stands in its way: code::notFound, code::denied.
    void run(const CallPtr &call) const;
    Result<CollectionPtr> collection(const QString &name, const QCborMap &params) const;
    /// Those that have to ask first, too.
    void askCollection(const QString &name, const QCborMap &params, CollectionDone done) const;
    QStringList names() const;

private:
    struct Method {
        security::Role needed = security::Role::Viewer;
        bool newcomers = false;
        bool nodes = false;
        Handler handler;
        bool isChange = needed != security::Role::Viewer;
        QStringList fields = {};
        bool workers = false;
    };
    Result<void> allowed(const Method &method, const Caller &caller, const QString &name) const;

    QMap<QString, Method> m_methods;
    QHash<QString, CollectionMaker> m_collections;
    QHash<QString, CollectionAsker> m_askedCollections;
    QHash<QString, security::Role> m_collectionRoles;
    ChangeObserver m_changeObserver;
    std::function<Result<void>(const QString &)> m_guard;
    QString m_self;
    Handler m_router;
};

} // namespace qd::rpc
