// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/pod_pauses.h"

#include "agent/containers/native/instance.h"
#include "agent/containers/native/monitor/freezer.h"
#include "agent/kube/kinds/storage.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/base/string_utils.h"
#include "shared/os/cgroup.h"
#include "shared/os/files.h"

#include <QElapsedTimer>
#include <QFileInfo>

namespace qd::kube::kubelet {
namespace {

constexpr std::chrono::seconds kStepWait{15};
constexpr std::chrono::milliseconds kFreezePoll{2};

bool sharesClaim(const std::list<QList<Key>> &entries, const QList<Key> &claims)
{
    return std::ranges::any_of(entries, [&claims](const QList<Key> &entry) {
        return std::ranges::find_first_of(entry, claims) != entry.end();
    });
}

/// The process may have moved to a cgroup below its container's.
Result<QString> freezerOf(int pid, const QString &containerId)
{
    const QString name = QLatin1String(monitor::kCgroupPrefix) + containerId;
    for (const CgroupMembership &each :
         parseProcCgroups(readOrEmpty(QStringLiteral("/proc/%1/cgroup").arg(pid)))) {
        const QString directory =
            "/sys/fs/cgroup/" + each.controllers + each.path.section(name, 0, 0) + name;
        if (QFileInfo::exists(directory + "/freezer.state") ||
            QFileInfo::exists(directory + "/cgroup.freeze"))
            return directory;
    }
    return fail(code::conflict, "a container is ending, or the node has no cgroup freezer");
}

bool areFrozen(const QStringList &cgroups)
{
    return std::ranges::all_of(
        cgroups, [](const QString &each) { return monitor::isFrozen(each.toStdString()); });
}

void thawAll(const QStringList &cgroups)
{
    for (const QString &cgroup : cgroups) {
        if (!monitor::setFrozen(cgroup.toStdString(), false) && QFileInfo::exists(cgroup))
            qCWarning(lcNode).noquote() << "Cannot thaw" << cgroup;
    }
}

} // namespace

/// The entry lasts as long as the result.
PodPauses::Guard PodPauses::enter(Entries &entries, const QList<Key> &claims)
{
    const auto entry = entries.insert(entries.end(), claims);
    Q_EMIT changed();
    return Guard([self = QPointer(this), &entries, entry] {
        if (!self)
            return;
        entries.erase(entry);
        Q_EMIT self->changed();
    });
}

Task<qint64> PodPauses::run(QList<QJsonObject> pods, QList<Key> claims, qint64 limitMs, Work work)
{
    const auto pause = enter(m_pauses, claims);
    auto steps = waitUntil(
        this, &PodPauses::changed, [&] { return !sharesClaim(m_steps, claims); },
        QDeadlineTimer(kStepWait));
    if (const auto ended = co_await steps; !ended)
        co_return fail(code::conflict, "a container is still starting");
    QStringList cgroups;
    for (const QJsonObject &pod : std::as_const(pods)) {
        if (!sharesClaim({claims}, kinds::claimsOf(pod)))
            continue;
        QD_CO_TRY_ASSIGN(own, cgroupsOf(stringAt(pod, "metadata.uid")));
        cgroups += *own;
    }
    if (cgroups.isEmpty()) {
        QD_CO_TRY(co_await work(QDeadlineTimer(limitMs)));
        co_return 0;
    }
    // With this name, a unit that an earlier agent has left is stopped first.
    const QString unit =
        "quarterdeck-pause-" + sha256Hex(cgroups.first().toUtf8()).left(12) + ".service";
    const auto paused = co_await freeze(unit, cgroups, limitMs, work);
    QD_CO_TRY(co_await m_runtime.services()->units.stop(unit));
    co_return paused;
}

Task<qint64> PodPauses::freeze(QString unit, QStringList cgroups, qint64 limitMs, Work work)
{
    nativeruntime::Services &services = *m_runtime.services();
    const nativeruntime::TransientService guard{
        unit, "Pause of pods for a backup", "system.slice",
        QStringList{services.layout.monitorProgram, "freeze", QString::number(limitMs)} + cgroups};
    const auto resume = qScopeGuard([&cgroups] { thawAll(cgroups); });
    QElapsedTimer elapsed;
    elapsed.start();
    QD_CO_TRY(co_await services.units.start(guard));
    const QDeadlineTimer deadline(limitMs);
    while (!areFrozen(cgroups)) {
        if (deadline.hasExpired())
            co_return fail(code::deadline, "Timed out");
        co_await sleepFor(kFreezePoll);
    }
    const auto done = co_await work(deadline);
    // The unit never freezes again after it has thawed, so this covers the whole of the work.
    if (!areFrozen(cgroups))
        co_return fail(code::deadline, "Timed out");
    QD_CO_TRY(done);
    co_return elapsed.elapsed();
}

Result<QStringList> PodPauses::cgroupsOf(const QString &uid) const
{
    QStringList cgroups;
    for (const nativeruntime::Instance *instance : m_runtime.podContainers(uid)) {
        if (instance->status().pid == 0)
            continue;
        QD_TRY_ASSIGN(cgroup, freezerOf(instance->status().pid, instance->record().id));
        cgroups.append(*cgroup);
    }
    return cgroups;
}

void PodPauses::thaw(const QString &uid) const
{
    thawAll(cgroupsOf(uid).value_or(QStringList()));
}

Task<> PodPauses::awaitEnd(const QJsonObject &pod)
{
    return waitUntil(this, &PodPauses::changed, [this, pod] {
        return m_pauses.empty() || !sharesClaim(m_pauses, kinds::claimsOf(pod));
    });
}

Task<> PodPauses::runBetween(QJsonObject pod, Task<> step)
{
    QD_CO_TRY(co_await awaitEnd(pod));
    const auto running = enter(m_steps, kinds::claimsOf(pod));
    co_return co_await step;
}

Task<> PodPauses::probe(QJsonObject pod, std::function<Task<>()> attempt)
{
    for (;;) {
        QD_CO_TRY(co_await awaitEnd(pod));
        bool wasPaused = false;
        const QObject receiver;
        connect(this, &PodPauses::changed, &receiver, [&] {
            wasPaused = wasPaused || sharesClaim(m_pauses, kinds::claimsOf(pod));
        });
        const auto outcome = co_await attempt();
        if (outcome || !wasPaused)
            co_return outcome;
    }
}

} // namespace qd::kube::kubelet
