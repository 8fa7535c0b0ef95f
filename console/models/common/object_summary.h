// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/words.h"
#include "shared/formats/kube/json.h"

#include <QCoreApplication>
#include <QDateTime>

/// What the Kubernetes view shows of a Kubernetes object. Pure.
namespace qd::models {

struct ObjectRow {
    Q_GADGET
    Q_PROPERTY(QString key MEMBER key)
    Q_PROPERTY(QString kind MEMBER kind)
    Q_PROPERTY(QString ns MEMBER ns)
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString state MEMBER state)
    Q_PROPERTY(qint32 tone MEMBER tone)
    Q_PROPERTY(QString ready MEMBER ready)
    Q_PROPERTY(qint64 restarts MEMBER restarts)
    Q_PROPERTY(QString node MEMBER node)
    Q_PROPERTY(QString address MEMBER address)
    Q_PROPERTY(QString contents MEMBER contents)
    Q_PROPERTY(QString labels MEMBER labels)
    Q_PROPERTY(QDateTime created MEMBER created)
    Q_PROPERTY(QStringList cells MEMBER cells)
public:
    QString key;
    QString kind;
    QString ns;
    QString name;
    QString state;
    qint32 tone = Tone::Neutral;
    QString ready;
    qint64 restarts = 0;
    QString node;
    QString address;
    QString contents; ///< a workload's images, a service's ports, or the keys of a map
    QString labels;   ///< "key=value", one per line
    QDateTime created;
    QStringList cells; ///< of the server's Table
};

/// The progress of a workload towards its desired state.
struct Rollout {
    qint64 desired = 0;
    qint64 updated = 0;
    qint64 ready = 0;
    qint64 old = 0; ///< pods of earlier revisions
    QString state;
    Tone::Value tone = Tone::Neutral;
    QString problem; ///< the controller's message, if it cannot proceed
};

class ObjectSummary {
    Q_DECLARE_TR_FUNCTIONS(ObjectSummary)
public:
    /// "Kind" in the core, apps and batch groups, otherwise "Kind.group". A custom kind may have
    /// the name of a built-in one.
    static QString kindOf(const QString &kind, const QString &apiVersion);
    static QString kindOf(const QJsonObject &object);
    /// "Kind/namespace/name", with kindOf()
    static QString keyOf(const QJsonObject &object);
    /// The key of the object's controller; empty if it has none.
    static QString ownerKeyOf(const QJsonObject &object);
    static bool isWorkload(const QJsonObject &object);
    /// A workload or Service with a selector.
    static bool selectsPods(const QJsonObject &object);
    /// A pod's own spec, or that of a workload's template.
    static QJsonObject podSpecOf(const QJsonObject &object);
    static QString imagesOf(const QJsonObject &object);

    static ObjectRow rowOf(const QJsonObject &object);
    /// `address` is the event's object, `restarts` its count, and `created` its last occurrence.
    static ObjectRow eventRowOf(const QJsonObject &event);
    static qint64 eventTime(const QJsonObject &event);
    static Tone::Value podTone(const QString &status, bool isReady, bool isUnscheduled);
    static QString labelLines(const kube::StringMap &labels);
    static Rollout rolloutOf(const QJsonObject &workload);
    /// {label, value, mono} each. Never contains a Secret's values.
    static QVariantList fieldsOf(const QJsonObject &object);
    /// The entries of a ConfigMap or Secret in the same form. A Secret's are masked by default.
    static QVariantList entriesOf(const QJsonObject &object, bool reveal);

    static qint64 revisionOf(const QJsonObject &object);
};

} // namespace qd::models
