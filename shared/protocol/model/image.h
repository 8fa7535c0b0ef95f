// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QStringList>

namespace qd {

/// An image on one node, or its transfer. Collection `images`, key `id`.
struct Image {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString runtime MEMBER runtime)
    Q_PROPERTY(QString digest MEMBER digest)
    Q_PROPERTY(qint64 sizeBytes MEMBER sizeBytes)
    Q_PROPERTY(QDateTime created MEMBER created)
    Q_PROPERTY(bool imported MEMBER imported)
    Q_PROPERTY(qint32 containers MEMBER containers)
    Q_PROPERTY(State state MEMBER state)
    Q_PROPERTY(qint64 doneBytes MEMBER doneBytes)
    Q_PROPERTY(qint64 totalBytes MEMBER totalBytes)
    Q_PROPERTY(QString message MEMBER message)
    Q_PROPERTY(QString node MEMBER node)
    Q_PROPERTY(QString nodeName MEMBER nodeName)
    Q_PROPERTY(bool stale MEMBER stale)
    Q_PROPERTY(QString signer MEMBER signer)
    Q_PROPERTY(QString signerKey MEMBER signerKey)
    Q_PROPERTY(QStringList annotations MEMBER annotations)
    Q_PROPERTY(QStringList dependencies MEMBER dependencies)

public:
    enum class State { Ready, Pulling, Importing, Failed };
    Q_ENUM(State)

    QString id;      ///< node, runtime and name
    QString name;    ///< such as "busybox:latest"
    QString runtime; ///< "docker", "native" or "rkt"
    QString digest;  ///< of the image's configuration; empty during a pull
    qint64 sizeBytes = 0;
    QDateTime created;
    bool imported = false; ///< distributed to every node
    qint32 containers = 0; ///< that use it
    State state = State::Ready;
    qint64 doneBytes = 0;  ///< of a transfer
    qint64 totalBytes = 0; ///< of a transfer; 0: unknown
    QString message;       ///< the current step, or the cause of a failure
    QString node;          ///< machine ID
    QString nodeName;
    bool stale = false;       ///< the node is unreachable; this is the last known state
    QString signer;           ///< the user ID of the key whose signature rkt verified; empty: none
    QString signerKey;        ///< that key's fingerprint
    QStringList annotations;  ///< of an ACI: "authors: ..." and the like
    QStringList dependencies; ///< of an ACI: a tree, with two spaces of indentation for each level

    bool operator==(const Image &) const = default;
};

} // namespace qd
