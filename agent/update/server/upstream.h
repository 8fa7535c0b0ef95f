// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/event_sink.h"
#include "agent/update/download/delta_download.h"
#include "agent/update/server/engine/site.h"
#include "agent/update/server/publisher.h"

namespace qd::update::server {

/// Checks the upstream servers of the channels, and publishes their releases in this cluster.
class UpstreamFollower : public QObject {
public:
    struct Setup {
        PublishServices services;
        control::EventSink &events;
        BootRecord boot;
        const SettingsSource &settings;
        std::unique_ptr<Source> cluster; ///< reads the files that are published here
    };

    explicit UpstreamFollower(Setup setup);
    ~UpstreamFollower() override;

    /// Starts the checks that are due. Only the leader checks, so that one node downloads.
    void maintain(bool isLeader);

private:
    using ReadNext = std::function<Task<QByteArray>(qint64 offset, qint64 maxBytes)>;
    /// The conversation of one site with its upstream server.
    struct Session {
        Source &source;
        const Site &site;
    };
    struct LastCheck {
        ChannelRecord channel;
        QList<Site> sites;
        QDeadlineTimer next;
    };

    const Catalog &catalog() const { return m_setup.services.stored.catalog(); }
    Task<> checkChannel(ChannelRecord channel, QList<Site> sites);
    /// Returns the version that is now published for the site; empty: none is wanted.
    Task<QString> checkSite(Session session, ChannelRecord channel);
    Task<> importRelease(Session session, omaha::Update offer);
    Task<> importFromDelta(Session session, omaha::Update offer, QString baseVersion);
    Task<> importFile(Session session, omaha::Update offer, QString board);
    Task<> store(Session session, omaha::Update offer, QString board, ReadNext read);
    Task<DeltaBase> findBase(QString board, QString version);

    Setup m_setup;
    QHash<QString, LastCheck> m_checks; ///< by channel
    TaskHandle m_check;
};

} // namespace qd::update::server
