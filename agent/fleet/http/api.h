// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/http/recent_stops.h"
#include "agent/fleet/service.h"
#include "shared/net/http/message.h"

namespace qd::fleet::v1 {

/// fleetd's API, version 1 (F79, F84; peer-contracts.md 3.1 to 3.3; ch4-6-fleet-cases.md 2.9): what
/// fleetctl and the programs of its time ask for, whichever way the question comes. Where fleetd
/// fails on what it is asked, this one says what is wrong.
class Api {
public:
    /// Gets the answer, once, now or later.
    using Reply = std::function<void(const http::Response &)>;

    /// `inTouch`: whether the store can be written; without that nothing is answered (F84).
    /// `service` and `store` must outlive it.
    Api(QString version, Service &service, store::StoreClient &store,
        std::function<bool()> inTouch);

    /// While `isGuarded` says so, who comes by way of the network is refused: fleet knows no
    /// password, and would do for anybody what the store does for its users alone.
    void setGuard(std::function<bool()> isGuarded) { m_isGuarded = std::move(isGuarded); }

    void handle(const http::Request &request, const Reply &reply);
    /// Responds with an error in fleet's format.
    void refuse(const Reply &reply, int status, const QString &why = {}) const;

private:
    using Show = void (Api::*)(const http::Request &, const QString &, const Reply &);
    struct Resource;
    static const QList<Resource> &resources();

    void route(const http::Request &request, const QString &path, const Reply &reply);

    void discovery(const http::Request &, const QString &, const Reply &reply);
    void machines(const http::Request &request, const QString &, const Reply &reply);
    void patchMachines(const http::Request &request, const Reply &reply);
    void units(const http::Request &request, const QString &, const Reply &reply);
    void unit(const http::Request &request, const QString &name, const Reply &reply);
    void putUnit(const http::Request &request, const QString &name, const Reply &reply);
    void states(const http::Request &request, const QString &, const Reply &reply);
    void state(const http::Request &request, const QString &name, const Reply &reply);
    /// Ours: fleetd has no such resource.
    void explain(const http::Request &request, const QString &name, const Reply &reply);

    void send(const Reply &reply, int status, const QByteArray &json = {}) const;
    void refuse(const Reply &reply, const Error &error) const;
    UnitRegistry::Done whenDone(const Reply &reply, int status) const;

    QString m_version;
    std::shared_ptr<RecentStops> m_recentStops = std::make_shared<RecentStops>();
    Service &m_service;
    store::StoreClient &m_store;
    std::function<bool()> m_inTouch;
    std::function<bool()> m_isGuarded = [] { return false; };
};

} // namespace qd::fleet::v1
