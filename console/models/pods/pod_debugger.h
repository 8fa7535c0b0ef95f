// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/pods/object_details.h"

namespace qd::models {

/// The ephemeral container that debugs `target`: an earlier one that has not ended, or a new one.
/// It has the target's privileges, so it passes the same admission checks. Pure.
QJsonObject debugContainerFor(const QJsonObject &pod, const QString &target, const QString &image);

/// Adds a debug container to the selected object's pod, and reports when it runs.
class PodDebugger : public QObject {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::ObjectDetails *details MEMBER m_details WRITE setDetails NOTIFY changed)
    /// The pod's running ephemeral containers.
    Q_PROPERTY(QStringList running MEMBER m_running NOTIFY changed)
    /// The container that is being started, if any.
    Q_PROPERTY(QString starting MEMBER m_starting NOTIFY changed)
public:
    using QObject::QObject;

    void setDetails(ObjectDetails *details);
    Q_INVOKABLE void start(const QString &target, const QString &image);

Q_SIGNALS:
    void changed();
    void started(const QString &name);

private:
    void update();
    void reportFailure(const QString &why);

    QPointer<ObjectDetails> m_details;
    QJsonObject m_pod;
    QStringList m_running;
    QString m_starting;
};

} // namespace qd::models
