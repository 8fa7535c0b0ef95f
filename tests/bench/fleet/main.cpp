// SPDX-License-Identifier: GPL-3.0-or-later
// qd-bench-fleet: what clusters of growing size cost, ten units a node: the engine's decisions, its
// memory, and what machines write while nothing happens.
#include "tests/bench/fleet/at_rest.h"
#include "tests/bench/fleet/invented.h"
#include "tests/bench/fleet/placing.h"
#include "tests/bench/fleet/table.h"

#include <QCommandLineParser>
#include <QCoreApplication>
#include <QLoggingCategory>
#include <QThread>
#include <cstdio>

using namespace qd::bench;

namespace {

/// Runs beside the rest: it mostly waits.
class RestThread : public QThread {
public:
    RestThread(int units, int seconds)
        : m_units(units)
        , m_seconds(seconds)
    {
        start();
    }
    AtRest result()
    {
        wait();
        return m_result;
    }

protected:
    void run() override { m_result = measureAtRest(m_units, m_seconds); }

private:
    int m_units;
    int m_seconds;
    AtRest m_result;
};

struct Columns {
    std::vector<double> all, allAsking, some, single, looks, begin, memory, writes, bytes;
    bool areComplete = true;
};

void measure(int nodes, Columns &out)
{
    fprintf(stderr, "%d nodes ...\n", nodes);
    const Placing plain = measurePlacing(nodes, false);
    const Placing asking = measurePlacing(nodes, true);
    out.areComplete = out.areComplete && plain.isComplete && asking.isComplete;
    out.all.push_back(plain.allMs);
    out.allAsking.push_back(asking.allMs);
    out.some.push_back(plain.someMs);
    out.single.push_back(plain.singleMs);
    out.looks.push_back(plain.looks);
    const Leading leading = measureLeading(nodes);
    out.begin.push_back(leading.beginMs);
    out.memory.push_back(leading.memoryMiB);
}

void report(const std::vector<int> &sizes, const Columns &of)
{
    printTable(
        sizes, {{QStringLiteral("all units placed from nothing, ms"), of.all},
                {QStringLiteral("the same, three of ten ask for something, ms"), of.allAsking},
                {QStringLiteral("units of 1 % of the nodes placed anew, ms"), of.some},
                {QStringLiteral("units of one lost node placed anew, ms"), of.single},
                {QStringLiteral("... looks at units and machines, each"), of.looks},
                {QStringLiteral("a new leader has its plan, ms"), of.begin},
                {QStringLiteral("memory of the leader, MiB"), of.memory},
                {QStringLiteral("at rest: writes to the store a second"), of.writes},
                {QStringLiteral("at rest: bytes in the store's log a second"), of.bytes}});
}

/// A machine's renewals are not to grow with its units.
void tellOfOneMachine(const AtRest &few, const AtRest &many)
{
    printf(
        "\na machine at rest writes %.3f times a second with %d units (%.0f bytes), %.3f with %d "
        "(%.0f bytes)\n",
        few.machine.count, kUnitsPerNode, few.machine.bytes, many.machine.count, 10 * kUnitsPerNode,
        many.machine.bytes);
}

} // namespace

int main(int argc, char **argv)
{
    QCoreApplication app(argc, argv);
    QLoggingCategory::setFilterRules(QStringLiteral("qd.fleet=false"));
    QCommandLineParser parser;
    parser.addHelpOption();
    const QCommandLineOption nodes(
        QStringLiteral("nodes"),
        QStringLiteral(
            "Comma-separated cluster sizes to measure in turn (default: 1000,10000,100000)."),
        QStringLiteral("n,n"), QStringLiteral("1000,10000,100000"));
    const QCommandLineOption rest(
        QStringLiteral("rest"),
        QStringLiteral("Time for which idle machines are measured (default: 120)."),
        QStringLiteral("seconds"), QStringLiteral("120"));
    parser.addOptions({nodes, rest});
    parser.process(app);
    const int seconds = std::max(1, parser.value(rest).toInt());
    RestThread few(kUnitsPerNode, seconds);
    RestThread many(10 * kUnitsPerNode, seconds);
    std::vector<int> sizes;
    Columns columns;
    for (const QString &size : parser.value(nodes).split(QLatin1Char(','))) {
        sizes.push_back(std::max(1, size.toInt()));
        measure(sizes.back(), columns);
    }
    const AtRest each = few.result();
    for (const int size : sizes) {
        columns.writes.push_back(size * each.machine.count + each.leader.count);
        columns.bytes.push_back(size * each.machine.bytes + each.leader.bytes);
    }
    report(sizes, columns);
    tellOfOneMachine(each, many.result());
    if (!columns.areComplete)
        printf("some units have found no place\n");
    return columns.areComplete ? 0 : 1;
}
