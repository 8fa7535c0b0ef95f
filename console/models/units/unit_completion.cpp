// SPDX-License-Identifier: GPL-3.0-or-later
#include "unit_completion.h"

#include "shared/formats/unitfile/known_keys.h"
#include "shared/formats/unitfile/unit_name.h"
#include "shared/formats/unitfile/values.h"

#include <QCoreApplication>

namespace qd::models {
namespace {

using unitfile::Directive;

constexpr int kMost = 60;

struct Specifier {
    const char *letter;
    const char *text;
};
constexpr Specifier kSpecifiers[] = {
    {"%n", QT_TRANSLATE_NOOP("Units", "Full unit name")},
    {"%N", QT_TRANSLATE_NOOP("Units", "Unit name without the type suffix")},
    {"%p", QT_TRANSLATE_NOOP("Units", "Prefix, the part before @")},
    {"%i", QT_TRANSLATE_NOOP("Units", "Instance name, the part after @")},
    {"%I", QT_TRANSLATE_NOOP("Units", "Unescaped instance name")},
    {"%j", QT_TRANSLATE_NOOP("Units", "Final component of the prefix")},
    {"%f", QT_TRANSLATE_NOOP("Units", "Instance name as a path")},
    {"%H", QT_TRANSLATE_NOOP("Units", "Host name")},
    {"%l", QT_TRANSLATE_NOOP("Units", "Short host name")},
    {"%m", QT_TRANSLATE_NOOP("Units", "Machine ID")},
    {"%b", QT_TRANSLATE_NOOP("Units", "Boot ID")},
    {"%v", QT_TRANSLATE_NOOP("Units", "Kernel release")},
    {"%a", QT_TRANSLATE_NOOP("Units", "CPU architecture")},
    {"%u", QT_TRANSLATE_NOOP("Units", "User name")},
    {"%U", QT_TRANSLATE_NOOP("Units", "User ID")},
    {"%g", QT_TRANSLATE_NOOP("Units", "Group name")},
    {"%G", QT_TRANSLATE_NOOP("Units", "Group ID")},
    {"%h", QT_TRANSLATE_NOOP("Units", "Home directory")},
    {"%s", QT_TRANSLATE_NOOP("Units", "User shell")},
    {"%t", QT_TRANSLATE_NOOP("Units", "Runtime directory, /run")},
    {"%S", QT_TRANSLATE_NOOP("Units", "State directory, /var/lib")},
    {"%C", QT_TRANSLATE_NOOP("Units", "Cache directory, /var/cache")},
    {"%L", QT_TRANSLATE_NOOP("Units", "Log directory, /var/log")},
    {"%E", QT_TRANSLATE_NOOP("Units", "Configuration directory, /etc")},
    {"%d", QT_TRANSLATE_NOOP("Units", "Credentials directory")},
    {"%T", QT_TRANSLATE_NOOP("Units", "Temporary directory")},
    {"%V", QT_TRANSLATE_NOOP("Units", "Persistent temporary directory")},
    {"%%", QT_TRANSLATE_NOOP("Units", "Percent sign")},
};

/// Where in a unit file a cursor is.
struct Place {
    QString section;
    QString option;    ///< empty: the line has no "=" before the cursor
    QString begun;     ///< of the line, up to the cursor
    int lineStart = 0; ///< of what `begun` begins with
    bool inValue = false;
    bool inComment = false;
};

bool isComment(QStringView line)
{
    return line.startsWith(u'#') || line.startsWith(u';');
}

Place placeAt(const QString &text, int cursor)
{
    Place out;
    const QString before = text.left(cursor);
    bool continues = false;
    int start = 0;
    const QStringList lines = before.split(u'\n');
    for (qsizetype i = 0; i < lines.size(); ++i) {
        const QString &line = lines.at(i);
        const QStringView bare = QStringView(line).trimmed();
        const bool isLast = i == lines.size() - 1;
        out.inComment = isComment(bare);
        if (!continues && !out.inComment) {
            const qsizetype equals = line.indexOf(u'=');
            out.option = equals < 0 ? QString() : line.left(equals).trimmed();
            if (bare.startsWith(u'[') && bare.endsWith(u']') && !isLast)
                out.section = bare.mid(1, bare.size() - 2).toString();
        }
        if (isLast) {
            out.inValue = !out.option.isEmpty();
            out.begun = line;
            out.lineStart = start;
        }
        if (!out.inComment)
            continues = line.endsWith(u'\\');
        start += int(line.size()) + 1;
    }
    return out;
}

/// Where the word ends in which the cursor stands: before one of `stops`, or behind `last`.
int endOfWord(const QString &text, int cursor, const QString &stops, QChar last = {})
{
    qsizetype end = cursor;
    while (end < text.size() && text.at(end) != last && !stops.contains(text.at(end)))
        ++end;
    return int(end < text.size() && text.at(end) == last ? end + 1 : end);
}

/// Those that begin so first, then those that have it anywhere.
void offer(QList<Suggestion> &out, const QList<Suggestion> &all, const QString &begun)
{
    for (const bool atStart : {true, false}) {
        for (const Suggestion &one : all) {
            const bool begins = one.text.startsWith(begun, Qt::CaseInsensitive);
            const bool fits = atStart ? begins
                                      : !begins && !begun.isEmpty() &&
                                            one.text.contains(begun, Qt::CaseInsensitive);
            if (fits && out.size() < kMost)
                out.append(one);
        }
    }
}

QString sectionOfType(const QString &unit)
{
    const QString type = unitfile::nameType(unit);
    return type.left(1).toUpper() + type.mid(1);
}

QList<Suggestion> sections(const UnitContext &context)
{
    const QString own = sectionOfType(context.unit);
    QList<Suggestion> out;
    for (const QString &section : unitfile::allSections()) {
        const bool fits = section == u"Unit" || section == u"Install" || section == own ||
                          (own.isEmpty() && !section.startsWith(u"X-")) ||
                          (context.ofFleet && section == u"X-Fleet");
        const QString text = u'[' + section + u']';
        if (fits)
            out.append({text, text, {}});
    }
    return out;
}

QList<Suggestion> options(const QString &section)
{
    QList<Suggestion> out;
    QList<Suggestion> old; // words that were replaced stand last
    for (const QString &name : unitfile::knownOptions(section)) {
        const Directive *one = unitfile::directiveOf(section, name);
        const bool isOld = one->text.startsWith(QLatin1String("The older")) ||
                           one->text.startsWith(QLatin1String("An older"));
        (isOld ? old : out).append({name, name + u'=', one->text});
    }
    return out + old;
}

QStringList ofType(const QStringList &units, const char *type)
{
    QStringList out;
    for (const QString &unit : units) {
        if (unitfile::nameType(unit) == QLatin1String(type))
            out.append(unit);
    }
    return out;
}

/// Names of units, where the option takes some.
QStringList unitsFor(const Directive &option, const QStringList &known)
{
    if (option.name == u"Slice")
        return ofType(known, "slice");
    if (option.name == u"Sockets")
        return ofType(known, "socket");
    if (option.kind == u"SERVICE")
        return ofType(known, "service");
    if (option.name == u"WantedBy" || option.name == u"RequiredBy")
        return ofType(known, "target") + ofType(known, "service");
    const bool takesUnits = option.kind == u"UNITS" || option.name == u"Unit" ||
                            option.name == u"Also" || option.name == u"MachineOf" ||
                            (option.section == u"X-Fleet" &&
                             (option.name == u"Conflicts" || option.name == u"Replaces"));
    return takesUnits ? known : QStringList();
}

QStringList valuesOf(const Directive &option, const UnitContext &context)
{
    QStringList out = option.values;
    if (option.kind == u"BOOLEAN")
        out += {QStringLiteral("yes"), QStringLiteral("no")};
    if (option.kind == u"SIGNAL")
        out += QStringLiteral("SIGTERM SIGKILL SIGINT SIGHUP SIGQUIT SIGABRT SIGUSR1 SIGUSR2 "
                              "SIGWINCH SIGCONT")
                   .split(u' ');
    out += unitfile::enumWords(option.kind);
    out += unitsFor(option, context.knownUnits);
    out.removeDuplicates();
    return out;
}

Suggestions values(const Place &place, int cursor, const UnitContext &context)
{
    Suggestions out;
    const qsizetype percent = place.begun.lastIndexOf(u'%');
    if (percent >= 0 && percent == place.begun.size() - 1 &&
        (percent == 0 || place.begun.at(percent - 1) != u'%')) {
        out.from = cursor - 1;
        for (const Specifier &one : kSpecifiers)
            out.items.append(
                {QLatin1String(one.letter), QLatin1String(one.letter),
                 QCoreApplication::translate("Units", one.text)});
        return out;
    }
    // The last word, without what may stand before it.
    qsizetype start = place.begun.size();
    while (start > 0 && !QStringLiteral("= ,\t~|!").contains(place.begun.at(start - 1)))
        --start;
    out.from = place.lineStart + int(start);
    const Directive *option = unitfile::directiveOf(place.section, place.option);
    if (!option)
        return out;
    QList<Suggestion> all;
    for (const QString &word : valuesOf(*option, context))
        all.append({word, word, {}});
    const QString begun = place.begun.mid(start);
    offer(out.items, all, begun);
    // What stands there already needs no offer.
    if (out.items.size() == 1 && out.items.first().insert == begun)
        out.items.clear();
    return out;
}

} // namespace

Suggestions suggestAt(const QString &text, int cursor, const UnitContext &context)
{
    const Place place = placeAt(text, cursor);
    Suggestions out;
    out.from = cursor;
    out.to = cursor;
    if (place.inComment)
        return out;
    if (place.inValue) {
        out = values(place, cursor, context);
        out.to = endOfWord(text, cursor, QStringLiteral(" ,\t\n"));
        return out;
    }
    const QString begun = place.begun.trimmed();
    out.from = cursor - int(begun.size());
    if (begun.startsWith(u'[')) {
        offer(out.items, sections(context), begun);
        // A complete header is not offered, so that Return starts a new line.
        if (out.items.size() == 1 && out.items.first().insert == begun)
            out.items.clear();
        out.to = endOfWord(text, cursor, QStringLiteral("\n"), u']');
    } else {
        offer(out.items, options(place.section), begun);
        out.to = endOfWord(text, cursor, QStringLiteral(" \t\n"), u'=');
    }
    return out;
}

QVariantMap optionAt(const QString &text, int cursor)
{
    // The whole line counts, not only what is before the cursor.
    const qsizetype end = text.indexOf(u'\n', cursor);
    const Place place = placeAt(text, int(end < 0 ? text.size() : end));
    if (place.inComment || place.option.isEmpty())
        return {};
    QVariantMap out{
        {QStringLiteral("name"), place.option},
        {QStringLiteral("section"), place.section},
        {QStringLiteral("text"), QString()}};
    const Directive *option = unitfile::directiveOf(place.section, place.option);
    if (!option)
        return out;
    out.insert(QStringLiteral("text"), option->text);
    out.insert(QStringLiteral("ignored"), option->support == unitfile::Support::Harmless);
    return out;
}

} // namespace qd::models
