// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/engine/review_scope.h"

#include "agent/kube/kinds/expressions.h"
#include "agent/kube/server/engine/authorization.h"
#include "shared/base/invalid.h"

namespace qd::kube::registry {
namespace {

constexpr qint64 kStepsPerPolicy = 100;

bool isCheckAllowed(const State &state, Requester user, const StringMap &check)
{
    if (const QString account = check["serviceAccount"]; !account.isEmpty())
        user = {
            rbac::kAccountPrefix + account,
            {"system:serviceaccounts", "system:serviceaccounts:" + account.section(u':', 0, 0)}};
    const QString subresource = check["subresource"];
    const rbac::Action action{
        check["verb"],
        check["group"],
        check["resource"] + (subresource.isEmpty() ? QString() : u'/' + subresource),
        check["name"],
        check["namespace"],
        check["path"]};
    return user.name.isEmpty() ||
           server::isAllowed(state, server::namedUser(user.name, user.groups), action);
}

} // namespace

ReviewScope::ReviewScope(
    const State &state, cel::Session &session, const Review &review, const QString &version)
    : m_session(session)
{
    QJsonObject request = objectAt(reviewRequest({{}, version}, review), "request");
    for (const char *name : {"object", "oldObject"})
        m_inputs.insert(name, request.take(QLatin1String(name)));
    for (const char *name : {"name", "namespace", "subResource", "requestSubResource"}) {
        if (stringAt(request, name).isEmpty())
            removeAt(request, name);
    }
    m_inputs.insert("request", request);
    const ObjectPtr ns = state.find({Kind::Namespace, {}, review.key.ns});
    m_inputs.insert("namespaceObject", ns ? QJsonValue(ns->json) : QJsonValue());
    const StringMap target{
        {"group", stringAt(request, "resource.group")},
        {"resource", stringAt(request, "resource.resource")},
        {"subresource", stringAt(request, "subResource")},
        {"namespace", review.key.ns},
        {"name", review.key.name}};
    m_values.insert("authorizer", cel::makeCheck(cel::Tag::Authorizer, {}));
    m_values.insert("authorizer.requestResource", cel::makeCheck(cel::Tag::ResourceCheck, target));
    session.authorize = std::bind_front(isCheckAllowed, std::cref(state), review.options.user);
}

void ReviewScope::enterPolicy(const QJsonValue &params, const QList<QJsonObject> &variables)
{
    m_session.budget.spend(kStepsPerPolicy);
    m_inputs.insert("params", params);
    m_values.remove("params");
    m_variables.clear();
    m_expressions.clear();
    for (const QJsonObject &variable : variables) {
        const QString expression = stringAt(variable, "expression");
        m_session.budget.spend(
            2 * cel::kStepsPerItem + expression.size() / (8 * cel::kCharactersPerStep));
        m_expressions.insert("variables." + stringAt(variable, "name"), expression);
    }
}

std::optional<cel::Value> ReviewScope::lookUp(const QString &name)
{
    const bool isVariable = m_expressions.contains(name);
    auto &known = isVariable ? m_variables : m_values;
    if (const auto found = known.constFind(name); found != known.cend())
        return *found;
    if (!isVariable && !m_inputs.contains(name))
        return std::nullopt;
    cel::Value value =
        isVariable ? m_session.evaluate(
                         m_expressions.value(name), std::bind_front(&ReviewScope::lookUp, this))
                   : cel::fromJson(m_inputs.value(name), {}, m_session.budget);
    if (isVariable && value.isError())
        value = cel::makeError(
            "composited variable \"" + name.section(u'.', 1) +
            "\" fails to evaluate: " + value.text);
    if (!isExhausted()) // otherwise the value is incomplete
        known.insert(name, value);
    return value;
}

Result<cel::Value> ReviewScope::evaluate(const QString &expression)
{
    const cel::Value value =
        m_session.evaluate(expression, std::bind_front(&ReviewScope::lookUp, this));
    if (value.isError())
        return invalid("expression '" + expression + "' resulted in error: " + value.text);
    return value;
}

QString ReviewScope::evaluateMessage(const QString &expression)
{
    return m_session.evaluateMessage(expression, std::bind_front(&ReviewScope::lookUp, this));
}

Result<bool> ReviewScope::matches(const QList<QJsonObject> &conditions)
{
    Result<bool> result = true;
    for (const QJsonObject &condition : conditions) {
        const QString expression = stringAt(condition, "expression");
        const auto value = evaluate(expression);
        if (value && value->tag == cel::Tag::Bool && !value->isTrue())
            return false;
        if (value || !result)
            continue;
        // An earlier release stored webhooks' conditions unchecked, and counted them as true.
        const bool isPolicy = m_inputs.contains("params");
        if (isPolicy || m_session.check(expression, kinds::requestDeclarations()) || isExhausted())
            result = fail(value.error());
    }
    return result;
}

} // namespace qd::kube::registry
