// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/external_etcd/log_state.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {

/// The input is read both as a checkpoint and as a log entry from an external etcd.
Target externalLogTarget()
{
    using namespace externalstore;
    const auto seeds = [] {
        const std::vector<store::WriteRequest> writes{
            {.key = "/a/b", .value = "1", .ttl = 5}, {.key = "/a", .dir = true}};
        return QByteArrayList{
            encodeEntry({1, 1, 2, 3, 1'000, 5, writes}),
            initialState({}, {writes.front()}, 1'000).value_or(QByteArray())};
    };
    const auto run = [](const QByteArray &input) {
        const auto ignore = [](const std::function<void()> &) {};
        const bool isCheckpoint = LogState(ignore).restore(input).has_value();
        const auto entry = decodeEntry(input);
        if (!entry)
            return Finding{{}, isCheckpoint ? "checkpoint" : "neither"};
        LogState state(ignore);
        state.apply(1, *entry);
        const bool isRestorable = LogState(ignore).restore(state.save()).has_value();
        return Finding{
            isRestorable ? "" : "the state after the entry cannot be restored",
            QByteArray::number(state.keyspace().index())};
    };
    return {"external-log", seeds, run};
}

} // namespace qd::fuzz
