// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/nodeunits/use_meter.h"
#include "agent/host/systemd/engine_bus.h"
#include "shared/base/clock.h"
#include "shared/net/rpc/collection.h"

namespace qd::nodeunits {

/// The processes of a unit, and what it uses, sampled each second as long as somebody looks. Errors
/// of the first sample: code::nodeUnreachable, code::notFound.
class ProcessFeed : public QObject {
    Q_OBJECT
public:
    using Ready = std::function<void(const Result<void> &)>;
    /// `unit` empty: of all units, with a row of use for each.
    ProcessFeed(EngineBus::Setup setup, const Clock &clock, QString unit);

    /// Once: when there is a sample, or when the first has failed.
    void whenReady(Ready ready);
    rpc::Collection<NodeProcess> &processes() { return m_processes; }
    rpc::Collection<UnitUse> &use() { return m_use; }

private:
    void sample();
    void askProcesses(const QVariantMap &properties);
    void take(const QVariantMap &properties, const QVariant &answer);
    void settle(const Result<void> &result);

    EngineBus m_bus;
    const Clock &m_clock;
    QString m_unit;
    UseMeter m_meter;
    rpc::Collection<NodeProcess> m_processes;
    rpc::Collection<UnitUse> m_use;
    QTimer m_second;
    QList<Ready> m_waiting;
    bool m_isAsking = false;
    bool m_isReady = false;
};

} // namespace qd::nodeunits
