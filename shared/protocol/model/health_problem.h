// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>

namespace qd {

/// One thing that is wrong with the cluster, or that could not be checked. Collection `health`, key
/// `id`.
struct HealthProblem {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(Severity severity MEMBER severity)
    Q_PROPERTY(QString rule MEMBER rule)
    Q_PROPERTY(QString kind MEMBER kind)
    Q_PROPERTY(QString object MEMBER object)
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString node MEMBER node)
    Q_PROPERTY(QString nodeName MEMBER nodeName)
    Q_PROPERTY(QString summary MEMBER summary)
    Q_PROPERTY(QString cause MEMBER cause)
    Q_PROPERTY(QString remedy MEMBER remedy)
    Q_PROPERTY(QDateTime since MEMBER since)
    Q_PROPERTY(qint32 count MEMBER count)

public:
    /// Unknown: a check could not run.
    enum class Severity { Unknown, Warning, Error };
    Q_ENUM(Severity)

    QString id; ///< the same on every node, for as long as the problem lasts
    Severity severity = Severity::Unknown;
    QString rule;   ///< "AREA.NAME", such as "overlay.unreachable"
    QString kind;   ///< of the object, such as "node", "unit" or "kube"
    QString object; ///< its key, such as a machine ID or "deployments/default/web"
    QString name;   ///< of the object, as the summary has it
    QString node;   ///< machine ID of the node that has the problem; empty: the cluster
    QString nodeName;
    QString summary; ///< such as "node-2 is unreachable"
    QString cause;
    QString remedy;
    QDateTime since;  ///< when the reporting agent first saw it
    qint32 count = 1; ///< more in a row that stands for a rule's unlisted problems

    bool operator==(const HealthProblem &) const = default;
};

} // namespace qd
