// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/feature.h"
#include "agent/kube/core/context.h"
#include "shared/base/single_shot_timer.h"

#include <QFileSystemWatcher>

namespace qd::kube::kubelet {

/// Follows the manifest directory, and keeps a mirror pod in the API for each static pod.
class StaticPods : public QObject {
public:
    static constexpr qsizetype kMaxManifests = 100;
    /// Pods by UID.
    using Pods = QMap<QString, QJsonObject>;

    /// `changed` is called, from the event loop, after each scan of the directory.
    StaticPods(
        Context context, const control::FeatureContext &agent, const QString &directory,
        std::function<void()> changed);

    /// `running` are the pods from before the agent's start, which outlast an error in their file.
    void start(const Pods &running);
    const Pods &pods() const { return m_pods; }
    /// A mirror pod, a namespace or the Node has changed.
    void requestMirroring();

private:
    void scan();
    void watch(const QStringList &files);
    void report(const QString &subject, const QStringList &problems);
    Task<> mirrorAll();
    Task<> removeStaleMirrors();
    Task<> createMirror(QJsonObject pod);

    Context m_context;
    control::EventSink &m_events;
    const bool m_mayActivate; ///< a worker cannot create the system namespaces
    const QString m_directory;
    const std::function<void()> m_changed;
    Pods m_pods;
    bool m_hasScanned = false;
    bool m_needsMirroring = false;
    QMap<QString, QStringList> m_problems; ///< as last reported, by file or pod
    QFileSystemWatcher m_watcher;
    SingleShotTimer m_scanDelay{[this] { scan(); }};
    TaskHandle m_mirroring;
};

} // namespace qd::kube::kubelet
