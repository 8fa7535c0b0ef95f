// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QObject>
#include <QString>

namespace qd {

/// A key of the v3 keyspace. Collection `kv`, key `name`.
struct KvEntry {
    Q_GADGET
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QByteArray key MEMBER key)
    Q_PROPERTY(QByteArray value MEMBER value)
    Q_PROPERTY(qint64 size MEMBER size)
    Q_PROPERTY(qint64 createRevision MEMBER createRevision)
    Q_PROPERTY(qint64 modRevision MEMBER modRevision)
    Q_PROPERTY(qint64 version MEMBER version)
    Q_PROPERTY(QString lease MEMBER lease)

public:
    QString name; ///< the key for display: a backslash or unprintable byte is written as \xHH
    QByteArray key;
    QByteArray value; ///< only its beginning, if it is shorter than `size`
    qint64 size = 0;
    qint64 createRevision = 0;
    qint64 modRevision = 0;
    qint64 version = 0;
    QString lease; ///< hexadecimal, as etcdctl prints it; empty: none

    bool operator==(const KvEntry &) const = default;
};

} // namespace qd
