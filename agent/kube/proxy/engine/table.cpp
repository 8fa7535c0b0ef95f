// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/proxy/engine/table.h"

#include <QByteArrayList>

namespace qd::kube::proxy {
namespace {

/// Orders commands so that an object is added before its first use and deleted after its last.
class Script {
public:
    using Value = std::optional<QByteArray>;

    void change(const Item &item, const Value &before, const Value &after)
    {
        const auto command = [&](Phase phase, const char *verb, const QByteArray &rest = {}) {
            m_phases[phase] +=
                QByteArray(verb) + " ip " + kTableName + ' ' + item.name + rest + '\n';
        };
        switch (item.type) {
        case Item::Type::Set: // its name determines its declaration
            if (after)
                command(Declare, "add set", " { " + *after + " }");
            else
                command(DeleteSets, "delete set");
            break;
        case Item::Type::Chain:
            command(before ? Fill : Declare, before ? "flush chain" : "add chain");
            for (const QByteArray &rule : after ? after->split('\n') : QByteArrayList())
                command(Fill, "add rule", ' ' + rule);
            if (!after)
                command(DeleteChains, "delete chain");
            break;
        case Item::Type::Element:
            if (before)
                command(Fill, "delete element", " { " + item.key + " }");
            if (after) {
                const QByteArray verdict = after->isEmpty() ? *after : " : " + *after;
                command(Fill, "add element", " { " + item.key + verdict + " }");
            }
        }
    }

    QByteArray text() const
    {
        return m_phases[Declare] + m_phases[Fill] + m_phases[DeleteChains] + m_phases[DeleteSets];
    }

private:
    enum Phase { Declare, Fill, DeleteChains, DeleteSets, PhaseCount };
    std::array<QByteArray, PhaseCount> m_phases;
};

} // namespace

std::optional<QByteArray> Table::valueOf(const Item &item) const
{
    const auto claims = m_claims.find(item);
    if (claims == m_claims.end())
        return std::nullopt;
    return m_services.at(*claims->second.begin()).items.at(item);
}

void Table::remember(const Item &item)
{
    if (!m_applied.contains(item))
        m_applied.emplace(item, valueOf(item));
}

void Table::set(const Key &service, ServiceRules rules)
{
    ServiceRules &current = m_services[service];
    for (const auto &entry : current.items) {
        remember(entry.first);
        const auto claims = m_claims.find(entry.first);
        claims->second.erase(service);
        if (claims->second.empty())
            m_claims.erase(claims);
    }
    for (const auto &entry : rules.items) {
        remember(entry.first);
        m_claims[entry.first].insert(service);
    }
    if (current.udpRoutes != rules.udpRoutes) {
        for (const auto &route : current.udpRoutes)
            m_udpChanges[route.first].clear();
        for (const auto &route : rules.udpRoutes)
            m_udpChanges[route.first] = route.second;
    }
    for (const NodePort &port : current.nodePorts) {
        if (const auto held = m_nodePorts.find(port);
            held != m_nodePorts.end() && held->second == service)
            m_nodePorts.erase(held);
    }
    for (const NodePort &port : rules.nodePorts)
        m_nodePorts[port] = service;
    current = std::move(rules);
    if (current.items.empty())
        m_services.erase(service);
}

QByteArray Table::takeChanges()
{
    Script script;
    for (const auto &[item, before] : std::exchange(m_applied, {})) {
        if (const auto after = valueOf(item); after != before)
            script.change(item, before, after);
    }
    return script.text();
}

QByteArray Table::takeAll(bool replace, const network::Subnet &services)
{
    m_applied.clear();
    Script script;
    for (const auto &claim : m_claims)
        script.change(claim.first, std::nullopt, valueOf(claim.first));
    for (const auto &service : m_services) {
        for (const auto &route : service.second.udpRoutes)
            m_udpChanges[route.first] = route.second;
    }
    const QByteArray table = QByteArray(" table ip ") + kTableName + '\n';
    const QByteArray start = replace ? "add" + table + "delete" + table : "create" + table;
    return start + baseRules(services) + script.text();
}

} // namespace qd::kube::proxy
