// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/network/network_tables.h"

#include <QHostAddress>

namespace qd::models {
namespace {

QString overlayStateText(const OverlayNode &row)
{
    switch (row.state) {
    case OverlayNode::State::Off:
        return OverlayTable::tr("off");
    case OverlayNode::State::Waiting:
        return OverlayTable::tr("waiting");
    case OverlayNode::State::Ready:
        return OverlayTable::tr("ready");
    case OverlayNode::State::Failed:
        break;
    }
    return OverlayTable::tr("failed");
}

/// Orders rows numerically by an IPv4 address or subnet.
template <auto Field, class Row>
int compareAddresses(const Row &a, const Row &b)
{
    const quint32 left = QHostAddress((a.*Field).section(u'/', 0, 0)).toIPv4Address();
    const quint32 right = QHostAddress((b.*Field).section(u'/', 0, 0)).toIPv4Address();
    return left < right ? -1 : left > right ? 1 : 0;
}

std::vector<Column<OverlayNode>> overlayColumns()
{
    using Row = OverlayNode;
    return {
        {[](const Row &row) { return lastKnownIf(row.stale, overlayStateText(row)); }},
        {nodeLabel<Row>},
        {[](const Row &row) { return row.subnet; }, compareAddresses<&Row::subnet, Row>},
        {[](const Row &row) { return row.backend; }},
        {[](const Row &row) { return row.publicIp; }, compareAddresses<&Row::publicIp, Row>},
        {[](const Row &row) { return row.device; }},
        {[](const Row &row) { return row.mtu > 0 ? QString::number(row.mtu) : QString(); },
         compareBy<&Row::mtu, Row>, false},
        {[](const Row &row) { return QString::number(row.peers); }, compareBy<&Row::peers, Row>,
         false}};
}

QString leaseExpiryText(const SubnetLease &lease)
{
    if (!lease.expires.isValid())
        return LeaseTable::tr("never");
    const qint64 seconds = QDateTime::currentDateTimeUtc().secsTo(lease.expires);
    return seconds > 0 ? LeaseTable::tr("in %1").arg(session::durationText(seconds))
                       : LeaseTable::tr("expired");
}

std::vector<Column<SubnetLease>> leaseColumns()
{
    using Row = SubnetLease;
    return {
        {leaseExpiryText, compareBy<&Row::expires, Row>, false},
        {[](const Row &row) {
            return row.nodeName.isEmpty() ? LeaseTable::tr("(outside the cluster)") : row.nodeName;
        }},
        {[](const Row &row) { return row.subnet; }, compareAddresses<&Row::subnet, Row>},
        {[](const Row &row) { return row.backend; }},
        {[](const Row &row) { return row.publicIp; }, compareAddresses<&Row::publicIp, Row>}};
}

} // namespace

OverlayTable::OverlayTable(QObject *parent)
    : NodeRowTable(&OverlayNode::node, QLatin1String("node"), overlayColumns(), parent)
{
    sortBy(NodeName, false);
}

Tone::Value OverlayTable::toneOfRow(const OverlayNode &row) const
{
    if (row.stale || row.state == OverlayNode::State::Off)
        return Tone::Neutral;
    if (row.state == OverlayNode::State::Ready)
        return row.message.isEmpty() ? Tone::Good : Tone::Warn;
    return row.state == OverlayNode::State::Failed ? Tone::Bad : Tone::Busy;
}

QString OverlayTable::summary() const
{
    if (total() == 0)
        return {};
    if (staleness().isTotal())
        return tr("%1 last known").arg(total());
    const int ready = countIf([this](const OverlayNode &row) {
        return row.state == OverlayNode::State::Ready && !isLastKnown(row);
    });
    return tr("%1 of %2 nodes ready").arg(ready).arg(total());
}

QString OverlayTable::inEffect() const
{
    QStringList lines;
    forEach([&lines](const OverlayNode &row) {
        if (row.state == OverlayNode::State::Ready && !row.stale)
            lines.append(
                tr("%1 over %2, MTU %3").arg(row.network, row.backend, QString::number(row.mtu)));
    });
    lines.removeDuplicates();
    if (lines.isEmpty())
        return phase() == Ready ? tr("None: no node is ready") : QString();
    return lastKnownIf(staleness().isTotal(), lines.join(u'\n'));
}

QStringList OverlayTable::problems() const
{
    QStringList lines;
    forEach([&lines](const OverlayNode &row) {
        if (!row.message.isEmpty() && !row.stale)
            lines.append(nodeLabel(row) + ": " + row.message);
    });
    return lines;
}

LeaseTable::LeaseTable(QObject *parent)
    : LiveTableModel(&SubnetLease::subnet, QLatin1String("subnet"), leaseColumns(), parent)
{
    sortBy(Subnet, false);
}

} // namespace qd::models
