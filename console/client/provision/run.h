// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/provision/cluster_steps.h"
#include "console/client/provision/network.h"

#include <map>

namespace qd::provision {

/// The directory of the node archives that the console's archive carries; empty in other builds.
QString bundledArchives();

/// Carries out one request. It stores no progress: check() reads the state of the machines, and
/// apply() skips or repeats what is done. Cancel its tasks before it or the client is destroyed.
class Run : public QObject {
    Q_OBJECT
public:
    /// `client` is null if the request founds a cluster.
    Run(const Request &request, Environment environment, session::Client *client);

    const Plan &plan() const { return m_plan; }
    /// Takes effect with the next check().
    void setWorker(size_t index, bool isWorker) { m_plan.machines.at(index).isWorker = isWorker; }
    /// Logs in and checks every machine, without changing any.
    Task<> check();
    /// Calls check(), then makes the changes. The error names each failed machine and its step.
    /// `approves` is called after the checks, and can cancel the run before its first change.
    Task<> apply(std::function<Result<void>()> approves = {});

Q_SIGNALS:
    /// Its state or step has changed.
    void changed(const qd::provision::Machine &machine);
    void logged(const qd::provision::Machine &machine, const QString &line);

private:
    using Step = Task<> (Run::*)(Machine &);
    using Machines = QList<Machine *>;

    Machines select(const std::function<bool(const Machine &)> &wanted);
    void report(Machine &machine, Machine::State state, const QString &step);
    Result<void> failures() const;
    Task<> perform(Machine &machine, Step step);
    Task<> performQueue(Machines &queue, Step step);
    Task<> performAll(Machines machines, Step step, int parallel);
    Task<> execute(Machine &machine, Script script);
    Task<> upload(Machine &machine, QString path, QByteArray bytes);
    Result<QStringList> packageFiles(const Machine &machine) const;
    Result<void> listMachines();
    Task<> checkCluster();
    Task<> checkNetwork();
    Task<> grow();
    Task<> pairWith(Machine &machine);
    Task<> enterMesh(Machine &machine);
    QString nodeAddressOf(const Machine &machine) const;
    Script withOutsideAddress(const Machine &machine, Script script) const;
    QList<session::Profile> clusterProfiles() const;
    Result<void> updateProfiles();
    Result<void> storeSshHost(const Machine &machine);

    Task<> logIn(Machine &machine);
    Task<> probe(Machine &machine);
    Task<> contactHub(Machine &machine);
    Task<> review(Machine &machine);
    Task<> install(Machine &machine);
    Task<> installPackages(Machine &machine, QStringList files);
    Task<> installArchive(Machine &machine, QString path);
    Task<> found(Machine &machine);
    Task<> enableMesh(Machine &machine);
    Task<> endRestore(Machine &machine);
    Task<> join(Machine &machine);
    Task<> upgrade(Machine &machine);
    Task<> retire(Machine &machine);

    Plan m_plan;
    const Request &m_request = m_plan.request;
    const Environment m_environment;
    std::shared_ptr<session::Client> m_newClient;
    session::Client *m_client;
    std::map<const Machine *, Shell> m_shells;
    Machine *m_founder = nullptr;
    Reachability m_reachability;
    QByteArray m_repositoryKey;
    QList<HealthProblem> m_problems; ///< before an upgrade
};

} // namespace qd::provision
