// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/documents.h"
#include "agent/fleet/engine/silence.h"
#include "agent/store/client/store_client.h"
#include "shared/base/clock.h"

#include <QObject>
#include <QTimer>

namespace qd::fleet {

/// A machine that is lost is missed by consensus long before its presence has run out (F3, F73):
/// who leads consensus takes its key away then, and the engine's lease if it had that. The members'
/// own heartbeats serve for it, so it costs nothing as long as all are there.
class LossWatch : public QObject {
    Q_OBJECT
public:
    /// Of each other machine, whether it has answered consensus of late; empty where another leads.
    using Heard = std::function<QMap<QString, bool>()>;
    LossWatch(
        Heard heard, store::StoreClient &store, const Keys &keys, const Clock &clock,
        QObject *parent = nullptr);

private:
    void look();
    void takeAway(const QString &machineId);
    void remove(const store::Node &known, const QString &machineId);

    Heard m_heard;
    store::StoreClient &m_store;
    Keys m_keys;
    const Clock &m_clock;
    Silence m_silence;
    QTimer m_timer;
};

} // namespace qd::fleet
