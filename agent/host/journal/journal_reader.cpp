// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/journal/journal_reader.h"

#include "agent/host/journal/journal_matches.h"
#include "shared/formats/journal/export_format.h"

#include <QTimeZone>
#include <algorithm>
#include <cstdlib>
#include <systemd/sd-journal.h>

namespace qd {

using journal::journalError;

namespace {

/// So many entries that do not fit are looked at in one step.
constexpr int kLooks = 1'000;

} // namespace

void JournalReader::Closer::operator()(sd_journal *journal) const
{
    sd_journal_close(journal);
}

JournalReader::JournalReader(sd_journal *journal, const JournalQuery &query)
    : m_journal(journal)
    , m_query(query)
    , m_pattern(
          query.pattern, query.ignoreCase ? QRegularExpression::CaseInsensitiveOption
                                          : QRegularExpression::NoPatternOption)
    , m_left(query.lines)
{
    for (const QString &field : query.fields)
        m_fields.append(field.toLatin1());
}

JournalReader::~JournalReader() = default;

Result<std::unique_ptr<JournalReader>>
JournalReader::open(const QString &folder, const JournalQuery &query)
{
    if (const auto ok = journal::checkQuery(query); !ok)
        return fail(ok.error());
    const auto opened = journal::openJournal(folder, query.system ? SD_JOURNAL_SYSTEM : 0);
    if (!opened)
        return fail(opened.error());
    std::unique_ptr<JournalReader> reader(new JournalReader(*opened, query));
    if (const auto ready = reader->prepare(); !ready)
        return fail(ready.error());
    return reader;
}

Result<void> JournalReader::prepare()
{
    sd_journal_set_data_threshold(m_journal.get(), 0); // long messages whole
    // Watching begins before the first look, so that nothing falls between the two.
    if (const int fd = sd_journal_get_fd(m_journal.get()); fd < 0)
        return fail(journalError(QStringLiteral("cannot watch the journal"), fd));
    uint64_t newest = 0;
    sd_journal_seek_tail(m_journal.get());
    if (sd_journal_previous(m_journal.get()) > 0)
        sd_journal_get_realtime_usec(m_journal.get(), &newest);
    if (m_query.follow && journal::hasUnitPatterns(m_query))
        m_indexedUs = qint64(newest);
    const auto any = journal::addMatches(m_journal.get(), m_query);
    if (!any)
        return fail(any.error());
    m_nothing = !*any;
    return seek();
}

Result<void> JournalReader::seek()
{
    if (!m_query.cursor.isEmpty())
        return seekCursor();
    const qint64 from = m_query.newestFirst ? m_query.untilUs : m_query.sinceUs;
    int result = 0;
    if (from > 0)
        // Going back, the entries of that very microsecond count too.
        result = sd_journal_seek_realtime_usec(
            m_journal.get(), quint64(from) + (m_query.newestFirst ? 1 : 0));
    else
        result = m_query.newestFirst ? sd_journal_seek_tail(m_journal.get())
                                     : sd_journal_seek_head(m_journal.get());
    if (result < 0)
        return fail(journalError(QStringLiteral("cannot seek in the journal"), result));
    return {};
}

Result<void> JournalReader::seekCursor()
{
    const QByteArray cursor = m_query.cursor.toLatin1();
    if (sd_journal_seek_cursor(m_journal.get(), cursor.constData()) < 0)
        return fail(code::badInput, QStringLiteral("the journal's cursor is not valid"));
    // It may be gone meanwhile: then this is the one next to it, and to begin with.
    const int moved = move();
    const bool isIt = moved > 0 && sd_journal_test_cursor(m_journal.get(), cursor.constData()) > 0;
    m_standsAtFirst = moved > 0 && !(isIt && m_query.afterCursor);
    return {};
}

int JournalReader::move()
{
    return m_query.newestFirst ? sd_journal_previous(m_journal.get())
                               : sd_journal_next(m_journal.get());
}

bool JournalReader::isPast() const
{
    return m_query.newestFirst ? m_query.sinceUs > 0 && m_seenUs < m_query.sinceUs
                               : m_query.untilUs > 0 && m_seenUs > m_query.untilUs;
}

bool JournalReader::fits() const
{
    const bool early = m_query.sinceUs > 0 && m_seenUs < m_query.sinceUs;
    const bool late = m_query.untilUs > 0 && m_seenUs > m_query.untilUs;
    if (early || late || (m_unitsByHand && !journal::isAboutUnits(m_journal.get(), m_query)))
        return false;
    return m_query.pattern.isEmpty() ||
           m_pattern.match(QString::fromUtf8(journal::valueOf(m_journal.get(), "MESSAGE")))
               .hasMatch();
}

bool JournalReader::advance()
{
    if (m_nothing)
        return false;
    if (!std::exchange(m_standsAtFirst, false) && move() <= 0)
        return false;
    uint64_t us = 0;
    sd_journal_get_realtime_usec(m_journal.get(), &us);
    m_seenUs = qint64(us);
    return true;
}

JournalReader::Step JournalReader::next()
{
    if (m_left == 0)
        return Step::End;
    for (int looked = 0; looked < kLooks; ++looked) {
        const bool moved = advance();
        if ((!moved || m_seenUs > m_indexedUs) && lookByHand())
            continue;
        if (!moved)
            return Step::End;
        if (isPast()) {
            m_left = 0;
            return Step::End;
        }
        if (fits()) {
            m_left -= m_left > 0 ? 1 : 0;
            return Step::Entry;
        }
    }
    return Step::Busy;
}

/// Units that a pattern means may log for the first time later: what was written after the index
/// was asked is looked at one by one. False: there is no need to.
bool JournalReader::lookByHand()
{
    if (m_unitsByHand || !m_query.follow || !journal::hasUnitPatterns(m_query))
        return false;
    m_unitsByHand = true;
    m_nothing = !journal::addMatches(m_journal.get(), m_query, true);
    sd_journal_seek_realtime_usec(m_journal.get(), quint64(m_indexedUs) + 1);
    return true;
}

int JournalReader::descriptor() const
{
    return sd_journal_get_fd(m_journal.get());
}

void JournalReader::changed()
{
    sd_journal_process(m_journal.get());
}

QList<JournalLine> JournalReader::read(int most)
{
    QList<JournalLine> out;
    while (out.size() < most) {
        const Step step = next();
        if (step == Step::End)
            break;
        if (step == Step::Entry)
            out.append(line());
    }
    return out;
}

QList<JournalLine> JournalReader::lastLines(const QString &folder, const QString &unit, int lines)
{
    JournalQuery query;
    query.units = QStringList{unit};
    query.newestFirst = true;
    query.lines = lines;
    const auto reader = open(folder, query);
    QList<JournalLine> out = reader ? (*reader)->read(lines) : QList<JournalLine>();
    std::reverse(out.begin(), out.end());
    // These lines are part of a status reply, which must fit one frame.
    constexpr qsizetype kMaxFieldChars = 4'096;
    for (JournalLine &line : out) {
        for (QString *field : {&line.message, &line.identifier, &line.unit}) {
            if (field->size() > kMaxFieldChars)
                *field = field->left(kMaxFieldChars) + QStringLiteral("…");
        }
    }
    return out;
}

void JournalReader::appendTo(QByteArray &out) const
{
    sd_journal *const journal = m_journal.get();
    JournalRecord record;
    record.realtimeUs = m_seenUs;
    sd_id128_t boot = {};
    uint64_t monotonic = 0;
    if (sd_journal_get_monotonic_usec(journal, &monotonic, &boot) >= 0)
        record.monotonicUs = qint64(monotonic);
    char *cursor = nullptr;
    if (sd_journal_get_cursor(journal, &cursor) >= 0)
        record.cursor = cursor;
    free(cursor);
    journal::appendAddresses(out, record);
    const void *data = nullptr;
    size_t size = 0;
    sd_journal_restart_data(journal);
    while (sd_journal_enumerate_available_data(journal, &data, &size) > 0) {
        const auto all = QByteArrayView(static_cast<const char *>(data), qsizetype(size));
        const qsizetype equals = all.indexOf('=');
        const QByteArrayView name = all.first(qMax(qsizetype(0), equals));
        const bool wanted = m_fields.isEmpty() || name == "_BOOT_ID" ||
                            std::find(m_fields.begin(), m_fields.end(), name) != m_fields.end();
        if (equals > 0 && wanted)
            journal::appendField(out, name, all.sliced(equals + 1));
    }
    if (m_query.catalog)
        appendCatalog(out);
    out.append('\n');
}

void JournalReader::appendCatalog(QByteArray &out) const
{
    char *text = nullptr;
    if (sd_journal_get_catalog(m_journal.get(), &text) >= 0)
        journal::appendField(out, "__CATALOG", QByteArrayView(text));
    free(text);
}

QByteArray JournalReader::field(const char *name) const
{
    return journal::valueOf(m_journal.get(), name);
}

JournalLine JournalReader::line() const
{
    const auto text = [this](const char *field) {
        return QString::fromUtf8(journal::valueOf(m_journal.get(), field));
    };
    JournalLine out;
    out.time = QDateTime::fromMSecsSinceEpoch(m_seenUs / 1000, QTimeZone::utc());
    char *cursor = nullptr;
    if (sd_journal_get_cursor(m_journal.get(), &cursor) >= 0)
        out.cursor = QString::fromLatin1(cursor);
    free(cursor);
    for (const char *name : {"OBJECT_SYSTEMD_UNIT", "UNIT", "_SYSTEMD_UNIT"}) {
        if (out.unit.isEmpty())
            out.unit = text(name);
    }
    out.identifier = text("SYSLOG_IDENTIFIER");
    if (out.identifier.isEmpty())
        out.identifier = text("_COMM");
    out.pid = text("_PID").toInt();
    bool known = false;
    const int priority = text("PRIORITY").toInt(&known);
    out.priority = known && priority >= 0 && priority <= 7 ? priority : 6;
    out.message = text("MESSAGE");
    out.nodeName = text("_HOSTNAME");
    return out;
}

} // namespace qd
