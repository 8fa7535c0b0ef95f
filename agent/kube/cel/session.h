// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/cel/type.h"
#include "shared/base/result.h"

#include <QHash>
#include <QSet>
#include <functional>

/// The Common Expression Language, with Kubernetes' libraries. Pure.
namespace qd::kube::cel {

inline constexpr qsizetype kMaxExpressionLength = 100'000;
inline constexpr qsizetype kMaxNameLength = 512;
/// Of an expression together with the variables that it evaluates, and of a value.
inline constexpr int kMaxNesting = 250;

struct Node;
class Regex;

/// The types of the variables. "variables.NAME" declares a field of the variable "variables".
using Declarations = QHash<QString, Type>;
/// Their values, on demand; empty for an unknown name. It may call Session::evaluate().
using Variables = std::function<std::optional<Value>(const QString &name)>;
/// Receives "verb" and those of "serviceAccount", "path", "group", "resource", "subresource",
/// "namespace" and "name" that the expression has set.
using Authorize = std::function<bool(const QMap<QString, QString> &attributes)>;

struct Checked {
    Type type;
    /// For the largest values that the schemas allow. Never above Kubernetes' estimate.
    double cost = 0;
};

/// The expressions of one request. They share a budget, and each text is parsed once.
class Session {
public:
    /// Parses the expression and checks its types. Errors are code::badInput.
    Result<Checked> check(const QString &expression, const Declarations &declarations);
    /// The expression need not have been checked. One that exceeds kMaxExpressionSteps gives
    /// outOfBudget(), and leaves the rest of the budget to the others.
    Value evaluate(const QString &expression, const Variables &variables);
    /// A messageExpression's result; empty if it fails or is not one line of at most 5 KiB.
    QString evaluateMessage(const QString &expression, const Variables &variables);
    /// False if the expression has a syntax error.
    bool usesVariable(const QString &expression, const QString &name);
    Result<std::shared_ptr<const Regex>> regex(const QString &pattern);

    Budget budget;
    Authorize authorize;

private:
    struct Parsed {
        Result<std::shared_ptr<const Node>> root;
        QSet<QString> variables;
    };
    Parsed parsed(const QString &expression);

    QHash<QString, Parsed> m_expressions;
    QHash<QString, Result<std::shared_ptr<const Regex>>> m_patterns;
    int m_nesting = 0;
};

/// The value of `authorizer`, or of a check that already has these attributes.
Value makeCheck(Tag tag, const QMap<QString, QString> &attributes);

} // namespace qd::kube::cel
