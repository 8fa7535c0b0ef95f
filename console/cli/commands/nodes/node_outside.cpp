// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/cli/core/table.h"
#include "console/client/provision/cluster_steps.h"
#include "console/client/session/node_addresses.h"
#include "shared/base/invalid.h"
#include "shared/options/suggest.h"

namespace qd::cli {
namespace {

/// All nodes, or the one that the command names.
Task<session::AddressBook> readNamedAddresses(Invocation &run)
{
    auto book = co_await session::readAddressBook(run.client());
    QD_CO_TRY(book);
    if (book->isEmpty())
        co_return fail(code::unsupported, "This cluster lists no addresses");
    std::ranges::sort(*book, {}, &api::NodeAddresses::name);
    if (!run.values().has("NODE"))
        co_return book;
    const QString name = run.values().text("NODE");
    const session::AddressBook all = *book;
    book->removeIf([&name](const auto &node) { return node.name != name && node.nodeId != name; });
    if (book->isEmpty())
        co_return fail(code::notFound, options::unknownNodeText(name, all));
    QD_CO_TRY(require(book->size() == 1, "Several nodes have this name; specify the machine ID"));
    co_return book;
}

Task<> runNodeOutside(Invocation &run)
{
    const QStringList hosts = run.values().all("HOST");
    if (!hosts.isEmpty() || run.values().has("clear")) {
        QD_CO_TRY_ASSIGN(named, co_await readNamedAddresses(run));
        QD_CO_TRY(co_await provision::setOutsideAddresses(run.client(), named->first(), hosts));
    }
    QD_CO_TRY_ASSIGN(book, co_await readNamedAddresses(run));
    Table table({"NAME", "OUTSIDE", "DIRECT"});
    for (const api::NodeAddresses &node : *book)
        table.add({node.name, node.outside.join(u','), node.direct.join(u',')});
    if (run.json())
        run.out().json(api::toMap(api::Items<api::NodeAddresses>{*book}).toJsonObject());
    else
        table.print(run.out());
    run.finish();
    co_return {};
}

} // namespace

QD_COMMAND(94)
Applet nodeOutsideApplet()
{
    using enum Argument::Count;
    return {
        .words = {"node", "outside"},
        .summary = "List or change the addresses at which people reach the nodes.",
        .details =
            "Profiles, invitations, join commands, URLs and SSH use them. A change restarts\n"
            "the node's agent; its workloads keep running.",
        .arguments =
            {{"NODE", "node name (default: all)", Optional},
             {"HOST", "its new host names or IP addresses, the best first", Any}},
        .options = {{"clear", {}, "remove the node's outside addresses"}},
        .examples = {"qdctl node outside", "qdctl node outside node-1 server.example.com"},
        .run = [](Invocation &run) {
            const Values &values = run.values();
            if (values.has("clear") && (!values.has("NODE") || values.has("HOST")))
                return run.wrongUsage("--clear takes a node and no hosts.");
            runNodeOutside(run).spawn(&run, [&run](const Result<void> &result) {
                if (!result)
                    run.fail(result.error());
            });
        }};
}

} // namespace qd::cli
