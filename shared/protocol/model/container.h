// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QStringList>

namespace qd {

/// A container of either runtime. Collection `containers`, key `id`.
struct Container {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString runtime MEMBER runtime)
    Q_PROPERTY(QString image MEMBER image)
    Q_PROPERTY(QString command MEMBER command)
    Q_PROPERTY(State state MEMBER state)
    Q_PROPERTY(qint32 exitCode MEMBER exitCode)
    Q_PROPERTY(QDateTime created MEMBER created)
    Q_PROPERTY(QDateTime started MEMBER started)
    Q_PROPERTY(QDateTime finished MEMBER finished)
    Q_PROPERTY(QString address MEMBER address)
    Q_PROPERTY(QStringList ports MEMBER ports)
    Q_PROPERTY(QString unit MEMBER unit)
    Q_PROPERTY(qint32 pid MEMBER pid)
    Q_PROPERTY(QString node MEMBER node)
    Q_PROPERTY(QString nodeName MEMBER nodeName)
    Q_PROPERTY(bool stale MEMBER stale)

public:
    enum class State { Created, Running, Paused, Restarting, Exited };
    Q_ENUM(State)

    QString id; ///< hexadecimal, unique in the cluster
    QString name;
    QString runtime; ///< "docker" or "native"
    QString image;
    QString command;
    State state = State::Created;
    qint32 exitCode = 0; ///< valid in the state Exited
    QDateTime created;
    QDateTime started;
    QDateTime finished;
    QString address;   ///< its IP address, "host", or empty without a network
    QStringList ports; ///< such as "0.0.0.0:8080->80/tcp"
    QString unit;      ///< the unit that owns it, if any
    qint32 pid = 0;
    QString node; ///< machine ID
    QString nodeName;
    bool stale = false; ///< the node is unreachable; this is the last known state

    bool operator==(const Container &) const = default;
};

/// One sample of a running container. Collection `containerUsage`, key `id`.
struct ContainerUsage {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QDateTime time MEMBER time)
    Q_PROPERTY(qint64 cpuMillicores MEMBER cpuMillicores)
    Q_PROPERTY(qint64 memoryBytes MEMBER memoryBytes)
    Q_PROPERTY(qint64 memoryLimitBytes MEMBER memoryLimitBytes)
    Q_PROPERTY(qint64 receivedBytes MEMBER receivedBytes)
    Q_PROPERTY(qint64 sentBytes MEMBER sentBytes)
    Q_PROPERTY(qint64 processes MEMBER processes)

public:
    QString id;
    QDateTime time;
    qint64 cpuMillicores = 0; ///< since the previous sample; 1000 is one core
    qint64 memoryBytes = 0;
    qint64 memoryLimitBytes = 0; ///< 0: no limit
    qint64 receivedBytes = 0;    ///< total
    qint64 sentBytes = 0;        ///< total
    qint64 processes = 0;

    bool operator==(const ContainerUsage &) const = default;
};

} // namespace qd
