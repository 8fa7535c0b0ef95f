// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

namespace qd::kube {

inline constexpr qsizetype kMaxSelectorLength = 16'384;

/// A label selector: every requirement must hold. An empty one matches everything.
struct Selector {
    enum class Operator { In, NotIn, Exists, DoesNotExist, Gt, Lt };
    struct Requirement {
        QString key;
        Operator op = Operator::In;
        QStringList values;
    };
    QList<Requirement> requirements;

    /// kubectl's syntax: "a=b,c!=d,e in (f,g),!h". Errors are code::badInput.
    static Result<Selector> parse(const QString &text);
    static Selector fromMap(const StringMap &labels);
    /// An object with matchLabels and matchExpressions, which includes a node selector term.
    static Result<Selector> fromLabelSelector(const QJsonObject &selector);

    bool isEmpty() const { return requirements.isEmpty(); }
    bool matches(const StringMap &labels) const;
    /// In the syntax of parse().
    QString toString() const;
};

/// The pod selector of a workload or Service, in whichever form its kind uses. Empty if it has
/// none, in which case it selects no pods.
std::optional<Selector> podSelectorOf(const QJsonObject &object);

bool isDnsLabel(const QString &text);      ///< RFC 1123, at most 63 characters
bool isDnsSubdomain(const QString &text);  ///< RFC 1123, at most 253 characters
bool isQualifiedName(const QString &text); ///< a label or annotation key
bool isLabelValue(const QString &text);

} // namespace qd::kube
