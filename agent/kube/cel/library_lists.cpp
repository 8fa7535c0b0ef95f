// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/library.h"

#include <bit>
#include <numeric>

// Lists, sets and maps.
namespace qd::kube::cel {
namespace {

bool payForItems(const Call &c, Wide count)
{
    return c.spend(kStepsPerItem * qint64(std::min<Wide>(count, kMaxSessionSteps)));
}

/// Whether two items of a list of the type "set" or "map" have the same identity.
bool isSameItem(const Collection &list, const Value &a, const Value &b, Budget &budget)
{
    for (const Value &key : list.keys) {
        const Value *x = a.find(key);
        const Value *y = b.find(key);
        if (!budget.spend(2) || (x && y ? !areEqual(*x, *y, budget) : x != y))
            return false;
    }
    return !list.keys.empty() || areEqual(a, b, budget);
}

Value concatenate(const Call &c)
{
    if (!payForItems(c, c[0].items().size() + c[0].collection->keys.size() + c[1].items().size()))
        return outOfBudget();
    Collection list = *c[0].collection;
    for (const Value &item : c[1].items()) {
        size_t at = list.isUnordered ? 0 : list.items.size();
        while (at < list.items.size() && c.spend(1) &&
               !isSameItem(list, list.items[at], item, c.session.budget))
            ++at;
        if (at == list.items.size())
            list.items.push_back(item);
        else
            list.items[at] = item;
    }
    return makeCollection(Tag::List, std::move(list));
}

/// Whether all items have one order. It pays for comparing each once.
bool areOrdered(const Values &items, Budget &budget)
{
    return std::ranges::all_of(items, [&](const Value &item) {
        if (!budget.spend(1 + item.text.size() / kCharactersPerStep))
            return false;
        const auto order = orderOf(items[0], item);
        return order && *order != std::partial_ordering::unordered;
    });
}

bool isBefore(const Value &a, const Value &b)
{
    return std::is_lt(*orderOf(a, b));
}

template <bool IsMax>
Value extreme(const Call &c)
{
    const Values &items = c[0].items();
    if (items.empty())
        return makeError(IsMax ? "max called on empty list" : "min called on empty list");
    if (!areOrdered(items, c.session.budget))
        return noOverload();
    return IsMax ? *std::ranges::max_element(items, isBefore)
                 : *std::ranges::min_element(items, isBefore);
}

Value isListSorted(const Call &c)
{
    return areOrdered(c[0].items(), c.session.budget)
               ? makeBool(std::ranges::is_sorted(c[0].items(), isBefore))
               : noOverload();
}

Value sumOfList(const Call &c)
{
    Value sum{.tag = c[0].items().empty() ? Tag::Int : c[0].items()[0].tag};
    for (const Value &item : c[0].items()) {
        if (!c.spend(1) || item.tag != sum.tag || (!item.isNumeric() && item.tag != Tag::Duration))
            return sum.isError() ? sum : noOverload();
        sum = sum.tag == Tag::Double ? makeDouble(sum.toDouble() + item.toDouble())
                                     : makeNumber(sum.tag, sum.number + item.number);
    }
    return sum;
}

template <bool FromEnd>
Value indexInList(const Call &c)
{
    const Values &items = c[0].items();
    for (size_t i = 0; i < items.size(); ++i) {
        if (const size_t at = FromEnd ? items.size() - 1 - i : i;
            areEqual(items[at], c[1], c.session.budget))
            return makeInt(at);
    }
    return makeInt(-1);
}

Value sliceOfList(const Call &c)
{
    const Values &items = c[0].items();
    if (c[1].number < 0 || c[1].number > c[2].number || c[2].number > std::ssize(items))
        return makeError(
            "cannot slice(" + scalarText(c[1]) + ", " + scalarText(c[2]) + "), list is length " +
            QString::number(items.size()));
    if (!payForItems(c, c[2].number - c[1].number))
        return outOfBudget();
    return makeList(
        Values(items.begin() + qint64(c[1].number), items.begin() + qint64(c[2].number)));
}

void flattenInto(Values &result, const Value &list, Wide depth, Budget &budget)
{
    for (const Value &item : list.items()) {
        if (!budget.spend(kStepsPerItem))
            return;
        if (item.tag == Tag::List && depth > 0)
            flattenInto(result, item, depth - 1, budget);
        else
            result.push_back(item);
    }
}

Value flattenList(const Call &c)
{
    if (c.has(1) && c[1].number < 0)
        return makeError("level must be non-negative");
    Values result;
    flattenInto(result, c[0], c.has(1) ? c[1].number : 1, c.session.budget);
    return makeList(std::move(result));
}

Value distinctItems(const Call &c)
{
    Values result;
    for (const Value &item : c[0].items()) {
        if (!containsValue(result, item, c.session.budget) && payForItems(c, 1))
            result.push_back(item);
    }
    return makeList(std::move(result));
}

Value integerRange(const Call &c)
{
    if (!payForItems(c, std::max<Wide>(0, c[0].number)))
        return outOfBudget();
    Values result;
    while (std::ssize(result) < c[0].number)
        result.push_back(makeInt(result.size()));
    return makeList(std::move(result));
}

Value reversedList(const Call &c)
{
    const Values &items = c[0].items();
    return payForItems(c, items.size()) ? makeList(Values(items.rbegin(), items.rend()))
                                        : outOfBudget();
}

Value unwrapOptionals(const Call &c)
{
    Values result;
    for (const Value &item : c[0].items()) {
        if (item.tag != Tag::Optional || !payForItems(c, 1))
            return noOverload();
        result.insert(result.end(), item.items().begin(), item.items().end());
    }
    return makeList(std::move(result));
}

/// Whether an item of the argument `from` is, or is not, in the other argument.
bool hasItem(const Call &c, size_t from, bool isInOther)
{
    return std::ranges::any_of(c[from].items(), [&](const Value &item) {
        return !c.spend(1) ||
               containsValue(c[1 - from].items(), item, c.session.budget) == isInOther;
    });
}

constexpr Function kListFunctions[] = {
    {"size $ int | list:a map:a:b; .size $ int | list:a map:a:b",
     [](const Call &c) { return makeInt(c[0].items().size()); }},
    {"@in a list:a bool",
     [](const Call &c) { return makeBool(containsValue(c[1].items(), c[0], c.session.budget)); }},
    {"@in a map:a:b bool", [](const Call &c) { return makeBool(c[1].find(c[0]) != nullptr); }},
    {"_+_ list:a list:a list:a", concatenate},
    {".isSorted list:a bool", isListSorted},
    {".min list:a a", extreme<false>},
    {".max list:a a", extreme<true>},
    {".sum list:$ $ | int uint double duration", sumOfList},
    {".indexOf list:a a int", indexInList<false>},
    {".lastIndexOf list:a a int", indexInList<true>},
    {".slice list:a int int list:a", sliceOfList},
    {".flatten list:list:a list:a; .flatten list:a int list:dyn", flattenList},
    {".distinct list:a list:a", distinctItems},
    {"lists.range int list:int", integerRange},
    {".reverse list:a list:a", reversedList},
    {".sort list:a list:a",
     [](const Call &c) { return sortedBy(c[0].items(), c[0].items(), c.session.budget); }},
    {".first list:a optional:a",
     [](const Call &c) {
         return makeOptional(c[0].items().empty() ? nullptr : &c[0].items().front());
     }},
    {".last list:a optional:a",
     [](const Call &c) {
         return makeOptional(c[0].items().empty() ? nullptr : &c[0].items().back());
     }},
    {"$ list:optional:a list:a | optional.unwrap .unwrapOpt", unwrapOptionals},
    {"sets.contains list:a list:a bool",
     [](const Call &c) { return makeBool(!hasItem(c, 1, false)); }},
    {"sets.intersects list:a list:a bool",
     [](const Call &c) { return makeBool(hasItem(c, 0, true)); }},
    {"sets.equivalent list:a list:a bool",
     [](const Call &c) { return makeBool(!hasItem(c, 0, false) && !hasItem(c, 1, false)); }},
};

} // namespace

Functions listFunctions()
{
    return kListFunctions;
}

bool payForSorting(const Values &keys, Budget &budget)
{
    qint64 steps = 0;
    for (const Value &key : keys)
        steps += 1 + key.text.size() / kCharactersPerStep;
    return budget.spend(steps * qint64(std::bit_width(keys.size())));
}

Value sortedBy(const Values &items, const Values &keys, Budget &budget)
{
    Q_ASSERT(items.size() == keys.size());
    if (!payForSorting(keys, budget) || !areOrdered(keys, budget) ||
        std::ranges::any_of(keys, [&](const Value &key) { return key.tag != keys[0].tag; }))
        return makeError("list elements must be comparable and have the same type");
    std::vector<size_t> order(keys.size());
    std::iota(order.begin(), order.end(), 0);
    std::stable_sort(
        order.begin(), order.end(), [&](size_t a, size_t b) { return isBefore(keys[a], keys[b]); });
    Values result;
    result.reserve(order.size());
    for (const size_t i : order)
        result.push_back(items[i]);
    return makeList(std::move(result));
}

} // namespace qd::kube::cel
