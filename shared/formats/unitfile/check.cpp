// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/unitfile/check.h"

#include "shared/formats/unitfile/calendar.h"
#include "shared/formats/unitfile/command_line.h"
#include "shared/formats/unitfile/command_warning.h"
#include "shared/formats/unitfile/environment.h"
#include "shared/formats/unitfile/known_keys.h"
#include "shared/formats/unitfile/resource_values.h"
#include "shared/formats/unitfile/socket_address.h"
#include "shared/formats/unitfile/specifier.h"
#include "shared/formats/unitfile/time_span.h"
#include "shared/formats/unitfile/unit_name.h"
#include "shared/formats/unitfile/value_check.h"
#include "shared/formats/unitfile/values.h"
#include "shared/formats/unitfile/words.h"

#include <algorithm>

namespace qd::unitfile {

namespace {

/// An instance to try a template with.
QString concreteName(const QString &unit)
{
    return nameKind(unit) == NameKind::Template ? instanceOf(unit, QStringLiteral("x")) : unit;
}

Result<QString> tryExpand(const QString &unit, const QString &text)
{
    SpecifierContext context;
    context.unit = concreteName(unit);
    return expandSpecifiers(text, context);
}

QString ignoring(const QString &what, const QString &value)
{
    return QStringLiteral("%1, ignoring: %2").arg(what, value);
}

QString wrongScalar(const QString &kind, const QString &value)
{
    if (kind == u"BOOLEAN" && !parseBool(value))
        return ignoring(QStringLiteral("Failed to parse boolean value"), value);
    if (kind == u"SECONDS" && !parseTimeSpan(value))
        return ignoring(QStringLiteral("Failed to parse time span"), value);
    if ((kind == u"WHEN" && !parseTimeSpan(value)) ||
        (kind == u"CALENDAR" && !parseCalendar(value)))
        return ignoring(QStringLiteral("Failed to parse timer value"), value);
    if (kind == u"SIGNAL" && !parseSignal(value))
        return ignoring(QStringLiteral("Failed to parse signal"), value);
    if (kind == u"STATUS" && !parseExitSet(value))
        return ignoring(QStringLiteral("Failed to parse exit status"), value);
    if (kind == u"MODE" && !parseMode(value))
        return ignoring(QStringLiteral("Failed to parse mode"), value);
    if (kind == u"NICE") {
        bool ok = false;
        const int nice = value.toInt(&ok);
        if (!ok || nice < -20 || nice > 19)
            return ignoring(QStringLiteral("Nice priority out of range"), value);
    }
    const QStringList words = enumWords(kind);
    if (!words.isEmpty() && !words.contains(value))
        return ignoring(QStringLiteral("Failed to parse value"), value);
    return {};
}

QString wrongUnits(const QString &unit, const QString &value)
{
    const auto words = splitWords(value, WordReader::Quoted);
    if (!words)
        return ignoring(words.error().message, value);
    for (const QString &word : *words) {
        const auto name = tryExpand(unit, word);
        if (!name)
            return ignoring(QStringLiteral("Failed to resolve unit specifiers"), word);
        if (!isValidName(*name))
            return ignoring(QStringLiteral("Invalid unit name"), *name);
    }
    return {};
}

/// What a socket is to listen on, or what it is to start.
QString
wrongInSocket(const QString &unit, const QString &kind, const QString &name, const QString &value)
{
    const auto text = tryExpand(unit, value);
    if (!text)
        return QStringLiteral("Failed to resolve unit specifiers in '%1', ignoring").arg(value);
    if (kind == u"PATH")
        return text->startsWith(u'/')
                   ? QString()
                   : ignoring(QStringLiteral("%1= path is not absolute").arg(name), *text);
    if (kind == u"SERVICE")
        return nameType(*text) == u"service"
                   ? QString()
                   : ignoring(QStringLiteral("Unit must be of type service"), *text);
    const auto address = parseSocketAddress(*text);
    if (kind == u"NETLINK" ? !parseNetlinkAddress(*text) : !address)
        return QStringLiteral("Failed to parse address value in '%1', ignoring: Invalid argument")
            .arg(*text);
    const bool isLocal =
        address && (address->isFile() || address->family == SocketAddress::Family::Abstract);
    return kind == u"LOCALADDRESS" && !isLocal
               ? ignoring(QStringLiteral("Address family not supported"), *text)
               : QString();
}

/// What the processes read from or write to.
QString wrongStream(const QString &unit, const QString &kind, const QString &value)
{
    static const QStringList inputs =
        QStringLiteral("null tty tty-force tty-fail socket fd data").split(u' ');
    static const QStringList outputs =
        QStringLiteral("inherit null tty syslog syslog+console kmsg kmsg+console journal "
                       "journal+console socket fd")
            .split(u' ');
    static const QStringList files = QStringLiteral("file append truncate").split(u' ');
    const bool isInput = kind == u"INPUT";
    const QString word = value.section(u':', 0, 0);
    const bool isFile = files.contains(word) && (!isInput || word == files.first());
    const bool leads = tryExpand(unit, value.section(u':', 1)).value_or(QString()).startsWith(u'/');
    const bool isKnown = (isInput ? inputs : outputs).contains(value) ||
                         (word == u"fd" && value.size() > word.size() + 1) || (isFile && leads);
    return isKnown ? QString()
                   : ignoring(
                         isInput ? QStringLiteral("Failed to parse input literal")
                                 : QStringLiteral("Failed to parse output literal"),
                         value);
}

/// Whether a path with its specifiers replaced leads from the root, and not up again.
bool isWholePath(const QString &unit, const QString &path)
{
    const auto text = tryExpand(unit, path);
    return !text || (text->startsWith(u'/') && !text->split(u'/').contains(QLatin1String("..")));
}

/// A folder without which the service would begin at a wrong place, unless it may be missing.
std::optional<Problem> wrongFolder(const QString &unit, const Option &option)
{
    const bool mayBeMissing = option.value.startsWith(u'-');
    const QString path = option.value.mid(mayBeMissing ? 1 : 0);
    if (path == u"~" || isWholePath(unit, path))
        return std::nullopt;
    const QString what = QStringLiteral("%1= path is not absolute").arg(option.name);
    if (mayBeMissing)
        return Problem{option.line, Problem::Warning, ignoring(what, path)};
    return Problem{option.line, Problem::Error, what + QStringLiteral(": ") + path};
}

QString wrongEnvironment(const QString &unit, const QString &value)
{
    const auto words = splitWords(value, WordReader::Quoted);
    if (!words)
        return ignoring(words.error().message, value);
    for (const QString &word : *words) {
        const auto assignment = tryExpand(unit, word);
        if (!assignment || !isAssignment(*assignment))
            return QStringLiteral("Invalid environment assignment, ignoring: %1").arg(word);
    }
    return {};
}

/// What keeps a service from loading although each line is in order (5.7).
QList<Problem> wrongService(const UnitFile &file)
{
    int line = 0;
    int starts = 0;
    int stops = 0;
    for (const Option &option : file.options) {
        if (option.section != u"Service")
            continue;
        const bool isStart = option.name == u"ExecStart";
        if (!isStart && option.name != u"ExecStop")
            continue;
        const auto commands = parseCommands(option.value, [](const QString &t) { return t; });
        int &count = isStart ? starts : stops;
        count = option.value.isEmpty() ? 0 : count + (commands ? int(commands->size()) : 1);
        if (isStart)
            line = option.line;
    }
    const QString type = file.value(QStringLiteral("Service"), QStringLiteral("Type"));
    const bool remains =
        parseBool(file.value(QStringLiteral("Service"), QStringLiteral("RemainAfterExit")))
            .value_or(false);
    const auto refuse = [&line](const char *text) {
        return QList<Problem>{{line, Problem::Error, QString::fromLatin1(text)}};
    };
    if (starts == 0 && stops == 0)
        return refuse("Service lacks both ExecStart= and ExecStop= setting. Refusing.");
    if (starts == 0 && type != u"oneshot" && !remains)
        return refuse("Service has no ExecStart= setting, which is only allowed for "
                      "RemainAfterExit=yes services. Refusing.");
    if (starts > 1 && type != u"oneshot")
        return refuse("Service has more than one ExecStart= setting, which is only allowed for "
                      "Type=oneshot services. Refusing.");
    return {};
}

QString sectionOfType(const QString &type)
{
    return type.left(1).toUpper() + type.mid(1);
}

/// Unknown sections and those that belong to another type, at their first option.
void checkSections(const QString &name, const UnitFile &file, QList<Problem> &out)
{
    const QString own = sectionOfType(nameType(name));
    for (const QString &section : file.sections) {
        const bool fits = section == u"Unit" || section == u"Install" || section == own;
        if (section.startsWith(u"X-") || (fits && isKnownSection(section)))
            continue;
        int line = 0;
        for (const Option &option : file.options) {
            if (option.section == section && line == 0)
                line = option.line;
        }
        out.append(
            {line, Problem::Warning,
             QStringLiteral("Unknown section '%1'. Ignoring.").arg(section)});
    }
}

} // namespace

std::optional<Problem> checkOption(const QString &unit, const Option &option)
{
    if (option.section.startsWith(u"X-") || option.name.startsWith(u"X-") ||
        !isKnownSection(option.section))
        return std::nullopt;
    const auto kind = optionKind(option.section, option.name);
    const auto problem = [&option](Problem::Severity severity, const QString &message) {
        return Problem{option.line, severity, message};
    };
    if (!kind)
        return problem(
            Problem::Warning, QStringLiteral("Unknown key name '%1' in section '%2', ignoring.")
                                  .arg(option.name, option.section));
    if (option.value.isEmpty() || kind->isEmpty())
        return std::nullopt;
    if (option.name == u"PrivateTmp" && option.value == u"disconnected") // of systemd 257
        return std::nullopt;
    if (kind == u"COMMAND") {
        const Expand expand = [&unit](const QString &text) { return tryExpand(unit, text); };
        if (const auto commands = parseCommands(option.value, expand); !commands)
            return problem(Problem::Error, commands.error().message);
        const QString warning = droppedCommandWarning(option.value, expand);
        return warning.isEmpty() ? std::nullopt : std::optional(problem(Problem::Warning, warning));
    }
    if (kind == u"FOLDER")
        return wrongFolder(unit, option);
    QString wrong;
    if (kind == u"INPUT" || kind == u"OUTPUT")
        wrong = wrongStream(unit, *kind, option.value);
    else if (kind == u"OPTIONALPATH")
        wrong =
            isWholePath(unit, option.value.mid(option.value.startsWith(u'-') ? 1 : 0))
                ? QString()
                : ignoring(
                      QStringLiteral("%1= path is not absolute").arg(option.name), option.value);
    else if (kind == u"UNITS")
        wrong = wrongUnits(unit, option.value);
    else if (
        kind == u"ADDRESS" || kind == u"LOCALADDRESS" || kind == u"NETLINK" || kind == u"PATH" ||
        kind == u"SERVICE")
        wrong = wrongInSocket(unit, *kind, option.name, option.value);
    else if (kind == u"UNSUPPORTED")
        wrong = QStringLiteral("%1= is not supported, ignoring").arg(option.name);
    else if (kind == u"ENVIRON")
        wrong = wrongEnvironment(unit, option.value);
    else
        wrong = wrongScalar(*kind, option.value);
    if (wrong.isEmpty())
        wrong = wrongResource(*kind, option.name, option.value);
    if (wrong.isEmpty())
        return std::nullopt;
    return problem(Problem::Warning, wrong);
}

namespace {

/// `whole`: all options that make up the service.
QList<Problem> checkFile(const QString &name, const UnitFile &file, const UnitFile &whole)
{
    QList<Problem> out;
    if (!isValidName(name))
        out.append({0, Problem::Error, QStringLiteral("'%1' is not a valid unit name").arg(name)});
    out += file.problems;
    checkSections(name, file, out);
    bool commandsRefused = false;
    for (const Option &option : file.options) {
        const auto problem = checkOption(name, option);
        if (const auto warning = problem ? std::nullopt : checkValue(name, option))
            out.append(warning->problem);
        if (!problem)
            continue;
        out.append(*problem);
        commandsRefused = commandsRefused || problem->severity == Problem::Error;
    }
    if (nameType(name) == u"service" && !commandsRefused && !file.refused())
        out += wrongService(whole);
    std::stable_sort(
        out.begin(), out.end(), [](const Problem &a, const Problem &b) { return a.line < b.line; });
    return out;
}

} // namespace

QList<Problem> check(const QString &name, const QByteArray &text)
{
    const UnitFile file = parse(text);
    return checkFile(name, file, file);
}

QList<Problem>
checkDropIn(const QString &name, const QByteArray &text, const QList<QByteArray> &before)
{
    const UnitFile file = parse(text);
    UnitFile whole;
    for (const QByteArray &other : before) {
        QList<Option> options = parse(other).options;
        for (Option &option : options)
            option.line = 0; // not in this text
        whole.options += options;
    }
    whole.options += file.options;
    return checkFile(name, file, whole);
}

} // namespace qd::unitfile
