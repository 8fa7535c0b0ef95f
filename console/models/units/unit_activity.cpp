// SPDX-License-Identifier: GPL-3.0-or-later
#include "unit_activity.h"

#include "console/models/common/chart_series.h"
#include "shared/formats/codec/codec.h"

namespace qd::models {
namespace {

template <class Number>
QList<double> valuesOf(const QList<UnitUse> &all, Number UnitUse::*member)
{
    QList<double> out;
    out.reserve(all.size());
    for (const UnitUse &use : all)
        out.append(double(use.*member));
    return out;
}

} // namespace

UnitActivity::UnitActivity(QObject *parent)
    : QObject(parent)
{
}

void UnitActivity::setSource(session::Client *client, const QString &nodeId)
{
    m_client = client;
    m_nodeId = nodeId;
    attach();
}

void UnitActivity::setUnit(const QString &unit)
{
    if (unit == m_unit)
        return;
    m_unit = unit;
    attach();
    Q_EMIT unitChanged();
}

void UnitActivity::attach()
{
    m_useRows.reset();
    m_processRows.reset();
    m_known.clear();
    m_use.clear();
    m_list.setProcesses({});
    setTrouble({});
    Q_EMIT sampled();
    if (!m_client || m_unit.isEmpty() || m_nodeId.isEmpty())
        return;
    const session::NodeUnitsApi api(*m_client, m_nodeId);
    using session::Subscription;
    m_useRows = api.watch(QStringLiteral("nodeUse"), m_unit);
    connect(m_useRows.get(), &Subscription::reset, this, &UnitActivity::takeUse);
    connect(m_useRows.get(), &Subscription::changed, this, &UnitActivity::takeUse);
    connect(m_useRows.get(), &Subscription::failed, this, [this](const Error &error) {
        setTrouble(error.text());
    });
    m_processRows = api.watch(QStringLiteral("nodeProcesses"), m_unit);
    connect(m_processRows.get(), &Subscription::reset, this, [this](const QList<QCborMap> &rows) {
        m_known.clear();
        takeProcesses(rows, {});
    });
    connect(m_processRows.get(), &Subscription::changed, this, &UnitActivity::takeProcesses);
}

void UnitActivity::setTrouble(const QString &trouble)
{
    if (trouble == m_trouble)
        return;
    m_trouble = trouble;
    Q_EMIT troubleChanged();
}

void UnitActivity::takeUse(const QList<QCborMap> &rows)
{
    for (const QCborMap &row : rows) {
        const auto use = codec::fromCbor<UnitUse>(row);
        if (!use || use->name != m_unit)
            continue;
        if (!m_use.isEmpty()) {
            const qint64 seconds = qRound(double(m_use.last().at.msecsTo(use->at)) / 1'000.0);
            for (qint64 missed = 1; missed < qMin<qint64>(seconds, kSamples); ++missed)
                m_use.append(UnitUse{});
        }
        m_use.append(*use);
    }
    if (m_use.size() > kSamples)
        m_use.remove(0, m_use.size() - kSamples);
    Q_EMIT sampled();
}

void UnitActivity::takeProcesses(const QList<QCborMap> &rows, const QStringList &removed)
{
    for (const QCborMap &row : rows) {
        if (const auto process = codec::fromCbor<NodeProcess>(row))
            m_known.insert(process->id, *process);
    }
    for (const QString &id : removed)
        m_known.remove(id);
    m_list.setProcesses(m_known.values());
}

QVariantMap UnitActivity::cpu() const
{
    return chartData({chartLine({}, valuesOf(m_use, &UnitUse::cpuPercent))}, QStringLiteral("%"));
}

QVariantMap UnitActivity::memory() const
{
    return inBytes({chartLine({}, valuesOf(m_use, &UnitUse::memory))}, false);
}

QVariantMap UnitActivity::disk() const
{
    return inBytes(
        {chartLine(tr("read"), valuesOf(m_use, &UnitUse::readRate)),
         chartLine(tr("write"), valuesOf(m_use, &UnitUse::writeRate))},
        true);
}

QVariantMap UnitActivity::tasks() const
{
    return chartData({chartLine({}, valuesOf(m_use, &UnitUse::tasks))}, {});
}

} // namespace qd::models
