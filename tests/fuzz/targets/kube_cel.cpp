// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/regex.h"
#include "agent/kube/cel/session.h"
#include "tests/fuzz/target.h"

#include <QJsonArray>

namespace qd::fuzz {
namespace {

/// Reads the input both as an expression and as a regular expression.
Finding readCel(const QByteArray &input)
{
    using namespace kube::cel;
    constexpr qint64 kSteps = 20'000;
    const QString text = QString::fromUtf8(input);
    Session session;
    const Value self = fromJson(
        QJsonObject{{"a", QJsonArray{1, 2.5, "x", QJsonValue()}}, {"s", "text"}}, {},
        session.budget);
    session.budget.steps = kSteps;
    const auto checked = session.check(text, {{"self", Type()}});
    const Value value =
        session.evaluate(text, [&](const QString &) { return std::optional(self); });
    if (session.budget.isExhausted() && !value.isError())
        return {"a result despite an exhausted budget", {}};
    Budget budget{kSteps};
    const auto regex = Regex::compile(text, budget);
    const auto match = regex ? (*regex)->search(text, 0, budget) : std::nullopt;
    if (match && (match->start > match->end || match->end > text.size()))
        return {"a match outside the text", {}};
    const QString outcome = value.isError() ? value.text.left(12) : nameOf(value.tag);
    return {
        {},
        (outcome + (checked ? checked->type.toString() : QString())).toUtf8() +
            (match ? "1" : "0")};
}

QByteArrayList celSeeds()
{
    return {
        "self.a.all(i, v, i < 3 || has(v.b)) ? -1 % 2 : 0x1f / int(1e3)",
        "{'k': [?self.?s], ?1u: self.a[?9]}.transformMap(k, v, v + v)",
        R"(r'a,b'.split(',', 2).join("\u00e4").replace('', '''x''').substring(1, 3))",
        "'%s %.2f %x'.format([self, 1.5, b'\\001']).findAll('[a-z]*', 9)",
        "lists.range(9).sortBy(x, -x).slice(1, 4).map(x, [x]).flatten().max()",
        "(timestamp('2024-01-01T00:00:00.5Z') - duration('1.5h')).getHours('-01:00')",
        "[cidr('::1/9').containsIP('1.2.3.4'), url('a://b:1/c?d=e').getQuery()]",
        "quantity('1.5Gi').add(semver('v1.2.3-a.1', true).compareTo(semver('1.2.3')))",
        R"((?i)^(?P<n>a|[^\d[:upper:]x-z]{1,3}?)*\b\pL\x{41}\Q.\E$|.+)"};
}

} // namespace

Target kubeCelTarget()
{
    return {"kube-cel", celSeeds, readCel};
}

} // namespace qd::fuzz
