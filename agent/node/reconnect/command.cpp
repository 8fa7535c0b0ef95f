// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/reconnect/command.h"

#include "agent/network/mesh/state.h"
#include "agent/node/reconnect/hints.h"
#include "agent/node/reconnect/own_address.h"
#include "agent/node/reconnect/probe.h"
#include "agent/node/reconnect/stored_node.h"
#include "agent/node/setup/run_task.h"
#include "shared/async/run_each.h"
#include "shared/base/invalid.h"
#include "shared/protocol/api/methods/recovery.h"

#include <QHostInfo>
#include <cstdio>

namespace qd::reconnect {
namespace {

/// The hosts' IP addresses of the same family as `own`.
Result<QStringList> resolveHosts(const QStringList &hosts, const QHostAddress &own)
{
    QStringList addresses;
    for (const QString &host : hosts) {
        const QHostAddress ip(host);
        const QList<QHostAddress> all =
            ip.isNull() ? QHostInfo::fromName(host).addresses() : QList{ip};
        const auto found = std::ranges::find(all, own.protocol(), &QHostAddress::protocol);
        if (found == all.end())
            return invalid(
                QStringLiteral("cannot resolve \"%1\"; expected a host name or an address like %2")
                    .arg(host, own.toString()));
        addresses.append(found->toString());
    }
    return addresses;
}

/// Prints what is at each address. Fails unless each one has a node of this cluster.
Task<> visit(StoredNode self, quint16 port, QStringList addresses)
{
    // Other nodes take no hints from a worker, which reports its address once it is connected.
    const api::AddressHints hints{addresses + QStringList{self.address}};
    const Request request{self.isWorker ? "" : api::kAgentReconnect.name, api::toMap(hints)};
    auto all = runEach<Sighting>(addresses, [&](const QString &address) {
        return probeAgent({address, port}, self.credentials, request);
    });
    QD_CO_TRY_ASSIGN(results, co_await all);
    Result<void> outcome;
    for (auto [address, seen] : *results) {
        if (seen && seen->refusal && (seen->isVoter || !self.isWorker))
            seen = fail(Error(*seen->refusal));
        const QString text = seen ? QString("found " + seen->name) : seen.error().text();
        printf("%s: %s\n", qPrintable(address), qPrintable(text));
        if (!seen)
            outcome = fail(
                code::unreachable, "not every host was reached; the agent tries them for 10 "
                                   "minutes. If a node waits for its address, run this there too");
    }
    co_return outcome;
}

Result<void> reconnectTo(const node::Config &config, const QStringList &hosts)
{
    if (mesh::isOnMesh(config.paths.state))
        return mesh::addHints(config.paths.state, hosts);
    auto self = loadNode(config.paths);
    QD_TRY(self);
    if (!config.address.isEmpty() && isAddressMissing(config.address))
        return invalid(
            "the setting `address` is " + config.address +
            ", which this machine does not have; change or remove it, and restart the agent");
    auto addresses = resolveHosts(hosts, QHostAddress(self->address));
    QD_TRY(addresses);
    QD_TRY(saveHints(config.paths, *addresses));
    if (const QString moved = findNewAddress(config.paths, self->address); !moved.isEmpty()) {
        printf("This node moves from %s to %s.\n", qPrintable(self->address), qPrintable(moved));
        self->address = moved;
    }
    addresses->removeAll(self->address);
    return node::runTask(visit(*self, config.controlPort, *addresses));
}

} // namespace

int reconnectCommand(const QStringList &words)
{
    QStringList hosts;
    const auto config = node::loadConfig(words, QProcessEnvironment::systemEnvironment(), &hosts);
    Result<void> outcome = invalid("usage: quarterdeckd reconnect HOST... (at most 63)");
    if (!config)
        outcome = invalid(config.error().text());
    else if (!hosts.isEmpty() && hosts.size() < kMaxHints)
        outcome = reconnectTo(*config, hosts);
    if (outcome) {
        printf("The agent now tries these hosts. Check `qdctl node list` in a minute.\n");
        return 0;
    }
    fflush(stdout);
    fprintf(stderr, "quarterdeckd: %s\n", qPrintable(outcome.error().text()));
    if (outcome.error().code == code::unreachable)
        return 3;
    return outcome.error().code == code::badInput ? 2 : 1;
}

} // namespace qd::reconnect
