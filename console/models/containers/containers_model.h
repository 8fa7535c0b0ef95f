// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/cluster_view_model.h"
#include "console/models/containers/container_table.h"

namespace qd::models {

/// The model of the Containers workspace: the list, and the actions that change it.
class ContainersModel : public qd::models::ClusterViewModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::ContainerTable *table READ table CONSTANT)
    /// The IDs of the containers with an action in flight.
    Q_PROPERTY(QStringList pending MEMBER m_pending NOTIFY changed)
    Q_PROPERTY(bool starting MEMBER m_starting NOTIFY changed)
    Q_PROPERTY(QString runError MEMBER m_runError NOTIFY changed)
    /// The Run dialog shows `runError`, so a failure needs no notification.
    Q_PROPERTY(bool formOpen MEMBER m_formOpen NOTIFY changed)
public:
    explicit ContainersModel(QObject *parent = nullptr);

    ContainerTable *table() { return &m_table; }
    /// `container` is the row as the user saw it. A removal is forced only if that row was running.
    Q_INVOKABLE void act(const QString &verb, const QVariantMap &container);
    /// See parseRunForm().
    Q_INVOKABLE void run(const QVariantMap &form);
    Q_INVOKABLE bool isClusterUnit(const QString &unit) const;

Q_SIGNALS:
    void changed();
    void started(const QString &id);

private:
    QFuture<Result<QStringList>> fetchWarnings() override;
    void reset() override;
    void finishRun(const QString &image, const Result<Container> &container);

    ContainerTable m_table{this};
    QStringList m_pending;
    QString m_runError;
    bool m_starting = false;
    bool m_formOpen = false;
};

} // namespace qd::models
