// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/journal/journal_matches.h"

#include "shared/base/invalid.h"
#include <QFile>
#include <QFileInfo>
#include <QRegularExpression>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fnmatch.h>
#include <systemd/sd-journal.h>

namespace qd::journal {

namespace {

/// Fields that name a unit, and below which conditions a stranger cannot have written them.
constexpr auto kUnitFields = {
    "_SYSTEMD_UNIT", "COREDUMP_UNIT", "UNIT", "OBJECT_SYSTEMD_UNIT", "_SYSTEMD_SLICE"};
const QByteArray kCoredump = "MESSAGE_ID=fc2e22bc6ee647b6b90729ab34a250b1";

using Terms = QList<QByteArrayList>; ///< one of these, each of them whole

/// The terms of `journalctl -u`: its processes' words, the manager's, and another root process's
/// (systemd1-dbus.md 9).
Terms unitTerms(const QByteArray &unit)
{
    Terms out = {
        {"_SYSTEMD_UNIT=" + unit},
        {"UNIT=" + unit, "_PID=1"},
        {"OBJECT_SYSTEMD_UNIT=" + unit, "_UID=0"},
        {"COREDUMP_UNIT=" + unit, "_UID=0", kCoredump}};
    if (unit.endsWith(".slice"))
        out.append({"_SYSTEMD_SLICE=" + unit});
    return out;
}

/// Collects the first error of a row of calls.
class Matches {
public:
    explicit Matches(sd_journal *journal)
        : m_journal(journal)
    {
    }
    void add(const QByteArray &match)
    {
        keep(sd_journal_add_match(m_journal, match.constData(), size_t(match.size())));
    }
    void addAnyOf(const Terms &terms)
    {
        for (const QByteArrayList &term : terms) {
            for (const QByteArray &one : term)
                add(one);
            either();
        }
    }
    void either() { keep(sd_journal_add_disjunction(m_journal)); }
    void andThen() { keep(sd_journal_add_conjunction(m_journal)); }
    int result() const { return m_result; }

private:
    void keep(int result) { m_result = m_result < 0 ? m_result : result; }
    sd_journal *m_journal;
    int m_result = 0;
};

bool isId(const QString &text)
{
    static const QRegularExpression id(QStringLiteral("^[0-9a-f]{32}$"));
    return id.match(text).hasMatch();
}

bool isPattern(const QString &unit)
{
    return std::any_of(
        unit.begin(), unit.end(), [](QChar c) { return QStringLiteral("*?[").contains(c); });
}

bool fits(const QString &wanted, const QByteArray &unit)
{
    return isPattern(wanted)
               ? fnmatch(wanted.toUtf8().constData(), unit.constData(), FNM_NOESCAPE) == 0
               : wanted.toUtf8() == unit;
}

bool fitsAny(const QStringList &wanted, const QByteArray &unit)
{
    return !unit.isEmpty() && std::any_of(wanted.begin(), wanted.end(), [&](const QString &one) {
        return fits(one, unit);
    });
}

/// The units that are meant: by name, and by pattern those that the journal knows.
Result<QByteArrayList> unitsMeant(sd_journal *journal, const QStringList &wanted)
{
    QByteArrayList out;
    QStringList patterns;
    for (const QString &unit : wanted) {
        if (isPattern(unit))
            patterns.append(unit);
        else
            out.append(unit.toUtf8());
    }
    if (patterns.isEmpty())
        return out;
    for (const char *field : kUnitFields) {
        const auto ok = eachValue(journal, field, [&](QByteArrayView value) {
            const QByteArray unit = value.toByteArray();
            if (!out.contains(unit) && fitsAny(patterns, unit))
                out.append(unit);
            return true;
        });
        if (!ok)
            return fail(ok.error());
    }
    return out;
}

/// "-1", "0", an id, or an id with an offset from it.
Result<QByteArray> bootMeant(sd_journal *journal, const QString &wanted)
{
    const QString id = wanted.left(32);
    const QString offset = isId(id) ? wanted.mid(32) : wanted;
    if (isId(id) && offset.isEmpty())
        return id.toLatin1();
    const auto boots = bootsIn(journal);
    if (!boots)
        return fail(boots.error());
    // As journalctl: 1 is the first one there is, 0 the last one, -1 the one before.
    qsizetype at = offset.toLongLong();
    if (isId(id)) {
        const auto known = std::find_if(
            boots->begin(), boots->end(), [&](const JournalBoot &boot) { return boot.id == id; });
        at = known == boots->end() ? -1 : at + (known - boots->begin());
    } else {
        at = at > 0 ? at - 1 : boots->size() - 1 + at;
    }
    if (at < 0 || at >= boots->size())
        return fail(code::notFound, QStringLiteral("No such boot in the journal: %1.").arg(wanted));
    return boots->at(at).id.toLatin1();
}

/// A program stands in the journal by its own place. Who asks for it may know that of a link, such
/// as /bin/sleep: both count.
void addMatch(Matches &matches, const QString &match)
{
    matches.add(match.toUtf8());
    const QString program = QStringLiteral("_EXE=");
    if (!match.startsWith(program + u'/'))
        return;
    const QString own = QFileInfo(match.mid(program.size())).canonicalFilePath();
    if (!own.isEmpty())
        matches.add((program + own).toUtf8());
}

void addRest(Matches &matches, const JournalQuery &query)
{
    for (const QString &identifier : query.identifiers)
        matches.add("SYSLOG_IDENTIFIER=" + identifier.toUtf8());
    matches.andThen();
    for (const QString &facility : query.facilities)
        matches.add("SYSLOG_FACILITY=" + facility.toLatin1());
    matches.andThen();
    if (query.priorityFrom >= 0 || query.priorityTo >= 0) {
        const int last = query.priorityTo < 0 ? 7 : query.priorityTo;
        for (int priority = qMax(0, query.priorityFrom); priority <= last; ++priority)
            matches.add("PRIORITY=" + QByteArray::number(priority));
        matches.andThen();
    }
    if (!query.invocationId.isEmpty()) {
        const QByteArray id = query.invocationId.toLatin1();
        matches.addAnyOf(
            {{"_SYSTEMD_INVOCATION_ID=" + id},
             {"OBJECT_SYSTEMD_INVOCATION_ID=" + id},
             {"INVOCATION_ID=" + id}});
        matches.andThen();
    }
    for (const QString &match : query.matches) {
        if (match == QLatin1String("+"))
            matches.either();
        else
            addMatch(matches, match);
    }
}

} // namespace

Error journalError(const QString &what, int result)
{
    const QString code = result == -ENOENT ? code::notFound : code::io;
    return Error{
        code, what + QStringLiteral(": ") + QString::fromLocal8Bit(strerror(-result)), {}, nullptr};
}

Result<sd_journal *> openJournal(const QString &folder, int which)
{
    sd_journal *journal = nullptr;
    const int opened =
        folder.isEmpty()
            ? sd_journal_open(&journal, SD_JOURNAL_LOCAL_ONLY | which)
            : sd_journal_open_directory(&journal, QFile::encodeName(folder).constData(), which);
    if (opened < 0)
        return fail(journalError(
            folder.isEmpty() ? QStringLiteral("cannot read the machine's journal")
                             : QStringLiteral("cannot read the journal in %1").arg(folder),
            opened));
    return journal;
}

Result<void> checkQuery(const JournalQuery &query)
{
    static const QRegularExpression match(QStringLiteral("^([A-Z_0-9]{1,64}=|\\+$)"));
    static const QRegularExpression boot(QStringLiteral("^([0-9a-f]{32})?([+-]?[0-9]{1,9})?$"));
    for (const QString &unit : query.units) {
        if (unit.isEmpty() || unit.contains(QChar::Null) || unit.size() > 256)
            return invalid(QStringLiteral("Invalid unit name %1").arg(unit));
    }
    for (const QString &one : query.matches) {
        if (!match.match(one).hasMatch())
            return invalid(QStringLiteral("Invalid match \"%1\"; expected FIELD=value.").arg(one));
    }
    if (!query.invocationId.isEmpty() && !isId(query.invocationId))
        return invalid(QStringLiteral("Invalid invocation ID; expected 32 hex digits"));
    if (!boot.match(query.boot).hasMatch())
        return invalid(
            QStringLiteral(
                "Invalid boot \"%1\"; expected a boot ID or an offset from the last boot (0).")
                .arg(query.boot));
    const QRegularExpression pattern(query.pattern);
    if (!pattern.isValid())
        return fail(
            Error{
                code::badInput,
                QStringLiteral("Invalid pattern: %1.").arg(pattern.errorString()),
                {},
                nullptr}
                .with(QStringLiteral("offset"), QString::number(pattern.patternErrorOffset())));
    return {};
}

bool hasUnitPatterns(const JournalQuery &query)
{
    return std::any_of(query.units.begin(), query.units.end(), isPattern);
}

Result<bool> addMatches(sd_journal *journal, const JournalQuery &query, bool anyUnit)
{
    sd_journal_flush_matches(journal);
    QByteArray boot;
    if (!query.boot.isEmpty()) {
        const auto meant = bootMeant(journal, query.boot);
        if (!meant)
            return fail(meant.error());
        boot = *meant;
    }
    const auto units = anyUnit ? QByteArrayList() : unitsMeant(journal, query.units);
    if (!units)
        return fail(units.error());
    if (!anyUnit && units->isEmpty() && !query.units.isEmpty())
        return false;
    Matches matches(journal);
    if (!boot.isEmpty())
        matches.add("_BOOT_ID=" + boot);
    matches.andThen();
    if (query.kernel)
        matches.add("_TRANSPORT=kernel");
    matches.andThen();
    for (const QByteArray &unit : *units)
        matches.addAnyOf(unitTerms(unit));
    matches.andThen();
    addRest(matches, query);
    if (matches.result() < 0)
        return fail(journalError(QStringLiteral("cannot search the journal"), matches.result()));
    return true;
}

bool isAboutUnits(sd_journal *journal, const JournalQuery &query)
{
    const auto wanted = [&](const char *field) {
        return fitsAny(query.units, valueOf(journal, field));
    };
    if (query.units.isEmpty() || wanted("_SYSTEMD_UNIT") || wanted("_SYSTEMD_SLICE"))
        return true;
    if (valueOf(journal, "_PID") == "1" && wanted("UNIT"))
        return true;
    return valueOf(journal, "_UID") == "0" && wanted("OBJECT_SYSTEMD_UNIT");
}

Result<void> eachValue(
    sd_journal *journal, const QByteArray &field, const std::function<bool(QByteArrayView)> &take)
{
    int result = sd_journal_query_unique(journal, field.constData());
    const void *data = nullptr;
    size_t size = 0;
    while (result >= 0 &&
           (result = sd_journal_enumerate_available_unique(journal, &data, &size)) > 0) {
        const auto whole = QByteArrayView(static_cast<const char *>(data), qsizetype(size));
        if (!take(whole.sliced(qMin(field.size() + 1, whole.size()))))
            break;
    }
    if (result < 0)
        return fail(journalError(QStringLiteral("cannot search the journal"), result));
    return {};
}

Result<QList<JournalBoot>> bootsIn(sd_journal *journal)
{
    QByteArrayList ids;
    if (const auto ok = eachValue(
            journal, "_BOOT_ID",
            [&](QByteArrayView id) {
                ids.append(id.toByteArray());
                return true;
            });
        !ok)
        return fail(ok.error());
    const auto timeAt = [journal](int moved) {
        uint64_t us = 0;
        return moved > 0 && sd_journal_get_realtime_usec(journal, &us) >= 0 ? qint64(us) : 0;
    };
    QList<JournalBoot> out;
    for (const QByteArray &id : std::as_const(ids)) {
        sd_journal_flush_matches(journal);
        const QByteArray match = "_BOOT_ID=" + id;
        sd_journal_add_match(journal, match.constData(), size_t(match.size()));
        JournalBoot boot{QString::fromLatin1(id)};
        sd_journal_seek_head(journal);
        boot.firstUs = timeAt(sd_journal_next(journal));
        sd_journal_seek_tail(journal);
        boot.lastUs = timeAt(sd_journal_previous(journal));
        if (boot.firstUs > 0)
            out.append(boot);
    }
    sd_journal_flush_matches(journal);
    std::sort(out.begin(), out.end(), [](const JournalBoot &one, const JournalBoot &other) {
        return one.firstUs < other.firstUs;
    });
    return out;
}

QByteArray valueOf(sd_journal *journal, const char *field)
{
    const void *data = nullptr;
    size_t size = 0;
    if (sd_journal_get_data(journal, field, &data, &size) < 0)
        return {};
    const auto all = QByteArrayView(static_cast<const char *>(data), qsizetype(size));
    return all.sliced(qsizetype(strlen(field)) + 1).toByteArray();
}

} // namespace qd::journal
