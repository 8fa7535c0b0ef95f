// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/node_units_api.h"
#include "console/models/common/cluster_models.h"
#include "console/models/common/log_window.h"
#include "node_unit_models.h"
#include "shared/base/single_shot_timer.h"
#include "unit_activity.h"
#include "unit_pictures.h"

namespace qd::models {

/// One node's unit engine as a window shows it: its units, its jobs, the current unit in detail and
/// its log. While no node is chosen nothing is asked for.
class NodeEngine : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(QString nodeId READ nodeId WRITE setNodeId NOTIFY nodeChanged)
    Q_PROPERTY(QString nodeName READ nodeName NOTIFY nodeChanged)
    Q_PROPERTY(bool nodeReady READ isNodeReady NOTIFY nodeChanged)
    Q_PROPERTY(QVariantList choices READ choices NOTIFY nodeChanged)
    Q_PROPERTY(qd::models::NodeUnitsModel *units READ units CONSTANT)
    Q_PROPERTY(qd::models::NodeJobsModel *jobs READ jobs CONSTANT)
    Q_PROPERTY(qd::models::LogWindow *log READ log CONSTANT)
    Q_PROPERTY(qd::models::UnitPictures *pictures READ pictures CONSTANT)
    Q_PROPERTY(qd::models::UnitActivity *activity READ activity CONSTANT)
    Q_PROPERTY(QVariantMap properties READ properties NOTIFY detailsChanged)
    Q_PROPERTY(QVariantList processes READ processes NOTIFY detailsChanged)
    Q_PROPERTY(QString detailsTrouble READ detailsTrouble NOTIFY detailsChanged)
public:
    /// `nodes` must outlive it.
    explicit NodeEngine(NodesModel &nodes, QObject *parent = nullptr);

    void setClient(session::Client *client);
    QString nodeId() const { return m_nodeId; }
    /// Empty: none.
    void setNodeId(const QString &nodeId);
    QString nodeName() const;
    bool isNodeReady() const;
    /// The nodes that have an engine: {id, name, tone} each, by name.
    QVariantList choices() const;
    NodeUnitsModel *units() { return &m_units; }
    const NodeUnitsModel *units() const { return &m_units; }
    NodeJobsModel *jobs() { return &m_jobs; }
    LogWindow *log() { return &m_log; }
    UnitPictures *pictures() { return &m_pictures; }
    /// Processes and use of the unit that a view sets there.
    UnitActivity *activity() { return &m_activity; }
    /// What the engine tells of the current unit, by systemd's names; empty until it has.
    QVariantMap properties() const { return m_properties; }
    /// {pid, command} each.
    QVariantList processes() const { return m_processes; }
    QString detailsTrouble() const { return m_detailsTrouble; }

    /// A verb of systemctl.
    Q_INVOKABLE void act(const QString &verb, const QString &unit);
    Q_INVOKABLE void cancelJob(const QString &job);
    /// Sends a signal to one process of a unit; 0: to all.
    Q_INVOKABLE void kill(const QString &unit, const QString &signal, int pid);
    /// Asks for the current unit's details now; for tests and the timer.
    void readDetails();

Q_SIGNALS:
    void nodeChanged();
    void detailsChanged();
    void done(const QString &what);
    void failed(const QString &what, const QString &why);

private:
    void attach();
    void nodesChanged();
    void currentChanged();
    void clearDetails();

    NodesModel &m_nodes;
    QPointer<session::Client> m_client;
    QString m_nodeId;
    bool m_wasReady = false;
    QVariantList m_choices; ///< as told last
    NodeUnitsModel m_units;
    NodeJobsModel m_jobs;
    LogWindow m_log;
    UnitPictures m_pictures;
    UnitActivity m_activity;
    SingleShotTimer m_detailsWanted;
    QString m_shown; ///< the unit that the details are of, and in which state
    QVariantMap m_properties;
    QVariantList m_processes;
    QString m_detailsTrouble;
    quint64 m_round = 0; ///< an answer about another unit does not count
};

} // namespace qd::models
