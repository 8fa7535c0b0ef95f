// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/http/api.h"
#include "shared/net/http/access.h"
#include "shared/net/http/change_reporter.h"
#include "shared/net/http/server.h"
#include "shared/net/http/site_guard.h"

#include <QHostAddress>

namespace qd::fleet::v1 {

/// Where fleetctl finds the API: at a port, and at a socket of the machine.
class Server {
public:
    struct Setup {
        QHostAddress address;
        quint16 port = 49153;
        QString socket;         ///< path of the local one; empty: none
        QStringList hosts = {}; ///< as http::SiteGuard's
        http::AccessPolicy access = {};
    };
    /// `api` must outlive it.
    Server(Setup setup, Api &api);

    /// code::io: the port is taken. A socket that cannot be had is only said in the log.
    Result<void> start();

    /// `observer` is called with the final status of every request, refused or not, that changes a
    /// unit or a machine's metadata.
    void setChangeObserver(std::function<void(const http::Change &)> observer);

private:
    void handle(const http::Request &request, const http::Answer &answer);

    Setup m_setup;
    Api &m_api;
    http::ChangeReporter m_changes;
    http::SiteGuard m_sites;
    http::Server m_server;
};

} // namespace qd::fleet::v1
