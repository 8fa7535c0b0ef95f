// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/policy/engine/range_set.h"
#include "shared/base/result.h"

#include <QJsonObject>

/// Calico's rules, in their three forms: JSON, calicoctl's words, and the pod annotation.
namespace qd::policy {

inline constexpr qsizetype kMaxRules = 1000; ///< in one direction of a profile, or an annotation
inline constexpr qsizetype kMaxRulePorts = 1000;

struct ProfileRule {
    struct Side {
        QString tag;
        QString net;
        QString label; ///< KEY=VALUE; only in an annotation
        QList<RangeSet::Range> ports;

        bool operator==(const Side &) const = default;
    };

    bool allows = false;
    QString protocol; ///< empty: any
    int icmpType = -1;
    int icmpCode = -1;
    Side source;
    Side destination;

    QJsonObject toJson() const;
    QString text() const;
    bool operator==(const ProfileRule &) const = default;
};

/// 0 for an unknown name.
int protocolNumber(const QString &name);
bool isCalicoName(const QString &text);

/// An unknown field is an error: ignoring it would widen the rule.
Result<ProfileRule> ruleFromJson(const QJsonValue &json);
/// From "allow" or "deny" on.
Result<ProfileRule> parseRule(QStringList words, bool isAnnotation = false);
Result<QList<ProfileRule>> parseAnnotation(const QString &text);

} // namespace qd::policy
