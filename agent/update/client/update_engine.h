// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/event_sink.h"
#include "agent/update/client/engine/schedule.h"
#include "agent/update/client/engine/status.h"
#include "agent/update/download/delta_download.h"
#include "agent/update/server/update_server.h"

#include <QLoggingCategory>
#include <QThreadPool>

namespace qd::update::client {

/// The log forwarder files this category under update-engine.service.
Q_DECLARE_LOGGING_CATEGORY(lcUpdateEngine)

Result<void> writeRecordFile(const QString &path, const QByteArray &bytes);

/// Checks for updates, installs them into the passive slot, and verifies a trial boot.
class UpdateEngine : public QObject {
    Q_OBJECT
public:
    /// The objects outlive the engine.
    struct Setup {
        BootRecord boot;
        QString machineId;
        QString nodeName;
        QString stateDirectory;
        const Clock &clock;
        SettingsSource &settings;
        UpdateServer &server;
        Coordinator &coordinator;
        control::EventSink &events;

        void announce(ClusterEvent event) const;
    };

    /// Reads the disk synchronously, so that a trial boot is known before the event loop runs.
    explicit UpdateEngine(Setup setup);

    const Status &status() const { return m_status; }
    const Settings &settings() const { return m_setup.settings.current(); }
    NodeUpdate row() const;
    /// Attempts are numbered from 1, and end in order.
    qint64 finishedAttempts() const { return m_attempts - (m_status.phase != Phase::Idle ? 1 : 0); }

    /// The owner for tasks of this engine.
    QObject *tasks() { return &m_tasks; }

    /// Starts an attempt, unless an installation is in progress. Returns the attempt's number.
    Result<qint64> startCheck();
    /// Also waits for the server's response, but not for a download.
    Task<> check();
    /// Reloads the slots' flags, which cgpt may have changed.
    Task<> refresh();
    Task<> rollBack(bool reboot);
    /// Discards a staged update or a pending rollback. `retry` also clears the skipped versions.
    Task<> reset(bool retry);

Q_SIGNALS:
    void changed();

private:
    /// Held while the record and the slots are changed in several steps.
    class Exclusive;
    /// Between 1 and `maxBytes` bytes of the image.
    using ReadImage = std::function<Task<QByteArray>(qint64 offset, qint64 maxBytes)>;

    // update_engine.cpp
    void load();
    void apply(const Result<QList<Slot>> &all);
    void setVersionToBoot(const QString &version);
    Task<> reload();
    Task<> save();
    Task<> verifyTrialBoot();
    Task<> abandonTrialBoot(QString cause);
    void onSettingsChanged();
    void onOfferChanged(const QString &group);
    void checkWithin(qint64 delayMs);
    void cancelAttempt();
    void setPhase(Phase phase);
    void run(Task<> task);

    // attempt.cpp
    void startAttempt();
    void finishAttempt();
    void setOutcome(NodeUpdate::State outcome, const QString &reason);
    omaha::Request newRequest() const;
    Task<> attempt();
    Task<> sendEvent(Source &source, omaha::Event event);
    Task<> sendReport(Source &source);
    Task<omaha::Response> query(Source &source);
    Task<> handleOffer(Source &source, omaha::Update offer);
    void noteFailure(const Error &cause);
    Task<> install(Source &source, omaha::Update offer);
    Task<> installDelta(Source &source, omaha::Update offer, omaha::Update delta, DeltaBase base);
    Task<> installFile(Source &source, omaha::Update offer);
    Task<Record::Target> checkHeader(omaha::Update offer, QByteArray header);
    Task<> clearSlot(Record::Target target);
    Task<> copyImage(Source &source, ReadImage read, bool isResumable);
    Task<> finalize(omaha::Update offer, QByteArray header, bool checksFileHash);

    Setup m_setup;
    SystemDisk m_disk;
    QString m_recordPath;
    QString m_bootId;
    Status m_status;
    Slot m_slot; ///< that the current installation writes
    Record m_saved;
    Settings m_applied;
    QString m_announcedVersion; ///< what the coordinator knows as staged
    QString m_discardedVersion; ///< not installed again before the next timed or manual check
    SystemRandom m_random;
    Schedule m_schedule{m_random};
    Schedule::Ending m_ending;
    qint64 m_attempts = 0;
    qint64 m_changes = 0; ///< counts the Exclusive sections
    bool m_isExclusive = false;
    bool m_isRequested = false; ///< the next attempt is a manual one
    bool m_isOnDemand = false;  ///< the current one is
    bool m_hasOffer = false;    ///< the own server has announced a change since the last attempt
    bool m_hasNewSettings = false;
    QTimer m_checkTimer;
    QTimer m_refreshTimer;
    TaskHandle m_attempt;
    TaskHandle m_trial;
    QThreadPool m_worker; ///< one thread, so disk operations stay in order after a cancellation
    QObject m_tasks;      ///< last, so that the tasks end before the members that they use
};

class UpdateEngine::Exclusive {
public:
    explicit Exclusive(UpdateEngine &engine)
        : m_engine(engine)
    {
        m_engine.m_isExclusive = true;
        ++m_engine.m_changes;
    }
    ~Exclusive() { m_engine.m_isExclusive = false; }
    Q_DISABLE_COPY_MOVE(Exclusive)

private:
    UpdateEngine &m_engine;
};

} // namespace qd::update::client
