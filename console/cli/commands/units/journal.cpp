// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/units/journal.h"

#include "console/cli/core/confirm.h"
#include "console/cli/core/journal_place.h"
#include "console/cli/core/journal_query.h"
#include "console/cli/core/use_text.h"
#include "console/client/logs/cluster_log.h"
#include "console/client/logs/journal_lists.h"
#include "shared/base/clock.h"
#include "shared/protocol/api/methods/journal.h"

namespace qd::cli {
namespace {

using logs::LogForm;
using logs::LogSource;

/// The forms for people say when a machine was started anew.
bool tellsBoots(LogForm form)
{
    return form < LogForm::Export;
}

/// Prints entries as they come, and notes beside them, on standard error, what is missing.
class Journal : public QObject {
public:
    Journal(
        Invocation &run, const JournalQuery &query, const logs::LogPosition &from,
        logs::LogTextOptions form)
        : m_run(run)
        , m_log(run.client(), query, from)
        , m_form(std::move(form))
        , m_follow(query.follow)
        , m_quiet(run.values().has(QStringLiteral("quiet")))
    {
        connect(&m_log, &logs::ClusterLog::arrived, this, &Journal::print);
        connect(&m_log, &logs::ClusterLog::sourcesChanged, this, &Journal::tellSources);
        connect(&m_log, &logs::ClusterLog::ended, this, &Journal::finish);
        run.onInterrupt([this] { leave(); });
        m_log.start();
    }

private:
    void print(const QList<logs::LogLine> &lines)
    {
        QByteArray out;
        for (const logs::LogLine &line : lines) {
            QByteArray &boot = m_boots[line.node.id];
            if (!boot.isEmpty() && boot != line.record.bootId && !m_quiet &&
                tellsBoots(m_form.form))
                out += bootText(line);
            boot = line.record.bootId;
            out += logs::logText(line.record, m_form);
        }
        m_any = true;
        m_run.out().bytes(out);
    }

    QByteArray bootText(const logs::LogLine &line) const
    {
        const QByteArray node =
            m_log.sources().size() > 1 ? line.node.name.toUtf8() + ": " : QByteArray();
        return "-- " + node + "Boot " + line.record.bootId + " --\n";
    }

    /// Of each node once that it is away, and that it is back.
    void tellSources()
    {
        for (const LogSource &source : m_log.sources()) {
            const bool isAway = source.state == LogSource::State::Away;
            if (isAway == m_away.contains(source.node.id))
                continue;
            if (isAway)
                m_away.insert(source.node.id);
            else
                m_away.remove(source.node.id);
            if (m_quiet)
                continue;
            const QString name = source.node.name;
            m_run.out().note(
                !isAway    ? QStringLiteral("-- Reconnected to %1 --").arg(name)
                : m_follow ? QStringLiteral("-- %1 Waiting for %2 --")
                                 .arg(ended(explain(source.trouble)), name)
                           : QStringLiteral("-- %1 Its entries are missing. --")
                                 .arg(ended(explain(source.trouble))));
        }
    }

    void finish(const Error &error)
    {
        if (!error.code.isEmpty())
            return m_run.fail(error);
        const QList<LogSource> &sources = m_log.sources();
        const bool noneThere =
            !sources.isEmpty() && std::all_of(sources.begin(), sources.end(), [](const auto &one) {
                return one.state == LogSource::State::Away;
            });
        if (noneThere)
            return m_run.finish(exit_status::cannotReach);
        if (!m_any && !m_quiet)
            m_run.out().line(QStringLiteral("-- No entries --"));
        const logs::LogPosition position = m_log.position();
        if (m_run.values().has(QStringLiteral("show-cursor")) && !position.isEmpty())
            m_run.out().line(QStringLiteral("-- cursor: ") + position.text());
        leave();
    }

    void leave()
    {
        if (const auto noted = notePlace(m_run.values(), m_log.position()); !noted)
            m_run.fail(noted.error());
        else
            m_run.finish();
    }

    Invocation &m_run;
    logs::ClusterLog m_log;
    const logs::LogTextOptions m_form;
    const bool m_follow;
    const bool m_quiet;
    bool m_any = false;
    QHash<QString, QByteArray> m_boots; ///< of each node's last entry
    QSet<QString> m_away;
};

/// What the nodes' indexes know, a heading a node where there are several.
template <class T, class Print>
void printEach(Invocation &run, const QFuture<Result<logs::PerNode<T>>> &asked, Print print)
{
    run.then(asked, [&run, print](const logs::PerNode<T> &answers) {
        int reached = 0;
        for (const auto &[node, answer] : answers) {
            if (!answer) {
                run.out().note(QStringLiteral("-- %1 --").arg(explain(answer.error())));
                continue;
            }
            ++reached;
            print(node, *answer, answers.size() > 1);
        }
        run.finish(reached > 0 ? exit_status::done : exit_status::cannotReach);
    });
}

void listBoots(Invocation &run, const QStringList &nodes)
{
    const bool utc = run.values().has(QStringLiteral("utc"));
    printEach<QList<JournalBoot>>(
        run, logs::journalBoots(run.client(), nodes),
        [&run, utc](const Node &node, const QList<JournalBoot> &boots, bool several) {
            if (run.json()) {
                for (const JournalBoot &boot : boots) {
                    QJsonObject row = codec::toJson(boot);
                    row.insert(QStringLiteral("node"), node.name);
                    run.out().jsonLine(row);
                }
                return;
            }
            if (several)
                run.out().line(run.out().coloured(node.name, Tone::Head));
            run.out().bytes(logs::bootTable(boots, utc));
        });
}

void tellUsage(Invocation &run, const QStringList &nodes)
{
    printEach<qint64>(
        run, logs::journalUsage(run.client(), nodes), [&run](const Node &node, qint64 bytes, bool) {
            if (run.json())
                run.out().jsonLine(
                    {{QStringLiteral("node"), node.name}, {QStringLiteral("bytes"), bytes}});
            else
                run.out().line(QStringLiteral("Archived and active journals take up %1 on %2.")
                                   .arg(bytesText(double(bytes)), node.name));
        });
}

void printVacuum(Invocation &run, const QStringList &nodes, const logs::Vacuum &what)
{
    const bool removes = what.size > 0 || what.files > 0 || what.ageUs > 0;
    printEach<qint64>(
        run, logs::journalVacuum(run.client(), nodes, what),
        [&run, removes](const Node &node, qint64 bytes, bool) {
            if (run.json())
                run.out().jsonLine(
                    {{QStringLiteral("node"), node.name}, {QStringLiteral("bytes"), bytes}});
            else if (removes)
                run.out().line(QStringLiteral("%1: freed %2 of archived journals.")
                                   .arg(node.name, bytesText(double(bytes))));
        });
}

void vacuum(Invocation &run, const QStringList &nodes, const logs::Vacuum &what)
{
    const api::JournalVacuum request{what.rotate, what.size, what.files, what.ageUs};
    withConsent(run, api::kJournalVacuum.name, api::toMap(request), "Delete them?", [=, &run] {
        printVacuum(run, nodes, what);
    });
}

void listValues(Invocation &run, const QStringList &nodes, const QString &field)
{
    const auto known = std::make_shared<QSet<QByteArray>>();
    printEach<logs::FieldValues>(
        run, logs::journalValues(run.client(), nodes, field),
        [&run, known](const Node &node, const logs::FieldValues &values, bool) {
            QByteArray out;
            for (const QByteArray &value : values.items) {
                if (!known->contains(value))
                    out += value + '\n';
                known->insert(value);
            }
            run.out().bytes(out);
            if (values.more)
                run.out().note(QStringLiteral("-- %1 has too many values; the list is truncated --")
                                   .arg(node.name));
        });
}

} // namespace

void printJournal(Invocation &run, const QStringList &units)
{
    const Values &values = run.values();
    auto query = journalQuery(values, SystemClock().wallUs());
    const auto form = journalForm(values, run.json(), run.out().isTerminal());
    const auto from = placeToBegin(values);
    if (!query)
        return run.wrongUsage(query.error().message);
    if (!form)
        return run.wrongUsage(form.error().message);
    if (!from && from.error().code == code::badInput)
        return run.wrongUsage(from.error().message);
    if (!from)
        return run.fail(from.error());
    query->units += units;
    if (query->follow && !from->isEmpty())
        query->lines = -1; // all that has come since, and what comes
    const auto clearing = journalVacuum(values);
    if (!clearing)
        return run.wrongUsage(clearing.error().message);
    run.onInterrupt([&run] { run.finish(); });
    if (*clearing)
        vacuum(run, query->nodes, **clearing);
    else if (values.has(QStringLiteral("list-boots")))
        listBoots(run, query->nodes);
    else if (values.has(QStringLiteral("disk-usage")))
        tellUsage(run, query->nodes);
    else if (values.has(QStringLiteral("field")) || values.has(QStringLiteral("fields")))
        listValues(run, query->nodes, values.text(QStringLiteral("field")));
    else
        run.keep(std::make_unique<Journal>(run, *query, *from, *form));
}

QD_COMMAND(370)
Applet journalApplet()
{
    Applet applet;
    applet.words = QStringList{"journal"};
    applet.summary = "Print the merged journal of all nodes, using journalctl's options.";
    applet.details =
        "Entries from all nodes are sorted by time. Each MATCH is a unit, the path of an\n"
        "executable, or FIELD=value. Matches on the same field are alternatives, and \"+\"\n"
        "between matches means OR. If a node's entries cannot be read, this is reported on\n"
        "standard error. With -f, the command waits for lost nodes to return and includes nodes\n"
        "that join.";
    applet.arguments = {
        {"MATCH", "unit, field match or executable, e.g. hello.service, _PID=1, /usr/bin/etcd",
         Argument::Count::Any}};
    applet.options = journalOptions();
    applet.examples = QStringList{
        "qdctl journal hello.service", "qdctl journal -f -u 'web-*' -p warning",
        "qdctl journal --node node-1 --node node-2 --since -1h -g 'time ?out'",
        "qdctl journal -b -o json _TRANSPORT=kernel + SYSLOG_IDENTIFIER=sshd"};
    applet.exits = QStringList{"0 success, or interrupted by Ctrl+C", "3 no node responded"};
    applet.run = [](Invocation &run) { printJournal(run, {}); };
    return applet;
}

} // namespace qd::cli
