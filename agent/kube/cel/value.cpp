// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/value.h"

#include <QStringList>
#include <algorithm>
#include <bit>
#include <numeric>

namespace qd::kube::cel {
namespace {

constexpr qsizetype kMaxErrorLength = 512;
/// The years 1 to 9999.
constexpr Wide kMinTimestamp = Wide(-62'135'596'800) * kBillion;
constexpr Wide kMaxTimestamp = Wide(253'402'300'800) * kBillion - 1;

std::partial_ordering numericOrder(const Value &a, const Value &b)
{
    if (a.tag == Tag::Double || b.tag == Tag::Double)
        return a.toDouble() <=> b.toDouble();
    return a.number <=> b.number;
}

std::partial_ordering keyOrder(const Value &a, const Value &b)
{
    if (a.tag == Tag::String && b.tag == Tag::String)
        return a.text.compare(b.text) <=> 0;
    if (a.isNumeric() && b.isNumeric())
        return numericOrder(a, b);
    return a.tag == b.tag ? a.number <=> b.number : a.tag <=> b.tag;
}

bool haveEqualItems(const Value &a, const Value &b, Budget &budget)
{
    const Values &left = a.items();
    const Values &right = b.items();
    if (left.size() != right.size())
        return false;
    for (size_t i = 0; i < left.size(); ++i) {
        if (a.tag == Tag::Map && !areEqual(a.collection->keys[i], b.collection->keys[i], budget))
            return false;
        if (!areEqual(left[i], right[i], budget) &&
            !(a.collection->isUnordered && containsValue(right, left[i], budget)))
            return false;
    }
    return true;
}

} // namespace

QString nameOf(Tag tag)
{
    static const QStringList names =
        QStringLiteral(
            "null_type bool int uint double string bytes list map google.protobuf.Timestamp "
            "google.protobuf.Duration type optional_type kubernetes.URL net.IP net.CIDR "
            "kubernetes.Quantity kubernetes.Semver kubernetes.NamedFormat "
            "kubernetes.authorization.Authorizer kubernetes.authorization.PathCheck "
            "kubernetes.authorization.GroupCheck kubernetes.authorization.ResourceCheck "
            "kubernetes.authorization.Decision error dyn object A B")
            .split(u' ');
    return names[int(tag)];
}

QString shortNameOf(Tag tag)
{
    return nameOf(tag).section(u'.', -1).section(u'_', 0, 0).toLower();
}

double Value::toDouble() const
{
    return tag == Tag::Double ? std::bit_cast<double>(qint64(number)) : double(number);
}

const Values &Value::items() const
{
    static const Values none;
    return collection ? collection->items : none;
}

const Value *Value::find(const Value &key) const
{
    if (tag != Tag::Map)
        return nullptr;
    for (size_t low = 0, high = collection->keys.size(); low < high;) {
        const size_t middle = (low + high) / 2;
        const auto order = keyOrder(collection->keys[middle], key);
        if (std::is_eq(order))
            return &collection->items[middle];
        if (std::is_lt(order))
            low = middle + 1;
        else
            high = middle;
    }
    return nullptr;
}

Value makeBool(bool value)
{
    return {.number = value ? 1 : 0, .tag = Tag::Bool};
}

Value makeNumber(Tag tag, Wide number)
{
    if (tag == Tag::Timestamp && (number < kMinTimestamp || number > kMaxTimestamp))
        return makeError(QStringLiteral("timestamp overflow"));
    if (tag == Tag::Uint && number != quint64(number))
        return makeError(QStringLiteral("unsigned integer overflow"));
    const Wide units = tag == Tag::Quantity ? number / kBillion / kBillion : number;
    if (tag != Tag::Timestamp && tag != Tag::Uint && units != qint64(units))
        return makeError(QStringLiteral("integer overflow"));
    return {.number = number, .tag = tag};
}

Value makeInt(Wide number)
{
    return makeNumber(Tag::Int, number);
}

Value makeDouble(double number)
{
    return {.number = std::bit_cast<qint64>(number), .tag = Tag::Double};
}

Value makeText(Tag tag, QString text)
{
    return {.text = std::move(text), .tag = tag};
}

Value makeString(QString text)
{
    return makeText(Tag::String, std::move(text));
}

Value makeError(const QString &message)
{
    return makeText(Tag::Error, message.left(kMaxErrorLength));
}

Value makeCollection(Tag tag, Collection collection)
{
    int depth = 0;
    for (const Value &item : collection.items)
        depth = std::max(depth, item.depth);
    return {
        .collection = std::make_shared<Collection>(std::move(collection)),
        .tag = tag,
        .depth = depth + 1};
}

Value makeList(Values items)
{
    return makeCollection(Tag::List, {std::move(items)});
}

Value makeMap(Collection entries)
{
    Values &keys = entries.keys;
    Q_ASSERT(keys.size() == entries.items.size());
    bool isSorted = true;
    for (size_t i = 0; i < keys.size(); ++i) {
        if (keys[i].tag != Tag::String && (keys[i].tag < Tag::Bool || keys[i].tag > Tag::Uint))
            return makeError(QStringLiteral("unsupported key type"));
        isSorted = isSorted && (i == 0 || std::is_lt(keyOrder(keys[i - 1], keys[i])));
    }
    if (isSorted)
        return makeCollection(Tag::Map, std::move(entries));
    std::vector<size_t> order(keys.size());
    std::iota(order.begin(), order.end(), 0);
    std::sort(order.begin(), order.end(), [&](size_t a, size_t b) {
        return std::is_lt(keyOrder(keys[a], keys[b]));
    });
    Collection sorted{.isObject = entries.isObject};
    for (const size_t i : order) {
        if (!sorted.keys.empty() && std::is_eq(keyOrder(sorted.keys.back(), keys[i])))
            return makeError(QStringLiteral("insert failed: key already exists"));
        sorted.keys.push_back(std::move(keys[i]));
        sorted.items.push_back(std::move(entries.items[i]));
    }
    return makeCollection(Tag::Map, std::move(sorted));
}

Value makeOptional(const Value *value)
{
    if (!value)
        return {.tag = Tag::Optional};
    return value->isError() ? *value : makeCollection(Tag::Optional, {Values(1, *value)});
}

Value noOverload()
{
    return makeError(QStringLiteral("no such overload"));
}

Value outOfBudget()
{
    return makeError(QStringLiteral("operation cancelled: actual cost limit exceeded"));
}

bool areEqual(const Value &a, const Value &b, Budget &budget)
{
    if (!budget.spend(1 + std::min(a.text.size(), b.text.size()) / (8 * kCharactersPerStep)))
        return false;
    if (a.isNumeric() && b.isNumeric())
        return std::is_eq(numericOrder(a, b));
    return a.tag == b.tag && a.number == b.number && a.text == b.text &&
           haveEqualItems(a, b, budget);
}

bool containsValue(const Values &items, const Value &value, Budget &budget)
{
    for (size_t i = 0; i < items.size() && !budget.isExhausted(); ++i) {
        if (areEqual(value, items[i], budget))
            return true;
    }
    return false;
}

std::optional<std::partial_ordering> orderOf(const Value &a, const Value &b)
{
    if (a.isNumeric() && b.isNumeric())
        return numericOrder(a, b);
    if (a.tag != b.tag)
        return std::nullopt;
    if (a.tag == Tag::Bool || a.tag == Tag::Timestamp || a.tag == Tag::Duration)
        return a.number <=> b.number;
    if (a.tag != Tag::String && a.tag != Tag::Bytes)
        return std::nullopt;
    const auto [x, y] = std::mismatch(a.text.begin(), a.text.end(), b.text.begin(), b.text.end());
    if (x == a.text.end() || y == b.text.end())
        return a.text.size() <=> b.text.size();
    // The order is that of code points, not of UTF-16.
    return std::pair(x->isSurrogate(), x->unicode()) <=> std::pair(y->isSurrogate(), y->unicode());
}

} // namespace qd::kube::cel
