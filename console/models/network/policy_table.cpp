// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/network/policy_table.h"

namespace qd::models {
namespace {

QString policyStateText(const PolicyEndpoint &row)
{
    switch (row.state) {
    case PolicyEndpoint::State::Waiting:
        return PolicyTable::tr("waiting");
    case PolicyEndpoint::State::Enforced:
        return PolicyTable::tr("enforced");
    case PolicyEndpoint::State::Degraded:
        return PolicyTable::tr("degraded");
    case PolicyEndpoint::State::Failed:
        break;
    }
    return PolicyTable::tr("failed");
}

QString filterText(const PolicyEndpoint &row, const QStringList &sources)
{
    if (sources.isEmpty() && row.state != PolicyEndpoint::State::Waiting)
        return PolicyTable::tr("not filtered");
    return sources.join(", ");
}

std::vector<Column<PolicyEndpoint>> policyColumns()
{
    using Row = PolicyEndpoint;
    return {
        {[](const Row &row) { return lastKnownIf(row.stale, policyStateText(row)); }},
        {[](const Row &row) { return row.name; }},
        {nodeLabel<Row>},
        {[](const Row &row) { return row.addresses.join(", "); }},
        {[](const Row &row) { return filterText(row, row.ingress); }},
        {[](const Row &row) { return filterText(row, row.egress); }}};
}

} // namespace

PolicyTable::PolicyTable(QObject *parent)
    : NodeRowTable(&PolicyEndpoint::id, QLatin1String("id"), policyColumns(), parent)
{
    sortBy(Name, false);
}

Tone::Value PolicyTable::toneOfRow(const PolicyEndpoint &row) const
{
    if (row.stale)
        return Tone::Neutral;
    if (row.state == PolicyEndpoint::State::Enforced)
        return Tone::Good;
    return row.state == PolicyEndpoint::State::Failed ? Tone::Bad : Tone::Warn;
}

QStringList PolicyTable::problems() const
{
    QStringList lines;
    forEach([&lines](const PolicyEndpoint &row) {
        if (!row.message.isEmpty() && !row.stale)
            lines.append(row.name + ": " + row.message);
    });
    return lines;
}

QString PolicyTable::nameOf(const QString &id) const
{
    QString name;
    forEach([&](const PolicyEndpoint &row) {
        if (row.id == id)
            name = row.name;
    });
    return name;
}

} // namespace qd::models
