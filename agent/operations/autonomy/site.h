// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/autonomy/checkpoint_file.h"
#include "agent/operations/core/context.h"
#include "shared/protocol/model/autonomy_node.h"
#include "shared/protocol/model/cluster_event.h"

#include <QThreadPool>
#include <list>

namespace qd::autonomy {

/// Keeps this node's checkpoint current, and runs its workloads while the node has no quorum.
class Site : public QObject {
public:
    /// `changed` is called when row() may have changed.
    Site(operations::Context context, std::function<void()> changed);

    void start();
    AutonomyNode row() const;
    /// The node has no quorum, and a checkpoint to run.
    bool isAlone() const { return m_aloneSince.isValid() && m_checkpoint.isNeeded(); }

private:
    void activate();
    void deactivate();
    void leave();
    void noteSetting();
    void noteObject(const kube::Change &change);
    void noteUnits(const QSet<QString> &units);

    void decide(operations::Step &step);
    Task<> probe();
    void noteQuorum();
    void noteNoQuorum();
    Task<> resumeUnits();
    void applyCheckpoint();
    void updateView();

    void saveSoon();
    void saveLater();
    void save();
    void finishSave(const Result<QDateTime> &saved);
    Result<Checkpoint> capture();
    void awaitAssignment();

    void setError(QString &error, const QString &text);
    void record(ClusterEvent::Severity severity, const char *kind, const QString &message) const;

    const operations::Context m_context;
    const std::function<void()> m_changed;
    const CheckpointFile m_file;
    Checkpoint m_checkpoint; ///< the latest, even if it could not be written
    QDateTime m_saved;
    QDateTime m_aloneSince;
    QString m_fileError;
    QString m_unitError;
    bool m_hasSynced = false; ///< this agent's copy of the store is at least as new as the file
    bool m_isDirty = false;   ///< a workload may have changed since the last capture
    bool m_isActive = false;
    bool m_hasLeft = false;
    operations::Records<QByteArray> m_setting;
    std::list<operations::Records<QByteArray>> m_savedKeys;
    SingleShotTimer m_quorumTimer{[this] { noteNoQuorum(); }};
    SingleShotTimer m_saveTimer{[this] { save(); }};
    SingleShotTimer m_assignmentTimer{[this] { awaitAssignment(); }};
    SingleShotTimer m_viewTimer{[this] { updateView(); }};
    SingleShotTimer m_handoverTimer{[this] { updateView(); }};
    QThreadPool m_writer;
    TaskHandle m_saving;
    TaskHandle m_resuming;
    operations::Controller m_controller;
    QObject m_tasks; ///< last, so that the tasks are cancelled first
};

} // namespace qd::autonomy
