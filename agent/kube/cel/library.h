// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/cel/session.h"

#include <span>

/// The functions and operators, for both the checker and the evaluator. Internal to this module.
namespace qd::kube::cel {

/// The arguments have the tags of the signature, but the items of a collection may have any.
struct Call {
    QStringView function;
    std::span<const Value> arguments;
    Session &session;

    const Value &operator[](size_t index) const { return arguments[index]; }
    bool has(size_t index) const { return index < arguments.size(); }
    bool spend(qint64 steps) const { return session.budget.spend(steps); }
};

/// A call costs its function's `steps`, and one for every kCharactersPerStep of its arguments. A
/// function pays for any further work, such as that on a collection, before doing it.
inline constexpr int kPaysItself = -1;
/// From this price on, each character costs a step.
inline constexpr int kParsingSteps = 30;

struct Function {
    /// "NAME PARAMETER... RESULT", several separated by ";". A name with a leading dot is a method
    /// of the first parameter. Types are in prefix form, as "map:string:list:a", where `a` and `b`
    /// stand for any type. After a "|" follow the words that "$" stands for in turn.
    const char *signatures;
    Value (*run)(const Call &call);
    int steps = 1;
};
using Functions = std::span<const Function>;

struct Overload {
    bool isMethod;
    std::vector<Type> parameters;
    Type result;
    Value (*run)(const Call &call);
    int steps;

    bool accepts(std::span<const Value> arguments) const;
};
using Overloads = std::vector<Overload>;

/// Null if there is no such function. The first call parses the signatures.
const Overloads *findOverloads(const QString &name);

Functions coreFunctions();
/// What string() makes of it.
QString scalarText(const Value &value);

Functions listFunctions();
bool payForSorting(const Values &keys, Budget &budget);
Value sortedBy(const Values &items, const Values &keys, Budget &budget);

Functions stringFunctions();
Value stringList(const QStringList &strings);
Value formatString(const Call &call);
QString quotedString(const QString &text);

Functions timeFunctions();
Value parseTimestamp(const QString &text);
/// Go's syntax. A field of the format "duration" may also have days and weeks.
Value parseDuration(const QString &text, bool isField = false);
QString timeText(const Value &time);

Functions networkFunctions();
bool isRequestUrl(const QString &text);

Functions kubernetesFunctions();

} // namespace qd::kube::cel
