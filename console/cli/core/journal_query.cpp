// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/journal_query.h"

#include "console/cli/core/confirm.h"
#include "console/client/logs/log_times.h"
#include "shared/base/invalid.h"
#include "shared/formats/unitfile/time_span.h"
#include "shared/formats/unitfile/values.h"

namespace qd::cli {
namespace {

constexpr qint64 kLastLines = 10;
constexpr qint64 kLastPages = 1000; ///< as journalctl -e

Result<void> takeTimes(const Values &values, qint64 nowUs, JournalQuery *query)
{
    for (const auto &[name, us] :
         {std::pair("since", &query->sinceUs), std::pair("until", &query->untilUs)}) {
        if (!values.has(QString::fromLatin1(name)))
            continue;
        const auto read = logs::parseLogTime(values.text(QString::fromLatin1(name)), nowUs);
        if (!read)
            return fail(read.error());
        *us = *read;
    }
    if (query->untilUs > 0 && query->untilUs < query->sinceUs)
        return fail(code::badInput, QStringLiteral("--since is later than --until."));
    return {};
}

Result<qint64> linesWanted(const Values &values, bool follow)
{
    const QString text = values.text(QStringLiteral("lines"));
    const bool onlyLast =
        follow && !values.has(QStringLiteral("no-tail")) && !values.has(QStringLiteral("since"));
    if (!values.has(QStringLiteral("lines")) && values.has(QStringLiteral("pager-end")))
        return kLastPages;
    if (!values.has(QStringLiteral("lines")))
        return onlyLast ? kLastLines : -1;
    if (text.isEmpty())
        return kLastLines;
    if (text == QLatin1String("all"))
        return -1;
    bool ok = false;
    const qint64 lines = text.toLongLong(&ok);
    if (!ok || lines < 0)
        return invalid(
            QStringLiteral("Invalid --lines \"%1\"; expected an integer or all.").arg(text));
    return lines;
}

void takePattern(const Values &values, JournalQuery *query)
{
    query->pattern = values.text(QStringLiteral("grep"));
    if (values.has(QStringLiteral("case-sensitive"))) {
        const QString said = values.text(QStringLiteral("case-sensitive"));
        query->ignoreCase = said == QLatin1String("no") || said == QLatin1String("false");
    } else {
        query->ignoreCase = query->pattern == query->pattern.toLower();
    }
}

} // namespace

QList<Option> journalOptions()
{
    const QString yesOrNo = QStringLiteral("yes|no|true|false");
    return {
        {"unit", "UNIT", "show entries of this unit, or of units matching a pattern",
         QLatin1Char('u')},
        {"node", "NODE", "show entries of this node (default: all nodes)"},
        {"lines",
         "N",
         "show the last N entries, or \"all\" (default N: 10)",
         QLatin1Char('n'),
         {},
         false,
         "[0-9]+|all"},
        {"follow", {}, "follow the journal until Ctrl+C", QLatin1Char('f')},
        {"no-tail", {}, "with -f, also show all existing entries"},
        {"reverse", {}, "show the newest entries first", QLatin1Char('r')},
        {"priority", "RANGE",
         "filter by priority (this level and more severe) or range, e.g. err, 3, warning..err",
         QLatin1Char('p')},
        {"since", "TIME",
         "show entries not older than TIME, e.g. 2026-12-18 19:30, 19:30, yesterday, -1h",
         QLatin1Char('S')},
        {"until", "TIME", "show entries not newer than TIME", QLatin1Char('U')},
        {"boot",
         "BOOT",
         "show one boot of each node, by ID or offset: 0, -1, ... (default BOOT: 0)",
         QLatin1Char('b'),
         {},
         false,
         "all|([0-9a-f]{32})?([+-]?[0-9]{1,9})?"},
        {"dmesg", {}, "show kernel messages", QLatin1Char('k')},
        {"system", {}, "show kernel and system service messages, but not user sessions"},
        {"identifier", "NAME", "show entries with this syslog identifier", QLatin1Char('t')},
        {"facility", "NAMES", "show entries with these syslog facilities, e.g. auth,daemon"},
        {"grep", "PATTERN", "show entries whose message matches this regular expression",
         QLatin1Char('g')},
        {"case-sensitive",
         "BOOL",
         "force case-sensitive or case-insensitive matching for -g",
         {},
         {},
         false,
         yesOrNo},
        {"output", "FORM", "output format (default: short)", QLatin1Char('o'),
         logs::logFormNames()},
        {"output-fields", "FIELDS",
         "fields to print in verbose, export and json formats (comma-separated)"},
        {"catalog", {}, "add explanations from the message catalog", QLatin1Char('x')},
        {"all", {}, "show all fields, including long and unprintable values", QLatin1Char('a')},
        {"utc", {}, "show times in UTC"},
        {"no-hostname", {}, "omit the node name"},
        {"cursor", "CURSOR", "show entries starting at this cursor", QLatin1Char('c')},
        {"after-cursor", "CURSOR", "show entries after this cursor"},
        {"show-cursor", {}, "print the cursor after the last entry"},
        {"cursor-file", "FILE", "show entries after the cursor in FILE, and update FILE"},
        {"list-boots", {}, "list the boots of each node"},
        {"field", "FIELD", "list all values of a field", QLatin1Char('F')},
        {"fields", {}, "list all field names", QLatin1Char('N')},
        {"disk-usage", {}, "show the disk usage of each journal"},
        {"vacuum-size", "BYTES",
         "delete the oldest archived files until usage is below BYTES, e.g. 500M"},
        {"vacuum-time", "SPAN", "delete archived files older than SPAN, e.g. 2weeks"},
        {"vacuum-files", "N", "keep only N archived files", {}, {}, true},
        consentOption(),
        {"rotate", {}, "archive the active journal files and start new ones"},
        {"pager-end", {}, "show the last 1,000 entries", QLatin1Char('e')},
        {"no-pager", {}, "no effect: a pager is never used"},
        {"full", {}, "no effect: lines are never truncated", QLatin1Char('l')},
        {"merge", {}, "no effect: journals are always merged", QLatin1Char('m')},
        {"quiet", {}, "print only entries, without informational messages", QLatin1Char('q')}};
}

Result<JournalQuery> journalQuery(const Values &values, qint64 nowUs)
{
    JournalQuery query;
    query.nodes = values.all(QStringLiteral("node"));
    for (const QString &unit : values.all(QStringLiteral("unit")))
        query.units.append(logs::unitMeant(unit));
    query.identifiers = values.all(QStringLiteral("identifier"));
    for (const QString &word : values.all(QStringLiteral("MATCH"))) {
        if (const auto ok = logs::takeWord(word, &query); !ok)
            return fail(ok.error());
    }
    if (const auto ok = takeTimes(values, nowUs, &query); !ok)
        return fail(ok.error());
    if (values.has(QStringLiteral("priority"))) {
        const auto range = logs::parsePriorities(values.text(QStringLiteral("priority")));
        if (!range)
            return fail(range.error());
        query.priorityFrom = range->from;
        query.priorityTo = range->to;
    }
    if (values.has(QStringLiteral("facility"))) {
        const auto facilities =
            logs::parseFacilities(values.all(QStringLiteral("facility")).join(u','));
        if (!facilities)
            return fail(facilities.error());
        query.facilities = *facilities;
    }
    takePattern(values, &query);
    query.kernel = values.has(QStringLiteral("dmesg"));
    query.boot = values.text(QStringLiteral("boot"));
    query.system = values.has(QStringLiteral("system"));
    query.catalog = values.has(QStringLiteral("catalog"));
    const bool oneBoot = values.has(QStringLiteral("boot")) || query.kernel;
    if (query.boot == QLatin1String("all"))
        query.boot.clear();
    else if (oneBoot && query.boot.isEmpty())
        query.boot = QStringLiteral("0");
    query.follow = values.has(QStringLiteral("follow"));
    const auto lines = linesWanted(values, query.follow);
    if (!lines)
        return fail(lines.error());
    query.lines = *lines;
    // As journalctl: the newest that fit a pattern are found from the end, and shown so.
    const bool fromTheEnd = !query.pattern.isEmpty() && query.lines >= 0 && !query.follow;
    query.newestFirst = values.has(QStringLiteral("reverse")) || fromTheEnd;
    if (query.newestFirst && query.follow)
        return fail(code::badInput, QStringLiteral("--reverse and --follow cannot be combined."));
    return query;
}

Result<std::optional<logs::Vacuum>> journalVacuum(const Values &values)
{
    const auto has = [&values](const char *name) { return values.has(QLatin1String(name)); };
    if (!has("rotate") && !has("vacuum-size") && !has("vacuum-time") && !has("vacuum-files"))
        return std::optional<logs::Vacuum>();
    const auto wrong = [&values](const QString &name) {
        return invalid(
            QStringLiteral("Invalid value \"%1\" for --%2.").arg(values.text(name), name));
    };
    const QString size = QStringLiteral("vacuum-size");
    const QString time = QStringLiteral("vacuum-time");
    logs::Vacuum out;
    out.rotate = has("rotate");
    out.files = values.number(QStringLiteral("vacuum-files"), 0);
    if (values.has(size)) {
        const auto bytes = unitfile::parseSize(values.text(size), 1024);
        if (!bytes)
            return wrong(size);
        out.size = qint64(*bytes);
    }
    if (values.has(time)) {
        const auto us = unitfile::parseTimeSpan(values.text(time));
        if (!us || *us == unitfile::kInfinity)
            return wrong(time);
        out.ageUs = qint64(*us);
    }
    return std::optional(out);
}

Result<logs::LogTextOptions> journalForm(const Values &values, bool json, bool isTerminal)
{
    logs::LogTextOptions out;
    const QString name = values.text(QStringLiteral("output"));
    if (json)
        out.form = logs::LogForm::Json;
    else if (!name.isEmpty())
        out.form = *logs::logFormOf(name); // one of its choices
    out.all = values.has(QStringLiteral("all"));
    out.hostname = !values.has(QStringLiteral("no-hostname"));
    out.utc = values.has(QStringLiteral("utc"));
    out.colours = isTerminal;
    if (values.has(QStringLiteral("output-fields")))
        out.fields = values.all(QStringLiteral("output-fields")).join(u',').split(QLatin1Char(','));
    return out;
}

} // namespace qd::cli
