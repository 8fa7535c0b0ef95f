// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/library.h"
#include "agent/kube/cel/regex.h"

// Strings. Expressions count code points, while an offset here counts UTF-16 units.
namespace qd::kube::cel {
namespace {

qsizetype codePointCount(QStringView text)
{
    return text.size() -
           std::count_if(text.begin(), text.end(), [](QChar c) { return c.isLowSurrogate(); });
}

qsizetype nextOffset(const QString &text, qsizetype at)
{
    return at + (at + 1 < text.size() && text[at].isHighSurrogate() ? 2 : 1);
}

/// Negative if the index is beyond the end.
qsizetype offsetOfIndex(const QString &text, Wide index)
{
    qsizetype at = 0;
    for (; index > 0 && at < text.size(); --index)
        at = nextOffset(text, at);
    return index == 0 ? at : -1;
}

Value indexOutOfRange(const Value &index)
{
    return makeError("index out of range: " + scalarText(index));
}

/// In the worst case, a search compares the second argument at every offset of the first.
bool payForSearch(const Call &c)
{
    return c.spend(c[0].text.size() * c[1].text.size() / 256);
}

/// The optional last argument of split(), replace() and findAll().
Wide countLimit(const Call &c, size_t index)
{
    return c.has(index) && c[index].number >= 0 ? c[index].number : kMaxSessionSteps;
}

Value characterAt(const Call &c)
{
    const qsizetype at = offsetOfIndex(c[0].text, c[1].number);
    return at < 0 ? indexOutOfRange(c[1])
                  : makeString(c[0].text.mid(at, nextOffset(c[0].text, at) - at));
}

template <bool FromEnd>
Value indexInString(const Call &c)
{
    const QString &text = c[0].text;
    const qsizetype from = c.has(2) ? offsetOfIndex(text, c[2].number) : FromEnd ? text.size() : 0;
    if (from < 0 && c[2].number < 0)
        return indexOutOfRange(c[2]);
    if (from < 0 || !payForSearch(c))
        return makeInt(-1);
    const qsizetype at = c[1].text.isEmpty() ? from
                         : FromEnd ? text.left(from + c[1].text.size()).lastIndexOf(c[1].text)
                                   : text.indexOf(c[1].text, from);
    return makeInt(at < 0 ? -1 : codePointCount(QStringView(text).first(at)));
}

Value substringOf(const Call &c)
{
    const qsizetype start = offsetOfIndex(c[0].text, c[1].number);
    const qsizetype end = c.has(2) ? offsetOfIndex(c[0].text, c[2].number) : c[0].text.size();
    if (start < 0 || end < 0)
        return indexOutOfRange(c[start < 0 ? 1 : 2]);
    if (start > end)
        return makeError(
            "invalid substring range. start: " + scalarText(c[1]) + ", end: " + scalarText(c[2]));
    return makeString(c[0].text.mid(start, end - start));
}

template <char16_t From, char16_t To>
Value withAsciiCase(const Call &c)
{
    QString text = c[0].text;
    for (QChar &each : text) {
        if (each.unicode() >= From && each.unicode() < From + 26)
            each = QChar(each.unicode() - From + To);
    }
    return makeString(text);
}

/// Cuts the first argument at the second. An empty separator is found at each boundary of a code
/// point, from the offset `first` to `last`.
QStringList cutString(const Call &c, Wide maxCuts, qsizetype first, qsizetype last)
{
    const QString &text = c[0].text;
    const QString &separator = c[1].text;
    payForSearch(c);
    QStringList parts;
    qsizetype start = 0;
    while (parts.size() < maxCuts && c.spend(kStepsPerItem)) {
        const qsizetype at = !separator.isEmpty() ? text.indexOf(separator, start)
                             : parts.isEmpty()    ? first
                                                  : nextOffset(text, start);
        if (at < 0 || at > last)
            break;
        parts.append(text.mid(start, at - start));
        start = at + separator.size();
    }
    parts.append(text.mid(start));
    return parts;
}

Value splitString(const Call &c)
{
    if (countLimit(c, 2) == 0 || (c[0].text.isEmpty() && c[1].text.isEmpty()))
        return makeList({});
    return stringList(
        cutString(c, countLimit(c, 2) - 1, nextOffset(c[0].text, 0), c[0].text.size() - 1));
}

Value replaceInString(const Call &c)
{
    const QStringList parts = cutString(c, countLimit(c, 3), 0, c[0].text.size());
    return c.spend(parts.size() * c[2].text.size() / kCharactersPerStep)
               ? makeString(parts.join(c[2].text))
               : outOfBudget();
}

Value joinStrings(const Call &c)
{
    const QString separator = c.has(1) ? c[1].text : QString();
    QStringList parts;
    for (const Value &item : c[0].items()) {
        if (item.tag != Tag::String ||
            !c.spend(1 + (item.text.size() + separator.size()) / kCharactersPerStep))
            return noOverload();
        parts.append(item.text);
    }
    return makeString(parts.join(separator));
}

Value findMatches(const Call &c, Wide limit)
{
    const auto regex = c.session.regex(c[1].text);
    if (!regex)
        return makeError(regex.error().text());
    const QString &text = c[0].text;
    Values found;
    for (qsizetype from = 0, previousEnd = -1; std::ssize(found) < limit && from <= text.size();) {
        const auto match = (*regex)->search(text, from, c.session.budget);
        if (!match)
            break;
        if (match->end != previousEnd) // not an empty match right after another match
            found.push_back(makeString(text.mid(match->start, match->end - match->start)));
        previousEnd = match->end;
        from = match->end > match->start ? match->end : nextOffset(text, match->end);
    }
    return makeList(std::move(found));
}

Value matchesPattern(const Call &c)
{
    const Value found = findMatches(c, 1);
    return found.isError() ? found : makeBool(!found.items().empty());
}

Value findFirstMatch(const Call &c)
{
    const Value found = findMatches(c, 1);
    return found.isError() ? found : found.items().empty() ? makeString({}) : found.items()[0];
}

constexpr Function kStringFunctions[] = {
    {"size $ int | string bytes; .size $ int | string bytes",
     [](const Call &c) { return makeInt(codePointCount(c[0].text)); }},
    {".contains string string bool",
     [](const Call &c) { return makeBool(payForSearch(c) && c[0].text.contains(c[1].text)); }},
    // A null QString does not start or end with an empty one.
    {".startsWith string string bool",
     [](const Call &c) {
         return makeBool(c[1].text.isEmpty() || c[0].text.startsWith(c[1].text));
     }},
    {".endsWith string string bool",
     [](const Call &c) { return makeBool(c[1].text.isEmpty() || c[0].text.endsWith(c[1].text)); }},
    {".charAt string int string", characterAt},
    {".indexOf string string int; .indexOf string string int int", indexInString<false>},
    {".lastIndexOf string string int; .lastIndexOf string string int int", indexInString<true>},
    {".substring string int string; .substring string int int string", substringOf},
    {".lowerAscii string string", withAsciiCase<u'A', u'a'>},
    {".upperAscii string string", withAsciiCase<u'a', u'A'>},
    {".trim string string", [](const Call &c) { return makeString(c[0].text.trimmed()); }},
    {".split string string list:string; .split string string int list:string", splitString},
    {".replace string string string string; .replace string string string int string",
     replaceInString},
    {".join list:string string; .join list:string string string", joinStrings},
    {".format string list:dyn string", formatString, kParsingSteps},
    {"strings.quote string string",
     [](const Call &c) { return makeString(quotedString(c[0].text)); }, kParsingSteps},
    {"$ string string bool | matches .matches", matchesPattern},
    {".find string string string", findFirstMatch},
    {".findAll string string list:string; .findAll string string int list:string",
     [](const Call &c) { return findMatches(c, countLimit(c, 2)); }},
};

} // namespace

Functions stringFunctions()
{
    return kStringFunctions;
}

Value stringList(const QStringList &strings)
{
    Values items;
    items.reserve(strings.size());
    for (const QString &each : strings)
        items.push_back(makeString(each));
    return makeList(std::move(items));
}

} // namespace qd::kube::cel
