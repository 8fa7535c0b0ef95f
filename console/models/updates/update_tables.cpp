// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/updates/update_tables.h"

#include "shared/base/string_utils.h"

#include <QVersionNumber>

namespace qd::models {
namespace {

template <auto Field, class Row>
Column<Row> updateVersionColumn()
{
    return {
        [](const Row &row) { return row.*Field; },
        [](const Row &a, const Row &b) { return compareVersionTexts(a.*Field, b.*Field); }};
}

std::vector<Column<NodeUpdate>> nodeUpdateColumns()
{
    using Row = NodeUpdate;
    return {
        {NodeUpdateTable::stateText},
        {nodeLabel<Row>},
        updateVersionColumn<&Row::version, Row>(),
        updateVersionColumn<&Row::newVersion, Row>(),
        {[](const Row &row) {
             const int percent = NodeUpdateTable::percent(row);
             return percent < 0 ? QString() : QStringLiteral("%1%").arg(percent);
         },
         [](const Row &a, const Row &b) {
             return NodeUpdateTable::percent(a) - NodeUpdateTable::percent(b);
         },
         false},
        {fieldText<&Row::group>},
        {fieldText<&Row::reason>},
        ageColumn<&Row::lastCheck, Row>()};
}

std::pair<QString, Tone::Value> describeUpdateState(const NodeUpdate &row)
{
    using enum NodeUpdate::State;
    switch (row.state) {
    case Idle:
        return {NodeUpdateTable::tr("Not checked"), Tone::Neutral};
    case UpToDate:
        return {NodeUpdateTable::tr("Up to date"), Tone::Good};
    case Waiting:
        return {NodeUpdateTable::tr("Waiting"), Tone::Neutral};
    case Checking:
        return {NodeUpdateTable::tr("Checking"), Tone::Neutral};
    case Downloading:
        return {NodeUpdateTable::tr("Downloading"), Tone::Busy};
    case Finalizing:
        return {NodeUpdateTable::tr("Finalizing"), Tone::Busy};
    case NeedReboot:
        return {
            NodeUpdateTable::tr("Needs reboot"), row.strategy == u"off" ? Tone::Warn : Tone::Busy};
    case Rebooting:
        return {NodeUpdateTable::tr("Rebooting"), Tone::Busy};
    case Verifying:
        return {NodeUpdateTable::tr("Verifying"), Tone::Busy};
    case RolledBack:
        return {NodeUpdateTable::tr("Rolled back"), Tone::Bad};
    case Failed:
        return {NodeUpdateTable::tr("Failed"), Tone::Bad};
    case ServerUnreachable:
        return {NodeUpdateTable::tr("Server unreachable"), Tone::Warn};
    case Stopped:
        return {NodeUpdateTable::tr("Stopped"), Tone::Warn};
    case Packages:
        return {NodeUpdateTable::tr("Uses packages"), Tone::Neutral};
    }
    return {NodeUpdateTable::tr("Unknown"), Tone::Neutral};
}

} // namespace

int compareVersionTexts(const QString &a, const QString &b)
{
    const int order =
        QVersionNumber::compare(QVersionNumber::fromString(a), QVersionNumber::fromString(b));
    return order != 0 ? order : a.compare(b);
}

NodeUpdateTable::NodeUpdateTable(QObject *parent)
    : NodeRowTable(&NodeUpdate::id, QLatin1String("id"), nodeUpdateColumns(), parent)
{
    sortBy(Name, false);
}

QString NodeUpdateTable::stateText(const NodeUpdate &row)
{
    return lastKnownIf(row.stale, describeUpdateState(row).first);
}

int NodeUpdateTable::percent(const NodeUpdate &row)
{
    if (row.state != NodeUpdate::State::Downloading || row.totalBytes <= 0 || row.stale)
        return -1;
    return int(std::clamp(double(row.doneBytes) / double(row.totalBytes), 0.0, 1.0) * 100);
}

Tone::Value NodeUpdateTable::toneOfRow(const NodeUpdate &row) const
{
    return row.stale ? Tone::Neutral : describeUpdateState(row).second;
}

QString NodeUpdateTable::rollbackObstacle() const
{
    const NodeUpdate *const row = find(currentKey());
    if (row != nullptr && row->board == kPackageBoard)
        return tr("Pin the node's group to an earlier package version instead.");
    if (row == nullptr || row->partitions.isEmpty())
        return tr("The node has no system slots.");
    for (const SystemSlot &slot : row->partitions) {
        if (slot.running)
            continue;
        if (slot.version.isEmpty())
            return tr("%1 holds no complete release.").arg(slot.label);
        if (!slot.successful)
            return tr("%1 in %2 has never booted successfully.").arg(slot.version, slot.label);
        return {};
    }
    return tr("The node has no second slot.");
}

std::vector<Column<Release>> releaseColumns()
{
    return {
        updateVersionColumn<&Release::version, Release>(),
        {fieldText<&Release::board>},
        {[](const Release &row) { return row.channels.join(", "); }},
        {[](const Release &row) {
             return row.board == kPackageBoard ? QString() : formatSize(row.sizeBytes);
         },
         compareBy<&Release::sizeBytes, Release>, false},
        {[](const Release &row) { return QString::number(row.copies.size()); }},
        ageColumn<&Release::published, Release>(),
        {[](const Release &row) { return row.warning.isEmpty() ? row.notes : row.warning; }}};
}

std::vector<Column<UpdateInstance>> updateInstanceColumns()
{
    using Row = UpdateInstance;
    return {
        {[](const Row &row) {
            return row.status == u"rolled-back" ? NodeUpdateTable::tr("Rolled back")
                                                : row.status.left(1).toUpper() + row.status.mid(1);
        }},
        {fieldText<&Row::name>},
        updateVersionColumn<&Row::version, Row>(),
        {fieldText<&Row::group>},
        {fieldText<&Row::board>},
        ageColumn<&Row::lastSeen, Row>(),
        {fieldText<&Row::message>},
        {[](const Row &row) { return row.member ? QString() : QString(kOtherMachinesFilter); }}};
}

} // namespace qd::models
