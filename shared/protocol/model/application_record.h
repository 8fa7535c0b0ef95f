// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QStringList>

namespace qd {

/// What the cluster has recorded about an application, without its secrets. Collection
/// `applications`, key `key`.
struct ApplicationRecord {
    Q_GADGET
    Q_PROPERTY(QString key MEMBER key)
    Q_PROPERTY(QString source MEMBER source)
    Q_PROPERTY(int revision MEMBER revision)
    Q_PROPERTY(QString commit MEMBER commit)
    Q_PROPERTY(QString repository MEMBER repository)
    Q_PROPERTY(QStringList domains MEMBER domains)
    Q_PROPERTY(QStringList restricted MEMBER restricted)
    Q_PROPERTY(QStringList tasks MEMBER tasks)
    Q_PROPERTY(QString order MEMBER order)
    Q_PROPERTY(QString phase MEMBER phase)
    Q_PROPERTY(QString error MEMBER error)
    Q_PROPERTY(QDateTime started MEMBER started)
    Q_PROPERTY(int timeoutSeconds MEMBER timeoutSeconds)

public:
    QString key;    ///< "NAMESPACE/NAME"
    QString source; ///< "compose", "form" or "manifests"; empty unless it is deployed
    int revision = 0;
    QString commit;     ///< that the revision is from; empty if it is not from Git
    QString repository; ///< that it follows
    QStringList domains;
    QStringList
        restricted; ///< the hosts with a password, a login or an address list, served or not
    QStringList tasks;
    QString order; ///< what the cluster is carrying out: "deploy", or a command such as "stop"
    QString phase; ///< of that order
    QString error; ///< why the revision cannot be read
    QDateTime started = {}; ///< of the order
    int timeoutSeconds = 0; ///< that the order has to become healthy

    bool operator==(const ApplicationRecord &) const = default;
};

} // namespace qd
