// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/driver/kernel_monitor.h"
#include "agent/network/overlay/engine/lease.h"
#include "agent/network/overlay/node_status.h"
#include "shared/async/task.h"
#include "shared/base/single_shot_timer.h"

#include <QThreadPool>

namespace qd::control {
class EventSink;
}

namespace qd::network {

/// The owner of the node's iptables rules. Each feature registers a section, which is checked again
/// whenever a program changes iptables' tables: a firewall reload, a flush, or Docker.
class FirewallKeeper : public QObject {
    Q_OBJECT
public:
    /// Installs what is missing, and otherwise changes nothing. It runs on the keeper's thread, so
    /// it must capture only values.
    using Section = std::function<Result<void>()>;

    /// The arguments must outlive it.
    FirewallKeeper(NodeStatus &status, control::EventSink &events);

    /// Runs the section now and after every change, instead of the previous one of that name.
    Task<> keep(QString name, Section section);
    /// Likewise, for a caller that leaves the errors to NodeStatus.
    void add(const QString &name, Section section);
    /// Ends when the section will not run again. Its rules stay.
    Task<> forget(QString name);
    /// Forgets all sections, for the agent's exit. Blocks.
    void stop();
    /// For rules that are not a section. An empty text ends the error.
    void setError(const QString &name, const QString &text);

    /// None until this node serves Services.
    const std::optional<Subnet> &serviceRange() const { return m_serviceRange; }
    void setServiceRange(const Subnet &range);

Q_SIGNALS:
    void failed(const QString &name);
    void serviceRangeChanged();
    /// At each pass of the overlay. None: it was removed.
    void overlaySet(const std::optional<qd::network::Assignment> &assignment);

private:
    Task<> run(QString name);
    void checkAll();
    void checkWithin(int delayMs);
    void publish();

    NodeStatus &m_status;
    control::EventSink &m_events;
    QMap<QString, Section> m_sections;
    QMap<QString, QString> m_errors; ///< by section
    std::unique_ptr<KernelMonitor> m_monitor;
    SingleShotTimer m_timer{[this] { checkAll(); }};
    std::optional<Subnet> m_serviceRange;
    int m_running = 0;
    QThreadPool m_worker;
};

} // namespace qd::network
