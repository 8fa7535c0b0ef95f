// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/containers/container_table.h"

#include <csignal>

namespace qd::models {
namespace {

QString containerStateText(const Container &row)
{
    switch (row.state) {
    case Container::State::Created:
        return ContainerTable::tr("created");
    case Container::State::Running:
        return ContainerTable::tr("running");
    case Container::State::Paused:
        return ContainerTable::tr("paused");
    case Container::State::Restarting:
        return ContainerTable::tr("restarting");
    case Container::State::Exited:
        break;
    }
    return ContainerTable::tr("exited (%1)").arg(row.exitCode);
}

QString portsText(const Container &row)
{
    QStringList ports = row.ports;
    for (QString &port : ports) {
        if (const QLatin1String anyAddress("0.0.0.0:"); port.startsWith(anyAddress))
            port.remove(0, anyAddress.size());
    }
    return ports.join(QLatin1String(", "));
}

std::vector<Column<Container>> containerColumns()
{
    return {
        {[](const Container &row) { return lastKnownIf(row.stale, containerStateText(row)); }},
        {[](const Container &row) { return row.name; }},
        {[](const Container &row) { return row.image; }},
        {nodeLabel<Container>},
        {[](const Container &row) { return row.runtime; }},
        {[](const Container &row) { return row.address; }},
        {portsText},
        {[](const Container &row) { return row.unit; }},
        ageColumn<&Container::created, Container>(),
        {[](const Container &row) { return row.id.left(12); }}};
}

} // namespace

ContainerTable::ContainerTable(QObject *parent)
    : NodeRowTable(&Container::id, QLatin1String("id"), containerColumns(), parent)
{
    sortBy(Name, false);
}

Tone::Value ContainerTable::toneOfRow(const Container &row) const
{
    if (row.stale)
        return Tone::Neutral;
    switch (row.state) {
    case Container::State::Created:
        return Tone::Neutral;
    case Container::State::Running:
        return Tone::Good;
    case Container::State::Paused:
    case Container::State::Restarting:
        return Tone::Warn;
    case Container::State::Exited:
        break;
    }
    constexpr int kTerminated = 128 + SIGTERM; // the usual result of a stop
    return row.exitCode == 0 || row.exitCode == kTerminated ? Tone::Neutral : Tone::Bad;
}

QString ContainerTable::summary() const
{
    if (total() == 0)
        return {};
    const int lastKnown = countIf([this](const Container &row) { return isLastKnown(row); });
    if (lastKnown == total())
        return tr("%1 last known").arg(lastKnown);
    const int running = countIf([this](const Container &row) {
        return row.state == Container::State::Running && !isLastKnown(row);
    });
    const QString text = tr("%1 of %2 running").arg(running).arg(total());
    return lastKnown == 0 ? text : tr("%1, %2 unknown").arg(text).arg(lastKnown);
}

QStringList ContainerTable::verbsOf(const QString &id) const
{
    const Container *const row = find(id);
    if (row == nullptr)
        return {};
    if (row->runtime == u"rkt") // a pod runs only once
        return row->state == Container::State::Running ? QStringList{"stop", "remove"}
                                                       : QStringList{"remove"};
    switch (row->state) {
    case Container::State::Running:
        return {"stop", "restart", "pause", "remove"};
    case Container::State::Paused:
        return {"unpause", "stop", "remove"};
    case Container::State::Restarting:
        return {"stop", "remove"};
    case Container::State::Created:
    case Container::State::Exited:
        break;
    }
    return {"start", "remove"};
}

} // namespace qd::models
