// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/unitfile/value_check.h"

#include "shared/formats/unitfile/environment.h"
#include "shared/formats/unitfile/ip_prefix.h"
#include "shared/formats/unitfile/known_keys.h"
#include "shared/formats/unitfile/process_flags.h"
#include "shared/formats/unitfile/resource_values.h"
#include "shared/formats/unitfile/specifier.h"
#include "shared/formats/unitfile/syscall_groups.h"
#include "shared/formats/unitfile/time_span.h"
#include "shared/formats/unitfile/unit_name.h"
#include "shared/formats/unitfile/values.h"
#include "shared/formats/unitfile/words.h"

#include <QHash>
#include <QRegularExpression>

namespace qd::unitfile {

namespace {

/// A value, or one word of a list, with its specifiers expanded.
struct Candidate {
    const Directive &option;
    const QString &text;
    bool isInverted; ///< the list starts with "~"

    bool isOffered() const { return option.values.contains(text); }
    bool isInteger(qint64 minimum, qint64 maximum, int base = 10) const
    {
        bool ok = false;
        const qint64 number = text.toLongLong(&ok, base);
        return ok && number >= minimum && number <= maximum;
    }
    bool matches(const char *pattern) const
    {
        thread_local QHash<const char *, QRegularExpression> compiled;
        QRegularExpression &expression = compiled[pattern];
        if (expression.pattern().isEmpty())
            expression.setPattern(QRegularExpression::anchoredPattern(pattern));
        return expression.match(text).hasMatch();
    }
    QString field(int index) const { return text.section(u':', index, index); }
};

/// The grammar of one kind of value in directives.txt.
struct Grammar {
    enum Shape { Value, Words, InvertibleWords, ColonList };
    Shape shape;
    const char *expected; ///< null: one of the catalogue's values
    bool (*accepts)(const Candidate &);
};

bool isProcessLimit(const Candidate &c)
{
    const QString resource = c.option.name.mid(qsizetype(strlen("Limit")));
    const auto soft = parseProcessLimit(resource, c.field(0));
    const auto hard =
        c.text.contains(u':') ? parseProcessLimit(resource, c.text.section(u':', 1)) : soft;
    return soft && hard && *soft <= *hard;
}

bool isSyscallWord(const Candidate &c)
{
    return (isSyscall(c.field(0)) || syscallGroup(c.field(0))) &&
           (!c.text.contains(u':') || (c.isInverted && errorNumberFrom(c.field(1))));
}

bool isDirectoryWord(const Candidate &c)
{
    return parseDirectoryName(c.field(0)) &&
           (c.field(1).isEmpty() || parseDirectoryName(c.field(1)));
}

bool isCredential(const Candidate &c)
{
    return c.matches(c.option.name == u"LoadCredential" ? "[^/:]+(:.*)?" : "[^/:]+:.*");
}

bool isBase64(const Candidate &c)
{
    const QByteArray text = c.text.simplified().remove(u' ').toLatin1();
    return bool(QByteArray::fromBase64Encoding(text, QByteArray::AbortOnBase64DecodingErrors));
}

const QHash<QString, Grammar> &grammars()
{
    using enum Grammar::Shape;
    using C = const Candidate &;
    static const QHash<QString, Grammar> all{
        {"CHOICE", {Value, nullptr, [](C c) { return c.isOffered(); }}},
        {"SWITCH", {Value, nullptr, [](C c) { return c.isOffered() || parseBool(c.text); }}},
        {"CHOICES", {InvertibleWords, nullptr, [](C c) { return c.isOffered(); }}},

        {"COUNT", {Value, "a whole number", [](C c) { return c.isInteger(0, UINT_MAX); }}},
        {"INTEGER", {Value, "an integer", [](C c) { return c.isInteger(INT_MIN, INT_MAX, 0); }}},
        {"BYTE", {Value, "0 to 255", [](C c) { return c.isInteger(0, 255); }}},
        {"SIZE", {Value, "a size", [](C c) { return bool(parseLimit(c.text, true)); }}},
        {"LIMIT", {Value, "a limit, or SOFT:HARD", isProcessLimit}},
        {"OOMSCORE", {Value, "-1000 to 1000", [](C c) { return c.isInteger(-1000, 1000); }}},
        {"IOPRIORITY", {Value, "0 to 7", [](C c) { return c.isInteger(0, 7); }}},
        {"CPUPRIORITY", {Value, "0 to 99", [](C c) { return c.isInteger(0, 99); }}},
        {"SWAPPRIORITY", {Value, "-1 to 32767", [](C c) { return c.isInteger(-1, 32767); }}},
        {"NANOSECONDS",
         {Value, "a time span",
          [](C c) { return parseLimit(c.text, false) || parseTimeSpan(c.text); }}},
        {"CPULIST",
         {Value, "a list such as 0,2-3",
          [](C c) { return c.isOffered() || parseCpuList(c.text); }}},

        // Names for which the bus, and so a transient unit's file, has numbers.
        {"IOCLASS",
         {Value, nullptr, [](C c) { return diskClasses().contains(c.text) || c.isInteger(0, 3); }}},
        {"NUMAPOLICY", {Value, nullptr, [](C c) { return c.isOffered() || c.isInteger(0, 4); }}},
        {"TOS", {Value, nullptr, [](C c) { return c.isOffered() || c.isInteger(0, 255, 0); }}},
        {"CPUPOLICY", {Value, nullptr, [](C c) { return bool(parseCpuPolicy(c.text)); }}},
        {"LOGLEVEL", {Value, nullptr, [](C c) { return bool(parseLogLevel(c.text)); }}},
        {"FACILITY", {Value, nullptr, [](C c) { return bool(parseLogFacility(c.text)); }}},
        {"COREDUMP", {Value, nullptr, [](C c) { return bool(parseCoredumpFilter(c.text)); }}},
        {"NAMESPACES", {Value, nullptr, [](C c) { return bool(namespacesAfter(0, c.text)); }}},
        {"ERRNO",
         {Value, "an error such as EPERM", [](C c) { return bool(errorNumberFrom(c.text)); }}},
        {"SYSCALLS",
         {InvertibleWords, "a system call or a @group, with :ERROR only after ~", isSyscallWord}},
        {"CAPABILITIES",
         {InvertibleWords, "a capability", [](C c) { return bool(capabilityFrom(c.text)); }}},

        {"ABSOLUTE", {Value, "an absolute path", [](C c) { return c.text.startsWith(u'/'); }}},
        {"PATHTEST",
         {Value, "an absolute path", [](C c) { return c.matches(R"(\|?\s*!?\s*/.*)"); }}},
        {"PATHS", {Words, "an absolute path", [](C c) { return c.text.startsWith(u'/'); }}},
        {"SANDBOXPATHS", {Words, "an absolute path", [](C c) { return c.matches(R"(-?\+?/.*)"); }}},
        {"SEARCHPATH",
         {ColonList, "an absolute path", [](C c) { return c.text.startsWith(u'/'); }}},
        {"BINDS",
         {Words, "/SOURCE[:/TARGET[:rbind|norbind]]",
          [](C c) { return c.matches("-?/[^:]*(:(/[^:]*)?(:(no)?rbind)?)?"); }}},
        {"DIRECTORIES", {Words, "a relative path without ..", isDirectoryWord}},
        {"PREFIXES",
         {Words, "an IP address or prefix, any, localhost, link-local or multicast",
          [](C c) { return bool(parseIpPrefixes(c.text)); }}},

        {"VARIABLES",
         {Words, "a variable's name", [](C c) { return isAssignment(c.text + u'='); }}},
        {"LOGFIELDS",
         {Words, "FIELD=value", [](C c) { return c.matches("(?s)[A-Z0-9][A-Z0-9_]*=.*"); }}},
        {"URLS",
         {Words, "a URL", [](C c) { return c.matches("(https?://|file:/|info:|man:).*"); }}},
        {"BASE64", {Value, "base64", isBase64}},
        {"CREDENTIAL", {Value, "NAME:VALUE", isCredential}},
        {"BUSNAME",
         {Value, "a D-Bus name", [](C c) { return c.matches(R"(:?[\w-]+(\.[\w-]+)+)"); }}},
        {"UNIT", {Value, "a unit name", [](C c) { return isValidName(c.text); }}},
        {"SLICE", {Value, "a slice unit", [](C c) { return nameType(c.text) == u"slice"; }}},
        {"SOCKETS", {Words, "a socket unit", [](C c) { return nameType(c.text) == u"socket"; }}}};
    return all;
}

Result<QStringList> partsOfValue(Grammar::Shape shape, const QString &value)
{
    if (shape == Grammar::Value)
        return QStringList{value};
    if (shape == Grammar::ColonList)
        return value.split(u':', Qt::SkipEmptyParts);
    if (shape == Grammar::InvertibleWords)
        return splitWords(value.mid(value.startsWith(u'~') ? 1 : 0), WordReader::Plain);
    return splitWords(value, WordReader::Quoted);
}

/// Stands in for the node, and for a template's instance.
SpecifierContext exampleContext(const QString &unit)
{
    SpecifierContext out;
    out.unit = nameKind(unit) == NameKind::Template ? instanceOf(unit, "x") : unit;
    out.fragment = "/etc/systemd/system/" + unit;
    out.machineId = out.bootId = out.hostName = out.kernel = out.architecture = "x";
    return out;
}

/// The first few parts of the value that the grammar rejects.
QStringList invalidParts(
    const Grammar &grammar, const Directive &option, const QString &unit, const QString &value)
{
    constexpr qsizetype kMaxReported = 10;
    const auto parts = partsOfValue(grammar.shape, value);
    if (!parts)
        return {value};
    const SpecifierContext context = exampleContext(unit);
    QStringList out;
    for (const QString &part : *parts) {
        const bool needsInstance = context.unit != unit && part.contains("%i", Qt::CaseInsensitive);
        const QString text = expandSpecifiers(part, context).value_or(part);
        if (needsInstance || grammar.accepts({option, text, value.startsWith(u'~')}))
            continue;
        out.append(option.kind == u"CREDENTIAL" ? part.section(u':', 0, 0) : part); // no secret
        if (out.size() == kMaxReported)
            break;
    }
    return out;
}

QString expectation(const Grammar &grammar, const Directive &option)
{
    constexpr qsizetype kMaxListed = 9;
    if (grammar.expected)
        return QString::fromLatin1(grammar.expected);
    return option.values.mid(0, kMaxListed).join(", ") +
           (option.values.size() > kMaxListed ? ", ..." : "");
}

/// Why systemd ignores a line that earlier releases applied, and that therefore still applies.
const char *toleratedFlaw(const QString &kind, const QString &value)
{
    static const QStringList pathKinds{"ABSOLUTE", "PATHTEST", "PATHS", "SANDBOXPATHS", "BINDS"};
    static const QRegularExpression parent(R"(/\.\.($|[/:\s"']))");
    static const QRegularExpression privateName(R"((^|\s)private($|[/:\s]))");
    if (pathKinds.contains(kind) && value.contains(parent))
        return "has a path with '..'";
    if (kind == u"DIRECTORIES" && value.contains(privateName))
        return "has a path in 'private'";
    if (kind == u"BASE64" && value.simplified().remove(u' ').size() % 4 != 0)
        return "is not padded";
    return nullptr;
}

} // namespace

std::optional<ValueWarning> checkValue(const QString &unit, const Option &option)
{
    const Directive *directive = directiveOf(option.section, option.name);
    if (!directive || directive->support != Support::Works || option.value.isEmpty() ||
        option.section.startsWith(u"X-"))
        return std::nullopt;
    const auto warning = [&](const char *format, const QString &detail, bool dropsLine,
                             bool isInvalid = false) {
        const QString message = QString::fromLatin1(format).arg(option.name, detail);
        return ValueWarning{{option.line, Problem::Warning, message}, dropsLine, isInvalid};
    };

    const auto grammar = grammars().constFind(directive->kind);
    const bool hasGrammar = grammar != grammars().cend();
    const QStringList invalid =
        hasGrammar ? invalidParts(*grammar, *directive, unit, option.value) : QStringList();
    if (!invalid.isEmpty())
        return warning(
            "Failed to parse %1=, ignoring: %2",
            invalid.join(u' ') + " (expected " + expectation(*grammar, *directive) + u')',
            grammar->shape == Grammar::Value, true);

    if (const char *flaw = toleratedFlaw(directive->kind, option.value))
        return warning("%1= %2, which systemd rejects.", flaw, false);
    if (!hasGrammar && !directive->kind.isEmpty())
        return std::nullopt;
    if (const auto text = expandSpecifiers(option.value, exampleContext(unit)); !text)
        return warning(
            "Failed to resolve unit specifiers in %1=, using it as written: %2",
            text.error().message, false);
    return std::nullopt;
}

std::optional<QString> parseDirectoryName(const QString &text)
{
    QStringList parts = text.split(u'/', Qt::SkipEmptyParts);
    parts.removeAll(QStringLiteral("."));
    if (text.startsWith(u'/') || parts.isEmpty() || parts.contains(u".."))
        return std::nullopt;
    return parts.join(u'/');
}

} // namespace qd::unitfile
