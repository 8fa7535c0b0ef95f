// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/process_tree.h"

#include <QMap>
#include <algorithm>

namespace qd::session {

QList<TreeProcess> processTree(const QList<NodeProcess> &processes)
{
    QMap<qint32, NodeProcess> byPid;
    for (const NodeProcess &process : processes)
        byPid.insert(process.pid, process);
    QMap<qint32, QList<qint32>> children; // by pid; 0: the top
    for (const NodeProcess &process : std::as_const(byPid)) {
        const bool isBelow = process.parent != process.pid && byPid.contains(process.parent);
        children[isBelow ? process.parent : 0].append(process.pid);
    }
    QList<TreeProcess> out;
    // What is still to be shown, the next one last.
    QList<TreeProcess> open;
    const auto push = [&](qint32 parent, int depth, const QList<bool> &above) {
        const QList<qint32> all = children.take(parent);
        for (auto pid = all.rbegin(); pid != all.rend(); ++pid)
            open.append({byPid.value(*pid), depth, above + QList<bool>{pid != all.rbegin()}});
    };
    push(0, 0, {});
    while (!open.isEmpty()) {
        out.append(open.takeLast());
        const TreeProcess line = out.last();
        push(line.process.pid, line.depth + 1, line.goesOn);
    }
    return out;
}

QString branchText(const TreeProcess &line)
{
    QString out;
    for (qsizetype step = 1; step < line.goesOn.size(); ++step) {
        const bool isLast = step == line.goesOn.size() - 1;
        const bool goesOn = line.goesOn.at(step);
        if (isLast)
            out += goesOn ? QStringLiteral("├─") : QStringLiteral("└─");
        else
            out += goesOn ? QStringLiteral("│ ") : QStringLiteral("  ");
    }
    return out;
}

} // namespace qd::session
