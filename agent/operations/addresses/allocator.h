// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/addresses/engine/table.h"
#include "agent/operations/core/context.h"

namespace qd::addresses {

inline constexpr QLatin1String kTableKey("/_qd/operations/shared/addresses");

/// Makes all changes to the table. On the leader, it also allocates addresses to Services and to
/// other features' claims, and publishes the results.
class Allocator {
public:
    /// `context` and `table`, this node's copy, must outlive it.
    Allocator(const operations::Context &context, const operations::Records<Table> &table);

    /// Each produces the new table.
    Task<Table> setPool(api::AddressPoolSet settings);
    Task<Table> removePool(api::AddressPoolRemove request);
    /// Without a request, releases the API's address.
    Task<Table> setApi(std::optional<QString> request);

private:
    using Decide = std::function<Result<void>(Table &)>;

    Task<Table> edit(Decide change);
    Task<> checkRanges(Pool pool);
    QSet<QString> nodeAddresses(const Table &table = {}) const;
    void decide(operations::Step &step);
    Task<> replace(Table before, Table after, quint64 index);
    void publish(operations::Step &step, const Table &table);
    Task<> publishMode(QString mode);
    Task<> publishStatus(kube::ObjectPtr service, kube::Mutation update);
    void recordChanges(const Table &before, const Table &after);

    const operations::Context &m_context;
    const operations::Records<Table> &m_table;
    store::StoreClient &m_store;
    operations::Records<QByteArray> m_claims;
    operations::Records<QByteArray> m_grants;
    operations::Controller m_controller;
};

} // namespace qd::addresses
