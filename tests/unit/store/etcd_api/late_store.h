// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/store_client.h"

#include <vector>

namespace qd::test {

/// The store of a member that has yet to hear from the others: who asks a majority waits.
class LateStore final : public store::StoreClient {
public:
    explicit LateStore(store::StoreClient &store)
        : m_store(store)
    {
    }
    void get(const store::GetRequest &request, store::EventHandler done) override
    {
        if (request.quorum)
            waiting.push_back([=, this] { m_store.get(request, done); });
        else
            m_store.get(request, std::move(done));
    }
    void write(const store::WriteRequest &request, store::EventHandler done) override
    {
        m_store.write(request, std::move(done));
    }
    std::unique_ptr<store::Watch>
    watch(const store::WatchRequest &request, store::WatchHandler handler) override
    {
        return m_store.watch(request, std::move(handler));
    }
    Result<store::Event> getLocal(const store::GetRequest &request) const override
    {
        return m_store.getLocal(request);
    }
    Result<quint64>
    walkLocal(const store::GetRequest &request, store::NodeVisitor &visitor) const override
    {
        return m_store.walkLocal(request, visitor);
    }
    Result<store::History> history(const QString &key, bool recursive) const override
    {
        return m_store.history(key, recursive);
    }
    bool isLeader() const override { return m_store.isLeader(); }

    std::vector<std::function<void()>> waiting;

private:
    store::StoreClient &m_store;
};

} // namespace qd::test
