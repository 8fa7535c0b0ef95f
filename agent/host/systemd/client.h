// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QDBusConnection>
#include <QDBusMessage>
#include <QDeadlineTimer>
#include <QHash>
#include <QTimer>
#include <QVariantMap>
#include <deque>
#include <functional>
#include <map>
#include <memory>

namespace qd::systemd {

/// Receives the D-Bus signals of one connection. Internal to Client.
class SignalReceiver : public QObject {
    Q_OBJECT
Q_SIGNALS:
    void received(const QDBusMessage &message);
};

/// An asynchronous client of org.freedesktop.systemd1, as served by systemd or quarterdeck-unitd.
///
/// Callbacks never run from inside the call that takes them, nor after the client is destroyed.
/// Calls are sent in order, at most kMaxCallsInFlight at a time; the others wait in a queue.
class Client : public QObject {
    Q_OBJECT
public:
    struct Setup {
        QString socket;      ///< path of the unit engine's private socket; empty: the system bus
        int retryMs = 500;   ///< interval of keepOpen()
        int callMs = 10'000; ///< timeout of a method call
    };
    enum class Subscription {
        All,
        /// Only jobRemoved(). A lost connection is not noticed before keepOpen()'s next check.
        JobResults,
    };
    using ReplyHandler = std::function<void(const Result<QVariantList> &)>;
    using PropertiesHandler = std::function<void(const Result<QVariantMap> &)>;
    using ValueHandler = std::function<void(const Result<QVariant> &)>;
    using JobQueuedHandler = std::function<void(const Result<quint32> &id)>;
    using JobFinishedHandler = std::function<void(quint32 id, const Result<QString> &result)>;

    /// The system bus rejects a connection's calls beyond 128 pending replies.
    static constexpr int kMaxCallsInFlight = 64;

    Client(Setup setup, Subscription subscription, QObject *parent = nullptr);
    ~Client() override;

    /// Closes any current connection and connects. On failure, see connectError().
    bool open();
    /// Connects now, and again whenever there is no connection.
    void keepOpen();
    /// Does not stop keepOpen().
    void close();
    bool isOpen() const { return m_bus && m_bus->isConnected(); }
    QString connectError() const;

    /// Calls a method of the Manager interface. Errors: code::unreachable without a connection or
    /// a reply, code::notFound for an unknown unit, otherwise code::io. See also errorName().
    void manager(const QString &method, const QVariantList &arguments, ReplyHandler done);
    /// Reads one property of the Manager interface.
    void managerProperty(const QString &name, ReplyHandler done);
    /// Reads one property of an object.
    void objectProperty(
        const QString &path, const QString &interface, const QString &name, ValueHandler done);
    /// Reads all properties of an object's interface; an empty name means all interfaces.
    void properties(const QString &path, const QString &interface, PropertiesHandler done);
    /// Calls a Manager method that returns a job. If `queued` gets an ID, `finished` follows with
    /// the job's result ("done", "failed", ...), or code::unknownOutcome if the connection closes.
    void runJob(
        const QString &method, const QVariantList &arguments, JobQueuedHandler queued,
        JobFinishedHandler finished);

Q_SIGNALS:
    void connected();
    /// Emitted once per connection. A receiver may destroy the client.
    void lost();
    void unitNew(const QString &unit);
    void unitRemoved(const QString &unit);
    void jobNew(quint32 id, const QString &unit);
    void jobRemoved(quint32 id, const QString &unit, const QString &result);
    void changed(const QString &path, const QString &interface, const QVariantMap &values);
    void filesChanged();
    /// The unit engine has finished reloading its unit files.
    void reloaded();

protected:
    /// Applied to the error of every failed call, for subclasses with error codes of their own.
    virtual Error translateError(const Error &error) const { return error; }

private:
    struct QueuedCall {
        QDBusMessage message;
        ReplyHandler done;
        QDeadlineTimer deadline; ///< for leaving the queue
    };
    void subscribe();
    void releaseConnection();
    void dispatch(const QDBusMessage &message);
    void finishJob(quint32 id, const QString &unit, const QString &result);
    void call(const QDBusMessage &message, ReplyHandler done);
    void sendQueued();
    void send(const QDBusMessage &message, ReplyHandler done);
    void failLater(ReplyHandler done);

    Setup m_setup;
    Subscription m_subscription;
    QString m_connectionName;
    std::unique_ptr<QDBusConnection> m_bus;
    std::unique_ptr<SignalReceiver> m_receiver; ///< set from connected() until lost()
    QTimer m_retry{this};
    std::deque<QueuedCall> m_queue;
    int m_callsInFlight = 0;
    std::multimap<quint32, JobFinishedHandler> m_jobs;
    /// QtDBus may deliver JobRemoved before the reply with the job's ID, so results are kept while
    /// any such reply is pending.
    QHash<quint32, QString> m_earlyResults;
    int m_pendingJobReplies = 0;
};

/// The D-Bus name of an error from Client; empty if the call was never sent.
QString errorName(const Error &error);

} // namespace qd::systemd
