// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/engine/unconfirmed.h"

namespace qd::ingress {
namespace {

/// By path. It is empty for a host that everyone may use.
using HostRestrictions = QMap<std::pair<QString, bool>, routes::Declaration>;

QMap<QString, HostRestrictions> restrictionsByHost(const Table &table)
{
    QMap<QString, HostRestrictions> all;
    for (const Route &route : table.routes) {
        routes::Declaration options = route.declared();
        options.removeIf(
            [](routes::Declaration::iterator each) { return !routes::isRestriction(each.key()); });
        HostRestrictions &ofHost = all[route.host];
        if (!options.isEmpty())
            ofHost.insert({route.path, route.exact}, options);
    }
    return all;
}

} // namespace

void Unconfirmed::note(const QString &node, const Table &before, const Table &after)
{
    const QMap<QString, HostRestrictions> old = restrictionsByHost(before);
    const QMap<QString, HostRestrictions> next = restrictionsByHost(after);
    QStringList noted = hosts.take(node).split(u' ', Qt::SkipEmptyParts);
    for (const auto &[host, restrictions] : old.asKeyValueRange()) {
        if (!next.contains(host) || next[host] != restrictions)
            noted += host;
    }
    noted.removeDuplicates();
    if (!noted.isEmpty())
        hosts.insert(node, noted.join(u' '));
}

QStringList Unconfirmed::openHosts(const QString &node, const Table &table) const
{
    const QMap<QString, HostRestrictions> current = restrictionsByHost(table);
    QStringList open = hosts.value(node).split(u' ', Qt::SkipEmptyParts);
    open.removeIf([&current](const QString &host) { return current.value(host).isEmpty(); });
    return open;
}

} // namespace qd::ingress
