// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/use_meter.h"

#include "shared/formats/unitfile/unit_name.h"

#include <limits>

namespace qd::nodeunits {

namespace {

constexpr quint64 kUnknown = std::numeric_limits<quint64>::max();

/// A figure of a control group; -1 when the engine does not count it.
qint64 counted(const QVariantMap &properties, const char *name)
{
    const quint64 value = properties.value(QLatin1String(name), kUnknown).toULongLong();
    return value == kUnknown ? -1 : qint64(value);
}

double added(double sum, double more)
{
    return more < 0 ? sum : qMax(0.0, sum) + more;
}

double grown(double before, double is)
{
    return is < 0 ? -1 : qMax(0.0, is - qMax(0.0, before));
}

NodeProcess rowOf(const UnitProcess &process, const ProcessFigures &is, const QString &unit)
{
    NodeProcess row;
    row.pid = qint32(process.pid);
    row.id = QString::number(process.pid);
    row.parent = is.parent;
    row.unit = unit;
    row.name = is.name;
    row.command = process.command;
    row.user = is.user;
    row.state = is.state;
    row.threads = is.threads;
    row.cpuMs = is.cpuMs;
    row.memory = is.memory;
    return row;
}

} // namespace

QString unitOfGroup(const QString &group)
{
    const QStringList parts = group.split(u'/', Qt::SkipEmptyParts);
    for (auto part = parts.rbegin(); part != parts.rend(); ++part) {
        if (unitfile::isValidName(*part))
            return *part;
    }
    return QStringLiteral("-.slice");
}

UseMeter::Counts UseMeter::Counts::since(const Counts &before) const
{
    return {
        grown(before.cpuMs, cpuMs), grown(before.readBytes, readBytes),
        grown(before.writtenBytes, writtenBytes)};
}

void UseMeter::Counts::add(const Counts &more)
{
    cpuMs = added(cpuMs, more.cpuMs);
    readBytes = added(readBytes, more.readBytes);
    writtenBytes = added(writtenBytes, more.writtenBytes);
}

void UseMeter::Sum::add(const ProcessFigures &process, const Counts &more)
{
    row.cpuMs = qMax<qint64>(0, row.cpuMs) + process.cpuMs;
    row.memory = qMax<qint64>(0, row.memory) + process.memory;
    row.tasks = qMax<qint64>(0, row.tasks) + process.threads;
    grown.add(more);
}

/// What the control group tells is more exact than the sum over processes: it counts those that
/// have ended, and shared memory once.
void UseMeter::takeGroup(Sum &sum, const QVariantMap &properties)
{
    const double cpuNs = double(counted(properties, "CPUUsageNSec"));
    const Counts is{
        cpuNs < 0 ? -1 : cpuNs / 1e6, double(counted(properties, "IOReadBytes")),
        double(counted(properties, "IOWriteBytes"))};
    const Counts more = is.since(std::exchange(m_group, is));
    if (is.cpuMs >= 0) {
        sum.row.cpuMs = qint64(is.cpuMs);
        sum.grown.cpuMs = more.cpuMs;
    }
    if (is.readBytes >= 0)
        sum.grown.readBytes = more.readBytes;
    if (is.writtenBytes >= 0)
        sum.grown.writtenBytes = more.writtenBytes;
    if (const qint64 tasks = counted(properties, "TasksCurrent"); tasks >= 0)
        sum.row.tasks = tasks;
    if (const qint64 memory = counted(properties, "MemoryCurrent"); memory >= 0) {
        sum.row.memory = memory;
        sum.row.byGroup = true;
    }
}

UseMeter::Rows UseMeter::take(
    const QString &unit, const QVariantMap &properties, const QList<UnitProcess> &processes,
    const Figures &figures, const Moment &now)
{
    const double seconds = m_atUs > 0 ? double(now.monotonicUs - m_atUs) / 1e6 : 0;
    const auto rate = [seconds](double amount) {
        return seconds > 0 && amount >= 0 ? amount / seconds : -1;
    };
    const auto percent = [&rate](double cpuMs) { return rate(cpuMs / 10); };
    Rows out;
    QMap<QString, Sum> sums;
    if (!unit.isEmpty())
        sums[unit].row.tasks = 0; // until one is found
    QHash<quint32, Seen> seen;
    for (const UnitProcess &process : processes) {
        const auto is = figures(process.pid);
        if (!is)
            continue; // it has ended meanwhile
        const Counts counts{double(is->cpuMs), double(is->readBytes), double(is->writtenBytes)};
        const Seen before = m_seen.value(process.pid);
        const Counts more = counts.since(before.begun == is->begun ? before.counts : Counts{});
        seen.insert(process.pid, {is->begun, counts});
        const QString owner = unitOfGroup(process.group);
        out.processes.append(rowOf(process, *is, owner));
        out.processes.last().cpuPercent = percent(more.cpuMs);
        sums[unit.isEmpty() ? owner : unit].add(*is, more);
    }
    if (!unit.isEmpty())
        takeGroup(sums[unit], properties);
    for (auto sum = sums.begin(); sum != sums.end(); ++sum) {
        UnitUse row = sum->row;
        row.name = sum.key();
        row.at = QDateTime::fromMSecsSinceEpoch(now.wallUs / 1000, Qt::UTC);
        row.cpuPercent = percent(sum->grown.cpuMs);
        row.readRate = rate(sum->grown.readBytes);
        row.writeRate = rate(sum->grown.writtenBytes);
        out.units.append(row);
    }
    m_seen = seen;
    m_atUs = now.monotonicUs;
    return out;
}

} // namespace qd::nodeunits
