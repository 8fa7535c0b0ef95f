// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/network/reachability.h"

#include "console/models/common/words.h"

namespace qd::models {
namespace {

QVariantMap matrixCell(const QString &to, const QString &text, Tone::Value tone)
{
    return {{"to", to}, {"text", text}, {"tone", int(tone)}};
}

} // namespace

QString roundTripText(qint64 microseconds)
{
    const int decimals = microseconds < 10'000 ? 2 : 0;
    return QObject::tr("%1 ms").arg(double(microseconds) / 1000, 0, 'f', decimals);
}

Reachability arrangeProbes(const QList<api::NetworkProbe> &probes, QStringList nodes)
{
    QHash<std::pair<QString, QString>, const api::NetworkProbe *> byPair;
    for (const api::NetworkProbe &probe : probes) {
        byPair.insert({probe.from, probe.to}, &probe);
        nodes << probe.from << probe.to;
    }
    nodes.removeAll(QString());
    nodes.removeDuplicates();
    nodes.sort();

    Reachability result;
    result.nodes = nodes;
    for (const QString &from : std::as_const(nodes)) {
        QVariantList cells;
        for (const QString &to : std::as_const(nodes)) {
            const api::NetworkProbe *const probe = byPair.value({from, to});
            if (probe == nullptr && from == to) {
                cells.append(matrixCell(to, {}, Tone::Neutral));
                continue;
            }
            ++result.pairs;
            if (probe == nullptr) {
                cells.append(matrixCell(to, QObject::tr("no result"), Tone::Warn));
            } else if (probe->reachable) {
                ++result.reachable;
                cells.append(matrixCell(to, roundTripText(probe->roundTripUs), Tone::Good));
            } else {
                cells.append(matrixCell(to, QObject::tr("unreachable"), Tone::Bad));
                result.failures.append(QObject::tr("%1 to %2: %3").arg(from, to, probe->error));
            }
        }
        result.rows.append(QVariantMap{{"from", from}, {"cells", cells}});
    }
    if (const qsizetype more = result.failures.size() - Reachability::kMaxFailures; more > 0) {
        result.failures.resize(Reachability::kMaxFailures);
        result.failures.append(QObject::tr("%1 more; qdctl network test lists all").arg(more));
    }
    return result;
}

} // namespace qd::models
