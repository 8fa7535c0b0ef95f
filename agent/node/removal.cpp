// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/removal.h"

#include "agent/cluster/membership/identity.h"
#include "agent/host/systemd/systemd1_backend.h"
#include "agent/kube/kubelet/csi_records.h"
#include "agent/kube/kubelet/pod_files.h"
#include "agent/node/services.h"
#include "agent/node/setup/run_task.h"
#include "agent/node/setup/worker_setup.h"
#include "agent/operations/backup/cluster_files.h"
#include "agent/operations/ingress/haproxy.h"
#include "shared/os/remove_tree.h"

#include <QDeadlineTimer>
#include <QDir>

namespace qd::node {
namespace {

/// Outlasts a restart of the unit engine.
constexpr std::chrono::seconds kLeftoverEngineTimeout{5};
constexpr std::chrono::milliseconds kLeftoverPollInterval{20};

QStringList podUidsOf(const NodePaths &paths)
{
    const QDir pods(kube::kubelet::PodPaths::parent({paths.state, paths.run, {}}));
    QStringList uids = pods.entryList(QDir::Dirs | QDir::NoDotAndDotDot);
    uids.removeIf(std::not_fn(kube::kubelet::isPodUid));
    return uids;
}

/// Not kubepods.slice as a whole: under systemd, another kubelet may use it too.
QStringList podSlicesOf(const NodePaths &paths)
{
    QStringList slices;
    for (const QString &uid : podUidsOf(paths))
        slices.append(kube::kubelet::podSlice(uid));
    return slices;
}

/// The transient units of the ingress and of automations, which outlive the agent.
QStringList operationUnitsOf(const NodePaths &paths)
{
    QStringList units = QDir(paths.run + "/automations").entryList({"*.service"}, QDir::Dirs);
    if (QFileInfo::exists(paths.run + ingress::kRunDirectory))
        units << ingress::kUnit;
    return units;
}

/// Continues after a failure. The store and the volumes stay until `quarterdeckd reset`.
Result<void> eraseSecrets(const NodePaths &paths, Leftovers which)
{
    QStringList secrets{
        paths.state + "/network/wireguard.key", paths.state + "/autonomy",
        paths.state + "/automations", paths.state + backup::kRestoredTargetFile};
    if (which == Leftovers::PodsAndUnits)
        secrets << paths.run + ingress::kRunDirectory << paths.run + "/acme"
                << paths.run + "/automations";
    Result<void> outcome;
    for (const QString &path : std::as_const(secrets)) {
        if (const auto removed = removeTree(path); !removed)
            outcome = removed;
    }
    return outcome;
}

Task<> stopRunningUnits(fleet::UnitBackend &engine, QStringList units)
{
    engine.open();
    const QDeadlineTimer deadline(kLeftoverEngineTimeout);
    while (!engine.isConnected()) {
        if (deadline.hasExpired())
            co_return fail(code::unreachable, QStringLiteral("the unit engine is not responding"));
        co_await sleepFor(kLeftoverPollInterval);
    }
    auto query = fromCallback<QMap<QString, fleet::BackendState>>(
        [&](const auto &done) { engine.query(units, done); });
    QD_CO_TRY_ASSIGN(states, co_await query);
    Result<void> outcome;
    for (const QString &unit : std::as_const(units)) {
        // What runs under the name of a hidden unit belongs to the node.
        if (!states->value(unit).hiddenBy.isEmpty())
            continue;
        auto request = fromCallback<void>([&](const auto &done) { engine.stop(unit, done); });
        const auto stopped = co_await request;
        if (!stopped && stopped.error().code != code::notFound)
            outcome = fail(stopped.error().during(unit));
    }
    co_return outcome;
}

} // namespace

bool isRemovedNode(const NodePaths &paths)
{
    if (isWorkerFolder(paths)) {
        const auto worker = loadWorkerIdentity(paths);
        return worker && worker->removed;
    }
    const auto voter = loadIdentity(paths);
    return voter && voter->removed;
}

Result<void> stopLeftovers(const Config &config, Leftovers which)
{
    fleet::Systemd1Backend engine({engineSocket(config), config.paths.fleetUnits()});
    QStringList units = podSlicesOf(config.paths);
    if (which == Leftovers::PodsAndUnits)
        units += engine.files().keys() + operationUnitsOf(config.paths);
    Result<void> outcome =
        units.isEmpty() ? Result<void>() : runTask(stopRunningUnits(engine, units));
    const auto add = [&outcome](const Result<void> &next) {
        if (outcome)
            outcome = next;
        else if (!next)
            outcome =
                fail(outcome.error().code, outcome.error().text() + "; " + next.error().text());
    };
    add(eraseSecrets(config.paths, which));
    // Other nodes may now attach these disks.
    const nativeruntime::Layout layout{config.paths.state, config.paths.run, {}};
    for (const QString &uid : podUidsOf(config.paths))
        add(kube::kubelet::csi::detachMounts({layout, uid}, uid));
    return outcome;
}

} // namespace qd::node
