// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/exec.h"
#include "console/models/pods/pods_model.h"

namespace qd::models {

/// An interactive command on a pseudo-terminal in a pod's container.
class PodProcess : public QObject {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(bool running READ isRunning NOTIFY changed)
    /// Why the command has ended; empty until it has.
    Q_PROPERTY(QString outcome MEMBER m_outcome NOTIFY changed)
public:
    using QObject::QObject;

    bool isRunning() const { return m_exec != nullptr; }
    /// `target` is "namespace/pod/container".
    Q_INVOKABLE void start(
        qd::models::PodsModel *model, const QString &target, const QString &command, int columns,
        int rows);
    Q_INVOKABLE void write(const QByteArray &bytes);
    Q_INVOKABLE void resize(int columns, int rows);

Q_SIGNALS:
    void changed();
    void output(const QByteArray &bytes);

private:
    void finish(const QString &outcome);

    std::unique_ptr<kubeclient::Exec> m_exec;
    QString m_outcome;
};

} // namespace qd::models
