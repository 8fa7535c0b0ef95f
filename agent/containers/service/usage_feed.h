// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/service/runtime.h"
#include "shared/base/clock.h"
#include "shared/net/rpc/collection.h"

#include <QPointer>

namespace qd::containers {

/// Samples the running containers of this node for as long as it exists. A container gets a row
/// with its second sample, because CPU usage is a difference.
class UsageFeed : public rpc::Collection<ContainerUsage> {
public:
    /// `id` empty: all containers. `clock` must outlive it.
    UsageFeed(const std::vector<Runtime *> &runtimes, QString id, const Clock &clock);

private:
    struct Previous {
        qint64 cpuUs = 0;
        qint64 timeMs = 0;
    };

    void sample();
    void take(const QString &id, const Result<Counters> &counters);

    std::vector<QPointer<Runtime>> m_runtimes; ///< a subscription can outlive them
    QString m_id;
    const Clock &m_clock;
    QSet<QString> m_running;
    QSet<QString> m_inFlight;
    QHash<QString, Previous> m_previous;
    QTimer m_sampleTimer;
};

} // namespace qd::containers
