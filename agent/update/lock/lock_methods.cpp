// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/lock/lock_methods.h"

#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/reboot_lock.h"

namespace qd::update {

namespace {

using rpc::CallOf;

constexpr int kMostDelayS = 3'600;

RebootSlots rowOf(const QString &group, const RebootLock::State &state)
{
    RebootSlots row;
    row.group = group;
    row.key = state.key;
    row.available = state.semaphore.free;
    row.max = state.semaphore.max;
    row.holders = state.semaphore.holders.value_or(QStringList());
    row.index = qint64(state.index);
    return row;
}

/// Replies with the lock's state, or with the error under the heading `doing`.
template <class Call>
auto replyWithState(const Call &call, const QString &doing)
{
    return [call, doing](const Result<RebootLock::State> &state) {
        if (state)
            call.reply(rowOf(call->group, *state));
        else
            call.reply(fail(state.error().during(doing)));
    };
}

void take(RebootLock &lock, const QString &holder, const CallOf<api::kRebootLockLock> &call)
{
    lock.take(call->group, holder, [call](const Result<Claim> &claim) {
        if (claim)
            call.reply(api::LockClaim{claim->holder, qint64(claim->fence)});
        else
            call.reply(fail(claim.error().during(QStringLiteral("Error locking"))));
    });
}

void setMax(RebootLock &lock, const CallOf<api::kRebootLockSetMax> &call)
{
    if (call->max.value_or(-1) < 0)
        return call.reply(
            fail(code::badInput, QStringLiteral("max must be a non-negative integer.")));
    lock.setMax(call->group, *call->max, [call](const Result<RebootLock::Change> &change) {
        if (!change)
            return call.reply(fail(change.error().during(QStringLiteral("Error setting value"))));
        call.reply(
            api::LockLimitChange{change->before.semaphore.max, rowOf(call->group, change->after)});
    });
}

void reboot(Rebooter &rebooter, const CallOf<api::kRebootLockReboot> &call)
{
    if (call->delay < 0 || call->delay > kMostDelayS)
        return call.reply(fail(
            code::badInput,
            QStringLiteral("delay must be from 0 to %1 seconds.").arg(kMostDelayS)));
    rebooter.reboot(call->group, int(call->delay * 1000), call);
}

} // namespace

void addLockMethods(rpc::Methods &methods, Rebooter &rebooter, const QString &machineId)
{
    RebootLock &lock = rebooter.lock();
    const auto holderOf = [machineId](const auto &call) {
        return call->holder.isEmpty() ? machineId : call->holder;
    };
    rpc::serve(methods, api::kRebootLockGet, [&lock](const auto &call) {
        const auto done = replyWithState(call, QStringLiteral("Error getting semaphore"));
        if (call.caller().role < security::Role::Operator)
            lock.peek(call->group, done);
        else
            lock.read(call->group, done);
    });
    rpc::serve(methods, api::kRebootLockLock, [&lock, holderOf](const auto &call) {
        take(lock, holderOf(call), call);
    });
    rpc::serve(methods, api::kRebootLockUnlock, [&lock, holderOf](const auto &call) {
        lock.release(
            call->group, holderOf(call), replyWithState(call, QStringLiteral("Error unlocking")));
    });
    rpc::serve(methods, api::kRebootLockSetMax, [&lock](const auto &call) { setMax(lock, call); });
    rpc::serve(
        methods, api::kRebootLockReboot, [&rebooter](const auto &call) { reboot(rebooter, call); });
}

} // namespace qd::update
