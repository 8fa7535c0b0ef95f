// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/client/update_engine.h"
#include "shared/base/single_shot_timer.h"

namespace qd::update::client {

/// Updates a node that was installed from packages. It decides, and quarterdeck-upgrade.service
/// acts. It has no timer and no file until a package release is published.
class PackageEngine : public QObject {
    Q_OBJECT
public:
    /// `startService` has no effect while the service runs. Reads the job synchronously, so that
    /// the coordinator knows of a trial before the event loop runs.
    PackageEngine(UpdateEngine::Setup setup, QString version, std::function<Task<>()> startService);

    /// Completes the row of a node without slots.
    NodeUpdate describe(NodeUpdate row) const;
    Task<> check();
    /// Forgets the last failure and the download. `retry` also clears the skipped versions.
    Task<> reset(bool retry);

Q_SIGNALS:
    void changed();

private:
    const Settings &settings() const { return m_setup.settings.current(); }
    QString pathOf(const QString &name) const { return m_directory + name; }
    bool hasFailedInPlace() const { return m_record.rolledBackVersion == m_version; }
    void show(NodeUpdate::State state, const QString &reason, const QString &newVersion = {});
    void stepWithin(qint64 delayMs);
    void startStep();
    void readJob();
    Task<> write(const QString &name, const QByteArray &bytes) const;
    Task<> save();
    Task<> step();
    Task<> followJob();
    Task<> verify();
    Task<omaha::Response> exchange(std::optional<omaha::Event> event);
    Task<> query();
    Task<> handleOffer(QString version);

    UpdateEngine::Setup m_setup;
    QString m_directory = m_setup.stateDirectory + "/update/packages/";
    QString m_version;
    std::function<Task<>()> m_startService;
    Record m_record;
    Record m_saved;
    std::optional<PackageJob> m_job;
    NodeUpdate m_shown{.state = NodeUpdate::State::Packages};
    std::optional<qint64> m_healthySinceMs;
    qint64 m_jobPolls = 0;
    qint64 m_finishedSteps = 0;
    SystemRandom m_random;
    Schedule m_schedule{m_random};
    SingleShotTimer m_timer{[this] { startStep(); }};
    TaskHandle m_step;
    QObject m_tasks; ///< last, so that the tasks end before the members that they use
};

/// Null unless this process is the agent that the machine's package runs as a service. An agent of
/// a build tree or a local cluster therefore never changes the machine's packages.
std::unique_ptr<PackageEngine>
startPackageEngine(const UpdateEngine::Setup &setup, const QString &runDirectory);

} // namespace qd::update::client
