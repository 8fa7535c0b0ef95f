// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/workload_streams.h"
#include "console/client/kube/exec.h"
#include "console/models/pods/pods_model.h"

namespace qd::models {

/// An interactive command on a pseudo-terminal in a container, in a pod or not.
class ContainerProcess : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(bool running READ isRunning NOTIFY changed)
    /// Why the command has ended; empty until it has.
    Q_PROPERTY(QString outcome READ outcome NOTIFY changed)
public:
    using FeatureModel::FeatureModel;

    bool isRunning() const { return m_stream || m_exec; }
    QString outcome() const { return m_outcome; }
    /// `target` is "namespace/pod/container" with `pods`, otherwise "node/id".
    Q_INVOKABLE void start(
        qd::models::PodsModel *pods, const QString &target, const QString &command, int columns,
        int rows);
    Q_INVOKABLE void write(const QByteArray &bytes);
    Q_INVOKABLE void resize(int columns, int rows);

Q_SIGNALS:
    void changed();
    void output(const QByteArray &bytes);

private:
    void setClient(qd::session::Client *client) override;
    void finish(const QString &outcome);

    session::Client *m_client = nullptr;
    std::unique_ptr<session::ContainerStream> m_stream;
    std::unique_ptr<kubeclient::Exec> m_exec;
    QString m_outcome;
};

} // namespace qd::models
