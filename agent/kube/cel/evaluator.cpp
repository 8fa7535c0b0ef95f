// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/syntax.h"

#include <QVarLengthArray>
#include <cmath>

namespace qd::kube::cel {
namespace {

/// For a value that has the wrong type, or is an error already.
Value failureOf(const Value &value)
{
    return value.isError() ? value : noOverload();
}

/// Adds an operand to the result of `&&` (decided by false) or `||` (decided by true). A deciding
/// operand overrides the errors of the others. Returns whether the result is final.
bool foldLogic(Value &result, const Value &operand, bool decidedBy)
{
    const bool decides = operand.tag == Tag::Bool && operand.isTrue() == decidedBy;
    if (decides)
        result = operand;
    else if (operand.tag != Tag::Bool && !result.isError())
        result = failureOf(operand);
    return decides;
}

class Evaluator {
public:
    Evaluator(const Variables &variables, Session &session)
        : m_variables(variables)
        , m_session(session)
        , m_budget(session.budget)
    {
    }

    Value visit(const Node &node)
    {
        if (!m_budget.spend(1))
            return outOfBudget();
        Value value = dispatch(node);
        if (value.depth > kMaxNesting)
            value = makeError("the value is nested too deeply");
        return value;
    }

private:
    Value dispatch(const Node &node)
    {
        switch (node.op) {
        case Op::Constant:
            return node.value;
        case Op::Local:
            return m_locals[node.slot];
        case Op::Variable:
            return variable(node.name);
        case Op::Select:
        case Op::Has:
        case Op::Index:
            return access(node);
        case Op::Call:
            return call(node);
        case Op::And:
        case Op::Or:
            return logic(node);
        case Op::Conditional: {
            const Value condition = visit(node.operands[0]);
            return condition.tag == Tag::Bool ? visit(node.operands[condition.isTrue() ? 1 : 2])
                                              : failureOf(condition);
        }
        case Op::List:
        case Op::Map:
            return aggregate(node);
        default:
            return macro(node);
        }
    }

    Value variable(const QString &name)
    {
        auto value = m_variables(name);
        return value ? std::move(*value) : makeError("no such attribute(s): " + name);
    }

    Value logic(const Node &node)
    {
        Value result = makeBool(node.op == Op::And);
        for (const Node &operand : node.operands) {
            if (foldLogic(result, visit(operand), node.op == Op::Or))
                break;
        }
        return result;
    }

    Value access(const Node &node)
    {
        if (node.op != Op::Index && node.selectsVariable()) {
            const Value value = variable("variables." + node.value.text);
            if (node.op == Op::Has && !value.isError())
                return makeBool(true);
            return node.isOptional ? makeOptional(&value) : value;
        }
        const Value operand = visit(node.operands[0]);
        const bool isChained = operand.tag == Tag::Optional;
        if (operand.isError() || (isChained && operand.items().empty()))
            return isChained && node.op == Op::Has ? makeBool(false) : operand;
        const Value &target = isChained ? operand.items()[0] : operand;
        const bool isEscaped = target.tag == Tag::Map && target.collection->isObject;
        const Value key = node.op == Op::Index ? visit(node.operands[1])
                          : isEscaped          ? makeString(node.name)
                                               : node.value;
        if (key.isError() || !m_budget.spend(1 + key.text.size() / (2 * kCharactersPerStep)))
            return failureOf(key);
        const Value *found = target.find(key);
        if (target.tag == Tag::List) {
            const double index = key.toDouble();
            if (!key.isNumeric() || index != std::trunc(index))
                return makeError("unsupported index type '" + nameOf(key.tag) + "' in list");
            if (index >= 0 && index < double(target.items().size()))
                found = &target.items()[size_t(index)];
        }
        if (node.op == Op::Has)
            return makeBool(found != nullptr);
        if (isChained || node.isOptional)
            return makeOptional(found);
        if (found)
            return *found;
        m_budget.spend(kStepsPerItem);
        return makeError(
            (target.tag == Tag::List ? "index out of bounds: " : "no such key: ") +
            scalarText(key));
    }

    Value call(const Node &node)
    {
        if (!node.overloads)
            return noOverload();
        QVarLengthArray<Value, 4> arguments;
        qint64 characters = 0;
        for (const Node &operand : node.operands) {
            // The alternative to an optional is evaluated only if it is needed.
            if (arguments.size() == 1 && arguments[0].tag == Tag::Optional &&
                arguments[0].collection && (node.name == u"or" || node.name == u"orValue"))
                return node.name == u"or" ? arguments[0] : arguments[0].items()[0];
            const Value &argument = arguments.emplace_back(visit(operand));
            if (argument.isError())
                return argument;
            characters += argument.text.size();
        }
        const Call invocation{
            node.name, {arguments.constData(), size_t(arguments.size())}, m_session};
        for (const Overload &overload : *node.overloads) {
            if (overload.isMethod != node.isMethod || !overload.accepts(invocation.arguments))
                continue;
            const qint64 steps = overload.steps == kPaysItself ? 0
                                 : overload.steps >= kParsingSteps
                                     ? overload.steps + characters
                                     : overload.steps + characters / kCharactersPerStep;
            return m_budget.spend(steps) ? overload.run(invocation) : outOfBudget();
        }
        return noOverload();
    }

    Value sortedMap(Collection entries)
    {
        return payForSorting(entries.keys, m_budget) ? makeMap(std::move(entries)) : outOfBudget();
    }

    Value aggregate(const Node &node)
    {
        const bool isMap = node.op == Op::Map;
        Collection result;
        m_budget.spend(2 + std::ssize(node.operands));
        for (size_t i = 0; i < node.operands.size(); ++i) {
            const Value key = isMap ? visit(node.operands[i++]) : Value();
            const Value item = key.isError() ? key : visit(node.operands[i]);
            const bool isOptional = node.operands[i].isOptionalEntry;
            if (item.isError() || (isOptional && item.tag != Tag::Optional))
                return failureOf(item);
            if (isOptional && item.items().empty())
                continue;
            result.items.push_back(isOptional ? item.items()[0] : item);
            if (isMap)
                result.keys.push_back(key);
        }
        return isMap ? sortedMap(std::move(result)) : makeList(std::move(result.items));
    }

    Value macro(const Node &node)
    {
        const Value range = visit(node.operands[0]);
        if (node.op >= Op::OptionalMap ? range.tag != Tag::Optional
                                       : range.tag != Tag::List && range.tag != Tag::Map)
            return failureOf(range);
        m_locals.resize(m_locals.size() + node.variableCount);
        Value result = node.op >= Op::OptionalMap ? mapOptional(node, range)
                       : node.op <= Op::Exists    ? quantify(node, range)
                                                  : transform(node, range);
        m_locals.resize(m_locals.size() - node.variableCount);
        return result;
    }

    /// Sets the macro's variables for one iteration. False if there is no such iteration.
    bool enter(const Node &node, const Value &range, size_t index)
    {
        if (index >= range.items().size() || !m_budget.spend(1))
            return false;
        m_locals.back() = range.items()[index];
        Value &first = m_locals[m_locals.size() - node.variableCount];
        if (range.tag == Tag::Map)
            first = range.collection->keys[index];
        else if (node.variableCount == 2)
            first = makeInt(index);
        return true;
    }

    Value mapOptional(const Node &node, const Value &range)
    {
        if (!enter(node, range, 0))
            return range;
        const Value value = visit(node.operands[1]);
        return node.op == Op::OptionalMap ? makeOptional(&value) : value;
    }

    Value quantify(const Node &node, const Value &range)
    {
        Value result = makeBool(node.op == Op::All);
        for (size_t i = 0; enter(node, range, i); ++i) {
            if (foldLogic(result, visit(node.operands[1]), node.op == Op::Exists))
                break;
        }
        return result;
    }

    Value transform(const Node &node, const Value &range)
    {
        const bool onlyFilters = node.op == Op::Filter || node.op == Op::ExistsOne;
        Collection result;
        for (size_t i = 0; enter(node, range, i); ++i) {
            if (onlyFilters || node.operands.size() == 3) {
                const Value passes = visit(node.operands[1]);
                if (passes.tag != Tag::Bool)
                    return failureOf(passes);
                if (!passes.isTrue())
                    continue;
            }
            const Value first = m_locals[m_locals.size() - node.variableCount];
            const Value item = onlyFilters ? first : visit(node.operands.back());
            if (item.isError() || !collect(node.op, first, item, result))
                return failureOf(item);
        }
        if (node.op == Op::ExistsOne)
            return makeBool(result.items.size() == 1);
        if (node.op == Op::SortBy)
            return sortedBy(result.keys, result.items, m_budget);
        return node.op >= Op::TransformMap ? sortedMap(std::move(result))
                                           : makeList(std::move(result.items));
    }

    bool collect(Op op, const Value &key, const Value &item, Collection &result)
    {
        if (op == Op::TransformEntries) {
            bool fits = item.tag == Tag::Map;
            for (size_t i = 0; fits && i < item.items().size(); ++i)
                fits = collect(Op::TransformMap, item.collection->keys[i], item.items()[i], result);
            return fits;
        }
        result.items.push_back(item);
        if (op >= Op::TransformMap)
            result.keys.push_back(key);
        return m_budget.spend(kStepsPerItem);
    }

    const Variables &m_variables;
    Session &m_session;
    Budget &m_budget;
    Values m_locals;
};

} // namespace

Value evaluateTree(const Node &root, const Variables &variables, Session &session)
{
    return Evaluator(variables, session).visit(root);
}

} // namespace qd::kube::cel
