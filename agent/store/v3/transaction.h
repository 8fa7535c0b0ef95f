// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/v3/leases.h"
#include "agent/store/v3/watchers.h"

#include <map>

namespace qd::kv {

/// The limit on the keys and values in the response to a Txn, which can list a key many times. It
/// decides whether a log entry takes effect, so it is part of the store's format.
inline constexpr size_t kMaxTxnResponseBytes = 32UL * 1024 * 1024;

/// Whether a revision can be read. 0 or less is the current one.
Result<void> checkRevision(const History &history, qint64 revision);

/// Runs one valid request on the keys. All its writes share one revision, and a request that fails
/// writes nothing.
class Transaction {
public:
    /// Without `wantsResponse`, the keys that a response would list are left out.
    Transaction(History &history, Leases &leases, Watchers &watchers, bool wantsResponse)
        : m_history(history)
        , m_leases(leases)
        , m_watchers(watchers)
        , m_revision(history.revision() + 1)
        , m_wantsResponse(wantsResponse)
    {
    }

    template <class Message>
    Result<Response> run(const Message &request)
    {
        if (auto checked = check(request); !checked)
            return fail(std::move(checked.error()));
        return Response(execute(request));
    }
    /// Deletes a lease that exists, and its keys.
    void revoke(qint64 lease);

private:
    Result<void> check(const RangeRequest &request) const
    {
        return checkRevision(m_history, request.revision);
    }
    Result<void> check(const PutRequest &request) const;
    static Result<void> check(const DeleteRangeRequest &) { return {}; }
    Result<void> check(const TxnRequest &request);
    /// Adds an upper bound on the size of the operation's response to m_responseBytes.
    void reserveResponse(const RequestOp &op);
    size_t maxResponseBytes(const RangeRequest &request) const;
    bool holds(const Compare &compare) const;

    RangeResponse execute(const RangeRequest &request) const;
    PutResponse execute(const PutRequest &request);
    DeleteRangeResponse execute(const DeleteRangeRequest &request);
    TxnResponse execute(const TxnRequest &request);

    History &m_history;
    Leases &m_leases;
    Watchers &m_watchers;
    qint64 m_revision; ///< of its writes
    bool m_wantsResponse;
    /// The outcome of each nested comparison. As in etcd, all are decided before the first write.
    std::vector<bool> m_path;
    size_t m_step = 0;
    size_t m_responseBytes = 0;
    /// The value sizes of the puts checked so far, by key. Later operations can read them.
    std::map<std::string_view, size_t> m_putSizes;
};

} // namespace qd::kv
