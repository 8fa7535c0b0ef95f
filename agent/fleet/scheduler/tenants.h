// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/scheduler/requirements.h"

#include <memory>
#include <vector>

namespace qd::fleet {

/// What a unit asks for, held by all who have to know it: there may be a million units.
using SharedNeed = std::shared_ptr<const Requirements>;

/// The units on one machine with what each asks for, and what they are together.
class Tenants {
public:
    void insert(const QString &name, const Requirements &need)
    {
        insert(name, std::make_shared<const Requirements>(need));
    }
    void insert(const QString &name, SharedNeed need);
    /// What it asks for.
    Requirements take(const QString &name);
    void remove(const QString &name) { (void)take(name); }
    /// Global units that run here as on many other machines: they count as though they were
    /// inserted, and are not copied.
    void share(std::shared_ptr<const Tenants> globals) { m_globals = std::move(globals); }

    /// Those that were inserted here.
    QMap<QString, Requirements> units() const;
    bool contains(const QString &name) const;
    qsizetype size() const
    {
        return qsizetype(m_units.size()) + (m_globals ? m_globals->size() : 0);
    }
    qint64 weight() const { return m_weight + (m_globals ? m_globals->weight() : 0); }
    Resources uses() const;
    /// Whether any of them minds who else is on its machine.
    bool mindOthers() const { return m_minding > 0 || (m_globals && m_globals->mindOthers()); }

    /// Calls `visit(name, need)` for each, by name, the shared ones last.
    template <class Visit>
    void each(Visit visit) const
    {
        for (const Tenant &tenant : m_units)
            visit(tenant.name, *tenant.need);
        if (m_globals)
            m_globals->each(visit);
    }

private:
    struct Tenant {
        QString name;
        SharedNeed need;
    };
    /// Where it is, or would be.
    std::vector<Tenant>::const_iterator find(const QString &name) const;
    bool isAt(std::vector<Tenant>::const_iterator at, const QString &name) const
    {
        return at != m_units.end() && at->name == name;
    }
    void count(const Requirements &need, int sign);

    std::vector<Tenant> m_units; ///< by name
    Resources m_uses;
    qint64 m_weight = 0;
    int m_minding = 0;
    std::shared_ptr<const Tenants> m_globals;
};

/// Whether such a unit minds who else is on its machine.
bool mindsOthers(const Requirements &need);

} // namespace qd::fleet
