// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/tracing/activity.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <algorithm>

namespace qd::tracing {
namespace {

constexpr qsizetype kProcessNameBytes = 15;
constexpr qsizetype kEventNumbers = 9;

const ProcessTotals *findSame(const Snapshot &snapshot, const ProcessTotals &process)
{
    const auto found = snapshot.processes.constFind(process.record.pid);
    const bool isSame =
        found != snapshot.processes.end() && found->startTicks == process.startTicks;
    return isSame ? &*found : nullptr;
}

/// The kernel adds a reaped child's I/O to its parent's. Returns, by PID, how much of that has
/// already been reported for the descendants that are gone.
QHash<int, qint64> inheritedBytes(const Snapshot &before, const Snapshot &after)
{
    QHash<int, qint64> inherited;
    for (const ProcessTotals &process : before.processes) {
        const ProcessTotals *heir = &process;
        for (qsizetype steps = before.processes.size(); heir && !findSame(after, *heir); --steps) {
            const auto parent = before.processes.constFind(heir->record.ppid);
            heir = parent == before.processes.end() || steps == 0 ? nullptr : &*parent;
        }
        if (heir && heir != &process)
            inherited[heir->record.pid] += process.record.bytes.value_or(0);
    }
    return inherited;
}

} // namespace

QList<Observed> activityBetween(const Snapshot &before, const Snapshot &after)
{
    const QHash<int, qint64> inherited = inheritedBytes(before, after);
    QList<Observed> activity;
    for (const ProcessTotals &process : after.processes) {
        api::TraceRecord &record = activity.emplace_back(process).record;
        const ProcessTotals *earlier = findSame(before, process);
        if (!earlier)
            continue;
        record.cpuMs -= earlier->record.cpuMs;
        if (record.bytes) {
            const qint64 reported =
                earlier->record.bytes.value_or(*record.bytes) + inherited.value(record.pid);
            record.bytes = std::max<qint64>(0, *record.bytes - reported);
        }
    }
    for (auto socket = after.sockets.begin(); socket != after.sockets.end(); ++socket) {
        const qint64 bytes = socket->bytes - before.sockets.value(socket.key()).bytes;
        if (bytes <= 0 || !after.processes.contains(socket->pid))
            continue;
        api::TraceRecord &record = activity.emplace_back(after.processes.value(socket->pid)).record;
        record.type = QStringLiteral("connection");
        record.target = socket->endpoints;
        record.cpuMs = 0;
        record.bytes = bytes;
    }
    std::stable_sort(activity.begin(), activity.end(), [](const Observed &a, const Observed &b) {
        return std::tie(a.record.cpuMs, a.record.bytes) > std::tie(b.record.cpuMs, b.record.bytes);
    });
    return activity;
}

QString commandText(const QByteArray &arguments, qint64 size)
{
    const QByteArray line = arguments.left(kMaxCommandBytes).replace('\0', ' ').trimmed();
    return QString::fromUtf8(line) + (size > kMaxCommandBytes ? QStringLiteral("…") : QString());
}

std::optional<Observed> ProbeDecoder::decode(const QByteArray &line)
{
    // Names need not be UTF-8, which JSON requires. Latin-1 preserves each byte.
    const QJsonValue data =
        QJsonDocument::fromJson(QString::fromLatin1(line).toUtf8()).object().value(u"data");
    lost += std::max(0, data[u"events"].toInt());
    const QByteArray text = data.toString().toLatin1();
    const qsizetype bar = text.indexOf('|');
    const QByteArrayList words = text.left(std::max<qsizetype>(bar, 0)).split(' ');
    const QByteArray rest = text.mid(bar + 1);
    const auto number = [&words](int index) { return words.value(index).toLongLong(); };
    isReady |= words.first() == "ready";
    if (words.first() == "arguments") {
        QByteArray &arguments = m_arguments[number(1)];
        arguments = arguments.left(number(2)) + QByteArray::fromHex(rest);
    }
    if (words.size() != 1 + kEventNumbers)
        return std::nullopt;
    Observed event{{}, quint64(number(7)), quint64(number(8))};
    api::TraceRecord &record = event.record;
    record.type = QString::fromLatin1(words.first());
    record.cpu = int(number(1));
    record.timeUs = number(2);
    record.pid = int(number(3));
    record.vpid = int(number(4));
    record.ppid = int(number(5));
    record.uid = number(6);
    record.name = QString::fromUtf8(rest.left(kProcessNameBytes).trimmed());
    if (record.type == u"execve") {
        record.command = commandText(m_arguments.take(record.cpu), number(9));
    } else {
        const QByteArray path = rest.mid(kProcessNameBytes);
        record.result = int(number(9));
        record.target = QString::fromUtf8(path) + (path.size() >= kMaxPathBytes ? "…" : "");
    }
    return event;
}

} // namespace qd::tracing
