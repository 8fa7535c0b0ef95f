// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/replica/replica.h"
#include "agent/store/v3/requests.h"

namespace qd::store {

/// The v3 keyspace of this member.
class LocalKv final : public kv::Client {
public:
    /// As long as etcd waits by default.
    static constexpr qint64 kTimeoutMs = 7'000;

    /// The replica must outlive it.
    explicit LocalKv(Replica &replica, qint64 timeoutMs = kTimeoutMs)
        : m_replica(replica)
        , m_timeoutMs(timeoutMs)
    {
    }

    void execute(kv::Request request, kv::ResponseHandler done) override;
    std::unique_ptr<kv::Watch>
    watch(const kv::WatchCreateRequest &request, kv::WatchHandler handler) override
    {
        return m_replica.watchV3(request, std::move(handler));
    }
    kv::Status status() const override { return m_replica.v3Status(); }
    Result<void> walkLocal(const kv::RangeRequest &range, const kv::Visitor &visit) const override
    {
        return m_replica.v3().walk(range, visit);
    }

private:
    Replica &m_replica;
    qint64 m_timeoutMs;
};

} // namespace qd::store
