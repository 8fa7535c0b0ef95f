// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QStringList>

namespace qd {

/// What one deletion has put into the trash. Collection `trash`, key `id`.
struct TrashEntry {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString kind MEMBER kind)
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString state MEMBER state)
    Q_PROPERTY(QDateTime deleted MEMBER deleted)
    Q_PROPERTY(QDateTime expires MEMBER expires)
    Q_PROPERTY(int objectCount MEMBER objectCount)
    Q_PROPERTY(QStringList objects MEMBER objects)
    Q_PROPERTY(QStringList directories MEMBER directories)
    Q_PROPERTY(qint64 bytes MEMBER bytes)
    Q_PROPERTY(QString message MEMBER message)

public:
    QString id;
    QString kind;  ///< "namespace", "application", "claim", "objects", "copy" or "container"
    QString name;  ///< "NAMESPACE/NAME", or the name of a namespace or a container
    QString state; ///< "ready", "deleting", "incomplete", "restoring" or "failed"
    QDateTime deleted;
    QDateTime expires;
    int objectCount = 0;
    QStringList objects;     ///< "KIND/NAME" of the first 20
    QStringList directories; ///< "NODE:DIRECTORY" of the first 20 volumes
    qint64 bytes = 0;        ///< of the volumes that have been measured
    QString message;

    bool operator==(const TrashEntry &) const = default;
};

} // namespace qd
