// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/etcd_api/proxy/announcement.h"
#include "agent/store/etcd_api/proxy/director.h"
#include "shared/async/task.h"
#include "shared/base/clock.h"
#include "shared/base/single_shot_timer.h"
#include "shared/net/http/access.h"
#include "shared/net/http/exchange.h"
#include "shared/net/http/server.h"
#include "shared/net/http/site_guard.h"

namespace qd::etcd {

/// The client URLs in the answer of /v2/members. code::badInput: it is none.
Result<QList<Endpoint>> clientEndpoints(QByteArrayView membersJson);

/// etcd's API without a store: each request goes to a member, and its answer back as it comes
/// (ch5-etcd.md 3.3). It asks the members from time to time who they are.
class Proxy final : public QObject {
    Q_OBJECT
public:
    struct Setup {
        QList<http::Place> listen;
        bool readOnly = false;
        int failureMs = 5'000;
        int refreshMs = 30'000;
        int dialMs = 1'000;
        int writeMs = 5'000;
        int readMs = 0;
        QStringList cors = {};  ///< as http::SiteGuard's
        QStringList hosts = {}; ///< as http::SiteGuard's
        std::optional<http::TlsContext> tls = {};
        /// For members whose URLs are https.
        QSslConfiguration memberTls = QSslConfiguration::defaultConfiguration();
        QString machine = {};   ///< its id; empty: it does not say that it is there
        QByteArray record = {}; ///< what it says then
        http::AccessPolicy access = {};
    };
    /// `first` are asked who the members are before anybody else is known.
    Proxy(const Setup &setup, const QList<Endpoint> &first);
    ~Proxy() override;

    /// code::io: an address that is taken.
    Result<void> start();
    quint16 port() const { return m_server.port(); }
    QList<Endpoint> members() const { return m_director.all(); }

Q_SIGNALS:
    void membersChanged();

private:
    struct Call;
    void handle(const http::Request &request, const http::Answer &answer);
    bool authorize(const http::Request &request, Call &call) const;
    void pass(const std::shared_ptr<Call> &call);
    void passTo(const std::shared_ptr<Call> &call, const Endpoint &member);
    void refresh();
    void ask(QList<Endpoint> whom);
    Task<http::Response> fetch(const Endpoint &member, const QByteArray &request) const;
    http::Exchange::Place placeOf(const Endpoint &member) const;
    void learnt(const QList<Endpoint> &members);
    /// Says to a member that answers that this proxy is there.
    void announce(const Endpoint &member, bool isFirst);

    Setup m_setup;
    http::SiteGuard m_sites;
    QList<Endpoint> m_first;
    ProxyDirector m_director;
    SystemClock m_clock;
    SystemRandom m_random;
    SingleShotTimer m_refresh{[this] { refresh(); }};
    TaskHandle m_asking;
    Announcement m_announcement;
    bool m_announced = false;
    TaskHandle m_announcing;
    http::Server m_server;
};

} // namespace qd::etcd
