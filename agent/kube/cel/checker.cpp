// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/syntax.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/json.h"

#include <array>

namespace qd::kube::cel {
namespace {

constexpr qint64 kStepsPerCheckedNode = 12;

using Types = std::vector<Type>;
/// What the parameters `a` and `b` of a signature stand for.
using TypeBindings = std::array<std::optional<Type>, 2>;

Type containerOf(Tag tag, const Type &item)
{
    return {tag, Types(1, item)};
}

int sizeOfType(const Type &type)
{
    int size = 1;
    for (const Type &parameter : type.parameters)
        size += sizeOfType(parameter);
    return size;
}

/// The type that covers both; empty if they are incompatible.
std::optional<Type> commonType(const Type &a, const Type &b)
{
    if (a.tag != b.tag) {
        const auto isOpen = [](Tag tag) { return tag == Tag::Dyn || tag == Tag::Null; };
        return isOpen(a.tag) || isOpen(b.tag) ? std::optional(Type()) : std::nullopt;
    }
    Type common{a.tag, {}, a.schema};
    for (size_t i = 0; i < a.parameters.size(); ++i) {
        const auto parameter = commonType(a.parameters[i], b.parameter(i));
        if (!parameter)
            return std::nullopt;
        common.parameters.push_back(*parameter);
    }
    return common;
}

bool bindType(const Type &declared, const Type &actual, TypeBindings &bindings)
{
    if (declared.tag >= Tag::ParameterA) {
        auto &bound = bindings[declared.tag == Tag::ParameterA ? 0 : 1];
        bound = bound ? commonType(*bound, actual) : actual;
        return bound.has_value();
    }
    if (declared.tag != actual.tag && declared.tag != Tag::Dyn && actual.tag != Tag::Dyn)
        return false;
    for (size_t i = 0; i < declared.parameters.size(); ++i) {
        if (!bindType(declared.parameters[i], actual.parameter(i), bindings))
            return false;
    }
    return true;
}

Type substituted(Type type, const TypeBindings &bindings)
{
    if (type.tag >= Tag::ParameterA)
        return bindings[type.tag == Tag::ParameterA ? 0 : 1].value_or(Type());
    for (Type &parameter : type.parameters)
        parameter = substituted(parameter, bindings);
    return type;
}

class Checker {
public:
    Checker(const Declarations &declarations, Session &session)
        : m_declarations(declarations)
        , m_session(session)
    {
    }

    Result<Checked> run(const QString &source, const Node &root)
    {
        const Checked result = visit(root);
        if (m_error)
            return invalid(describeAt(source, m_error->first, m_error->second));
        return result;
    }

private:
    Type reject(const Node &node, const QString &message)
    {
        if (!m_error)
            m_error.emplace(node.offset, message);
        return {};
    }

    Type undeclared(const Node &node)
    {
        return reject(node, "undeclared reference to '" + node.name + "' (in container '')");
    }

    Type mismatch(const Node &node, const Types &operands)
    {
        QStringList names;
        for (const Type &type : operands)
            names.append(type.toString());
        const QString receiver = node.isMethod ? names.takeFirst() + u'.' : QString();
        return reject(
            node, QStringLiteral("found no matching overload for '%1' applied to '%2(%3)'")
                      .arg(node.name, receiver, names.join(", ")));
    }

    void expect(const Node &node, const Type &type, Tag tag)
    {
        if (type.tag != tag && type.tag != Tag::Dyn)
            reject(
                node, "expected type '" + nameOf(tag) + "' but found '" + type.toString() + u'\'');
    }

    Checked visit(const Node &node)
    {
        if (m_error || !m_session.budget.spend(kStepsPerCheckedNode))
            return {reject(node, outOfBudget().text)};
        Checked result = node.op >= Op::All ? visitMacro(node) : visitOperator(node);
        if (sizeOfType(result.type) > kMaxTypeSize)
            result.type = {};
        return result;
    }

    Checked visitOperator(const Node &node)
    {
        Types types;
        double cost = node.op == Op::Variable || node.op == Op::Local ? 1 : 0;
        for (const Node &operand : node.operands) {
            Checked checked = visit(operand);
            cost = node.op == Op::Conditional ? std::max(cost, checked.cost) : cost + checked.cost;
            if (operand.isOptionalEntry)
                expect(operand, checked.type, Tag::Optional);
            types.push_back(
                operand.isOptionalEntry ? checked.type.parameter(0) : std::move(checked.type));
        }
        return {resultOf(node, types), cost};
    }

    Type resultOf(const Node &node, const Types &operands)
    {
        switch (node.op) {
        case Op::Constant:
            return {node.value.tag};
        case Op::Variable:
            return m_declarations.contains(node.name) ? m_declarations[node.name]
                                                      : undeclared(node);
        case Op::Local:
            return m_locals[node.slot];
        case Op::Call:
            return callResult(node, operands);
        case Op::And:
        case Op::Or:
            for (size_t i = 0; i < operands.size(); ++i)
                expect(node.operands[i], operands[i], Tag::Bool);
            return {Tag::Bool};
        case Op::Conditional: {
            const auto common = commonType(operands[1], operands[2]);
            return common && commonType(operands[0], {Tag::Bool}) ? *common
                                                                  : mismatch(node, operands);
        }
        case Op::List:
            return containerOf(Tag::List, itemType(operands, 0, 1));
        case Op::Map:
            return {Tag::Map, {itemType(operands, 0, 2), itemType(operands, 1, 2)}};
        default:
            return accessResult(node, operands);
        }
    }

    static Type itemType(const Types &types, size_t first, size_t stride)
    {
        Type type;
        for (size_t i = first; i < types.size(); i += stride)
            type = i == first ? types[i] : commonType(type, types[i]).value_or(Type());
        return type;
    }

    Type accessResult(const Node &node, const Types &operands)
    {
        const bool isChained = operands[0].tag == Tag::Optional;
        const Type target = isChained ? operands[0].parameter(0) : operands[0];
        Type type;
        if (node.op != Op::Index)
            type = fieldResult(node, target);
        else if (target.tag == Tag::List && commonType(operands[1], {Tag::Int}))
            type = target.parameter(0);
        else if (target.tag == Tag::Map && commonType(operands[1], target.parameter(0)))
            type = target.parameter(1);
        else if (target.tag != Tag::Dyn)
            mismatch(node, operands);
        if (node.op == Op::Has)
            return {Tag::Bool};
        return isChained || node.isOptional ? containerOf(Tag::Optional, type) : type;
    }

    Type fieldResult(const Node &node, const Type &target)
    {
        if (node.selectsVariable() && m_declarations.contains("variables." + node.value.text))
            return m_declarations["variables." + node.value.text];
        if (target.tag == Tag::Dyn || target.tag == Tag::Map)
            return target.parameter(1);
        if (target.tag != Tag::Object)
            return reject(
                node, "type '" + target.toString() + "' does not support field selection");
        const auto type = fieldTypeOf(target, node.name);
        return type ? *type : reject(node, "undefined field '" + node.value.text + u'\'');
    }

    Type callResult(const Node &node, const Types &operands)
    {
        if (!node.overloads)
            return undeclared(node);
        std::optional<Type> result;
        for (const Overload &overload : *node.overloads) {
            TypeBindings bindings;
            bool fits =
                overload.isMethod == node.isMethod && overload.parameters.size() == operands.size();
            for (size_t i = 0; fits && i < operands.size(); ++i)
                fits = bindType(overload.parameters[i], operands[i], bindings);
            if (!fits)
                continue;
            const Type type = substituted(overload.result, bindings);
            result = result ? commonType(*result, type).value_or(Type()) : type;
        }
        if (!result)
            return mismatch(node, operands);
        if (!operands.empty() && !isValidLiteral(node.name, node.operands.back()))
            reject(node.operands.back(), "invalid " + node.name + " argument");
        return *result;
    }

    bool isValidLiteral(const QString &function, const Node &argument)
    {
        const QString &text = argument.value.text;
        if (argument.op != Op::Constant || argument.value.tag != Tag::String)
            return true;
        if (function == u"matches" || function == u"find" || function == u"findAll")
            return m_session.regex(text).has_value();
        if (function == u"duration")
            return !parseDuration(text).isError();
        return function != u"timestamp" || !parseTimestamp(text).isError();
    }

    double iterationsOver(const Type &range)
    {
        if (range.schema.isEmpty() || range.parameters.empty())
            return 0;
        const qint64 fitting = maxOccurrences(range.parameters.back().schema, m_session.budget);
        return double(
            range.tag == Tag::List ? integerAt(range.schema, "maxItems", fitting)
                                   : integerAt(range.schema, "maxProperties", fitting / 3));
    }

    Checked visitMacro(const Node &node)
    {
        const auto [range, rangeCost] = visit(node.operands[0]);
        if (node.op >= Op::OptionalMap)
            expect(node.operands[0], range, Tag::Optional);
        else if (range.tag != Tag::List && range.tag != Tag::Map && range.tag != Tag::Dyn)
            reject(
                node.operands[0],
                "expression of type '" + range.toString() +
                    "' cannot be range of a comprehension (must be list, map, or dynamic)");
        const bool hasIndex = node.variableCount == 2 && range.tag == Tag::List;
        const Type first = hasIndex ? Type{Tag::Int} : range.parameter(0);
        m_locals.push_back(first);
        if (node.variableCount == 2)
            m_locals.push_back(range.parameter(hasIndex ? 0 : 1));
        if (node.operands.size() == 3)
            expect(node.operands[1], visit(node.operands[1]).type, Tag::Bool);
        const auto [body, bodyCost] = visit(node.operands.back());
        m_locals.resize(m_locals.size() - node.variableCount);
        return {macroResult(node, first, body), rangeCost + iterationsOver(range) * (bodyCost + 2)};
    }

    Type macroResult(const Node &node, const Type &variable, const Type &body)
    {
        switch (node.op) {
        case Op::TransformList:
            return containerOf(Tag::List, body);
        case Op::TransformMap:
            return {Tag::Map, {variable, body}};
        case Op::SortBy:
            return containerOf(Tag::List, variable);
        case Op::OptionalMap:
            return containerOf(Tag::Optional, body);
        case Op::TransformEntries:
        case Op::OptionalFlatMap:
            expect(
                node.operands.back(), body,
                node.op == Op::TransformEntries ? Tag::Map : Tag::Optional);
            return body;
        default:
            expect(node.operands.back(), body, Tag::Bool);
            return node.op == Op::Filter ? containerOf(Tag::List, variable) : Type{Tag::Bool};
        }
    }

    const Declarations &m_declarations;
    Session &m_session;
    Types m_locals;
    std::optional<std::pair<qsizetype, QString>> m_error;
};

} // namespace

Result<Checked> checkTypes(
    const QString &source, const Node &root, const Declarations &declarations, Session &session)
{
    return Checker(declarations, session).run(source, root);
}

} // namespace qd::kube::cel
