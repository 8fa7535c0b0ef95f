// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/native_runtime.h"
#include "agent/kube/core/state.h"

#include <QDeadlineTimer>
#include <QScopeGuard>
#include <list>

namespace qd::kube::kubelet {

/// Freezes the pods that use some claims. A unit of its own freezes and thaws their cgroups, so
/// that a pause ends in time whatever happens to the agent.
class PodPauses : public QObject {
    Q_OBJECT
public:
    using Work = std::function<Task<>(QDeadlineTimer)>;

    explicit PodPauses(nativeruntime::NativeRuntime &runtime)
        : m_runtime(runtime)
    {
    }

    /// See NodePods::whilePaused(). `pods` are all of this node.
    Task<qint64> run(QList<QJsonObject> pods, QList<Key> claims, qint64 limitMs, Work work);

    /// Ends once the pod is not paused.
    Task<> awaitEnd(const QJsonObject &pod);
    /// Runs a step that starts a container or writes to volumes. No pause overlaps it.
    Task<> runBetween(QJsonObject pod, Task<> step);
    /// Runs a probe outside pauses, and again if it fails after one has begun.
    Task<> probe(QJsonObject pod, std::function<Task<>()> attempt);
    /// For the agent's start, in case the unit of a pause was killed too.
    void thaw(const QString &uid) const;

Q_SIGNALS:
    void changed();

private:
    using Entries = std::list<QList<Key>>;
    using Guard = QScopeGuard<std::function<void()>>;

    Guard enter(Entries &entries, const QList<Key> &claims);
    Result<QStringList> cgroupsOf(const QString &uid) const;
    Task<qint64> freeze(QString unit, QStringList cgroups, qint64 limitMs, Work work);

    nativeruntime::NativeRuntime &m_runtime;
    Entries m_pauses; ///< the claims of each
    Entries m_steps;  ///< likewise
};

} // namespace qd::kube::kubelet
