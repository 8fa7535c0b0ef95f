// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/scheduler/tenants.h"

#include <algorithm>

namespace qd::fleet {

bool mindsOthers(const Requirements &need)
{
    return !need.conflicts.isEmpty() || !need.replaces.isEmpty() || !need.peers.isEmpty() ||
           need.maxPerNode > 0;
}

std::vector<Tenants::Tenant>::const_iterator Tenants::find(const QString &name) const
{
    return std::lower_bound(
        m_units.begin(), m_units.end(), name,
        [](const Tenant &tenant, const QString &wanted) { return tenant.name < wanted; });
}

bool Tenants::contains(const QString &name) const
{
    return isAt(find(name), name) || (m_globals && m_globals->contains(name));
}

void Tenants::insert(const QString &name, SharedNeed need)
{
    remove(name);
    count(*need, 1);
    m_units.insert(find(name), Tenant{name, std::move(need)});
}

Requirements Tenants::take(const QString &name)
{
    const auto at = find(name);
    if (!isAt(at, name))
        return {};
    Requirements out = *at->need;
    m_units.erase(at);
    count(out, -1);
    return out;
}

QMap<QString, Requirements> Tenants::units() const
{
    QMap<QString, Requirements> out;
    for (const Tenant &tenant : m_units)
        out.insert(tenant.name, *tenant.need);
    return out;
}

Resources Tenants::uses() const
{
    const Resources shared = m_globals ? m_globals->uses() : Resources();
    return {m_uses.memory + shared.memory, m_uses.cpu + shared.cpu};
}

void Tenants::count(const Requirements &need, int sign)
{
    m_uses.memory += sign * need.uses.memory;
    m_uses.cpu += sign * need.uses.cpu;
    m_weight += sign * need.weight;
    m_minding += mindsOthers(need) ? sign : 0;
}

} // namespace qd::fleet
