// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/engine_rows.h"

#include "agent/host/systemd/systemd1_wire.h"

#include <limits>

namespace qd::nodeunits {

namespace {

constexpr quint64 kNever = std::numeric_limits<quint64>::max();
const char *const kKinds[] = {"Requires", "Requisite", "Wants",      "BindsTo",    "PartOf",
                              "Upholds",  "Conflicts", "After",      "RequiredBy", "WantedBy",
                              "BoundBy",  "Triggers",  "TriggeredBy"};

QDateTime dateOf(quint64 us)
{
    if (us == 0 || us == kNever)
        return {};
    return QDateTime::fromMSecsSinceEpoch(qint64(us / 1000), Qt::UTC);
}

quint64 numberOf(const QVariantMap &properties, const char *name)
{
    return properties.value(QLatin1String(name)).toULongLong();
}

/// The earlier of what the timer plans by the one clock and by the other.
QDateTime nextOf(const QVariantMap &properties, const Moment &now)
{
    const QDateTime byWall = dateOf(numberOf(properties, "NextElapseUSecRealtime"));
    const quint64 monotonic = numberOf(properties, "NextElapseUSecMonotonic");
    if (monotonic == 0 || monotonic == kNever)
        return byWall;
    const QDateTime bySpan =
        dateOf(quint64(qMax<qint64>(1, now.wallUs + qint64(monotonic) - now.monotonicUs)));
    return byWall.isValid() ? qMin(byWall, bySpan) : bySpan;
}

void applyStates(NodeUnit &row, const QVariantMap &properties)
{
    row.activeState = properties.value(QStringLiteral("ActiveState")).toString();
    row.subState = properties.value(QStringLiteral("SubState")).toString();
    row.since = dateOf(fleet::sinceUs(properties, row.activeState));
    if (properties.contains(QStringLiteral("InvocationID")))
        row.invocationId = QString::fromLatin1(
            properties.value(QStringLiteral("InvocationID")).toByteArray().toHex());
}

/// Each structure of an array, by `read`.
template <class T, class Read>
QList<T> listFrom(const QVariant &answer, Read read)
{
    QList<T> out;
    if (!answer.canConvert<QDBusArgument>())
        return out;
    const auto in = answer.value<QDBusArgument>();
    in.beginArray();
    while (!in.atEnd()) {
        in.beginStructure();
        out.append(read(in));
        in.endStructure();
    }
    in.endArray();
    return out;
}

void applySocket(NodeUnit &row, const QVariantMap &properties)
{
    const auto listen = properties.constFind(QStringLiteral("Listen"));
    if (listen != properties.constEnd())
        row.listens = listFrom<QString>(*listen, [](const QDBusArgument &in) {
            QString kind;
            QString address;
            in >> kind >> address;
            return kind + u' ' + address;
        });
    if (properties.contains(QStringLiteral("NConnections")))
        row.connections = qint32(numberOf(properties, "NConnections"));
    if (properties.contains(QStringLiteral("NAccepted")))
        row.accepted = qint32(numberOf(properties, "NAccepted"));
}

void applyMount(NodeUnit &row, const QVariantMap &properties)
{
    const auto text = [&properties](QString &to, const char *name) {
        to = properties.value(QLatin1String(name), to).toString();
    };
    text(row.what, "What");
    text(row.where, "Where");
    text(row.fileSystem, "Type");
}

} // namespace

NodeUnit rowOf(const fleet::UnitListRow &row)
{
    NodeUnit out;
    out.name = row.name;
    out.description = row.description;
    out.loadState = row.load;
    out.activeState = row.active;
    out.subState = row.sub;
    out.job = row.job != 0 ? row.jobType : QString();
    return out;
}

std::optional<NodeUnit> rowOf(const FileRow &file)
{
    if (file.state == QLatin1String("alias"))
        return std::nullopt;
    NodeUnit out;
    out.name = file.unit;
    out.fileState = file.state;
    out.activeState = QStringLiteral("inactive");
    out.subState = QStringLiteral("dead");
    return out;
}

void apply(NodeUnit &row, const QVariantMap &properties, const Moment &now)
{
    const auto text = [&properties](QString &to, const char *name) {
        const auto it = properties.constFind(QLatin1String(name));
        if (it != properties.constEnd())
            to = it->toString();
    };
    text(row.description, "Description");
    text(row.loadState, "LoadState");
    text(row.fileState, "UnitFileState");
    if (properties.contains(QStringLiteral("ActiveState")))
        applyStates(row, properties);
    if (properties.contains(QStringLiteral("MainPID")))
        row.mainPid = qint32(numberOf(properties, "MainPID"));
    if (properties.contains(QStringLiteral("Triggers")))
        row.triggers = properties.value(QStringLiteral("Triggers")).toStringList();
    if (properties.contains(QStringLiteral("NextElapseUSecRealtime")) ||
        properties.contains(QStringLiteral("NextElapseUSecMonotonic")))
        row.nextElapse = nextOf(properties, now);
    if (properties.contains(QStringLiteral("LastTriggerUSec")))
        row.lastTrigger = dateOf(numberOf(properties, "LastTriggerUSec"));
    if (row.name.endsWith(QLatin1String(".socket")))
        applySocket(row, properties);
    else if (row.name.endsWith(QLatin1String(".mount")))
        applyMount(row, properties);
}

UnitLinks linksOf(const QString &unit, const QVariantMap &properties)
{
    const auto text = [&properties](const char *name) {
        return properties.value(QLatin1String(name)).toString();
    };
    UnitLinks out;
    out.name = unit;
    out.description = text("Description");
    out.loadState = text("LoadState");
    out.activeState = text("ActiveState");
    out.subState = text("SubState");
    for (const char *kind : kKinds) {
        const QStringList names = properties.value(QLatin1String(kind)).toStringList();
        if (!names.isEmpty())
            out.links.insert(QLatin1String(kind), names.join(QLatin1Char(' ')));
    }
    // default.target is another name of what it links to, and no row of its own.
    const QStringList names = properties.value(QStringLiteral("Names")).toStringList();
    if (names.size() > 1)
        out.links.insert(QStringLiteral("Names"), names.join(QLatin1Char(' ')));
    out.activatingUs = qint64(numberOf(properties, "InactiveExitTimestampMonotonic"));
    out.activeUs = qint64(numberOf(properties, "ActiveEnterTimestampMonotonic"));
    out.deactivatingUs = qint64(numberOf(properties, "ActiveExitTimestampMonotonic"));
    out.inactiveUs = qint64(numberOf(properties, "InactiveEnterTimestampMonotonic"));
    return out;
}

QList<FileRow> filesFrom(const QVariant &answer)
{
    return listFrom<FileRow>(answer, [](const QDBusArgument &in) {
        FileRow row;
        in >> row.unit >> row.state;
        row.unit = row.unit.section(QLatin1Char('/'), -1);
        return row;
    });
}

QList<NodeJob> jobsFrom(const QVariant &answer)
{
    return listFrom<NodeJob>(answer, [](const QDBusArgument &in) {
        NodeJob row;
        quint32 id = 0;
        QDBusObjectPath path;
        QDBusObjectPath unitPath;
        in >> id >> row.unit >> row.type >> row.state >> path >> unitPath;
        row.id = QString::number(id);
        return row;
    });
}

QList<FileChange> changesFrom(const QVariant &answer)
{
    return listFrom<FileChange>(answer, [](const QDBusArgument &in) {
        FileChange row;
        in >> row.type >> row.path >> row.target;
        return row;
    });
}

QList<UnitProcess> processesFrom(const QVariant &answer)
{
    return listFrom<UnitProcess>(answer, [](const QDBusArgument &in) {
        UnitProcess row;
        in >> row.group >> row.pid >> row.command;
        return row;
    });
}

} // namespace qd::nodeunits
