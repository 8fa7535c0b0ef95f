// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/bus/face.h"
#include "agent/units/driver/linux_driver.h"
#include "agent/units/driver/unit_folders.h"
#include "agent/units/engine/manager.h"
#include "agent/units/journal/journal_calls.h"
#include "agent/units/journal/journal_writer.h"
#include "agent/units/journal/kernel_log.h"
#include "agent/units/journal/log_sockets.h"
#include "agent/units/unitd/agent_journal_sockets.h"
#include "agent/units/unitd/journal_log.h"
#include "agent/units/unitd/options.h"
#include "agent/units/unitd/state_log.h"
#include "shared/base/clock.h"
#include "shared/base/random.h"

#include <QLockFile>
#include <QObject>
#include <memory>

namespace qd::units {

/// The unit engine of a node: puts engine, hands, journal and D-Bus face together, starts the first
/// target, and stops everything in order.
class Daemon : public QObject {
    Q_OBJECT

public:
    explicit Daemon(DaemonOptions options, QObject *parent = nullptr);
    ~Daemon() override;

    /// Opens the doors and starts the first target. Error: another engine is here, a door that
    /// cannot be opened.
    Result<void> start();
    /// Stops every unit, ends the journal; ended() follows.
    void stop();
    /// Executes the program anew in place, as it is on disk by now: what runs goes on.
    /// `caller` is the socket of who asks for it: it is closed when the next program can be asked.
    void becomeAnother(int caller);

Q_SIGNALS:
    void ended();

private:
    Result<void> prepareFolders();
    void forgetTransients() const;
    Result<void> openDriver();
    UnitDefaults unitDefaults() const;
    void goOn(const Result<std::optional<SavedState>> &state);
    void connectManager();
    void execute();
    void releaseCaller();
    Result<void> openDoors();
    void openLogs();
    void openAgentJournal();
    void startOwnUnits();
    void keepLogRules();
    void obeyFiles();
    void startTarget();
    void onJobRemoved();
    void stopUnits();
    void goOnStopping();
    void finish();
    /// Error: the machine cannot be told.
    Result<void> power(const QString &verb);
    /// No unit is stopped: what runs is the machine's to end.
    void powerAtOnce(const QString &verb);
    Result<void> tellMachine(const QString &verb) const;
    QString wakeUp() const;
    bool isBusy() const;

    DaemonOptions m_options;
    SystemClock m_clock;
    SystemRandom m_random;
    std::unique_ptr<QLockFile> m_lock;
    JournalWriter m_writer;
    JournalLog m_journal;
    KernelLog m_kernel;
    UnitFolders m_source;
    StateLog m_state;
    std::unique_ptr<LinuxDriver> m_driver;
    std::unique_ptr<Manager> m_manager;
    std::unique_ptr<LogSockets> m_logs;
    std::unique_ptr<JournalCalls> m_calls;
    std::unique_ptr<AgentJournalSockets> m_agentJournal;
    std::unique_ptr<bus::Face> m_face;
    bool m_started = false;
    int m_caller = -1;  ///< who waits for this program to be executed anew
    QString m_lastWord; ///< for the machine, when all units have stopped
    bool m_stopping = false;
    bool m_finishing = false;
};

} // namespace qd::units
