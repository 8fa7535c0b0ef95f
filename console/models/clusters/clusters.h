// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/clusters/console_session.h"

#include <QUrl>

class QJSEngine;
class QQmlEngine;

namespace qd::capture {
class Capture;
}

namespace qd::models {

/// The window's sessions, one per open cluster or capture, and which of them is visible.
/// A session and its shell belong to the first profile or capture that they show and are reused
/// only for that one, so no draft or selection reaches another cluster. They last as long as the
/// window. An offline session shows the connect screen.
class Clusters : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_SINGLETON
    Q_PROPERTY(qd::models::ConsoleSession *current READ current WRITE setCurrent NOTIFY changed)
    Q_PROPERTY(qd::models::ConsoleSession *previous MEMBER m_previous NOTIFY changed)
    Q_PROPERTY(QVariant sessions READ openObjects NOTIFY sessionsChanged)

public:
    static constexpr size_t kMaxSessions = 16;

    Clusters(Connector &connector, const Clock &clock);
    ~Clusters() override;
    /// Makes this the engine's singleton. It must outlive the engine.
    void install(QQmlEngine &engine);
    static Clusters *create(QQmlEngine *engine, QJSEngine *);

    /// Both apply to clusters that are connected afterwards.
    void setRecording(bool recording) { m_recording = recording; }
    void lockReadOnly() { m_readOnlyLocked = true; }
    bool isReadOnlyLocked() const { return m_readOnlyLocked; }
    const Connector &connector() const { return m_connector; }

    ConsoleSession *current() const { return m_current; }
    void setCurrent(ConsoleSession *session);
    /// The sessions that are not offline, in the order in which they were opened.
    const QList<ConsoleSession *> &sessions() const { return m_open; }
    QVariant openObjects() const
    {
        return QVariant::fromValue(QObjectList(m_open.begin(), m_open.end()));
    }

    /// Shows the profile's cluster, and connects to it unless it is open.
    Q_INVOKABLE void open(const QString &profile);
    /// Opens a profile that has just been paired. Its name may have meant another cluster before.
    void openPaired(const QString &profile);
    /// Shows the connect screen. The open clusters stay connected.
    Q_INVOKABLE void add();
    Q_INVOKABLE void close(qd::models::ConsoleSession *session);
    /// Shows the next (1) or previous (-1) open cluster; with 0, the one shown last.
    Q_INVOKABLE void cycle(int step);
    Q_INVOKABLE qd::models::ConsoleSession *find(const QString &profile) const;
    void disconnectAll();
    /// The number of the session's requests that change the cluster and await their responses.
    Q_INVOKABLE int pendingChanges(qd::models::ConsoleSession *session) const;

    /// {path, error, current, contexts: [{id, name, server, ns, plugin, insecure}]}. Runs nothing.
    Q_INVOKABLE QVariantMap readKubeconfig(const QString &pathOrUrl) const;
    Q_INVOKABLE QString defaultKubeconfig() const;
    /// Shows a context in its own tab, and returns the error, if any. Its credential plug-in runs
    /// only if `confirmedPlugin` is its command. `ns` replaces the context's namespace.
    Q_INVOKABLE QString openKubeconfig(
        const QString &path, const QString &context, const QString &confirmedPlugin,
        const QString &ns = {});

    Result<void> loadCapture(const QString &path);
    /// These three report through the current session's done() and failed().
    Q_INVOKABLE void openCapture(const QUrl &file);
    Q_INVOKABLE void saveCapture(const QUrl &file);
    /// Opens what has been recorded of the current cluster, without saving it.
    Q_INVOKABLE void rewind();

Q_SIGNALS:
    void changed();
    void sessionsChanged();
    void created(qd::models::ConsoleSession *session);

private:
    ConsoleSession &createSession();
    Result<ConsoleSession *> idleSession(const QString &owner);
    void update(ConsoleSession &session);
    void assignColor(ConsoleSession &session);
    Result<void> replay(const QString &name, capture::Capture capture);
    void withSnapshot(const QString &failure, std::function<Result<void>(capture::Capture)> use);

    Connector &m_connector;
    const Clock &m_clock;
    std::vector<std::unique_ptr<ConsoleSession>> m_sessions;
    QList<ConsoleSession *> m_open;
    QHash<const ConsoleSession *, QString> m_lastProfiles;
    QHash<const ConsoleSession *, QString> m_owners; ///< of the sessions that have been open
    ConsoleSession *m_current = nullptr;
    ConsoleSession *m_previous = nullptr;
    bool m_recording = false;
    bool m_readOnlyLocked = false;
};

} // namespace qd::models
