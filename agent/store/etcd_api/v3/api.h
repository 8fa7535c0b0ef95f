// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/etcd_api/v3/guard.h"
#include "shared/net/http/access.h"
#include "shared/net/http/site_guard.h"

namespace qd::etcd::v3 {

/// What the calls in progress share. They hold it weakly across asynchronous steps.
struct Context {
    const ClusterInfo &cluster;
    Guard guard;
    kv::Client *keyspace = nullptr;
    std::function<void(const http::Change &)> audit = {};

    kv::ResponseHeader header(qint64 revision) const
    {
        return {cluster.clusterId(), cluster.self(), revision, cluster.raftTerm()};
    }
};
using ContextPtr = std::shared_ptr<Context>;

/// etcd's v3 API over gRPC and the JSON gateway. Without a keyspace, every call is Unimplemented.
class Api {
public:
    /// The arguments must outlive it.
    Api(const auth::Pages &auth, const ClusterInfo &cluster, const http::SiteGuard &sites,
        const http::AccessPolicy &access);

    void setKeyspace(kv::Client *keyspace) { m_context->keyspace = keyspace; }
    void setChangeObserver(std::function<void(const http::Change &)> observer)
    {
        m_context->audit = std::move(observer);
    }
    http::Http2Handler http2Handler();
    /// False if the decoded path is not below /v3.
    bool
    handleGateway(const http::Request &request, QByteArrayView path, const http::Answer &answer);

private:
    struct Route;
    static const Route *findRoute(QByteArrayView path, bool isJson);
    void start(const Route *route, const http::Request &request, Call call);

    ContextPtr m_context;
    const http::SiteGuard &m_sites;
    const http::AccessPolicy &m_access;
};

} // namespace qd::etcd::v3
