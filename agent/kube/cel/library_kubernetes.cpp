// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/library.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/quantity.h"

#include <QRegularExpression>

// Quantities, semantic versions, named formats and the authorizer.
namespace qd::kube::cel {
namespace {

constexpr qsizetype kMaxVersionLength = 256;
/// A check reads every role binding.
constexpr int kAuthorizationSteps = 50'000;

Value quantityOfString(const Call &c)
{
    // The canonical form is an integer with a suffix, and has at most 28 digits as billionths.
    const auto canonical = canonicalQuantity(c[0].text);
    if (!canonical)
        return makeError(canonical.error().text());
    const bool isNegative = canonical->startsWith(u'-');
    QStringView rest = QStringView(*canonical).sliced(isNegative ? 1 : 0);
    Wide number = 0;
    for (; !rest.isEmpty() && rest[0].isDigit(); rest = rest.sliced(1))
        number = number * 10 + rest[0].digitValue();
    qsizetype exponent = 9;
    if (rest.endsWith(u'i'))
        number <<= 10 * QStringView(u" KMGTPE").indexOf(rest[0]);
    else if (rest.startsWith(u'e'))
        exponent += rest.sliced(1).toInt();
    else if (!rest.isEmpty())
        exponent = 3 * QStringView(u"num kMGTPE").indexOf(rest[0]);
    for (; exponent > 0; --exponent)
        number *= 10;
    return makeNumber(Tag::Quantity, isNegative ? -number : number);
}

Value quantityAsInteger(const Call &c)
{
    return c[0].number % kBillion == 0 ? makeInt(c[0].number / kBillion)
                                       : makeError("cannot convert value to integer");
}

/// Its items are the three numbers, followed by the identifiers of the pre-release.
Value semverOfString(const Call &c)
{
    static const QRegularExpression syntax(
        R"(\A(v?)(\d+)(?:\.(\d+)(?:\.(\d+)(?:-([-.[:alnum:]]+))?)"
        R"((?:\+[-[:alnum:]]+(?:\.[-[:alnum:]]+)*)?)?)?\z)");
    const bool normalizes = c.has(1) && c[1].isTrue();
    const auto match = syntax.match(c[0].text.size() <= kMaxVersionLength ? c[0].text : QString());
    QStringList parts{match.captured(2), match.captured(3), match.captured(4)};
    if (match.capturedLength(5) > 0)
        parts += match.captured(5).split(u'.');
    bool isValid = match.hasMatch() && (normalizes || match.capturedLength(1) == 0);
    Values items;
    for (const QString &part : std::as_const(parts)) {
        const bool isNumber = std::ranges::all_of(part, [](QChar each) { return each.isDigit(); });
        bool fits = false;
        const quint64 number = part.toULongLong(&fits);
        if (isNumber)
            isValid = isValid && (normalizes && items.size() < 3 ? fits || part.isEmpty()
                                                                 : QString::number(number) == part);
        items.push_back(isNumber ? makeNumber(Tag::Uint, number) : makeString(part));
    }
    return isValid ? makeCollection(Tag::Semver, {items})
                   : makeError("invalid semantic version " + quotedString(c[0].text));
}

int signOfDifference(Wide a, Wide b)
{
    return a < b ? -1 : a > b ? 1 : 0;
}

/// Of two quantities or two versions: -1, 0 or 1.
int compareArguments(const Call &c)
{
    if (c[0].tag == Tag::Quantity)
        return signOfDifference(c[0].number, c[1].number);
    const Values &a = c[0].items();
    const Values &b = c[1].items();
    const size_t shared = std::min(a.size(), b.size());
    for (size_t i = 0; i < shared && c.spend(1); ++i) {
        if (const auto order = orderOf(a[i], b[i]).value_or(a[i].tag <=> b[i].tag);
            std::is_neq(order))
            return std::is_lt(order) ? -1 : 1;
    }
    // A pre-release precedes its release.
    return signOfDifference(a.size(), b.size()) * (shared == 3 ? -1 : 1);
}

bool isDns1035Label(const QString &text)
{
    return isDnsLabel(text) && text[0].isLetter();
}

template <bool (*IsValid)(const QString &)>
bool isNamePrefix(const QString &text)
{
    return IsValid(text.size() > 1 && text.endsWith(u'-') ? text.chopped(1) + u'a' : text);
}

struct NamedFormat {
    QStringView name;
    bool (*accepts)(const QString &text);
};

constexpr NamedFormat kNamedFormats[] = {
    {u"dns1123Label", isDnsLabel},
    {u"dns1123Subdomain", isDnsSubdomain},
    {u"dns1035Label", isDns1035Label},
    {u"dns1123LabelPrefix", isNamePrefix<isDnsLabel>},
    {u"dns1123SubdomainPrefix", isNamePrefix<isDnsSubdomain>},
    {u"dns1035LabelPrefix", isNamePrefix<isDns1035Label>},
    {u"qualifiedName", isQualifiedName},
    {u"labelValue", isLabelValue},
    {u"uri", isRequestUrl},
    {u"uuid",
     [](const QString &text) {
         return matchesWhole(text, "[[:xdigit:]]{8}(-?[[:xdigit:]]{4}){4}[[:xdigit:]]{8}");
     }},
    {u"byte",
     [](const QString &text) {
         return text.size() % 4 == 0 && matchesWhole(text, "[[:alnum:]+/]++={0,2}");
     }},
    {u"date", [](const QString &text) { return !parseTimestamp(text + "T00:00:00Z").isError(); }},
    {u"datetime", [](const QString &text) { return !parseTimestamp(text.toUpper()).isError(); }},
};

Value formatCalled(QStringView name)
{
    const auto *found = std::ranges::find(kNamedFormats, name, &NamedFormat::name);
    return found == std::end(kNamedFormats) ? Value()
                                            : makeNumber(Tag::Format, found - kNamedFormats);
}

Value calledFormat(const Call &c)
{
    return formatCalled(c.function.sliced(c.function.indexOf(u'.') + 1));
}

Value optionalFormat(const Call &c)
{
    const Value format = formatCalled(c[0].text);
    return makeOptional(format.tag == Tag::Format ? &format : nullptr);
}

Value validateFormat(const Call &c)
{
    const NamedFormat &format = kNamedFormats[int(c[0].number)];
    const Value problems = stringList({"does not match the format " + format.name.toString()});
    return makeOptional(format.accepts(c[1].text) ? nullptr : &problems);
}

QMap<QString, QString> attributesWith(const Value &check, const QString &name, const QString &value)
{
    QMap<QString, QString> attributes;
    for (size_t i = 0; i < check.items().size(); ++i)
        attributes.insert(check.collection->keys[i].text, check.items()[i].text);
    attributes.insert(name, value);
    return attributes;
}

/// Sets the attribute that has the function's name.
template <Tag Next>
Value refineCheck(const Call &c)
{
    if (c[1].text.trimmed().isEmpty() && (c.function == u"path" || c.function == u"resource"))
        return makeError(c.function.toString() + " must not be empty");
    return makeCheck(
        Next,
        attributesWith(
            c[0], c.function.toString(), c.has(2) ? c[1].text + u':' + c[2].text : c[1].text));
}

Value runCheck(const Call &c)
{
    if (!c.session.authorize)
        return makeError("the authorizer is not available");
    return makeNumber(
        Tag::Decision, c.session.authorize(attributesWith(c[0], "verb", c[1].text)) ? 1 : 0);
}

constexpr Function kKubernetesFunctions[] = {
    {"quantity string quantity", quantityOfString, kParsingSteps},
    {"isQuantity string bool",
     [](const Call &c) { return makeBool(!quantityOfString(c).isError()); }, kParsingSteps},
    {"$ quantity int | sign .sign",
     [](const Call &c) { return makeInt(signOfDifference(c[0].number, 0)); }},
    {".asInteger quantity int", quantityAsInteger},
    {".isInteger quantity bool",
     [](const Call &c) { return makeBool(!quantityAsInteger(c).isError()); }},
    {".asApproximateFloat quantity double",
     [](const Call &c) { return makeDouble(c[0].toDouble() / 1e9); }},
    {".add quantity int quantity",
     [](const Call &c) { return makeNumber(Tag::Quantity, c[0].number + c[1].number * kBillion); }},
    {".sub quantity int quantity",
     [](const Call &c) { return makeNumber(Tag::Quantity, c[0].number - c[1].number * kBillion); }},
    {".compareTo $ $ int | quantity semver",
     [](const Call &c) { return makeInt(compareArguments(c)); }},
    {".isLessThan $ $ bool | quantity semver",
     [](const Call &c) { return makeBool(compareArguments(c) < 0); }},
    {".isGreaterThan $ $ bool | quantity semver",
     [](const Call &c) { return makeBool(compareArguments(c) > 0); }},

    {"semver string semver; semver string bool semver", semverOfString, kParsingSteps},
    {"isSemver string bool; isSemver string bool bool",
     [](const Call &c) { return makeBool(!semverOfString(c).isError()); }, kParsingSteps},
    {".major semver int", [](const Call &c) { return makeInt(c[0].items()[0].number); }},
    {".minor semver int", [](const Call &c) { return makeInt(c[0].items()[1].number); }},
    {".patch semver int", [](const Call &c) { return makeInt(c[0].items()[2].number); }},

    {"format.$ namedformat | dns1123Label dns1123Subdomain dns1035Label dns1123LabelPrefix "
     "dns1123SubdomainPrefix dns1035LabelPrefix qualifiedName labelValue uri uuid byte date "
     "datetime",
     calledFormat},
    {"format.named string optional:namedformat", optionalFormat},
    {".validate namedformat string optional:list:string", validateFormat, kParsingSteps},

    {".serviceAccount authorizer string string authorizer", refineCheck<Tag::Authorizer>, 20},
    {".path authorizer string pathcheck", refineCheck<Tag::PathCheck>, 20},
    {".group authorizer string groupcheck", refineCheck<Tag::GroupCheck>, 20},
    {".resource groupcheck string resourcecheck; .$ resourcecheck string resourcecheck | "
     "subresource namespace name fieldSelector labelSelector",
     refineCheck<Tag::ResourceCheck>, 20},
    {".check $ string decision | pathcheck resourcecheck", runCheck, kAuthorizationSteps},
    {".allowed decision bool", [](const Call &c) { return makeBool(c[0].number != 0); }},
    // Access control cannot fail, and gives no reasons.
    {".errored decision bool", [](const Call &) { return makeBool(false); }},
    {".$ decision string | error reason", [](const Call &) { return makeString({}); }},
};

} // namespace

Functions kubernetesFunctions()
{
    return kKubernetesFunctions;
}

Value makeCheck(Tag tag, const QMap<QString, QString> &attributes)
{
    return makeCollection(
        tag, {stringList(attributes.values()).items(), stringList(attributes.keys()).items()});
}

} // namespace qd::kube::cel
