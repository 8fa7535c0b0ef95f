// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/loss_watch.h"

#include "agent/store/client/operations.h"
#include "shared/base/log.h"

namespace qd::fleet {

namespace {
constexpr int kLookMs = 250;
} // namespace

LossWatch::LossWatch(
    Heard heard, store::StoreClient &store, const Keys &keys, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_heard(std::move(heard))
    , m_store(store)
    , m_keys(keys)
    , m_clock(clock)
{
    connect(&m_timer, &QTimer::timeout, this, &LossWatch::look);
    m_timer.start(kLookMs);
}

void LossWatch::look()
{
    const auto heard = m_heard();
    if (heard.isEmpty()) {
        m_silence = {}; // who leads next begins anew, and so does this one
        return;
    }
    const QStringList lost = m_silence.look(heard, m_clock.monotonicMs());
    for (const QString &machineId : lost)
        takeAway(machineId);
}

void LossWatch::takeAway(const QString &machineId)
{
    const auto valueOf = [this](const QString &key) {
        return m_store.getLocal(store::GetRequest{key, false, false, false});
    };
    if (valueOf(m_keys.pause(machineId)))
        return; // its agent has said that it starts anew: it has as long as its presence lasts
    const auto presence = valueOf(m_keys.machineObject(machineId));
    if (!presence)
        return;
    qCWarning(lcFleet).noquote() << "machine" << machineId
                                 << "is not responding; its units may be rescheduled";
    remove(presence->node, machineId);
    const auto lease = valueOf(m_keys.lease());
    if (lease && readLease(lease->node.value).machineId == machineId)
        remove(lease->node, machineId);
}

/// As it is known here: what has been written since shows that somebody lives.
void LossWatch::remove(const store::Node &known, const QString &machineId)
{
    store::WriteRequest request = store::deleteRequest(known.key);
    request.prevIndex = known.modifiedIndex;
    store::write(m_store, request)
        .spawn(this, [this, machineId](const Result<store::Event> &event) {
            if (!event)
                m_silence.forget(machineId);
        });
}

} // namespace qd::fleet
