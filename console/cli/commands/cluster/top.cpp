// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/named_node.h"
#include "console/cli/core/table.h"
#include "console/cli/core/use_text.h"
#include "shared/base/terminal_filter.h"

#include <algorithm>

namespace qd::cli {
namespace {

using session::NodeUnitsApi;

const QString kCount = QStringLiteral("count");
const QString kLines = QStringLiteral("lines");
constexpr int kLinesUnlessTold = 20;

/// Shows each sample of what a node's units use, or of its processes, until there were enough.
class Top : public QObject {
public:
    Top(Invocation &run, const NodeUnitsApi &engine)
        : m_run(run)
        , m_processes(run.values().has(QStringLiteral("processes")))
        , m_rows(engine.watch(
              m_processes ? QStringLiteral("nodeProcesses") : QStringLiteral("nodeUse")))
    {
        using session::Subscription;
        const int told = int(run.values().number(kCount, 0));
        m_left = told > 0 ? told : run.out().isTerminal() ? -1 : 1;
        connect(m_rows.get(), &Subscription::failed, this, [this](const Error &error) {
            m_run.fail(error);
        });
        connect(m_rows.get(), &Subscription::reset, this, [this](const QList<QCborMap> &rows) {
            m_known.clear();
            take(rows, {});
            // Where nothing runs there is no second sample: it would be the same.
            if (rows.isEmpty() && m_left > 0) {
                m_run.out().note(QStringLiteral("No unit has processes."));
                m_run.finish();
            }
        });
        connect(m_rows.get(), &Subscription::changed, this, &Top::take);
        run.onInterrupt([&run] { run.finish(); });
    }

private:
    void take(const QList<QCborMap> &rows, const QStringList &removed)
    {
        const QString key = m_processes ? QStringLiteral("id") : QStringLiteral("name");
        for (const QCborMap &row : rows)
            m_known.insert(row.value(key).toString(), row);
        for (const QString &gone : removed)
            m_known.remove(gone);
        // What is used in a second is known from the second sample on.
        const bool hasRates = std::any_of(m_known.cbegin(), m_known.cend(), [](const auto &row) {
            return row.value(QLatin1String("cpuPercent")).toDouble(-1) >= 0;
        });
        if (!hasRates)
            return;
        if (m_processes)
            show<NodeProcess>();
        else
            show<UnitUse>();
        if (m_left > 0 && --m_left == 0)
            m_run.finish();
    }
    template <class T>
    void show()
    {
        QList<T> all;
        for (const QCborMap &row : std::as_const(m_known)) {
            if (const auto noun = codec::fromCbor<T>(row))
                all.append(*noun);
        }
        std::sort(all.begin(), all.end(), [](const T &a, const T &b) {
            return std::pair(a.cpuPercent, a.memory) > std::pair(b.cpuPercent, b.memory);
        });
        all = all.mid(0, m_run.values().number(kLines, kLinesUnlessTold));
        if (m_run.json())
            return m_run.out().jsonLine(listJson(m_rows->revision(), all));
        if (m_run.out().isTerminal()) // the next sample takes the place of this one
            m_run.out().bytes(trustedEscape() + "[H" + trustedEscape() + "[2J");
        print(all);
    }
    void print(const QList<UnitUse> &units)
    {
        Table table({"UNIT", "TASKS", "%CPU", "MEMORY", "READ/S", "WRITTEN/S"});
        for (const UnitUse &unit : units)
            table.add(
                {unit.name, numberCell(QString::number(unit.tasks)),
                 numberCell(percentText(unit.cpuPercent)),
                 numberCell(bytesText(double(unit.memory))), numberCell(bytesText(unit.readRate)),
                 numberCell(bytesText(unit.writeRate))});
        table.print(m_run.out());
    }
    void print(const QList<NodeProcess> &processes)
    {
        Table table({"PID", "USER", "S", "%CPU", "MEMORY", "TIME", "UNIT", "COMMAND"});
        for (const NodeProcess &process : processes)
            table.add(
                {qint64(process.pid), process.user, process.state,
                 numberCell(percentText(process.cpuPercent)),
                 numberCell(bytesText(double(process.memory))), numberCell(cpuText(process.cpuMs)),
                 process.unit, process.command});
        table.print(m_run.out());
    }

    Invocation &m_run;
    bool m_processes;
    std::unique_ptr<session::Subscription> m_rows;
    QMap<QString, QCborMap> m_known;
    int m_left = 1; ///< samples to be shown; negative: no end
};

void top(Invocation &run)
{
    withEngine(
        run, [&run](const NodeUnitsApi &engine) { run.keep(std::make_unique<Top>(run, engine)); });
}

} // namespace

QD_COMMAND(560)
Applet topApplet()
{
    Applet out;
    out.words = QStringList{"top"};
    out.summary = "Show a node's units by resource usage, updated every second.";
    out.details =
        "Shows CPU usage (as a percentage of one CPU), memory, and disk bytes read and written.\n"
        "Runs until Ctrl+C on a terminal; otherwise prints one sample. The node collects these\n"
        "metrics only while the command runs.";
    out.options = {
        nodeOption(),
        {"processes", {}, "show processes instead of units", QLatin1Char('p')},
        {"count", "N", "exit after N samples", QLatin1Char('n'), {}, true},
        {"lines", "N", "maximum number of lines (default: 20)", {}, {}, true}};
    out.examples =
        QStringList{"qdctl top --node node-2", "qdctl top --node node-2 --processes --count 1"};
    out.run = top;
    return out;
}

} // namespace qd::cli
