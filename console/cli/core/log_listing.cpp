// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/log_listing.h"

#include "console/client/api/snapshot.h"
#include "console/client/logs/log_times.h"

#include <QSet>
#include <algorithm>
#include <limits>

namespace qd::cli {
namespace {

struct TimeRange {
    qint64 sinceMs = std::numeric_limits<qint64>::min();
    qint64 untilMs = std::numeric_limits<qint64>::max();
};

/// As in Docker and kubectl, a duration without a sign, such as "1h", is in the past.
Result<qint64> parseListingTime(const QString &text, qint64 nowUs)
{
    const auto time = logs::parseLogTime(text, nowUs);
    if (time || text.isEmpty() || !text.back().isLetter())
        return time;
    const auto ago = logs::parseLogTime(u'-' + text, nowUs);
    return ago ? ago : time;
}

Result<TimeRange> timeRangeOf(const Values &values)
{
    TimeRange range;
    const qint64 nowUs = QDateTime::currentMSecsSinceEpoch() * 1000;
    for (const auto &[name, ms] :
         {std::pair("since", &range.sinceMs), std::pair("until", &range.untilMs)}) {
        if (!values.has(name))
            continue;
        QD_TRY_ASSIGN(us, parseListingTime(values.text(name), nowUs));
        *ms = *us / 1000;
    }
    if (range.untilMs < range.sinceMs)
        return fail(code::badInput, QStringLiteral("--since is later than --until."));
    return range;
}

qint64 logRowTime(const QCborMap &row)
{
    return row.value(QLatin1String("time")).toInteger();
}

QString logRowId(const QCborMap &row)
{
    return row.value(QLatin1String("id")).toString();
}

class LogPrinter : public QObject {
public:
    LogPrinter(Invocation &run, LogListing listing, TimeRange range)
        : m_run(run)
        , m_listing(std::move(listing))
        , m_range(range)
    {
    }

    void printOnce()
    {
        m_run.settle(
            session::snapshot(m_run.client(), m_listing.collection),
            [this](const Result<session::Snapshot> &snapshot) {
                if (!snapshot)
                    return m_run.fail(snapshot.error());
                printAll(snapshot->revision, select(snapshot->rows));
                m_run.finish();
            });
    }

    void follow()
    {
        using session::Client;
        using session::Subscription;
        m_run.onInterrupt([this] { m_run.finish(); });
        m_live = m_run.client().subscribe(m_listing.collection);
        connect(m_live.get(), &Subscription::failed, this, [this](const Error &error) {
            m_run.fail(error);
        });
        connect(m_live.get(), &Subscription::reset, this, &LogPrinter::printNew);
        connect(
            m_live.get(), &Subscription::changed, this,
            [this](const QList<QCborMap> &rows, const QStringList &removed) {
                printNew(rows);
                for (const QString &id : removed)
                    m_seen.remove(id);
            });
        connect(&m_run.client(), &Client::stateChanged, this, [this](Client::State state) {
            const bool isConnected = state == Client::State::Connected;
            if (std::exchange(m_isConnected, isConnected) != isConnected)
                m_run.out().note(isConnected ? "Reconnected." : "Connection lost. Reconnecting.");
        });
    }

private:
    /// The rows that pass the filters, oldest first. --lines limits the first selection only.
    QList<LogListing::Row> select(QList<QCborMap> rows)
    {
        std::sort(rows.begin(), rows.end(), [](const QCborMap &a, const QCborMap &b) {
            const qint64 difference = logRowTime(a) - logRowTime(b);
            return difference != 0 ? difference < 0 : logRowId(a) < logRowId(b);
        });
        QList<LogListing::Row> selected;
        for (const QCborMap &row : std::as_const(rows)) {
            const qint64 ms = logRowTime(row);
            if (ms < m_range.sinceMs || ms > m_range.untilMs)
                continue;
            const auto formatted = m_listing.format(row);
            if (!formatted)
                m_run.out().error("Cannot read a row: " + formatted.error().text());
            std::optional<LogListing::Row> shown = formatted.value_or(std::nullopt);
            if (!shown)
                continue;
            shown->cells.prepend(
                QDateTime::fromMSecsSinceEpoch(ms).toString("yyyy-MM-dd HH:mm:ss"));
            selected.append(*shown);
        }
        const qint64 lines = m_run.values().number("lines", selected.size());
        if (std::exchange(m_isFirst, false) && lines < selected.size())
            return selected.last(lines);
        return selected;
    }

    void printAll(qint64 revision, const QList<LogListing::Row> &rows)
    {
        QJsonArray items;
        Table table(QStringList{"TIME"} + m_listing.headings);
        for (const LogListing::Row &row : rows) {
            if (m_run.json())
                items.append(row.json);
            else
                table.add(row.cells);
        }
        if (m_run.json())
            m_run.out().json({{"revision", revision}, {"items", items}});
        else if (table.isEmpty())
            m_run.out().line(m_listing.emptyText);
        else
            table.print(m_run.out());
    }

    /// Prints each row once, also across reconnects.
    void printNew(const QList<QCborMap> &rows)
    {
        QList<QCborMap> fresh;
        for (const QCborMap &row : rows) {
            const bool isIncomplete = m_listing.isIncomplete && m_listing.isIncomplete(row);
            if (!isIncomplete && !m_seen.contains(logRowId(row))) {
                m_seen.insert(logRowId(row));
                fresh.append(row);
            }
        }
        const QList<LogListing::Row> selected = select(fresh);
        for (const LogListing::Row &row : selected) {
            QStringList words;
            for (const Cell &cell : row.cells)
                words.append(m_run.out().coloured(
                    cell.text.isEmpty() ? "-" : visible(cell.text), cell.tone));
            if (m_run.json())
                m_run.out().jsonLine(row.json);
            else
                m_run.out().line(words.join("  "));
        }
    }

    Invocation &m_run;
    LogListing m_listing;
    TimeRange m_range;
    std::unique_ptr<session::Subscription> m_live;
    QSet<QString> m_seen;
    bool m_isFirst = true;
    bool m_isConnected = true;
};

} // namespace

QList<Option> logListingOptions()
{
    return {
        {"follow", {}, "keep printing new rows; with --json, one object per line", u'f'},
        {"since", "TIME", "from this time on: \"2026-12-18 19:30\", \"1h\" (ago), \"today\"", u'S'},
        {"until", "TIME", "up to this time", u'U'},
        {"lines", "N", "only the last N rows", u'n', {}, true}};
}

void printLog(Invocation &run, const LogListing &listing)
{
    const auto range = timeRangeOf(run.values());
    if (!range)
        return run.wrongUsage(range.error().text());
    if (run.values().has("follow") && run.values().has("until"))
        return run.wrongUsage(QStringLiteral("--follow cannot be combined with --until."));
    LogPrinter *const printer = run.keep(std::make_unique<LogPrinter>(run, listing, *range));
    if (run.values().has("follow"))
        printer->follow();
    else
        printer->printOnce();
}

bool matchesGroup(const Values &values, const QString &option, const QString &text)
{
    const QStringList wanted = values.all(option);
    return wanted.isEmpty() || std::any_of(wanted.begin(), wanted.end(), [&](const QString &one) {
               return text == one || text.startsWith(one + u'.');
           });
}

bool matchesPart(const Values &values, const QString &option, const QString &text)
{
    const QStringList wanted = values.all(option);
    return wanted.isEmpty() || std::any_of(wanted.begin(), wanted.end(), [&](const QString &one) {
               return text.contains(one);
           });
}

} // namespace qd::cli
