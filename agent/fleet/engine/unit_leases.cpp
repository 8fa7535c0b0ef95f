// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/unit_leases.h"

#include "shared/base/json_text.h"
#include "shared/formats/unitfile/unit_file.h"

#include <algorithm>
#include <utility>

namespace qd::fleet {

namespace {

/// The empty line ends what the last one of the file may continue.
const QByteArray kCheck = "\n\n# Added on this machine: SingleInstance=true needs a lease.\n";

/// A command that must not fail for another reason: it is not there below another root.
bool canCheck(const unitfile::UnitFile &file)
{
    const QString service = QStringLiteral("Service");
    return file.sections.contains(service) &&
           file.value(service, QStringLiteral("RootDirectory")).isEmpty() &&
           file.value(service, QStringLiteral("RootImage")).isEmpty();
}

} // namespace

QByteArray withLeaseCheck(const QByteArray &text, const QString &check)
{
    if (check.isEmpty() || !canCheck(unitfile::parse(text)))
        return text;
    return text + kCheck + "[Service]\nExecCondition=" + check.toUtf8() + '\n';
}

QByteArray withoutLeaseCheck(const QByteArray &text)
{
    const qsizetype end = text.lastIndexOf(kCheck);
    return end < 0 ? text : text.left(end);
}

QByteArray encode(const LeaseEnds &ends)
{
    QJsonObject out;
    for (auto it = ends.begin(); it != ends.end(); ++it)
        out.insert(it.key(), QJsonArray{it->stopMs, it->killMs});
    return compactJson(out);
}

LeaseEnds readLeaseEnds(const QByteArray &json)
{
    LeaseEnds out;
    const QJsonObject all = QJsonDocument::fromJson(json).object();
    for (auto it = all.begin(); it != all.end(); ++it) {
        const QJsonArray times = it.value().toArray();
        if (times.size() == 2)
            out.insert(it.key(), {times[0].toInteger(), times[1].toInteger()});
    }
    return out;
}

void UnitLeases::want(const QString &unit, const LeaseEnd &known)
{
    if (!m_leases.contains(unit))
        m_leases.insert(unit, {known, 0, false, false, known.stopMs > 0, false});
}

bool UnitLeases::isGranted(const QString &unit, qint64 nowMs) const
{
    const Lease lease = m_leases.value(unit);
    return lease.granted && lease.held && nowMs < lease.end.stopMs;
}

QStringList UnitLeases::takeDue(qint64 nowMs)
{
    QStringList out;
    for (auto it = m_leases.begin(); it != m_leases.end(); ++it) {
        const bool isFresh = it->renewed && it->held;
        if (it->asks || (isFresh && nowMs - it->askedMs < m_terms.part(m_terms.renewAt)))
            continue;
        it->asks = true;
        it->askedMs = nowMs;
        out.append(it.key());
    }
    return out;
}

LeaseEnds UnitLeases::ends(const QString &renewed) const
{
    LeaseEnds out;
    for (auto it = m_leases.begin(); it != m_leases.end(); ++it)
        out.insert(it.key(), it.key() == renewed ? endOf(it->askedMs) : it->end);
    return out;
}

bool UnitLeases::granted(const QString &unit, qint64 nowMs)
{
    const auto lease = m_leases.find(unit);
    if (lease == m_leases.end())
        return false;
    lease->asks = false;
    // The unit may have been ended already: that is to be told first.
    lease->renewed = !lease->held || nowMs < lease->end.stopMs;
    if (!lease->renewed)
        return false;
    const bool before = isGranted(unit, nowMs);
    lease->end = endOf(lease->askedMs);
    lease->held = nowMs < lease->end.stopMs;
    lease->granted = true;
    return !before && lease->held;
}

void UnitLeases::refused(const QString &unit)
{
    if (const auto lease = m_leases.find(unit); lease != m_leases.end())
        lease->asks = lease->renewed = false;
}

std::optional<LeaseEnd> UnitLeases::extension(const QString &unit, qint64 ttl, qint64 nowMs) const
{
    const Lease lease = m_leases.value(unit);
    if (!lease.held || nowMs >= lease.end.stopMs ||
        ttl * 100 < qint64(m_terms.ttl) * m_terms.killAt)
        return std::nullopt;
    // The store's clock never runs faster than real time, so the key lasts at least this long.
    LeaseTerms left = m_terms;
    left.ttl = int(std::min<qint64>(ttl, m_terms.ttl)) - 1;
    return LeaseEnd{
        std::max(lease.end.stopMs, lease.askedMs + left.part(left.stopAt)),
        std::max(lease.end.killMs, lease.askedMs + left.part(left.killAt))};
}

bool UnitLeases::extend(const QString &unit, const LeaseEnd &end, qint64 nowMs)
{
    const auto lease = m_leases.find(unit);
    if (lease == m_leases.end() || nowMs >= lease->end.stopMs)
        return false;
    lease->end = end;
    return !std::exchange(lease->granted, true);
}

void UnitLeases::lost(const QString &unit)
{
    refused(unit);
    if (const auto lease = m_leases.find(unit); lease != m_leases.end())
        lease->end = {};
}

void UnitLeases::doubt(const QString &unit)
{
    if (const auto lease = m_leases.find(unit); lease != m_leases.end())
        lease->renewed = false;
}

QStringList UnitLeases::takeLapsed(qint64 nowMs)
{
    QStringList out;
    for (auto it = m_leases.begin(); it != m_leases.end(); ++it) {
        if (it->held && nowMs >= it->end.stopMs) {
            it->held = false;
            out.append(it.key());
        }
    }
    return out;
}

} // namespace qd::fleet
