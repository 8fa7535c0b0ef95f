// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/session/node_addresses.h"

#include "console/client/session/calls.h"
#include "shared/base/host_port.h"
#include "shared/net/rpc/dial.h"

namespace qd::session {

// NOLINTNEXTLINE(*-reference-coroutine-parameters): it outlives the task
Task<AddressBook> readAddressBook(Client &client)
{
    auto calling = fromFuture(call(client, api::kNodeAddresses));
    const auto reply = co_await calling;
    // Another Kubernetes and a capture have none, and not every node serves the method.
    if (!reply && (reply.error().code == code::notFound || reply.error().code == code::unsupported))
        co_return AddressBook();
    QD_CO_TRY(reply);
    co_return reply->items;
}

QString reachableHost(const AddressBook &book, const QStringList &addresses)
{
    for (const api::NodeAddresses &node : book) {
        if (node.host() != node.address && addresses.contains(node.address))
            return node.host();
    }
    return addresses.value(0);
}

QStringList controlAddresses(const AddressBook &book, const QString &connectedHost)
{
    const bool isOutside = std::ranges::any_of(book, [&](const api::NodeAddresses &node) {
        return node.outside.contains(connectedHost, Qt::CaseInsensitive);
    });
    // Each voter's best address comes before any second one, because a voter that is down costs a
    // timeout for each.
    QStringList best, others;
    for (const api::NodeAddresses &node : book) {
        if (node.worker)
            continue;
        const QStringList hosts =
            isOutside && !node.outside.isEmpty() ? node.outside : node.direct + node.outside;
        for (const QString &host : hosts) {
            const auto port = quint16(node.controlPort);
            (host == hosts.first() ? best : others)
                << (port == rpc::kControlPort ? host : formatHostPort(host, port));
        }
    }
    best += others;
    best.removeDuplicates();
    return best;
}

} // namespace qd::session
