// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/session.h"

#include "agent/kube/cel/regex.h"
#include "agent/kube/cel/syntax.h"
#include "shared/base/invalid.h"

#include <QScopedValueRollback>

namespace qd::kube::cel {
namespace {

constexpr qsizetype kMaxMessageLength = 5 << 10;

void collectVariables(const Node &node, QSet<QString> &names)
{
    if (node.op == Op::Variable)
        names.insert(node.name);
    for (const Node &operand : node.operands)
        collectVariables(operand, names);
}

} // namespace

Session::Parsed Session::parsed(const QString &expression)
{
    if (!budget.spend(kStepsPerItem + expression.size() / (8 * kCharactersPerStep)))
        return {invalid(outOfBudget().text), {}};
    if (const auto known = m_expressions.constFind(expression); known != m_expressions.cend())
        return *known;
    Parsed result{parseExpression(expression, budget), {}};
    if (result.root)
        collectVariables(**result.root, result.variables);
    if (!budget.isExhausted())
        m_expressions.insert(expression, result);
    return result;
}

Result<Checked> Session::check(const QString &expression, const Declarations &declarations)
{
    QD_TRY_ASSIGN(root, parsed(expression).root);
    return checkTypes(expression, **root, declarations, *this);
}

Value Session::evaluate(const QString &expression, const Variables &variables)
{
    const auto root = parsed(expression).root;
    if (!root)
        return budget.isExhausted() ? outOfBudget() : makeError(root.error().text());
    const QScopedValueRollback nesting(m_nesting, m_nesting + (*root)->height);
    if (m_nesting > kMaxNesting)
        return makeError("the variables are nested too deeply");
    const qint64 reserved = std::max<qint64>(0, budget.steps - kMaxExpressionSteps);
    budget.steps -= reserved;
    const Value result = evaluateTree(**root, variables, *this);
    const bool isExhausted = budget.isExhausted();
    budget.steps = std::max<qint64>(budget.steps, -1) + reserved;
    return isExhausted ? outOfBudget() : result;
}

QString Session::evaluateMessage(const QString &expression, const Variables &variables)
{
    const Value value = expression.isEmpty() ? Value() : evaluate(expression, variables);
    if (value.tag != Tag::String || value.text.size() > kMaxMessageLength)
        return {};
    const QString message = value.text.trimmed();
    return message.contains(u'\n') ? QString() : message;
}

bool Session::usesVariable(const QString &expression, const QString &name)
{
    return parsed(expression).variables.contains(name);
}

Result<std::shared_ptr<const Regex>> Session::regex(const QString &pattern)
{
    if (const auto known = m_patterns.constFind(pattern); known != m_patterns.cend())
        return *known;
    auto compiled = Regex::compile(pattern, budget);
    if (!budget.isExhausted())
        m_patterns.insert(pattern, compiled);
    return compiled;
}

} // namespace qd::kube::cel
