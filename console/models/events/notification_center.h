// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"
#include "console/models/events/problem_digest.h"

namespace qd::models {

/// Turns new warnings and errors, and the loss of the quorum or connection, into
/// ClusterSession::notify(). Keeps the history of all notifications of the profile.
class NotificationCenter : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    /// {id, time, tone, title, text, kind, key, node, eventKind, unread} each, newest first.
    Q_PROPERTY(QVariantList history READ history NOTIFY historyChanged)
    Q_PROPERTY(int unread READ unread NOTIFY historyChanged)
    /// The kinds of events that cause no notification, in any cluster.
    Q_PROPERTY(QStringList muted READ muted NOTIFY mutedChanged)
    /// Problems are also sent to the desktop. Set it while the window is not active.
    Q_PROPERTY(bool useDesktop MEMBER m_useDesktop NOTIFY useDesktopChanged)

public:
    static constexpr qsizetype kMaxHistory = 200;
    static constexpr qsizetype kMaxTextLength = 1024;
    static constexpr qsizetype kMaxFileBytes = 8 << 20;
    static constexpr qsizetype kMaxSeparate = 3; ///< a larger batch becomes one notification

    explicit NotificationCenter(QObject *parent = nullptr);
    ~NotificationCenter() override;

    QVariantList history() const { return m_history; }
    int unread() const;
    QStringList muted() const;

    Q_INVOKABLE void setMuted(const QString &eventKind, bool muted);
    /// Marks one entry, or all.
    Q_INVOKABLE void markRead(int id = 0);
    Q_INVOKABLE void clear();
    /// Reports the collected problems without waiting for the end of the batch.
    void flush();

Q_SIGNALS:
    void historyChanged();
    void mutedChanged();
    void useDesktopChanged();

private:
    void setClient(session::Client *client) override;
    void observeSession();
    void subscribe();
    void collect(const QList<QCborMap> &rows, const QStringList &removed);
    void checkHealth();
    void report(
        int tone, const QString &title, const QString &text, const ObjectLink &link,
        const QString &eventKind = {});
    void record(int tone, const QString &title, const QString &text, const ObjectLink &link);
    void historyEdited();
    void load();
    void save();

    session::Client *m_client = nullptr;
    std::unique_ptr<QObject> m_observer; ///< the context of the connections to the session
    std::unique_ptr<session::Subscription> m_events;
    ProblemDigest m_digest;
    QList<ClusterEvent> m_batch;
    QTimer m_batchTimer;
    QTimer m_retryTimer;
    QTimer m_saveTimer;
    QVariantList m_history;
    QString m_profile;
    QString m_file;      ///< empty: the history is not saved
    QString m_eventKind; ///< of the notification that report() is emitting
    int m_lastId = 0;
    bool m_isLive = false;
    bool m_isLost = false;
    bool m_hasNoQuorum = false;
    bool m_useDesktop = false;
};

} // namespace qd::models
