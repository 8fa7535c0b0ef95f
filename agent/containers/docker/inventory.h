// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/docker/daemon.h"
#include "agent/containers/docker/owners.h"
#include "shared/protocol/model/container.h"
#include "shared/protocol/model/image.h"

#include <QMap>

namespace qd::docker {

/// The limits that a container was created without, a line each.
inline const QString kUnenforcedLabel = QStringLiteral("quarterdeck.unenforced-limits");

/// The daemon's containers and images, kept current through /events. Empty while it is stopped.
///
/// An event only marks its subject as changed. All reads share one connection that stays open:
/// they are ordered, and the events of a daemon that is shutting down do not activate it again.
class Inventory : public QObject {
    Q_OBJECT
public:
    explicit Inventory(Daemon &daemon);
    ~Inventory() override;

    /// Whether the daemon runs and has been read completely.
    bool isLoaded() const { return m_isLoaded; }
    QList<Container> containers() const { return m_publishedContainers; }
    QList<Image> images() const { return m_publishedImages.value_or(QList<Image>()); }
    /// See containers::Runtime.
    QMultiMap<QString, QString> unenforcedLimits() const;

    /// Starts the daemon if necessary, and waits until isLoaded().
    Task<> startDaemon();
    /// Ends once the container, or the list of images, has been read again.
    Task<> reloadContainer(const QString &id);
    Task<> reloadImages();

Q_SIGNALS:
    void containersChanged();
    /// isLoaded() or images() has changed.
    void imagesChanged();

private:
    struct Entry {
        Container row;
        QString imageId;
        qint32 clientPid = 0;
        QStringList unenforced = {};
    };
    struct Changes {
        QStringList containers; ///< IDs, oldest change first
        bool images = false;
        bool owners = false;
        QMap<qint32, ClientProcess> earlierClients = {}; ///< by PID; they may have exited
    };

    void startFollowing();
    Task<> followDaemon();
    Task<> followEvents();
    Task<> markAllChanged();
    void markChanged(const QJsonObject &event);
    Task<> awaitRefresh();
    void startRefresh();
    Task<> refresh();
    Task<> readChanges(Changes changes);
    void store(const QJsonObject &inspect, const QList<ClientProcess> &clients);
    void publish();
    void reset();

    Daemon &m_daemon;
    std::unique_ptr<Connection> m_events;
    std::unique_ptr<Connection> m_queries;
    bool m_isListed = false; ///< m_changes covers all that has not been read
    bool m_isLoaded = false;
    Changes m_changes;
    QList<std::function<void(Result<void>)>> m_waiters;
    QMap<QString, Entry> m_entries;
    QList<Image> m_images;
    QList<Container> m_publishedContainers;
    std::optional<QList<Image>> m_publishedImages; ///< set while loaded
    Error m_lastError;
    TaskHandle m_following;
    TaskHandle m_refreshing;
};

} // namespace qd::docker
