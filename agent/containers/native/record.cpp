// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/record.h"

#include "agent/containers/service/syntax.h"
#include "shared/base/nesting_limits.h"
#include "shared/base/string_utils.h"

#include <QCborMap>
#include <QJsonDocument>
#include <QTimeZone>
#include <algorithm>

namespace qd::nativeruntime {
namespace {

constexpr qsizetype kUnitIdLength = 8;
/// Docker's exit codes for a container that was killed, and for one lost in a reboot.
constexpr int kKilledExitCode = 137;
constexpr int kUnknownExitCode = 255;

QDateTime timeOrNone(qint64 ms)
{
    return ms > 0 ? QDateTime::fromMSecsSinceEpoch(ms, QTimeZone::utc()) : QDateTime();
}

Container::State containerState(monitor::Status::State state)
{
    using State = monitor::Status::State;
    switch (state) {
    case State::Created:
        return Container::State::Created;
    case State::Running:
        return Container::State::Running;
    case State::Paused:
        return Container::State::Paused;
    case State::Restarting:
        return Container::State::Restarting;
    case State::Exited:
    case State::Failed:
        break;
    }
    return Container::State::Exited;
}

} // namespace

QByteArray encodeRecord(const Record &record)
{
    return QJsonDocument(api::toMap(record).toJsonObject()).toJson();
}

Result<Record> decodeRecord(const QByteArray &json)
{
    if (const auto nesting = checkJsonNesting(json); !nesting)
        return fail(Error(nesting.error()).as(code::corrupt));
    const QJsonObject object = QJsonDocument::fromJson(json).object();
    const int version = object.value(u"version").toInt();
    if (version > kRecordVersion)
        return fail(
            code::unsupported, QStringLiteral("It has format %1, and this agent reads up to %2")
                                   .arg(version)
                                   .arg(kRecordVersion));
    auto record = api::fromCbor<Record>(QCborMap::fromJsonObject(object));
    if (!record)
        return fail(Error(record.error()).as(code::corrupt));
    if (version < 1 || !isContainerId(record->id) ||
        !containers::checkName(record->name, QStringLiteral("name")))
        return fail(code::corrupt, QStringLiteral("It is not a container record"));
    return record;
}

bool isContainerId(const QString &text)
{
    return matchesWhole(text, "[0-9a-f]{32}");
}

QString unitName(const Record &record)
{
    return QStringLiteral("container-%1-%2.service")
        .arg(record.name, record.id.left(kUnitIdLength));
}

Container toContainer(const Record &record, const monitor::Status &status, const QString &address)
{
    Container row;
    row.id = record.id;
    row.name = record.name;
    row.runtime = QStringLiteral("native");
    row.image = record.image;
    row.command = record.launch.process.arguments.join(u' ');
    row.state = containerState(status.state);
    row.exitCode = status.exitCode;
    row.created = record.created;
    row.started = timeOrNone(status.startedMs);
    row.finished = timeOrNone(status.finishedMs);
    row.unit = unitName(record);
    row.pid = status.pid;
    if (row.state == Container::State::Created || row.state == Container::State::Exited)
        return row;
    row.address = record.sandbox.network == u"host" ? record.sandbox.network : address;
    for (const QString &text : record.sandbox.ports) {
        if (const auto port = containers::parsePort(text))
            row.ports.append(port->text());
    }
    return row;
}

monitor::Status finalStatus(monitor::Status last, bool hasRebooted, qint64 nowMs)
{
    if (last.finishedMs == 0) {
        last.exitCode = hasRebooted ? kUnknownExitCode : kKilledExitCode;
        last.finishedMs = nowMs;
        last.wasLost = true;
    }
    last.state = monitor::Status::State::Exited;
    last.pid = 0;
    return last;
}

bool shouldRestart(const QString &policy, const monitor::Status &last, bool hasRebooted)
{
    if (policy == u"no")
        return false;
    if (last.state != monitor::Status::State::Exited)
        return true;
    // The monitor ended in order: its unit was stopped, perhaps for a shutdown.
    return hasRebooted && (policy == u"always" || last.exitCode != 0);
}

} // namespace qd::nativeruntime
