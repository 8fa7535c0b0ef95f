// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/external_etcd.h"
#include "agent/store/v3/wire.h"
#include "shared/async/task.h"
#include "shared/net/grpc/channel.h"

namespace qd::externalstore {

inline constexpr qsizetype kMaxEndpoints = 16;
inline constexpr qsizetype kMaxPrefixBytes = 256;
inline constexpr qsizetype kMaxPasswordFileBytes = 4096;

/// A client of an etcd v3 cluster that fails over between its endpoints and logs in when needed.
/// It repeats requests, so each must be idempotent. A call fails with:
///   code::noLeader        no endpoint has accepted the request
///   code::unknownOutcome  the request may have taken effect
///   code::noSpace, code::limit, code::denied, code::notFound (a compacted revision)
class EtcdClient final : public QObject {
    Q_OBJECT
public:
    /// Validates the options and loads the TLS files. Does not connect.
    static Result<std::unique_ptr<EtcdClient>> create(const node::ExternalEtcdOptions &options);

    const QList<Endpoint> &endpoints() const { return m_endpoints; }
    /// Ends with a slash.
    const QByteArray &prefix() const { return m_prefix; }

    /// Tries each endpoint, starting with the current one.
    template <class Response, class Request>
    Task<Response> call(const char *path, const Request &request)
    {
        return decoded<Response>(invoke(path, kv::encode(request)));
    }
    /// Asks one member, even if it has no leader.
    template <class Response, class Request>
    Task<Response>
    callAt(qsizetype endpoint, const char *path, const Request &request, bool needsLeader = false)
    {
        return decoded<Response>(authorized(endpoint, path, kv::encode(request), needsLeader));
    }
    /// A watch stream on the current endpoint. It ends when that member loses its leader.
    std::unique_ptr<grpc::ClientStream> openWatch(
        std::function<void(const QByteArray &)> received,
        std::function<void(const Result<void> &)> ended);
    void failOver();

Q_SIGNALS:
    void failedOver();

private:
    template <class Response>
    static Task<Response> decoded(Task<QByteArray> call)
    {
        QD_CO_TRY_ASSIGN(bytes, co_await call);
        co_return kv::decode<Response>(*bytes);
    }
    Task<QByteArray> invoke(const char *path, QByteArray request);
    Task<QByteArray>
    authorized(qsizetype endpoint, const char *path, QByteArray request, bool needsLeader);
    Task<QByteArray> send(
        qsizetype endpoint, const char *path, const QByteArray &request, grpc::CallOptions options);
    Task<> logIn(qsizetype endpoint);
    Result<QByteArray> password() const;
    grpc::CallOptions callOptions(bool needsLeader) const;

    node::ExternalEtcdOptions m_options;
    QList<Endpoint> m_endpoints;
    QByteArray m_prefix;
    std::vector<std::unique_ptr<grpc::Channel>> m_channels;
    qsizetype m_current = 0;
    int m_timeouts = 0;                ///< in a row; each lengthens the next call's deadline
    std::optional<QByteArray> m_token; ///< empty if etcd has authentication off
};

} // namespace qd::externalstore
