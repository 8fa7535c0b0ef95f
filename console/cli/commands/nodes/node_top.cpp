// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/use_text.h"
#include "console/cli/core/workload_output.h"
#include "shared/protocol/api/methods/metrics.h"

namespace qd::cli {
namespace {

Cell usageShareCell(qint64 used, qint64 capacity)
{
    return numberCell(
        percentText(used < 0 || capacity <= 0 ? -1 : 100 * double(used) / double(capacity)));
}

void printNodeUsage(Invocation &run, const QList<NodeUsage> &nodes)
{
    const auto bytes = [](qint64 count) { return numberCell(bytesText(double(count))); };
    Table table({"NAME", "CPU", "CPU%", "MEMORY", "MEMORY%", "DISK", "DISK%", "RX/S", "TX/S"});
    for (const NodeUsage &node : nodes) {
        if (node.stale)
            continue; // It is among the warnings.
        table.add(
            {node.nodeName,
             numberCell(
                 node.cpuMillicores < 0 ? QStringLiteral("-")
                                        : QStringLiteral("%1m").arg(node.cpuMillicores)),
             usageShareCell(node.cpuMillicores, node.cpuCapacityMillicores),
             bytes(node.memoryBytes), usageShareCell(node.memoryBytes, node.memoryCapacityBytes),
             bytes(node.diskBytes), usageShareCell(node.diskBytes, node.diskCapacityBytes),
             bytes(node.receivedBytesPerSecond), bytes(node.sentBytesPerSecond)});
    }
    table.print(run.out());
}

} // namespace

QD_COMMAND(80)
Applet nodeTopApplet()
{
    Applet applet;
    applet.words = QStringList{"node", "top"};
    applet.summary = "Show the CPU, memory, disk and network usage of each node.";
    applet.details = "Figures are at most 10 seconds old; \"-\" means unknown. A node that cannot "
                     "be reached is reported as a warning on standard error.";
    applet.examples = QStringList{"qdctl node top", "qdctl node top --json"};
    applet.run = [](Invocation &run) {
        run.then(run.call(api::kMetricsNodes), [&run](const auto &listing) {
            if (run.json())
                run.out().json(listingJson(listing));
            else
                printNodeUsage(run, listing.items);
            printWarnings(run.out(), listing.warnings);
            run.finish();
        });
    };
    return applet;
}

} // namespace qd::cli
