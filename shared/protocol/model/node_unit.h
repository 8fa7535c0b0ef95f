// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QMap>
#include <QObject>
#include <QString>
#include <QStringList>

namespace qd {

/// A unit of one node's own engine, whoever put it there. Collection `nodeUnits`, key `name`. Words
/// are systemd's.
struct NodeUnit {
    Q_GADGET
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString description MEMBER description)
    Q_PROPERTY(QString loadState MEMBER loadState)
    Q_PROPERTY(QString activeState MEMBER activeState)
    Q_PROPERTY(QString subState MEMBER subState)
    Q_PROPERTY(QString fileState MEMBER fileState)
    Q_PROPERTY(QString job MEMBER job)
    Q_PROPERTY(QDateTime since MEMBER since)
    Q_PROPERTY(qint32 mainPid MEMBER mainPid)
    Q_PROPERTY(QString invocationId MEMBER invocationId)
    Q_PROPERTY(QStringList triggers MEMBER triggers)
    Q_PROPERTY(QDateTime nextElapse MEMBER nextElapse)
    Q_PROPERTY(QDateTime lastTrigger MEMBER lastTrigger)
    Q_PROPERTY(QStringList listens MEMBER listens)
    Q_PROPERTY(qint32 connections MEMBER connections)
    Q_PROPERTY(qint32 accepted MEMBER accepted)
    Q_PROPERTY(QString what MEMBER what)
    Q_PROPERTY(QString where MEMBER where)
    Q_PROPERTY(QString fileSystem MEMBER fileSystem)
    Q_PROPERTY(qint64 size MEMBER size)
    Q_PROPERTY(qint64 used MEMBER used)

public:
    QString name;
    QString description;
    QString loadState; ///< empty: there is a file, and nobody has needed it yet
    QString activeState;
    QString subState;
    QString fileState;    ///< "enabled", "static" ...; empty: it has no file
    QString job;          ///< the type of the job that waits or runs; empty: none
    QDateTime since;      ///< of the active state
    qint32 mainPid = 0;   ///< of a service
    QString invocationId; ///< 32 hex digits
    QStringList triggers; ///< the units that a timer, socket or path starts
    QDateTime nextElapse; ///< of a timer; invalid: none is planned
    QDateTime lastTrigger;
    QStringList listens;    ///< of a socket: "Stream /run/dbus/system_bus_socket" ...
    qint32 connections = 0; ///< of a socket with Accept=yes: those that are open
    qint32 accepted = 0;    ///< and all there ever were
    QString what;           ///< of a mount: the device, or whatever stands for it
    QString where;
    QString fileSystem;
    qint64 size = 0; ///< of a mount, in bytes; 0: not known
    qint64 used = 0;

    bool operator==(const NodeUnit &) const = default;
};

/// A job of a node's engine. Collection `nodeJobs`, key `id`.
struct NodeJob {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString unit MEMBER unit)
    Q_PROPERTY(QString type MEMBER type)
    Q_PROPERTY(QString state MEMBER state)
    Q_PROPERTY(QStringList waitsFor MEMBER waitsFor)

public:
    QString id; ///< the engine's number
    QString unit;
    QString type;         ///< "start", "stop" ...
    QString state;        ///< "waiting" or "running"
    QStringList waitsFor; ///< units whose jobs go first

    bool operator==(const NodeJob &) const = default;
};

/// What a unit is tied to, and when it last came up: for graphs and charts.
struct UnitLinks {
    Q_GADGET
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString description MEMBER description)
    Q_PROPERTY(QString loadState MEMBER loadState)
    Q_PROPERTY(QString activeState MEMBER activeState)
    Q_PROPERTY(QString subState MEMBER subState)
    Q_PROPERTY(QMap<QString, QString> links MEMBER links)
    Q_PROPERTY(qint64 activatingUs MEMBER activatingUs)
    Q_PROPERTY(qint64 activeUs MEMBER activeUs)
    Q_PROPERTY(qint64 deactivatingUs MEMBER deactivatingUs)
    Q_PROPERTY(qint64 inactiveUs MEMBER inactiveUs)

public:
    QString name;
    QString description;
    QString loadState;
    QString activeState;
    QString subState;
    /// By systemd's name of the dependency ("Requires", "After" ...): names of units, a space
    /// between them. None is empty.
    QMap<QString, QString> links;
    qint64 activatingUs = 0; ///< by the node's monotonic clock; 0: never
    qint64 activeUs = 0;
    qint64 deactivatingUs = 0;
    qint64 inactiveUs = 0;

    bool operator==(const UnitLinks &) const = default;
};

} // namespace qd
