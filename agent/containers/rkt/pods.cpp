// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/pods.h"

#include "agent/containers/native/container_files.h"
#include "agent/containers/native/network_sandbox.h"
#include "agent/containers/rkt/metadata_service.h"
#include "shared/os/remove_tree.h"

#include <QCoreApplication>
#include <QFileInfo>
#include <sys/stat.h>

namespace qd::appc {
namespace {

struct PodPhase {
    const char *directory;
    const char *lockedState;
    const char *unlockedState;
};

/// In the order in which pods move, so that a listing does not miss one.
constexpr PodPhase kPodPhases[] = {
    {"embryo", "embryo", "embryo"},           {"prepare", "preparing", "aborted prepare"},
    {"prepared", "prepared", "prepared"},     {"run", "running", "exited"},
    {"exited-garbage", "deleting", "exited"}, {"garbage", "deleting", "garbage"}};

} // namespace

QString Pod::state() const
{
    const auto *const found = std::ranges::find_if(
        kPodPhases, [this](const PodPhase &each) { return phase == each.directory; });
    return isLocked ? found->lockedState : found->unlockedState;
}

QString Pod::networks() const
{
    return isRunning() && !record.address.isEmpty() ? "default:ip4=" + record.address : QString();
}

nativeruntime::Layout Pod::runtimeLayout() const
{
    return {path(), path(), QCoreApplication::applicationDirPath() + "/quarterdeck-monitor"};
}

nativeruntime::Layout Pod::networkLayout() const
{
    return {path(), kAgentRunDirectory, {}};
}

QStringList Pod::runc() const
{
    // With a log file, runc prints only its fatal error.
    return {
        nativeruntime::findRunc().value_or("runc"), "--root", runtimeLayout().runcState(), "--log",
        "/dev/null"};
}

Result<void> Pod::save() const
{
    return writeFile(path() + "/record.json", recordJson(api::toMap(record))).map(notifyAgent);
}

Result<void> Pod::moveTo(const QString &newPhase)
{
    const QByteArray from = QFile::encodeName(path());
    utimensat(AT_FDCWD, from, nullptr, 0); // grace periods count from here
    if (rename(from, QFile::encodeName(root + u'/' + newPhase + u'/' + uuid)) != 0)
        return systemError(u"cannot move", path());
    phase = newPhase;
    notifyAgent();
    return {};
}

Result<FileDescriptor> Pod::lock() const
{
    for (;; usleep(1000)) {
        auto exclusive = lockDirectory(path(), LOCK_EX | LOCK_NB);
        // A shared lock is only a reader's brief test.
        if (exclusive || exclusive.error().code != code::conflict ||
            !lockDirectory(path(), LOCK_SH | LOCK_NB))
            return exclusive;
    }
}

QList<Pod> listPods(const QString &dataDirectory, QStringList *warnings)
{
    const QString root = QFileInfo(dataDirectory).absoluteFilePath() + "/pods";
    QMap<QString, Pod> found;
    for (const PodPhase &phase : kPodPhases) {
        for (const QString &uuid : directoryEntries(root + u'/' + phase.directory)) {
            Pod pod{root, phase.directory, uuid};
            const auto shared = lockDirectory(pod.path(), LOCK_SH | LOCK_NB);
            pod.isLocked = !shared;
            if (!matchesWhole(uuid, "[-0-9a-f]{36}") ||
                (!shared && shared.error().code != code::conflict))
                continue;
            const auto record = readRecordFile(pod.path() + "/record.json", kPodRecordVersion)
                                    .and_then(api::fromCbor<PodRecord>);
            if (!record && record.error().code != code::notFound && warnings)
                warnings->append("cannot read pod " + uuid + ": " + record.error().text());
            pod.record = record.value_or(PodRecord());
            found.insert(uuid, pod);
        }
    }
    QList<Pod> pods = found.values();
    std::sort(pods.begin(), pods.end(), [](const Pod &a, const Pod &b) {
        return a.record.created < b.record.created;
    });
    return pods;
}

Result<Pod> findPod(const QString &dataDirectory, const QString &prefix)
{
    QList<Pod> pods = listPods(dataDirectory);
    pods.removeIf([&prefix](const Pod &pod) { return !pod.uuid.startsWith(prefix); });
    if (pods.isEmpty() || prefix.isEmpty())
        return fail(code::notFound, "no matches found for " + quoted(prefix));
    if (pods.size() > 1)
        return invalid(QStringLiteral("ambiguous uuid, %1 matches").arg(pods.size()));
    return pods.first();
}

Result<void> releaseEndedPod(Pod &pod)
{
    if (pod.record.released || !pod.record.started.isValid())
        return {};
    // Not the pod's own lock, with which it would count as running.
    const auto releaser = lockDirectory(pod.path() + "/apps", LOCK_EX);
    QD_TRY(releaser);
    for (const QString &id : directoryEntries(pod.runtimeLayout().runcState()))
        ignore(runProgram(
            {pod.runc() << "delete"
                        << "--force" << id}));
    if (pod.record.registers)
        unregisterPod(pod.uuid);
    // Its mount ended with stage1, and the CNI plugins refuse a file that is no namespace.
    QFile::remove(pod.networkLayout().sandboxRun(pod.uuid) + "/netns");
    QThreadPool workers;
    nativeruntime::NodeNetwork node;
    nativeruntime::NetworkSandbox sandbox(
        pod.networkLayout(), workers, node, pod.uuid, pod.record.sandbox);
    QD_TRY(runToEnd(sandbox.release()));
    pod.record.released = true;
    return pod.save();
}

Result<void> deletePod(Pod &pod)
{
    const auto lock = pod.lock();
    QD_TRY(lock);
    QD_TRY(pod.moveTo("garbage"));
    QD_TRY(releaseEndedPod(pod));
    return removeTree(pod.path()).map(notifyAgent);
}

} // namespace qd::appc
