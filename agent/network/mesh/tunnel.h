// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/mesh/device.h"
#include "agent/network/mesh/prober.h"
#include "agent/network/mesh/state.h"
#include "agent/network/overlay/driver/kernel_monitor.h"
#include "shared/async/task.h"
#include "shared/base/single_shot_timer.h"

#include <QThreadPool>
#include <QUdpSocket>

namespace qd::mesh {

/// Keeps this node's links working, without the store. The device outlives it.
class Tunnel : public QObject {
    Q_OBJECT
public:
    Tunnel(QString stateDirectory, State state);
    ~Tunnel() override;

    const State &state() const { return m_state; }
    void setMembers(const QList<Member> &members);
    /// See DevicePlan::confinesEntry.
    void setEntryConfined(bool isConfined);
    /// Completes once the change is on disk.
    Task<> edit(const std::function<void(State &)> &change);

    QList<MeshLink> links() const { return m_paths.rows(m_state.self); }
    TablePlan tablePlan() const { return m_paths.tablePlan(); }
    /// Why the device or the state file is not as it should be; empty if both are.
    QString problem() const { return m_problem; }
    /// Waits for `needed` links to the members with these addresses. The error names the others.
    Task<> awaitLinks(QStringList addresses, qsizetype needed);

Q_SIGNALS:
    /// After each round of probes and each pass over the device.
    void updated();

private:
    Result<void> openSockets();
    void runRound();
    void lookUpNames();
    void sendReports();
    void sendBeacons();
    void receive();
    void runPass();
    Task<> pass();

    QString m_directory;
    State m_state;
    Paths m_paths;
    Surroundings m_around;
    QMap<Ipv4, QString> m_dials; ///< for the next pass
    QList<PeerPlan> m_applied;
    DirectLinks m_reported;
    Ipv4 m_entry = 0; ///< reported only once the device and the routes are ready for it
    std::optional<bool> m_isEntryConfined;
    QSet<QString> m_pendingLookups;
    quint64 m_round = 0;
    QString m_problem;

    std::unique_ptr<Prober> m_directProber;
    std::unique_ptr<Prober> m_pathProber;
    std::unique_ptr<network::KernelMonitor> m_monitor;
    QUdpSocket m_socket;
    SingleShotTimer m_roundTimer{[this] { runRound(); }, 1'000};
    SingleShotTimer m_passTimer{[this] { runPass(); }, 20};
    TaskHandle m_pass;
    QThreadPool m_worker;
};

} // namespace qd::mesh
