// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/addresses.h"
#include "console/cli/core/workload_output.h"

namespace qd::cli {
namespace {

const session::CallOptions kAddressCall{60'000, {}};

void printAddressPools(Output &out, const QList<AddressPool> &pools)
{
    Table table({"NAME", "RANGES", "DEVICE", "ASSIGNMENT", "USED", "SIZE"});
    for (const AddressPool &pool : pools)
        table.add(
            {pool.name, pool.ranges, pool.device, QString(pool.manual ? "manual" : "auto"),
             qint64(pool.used), qint64(pool.size)});
    table.print(out);
}

void printFloatingAddresses(Output &out, const QList<FloatingAddress> &addresses)
{
    using State = FloatingAddress::State;
    Table table({"OWNER", "ADDRESS", "POOL", "STATE", "NODE", "MESSAGE"});
    for (const FloatingAddress &each : addresses) {
        const Cell state = each.state == State::Up     ? Cell("up", Tone::Good)
                           : each.state == State::Down ? Cell("down", Tone::Bad)
                                                       : Cell("pending", Tone::Warning);
        table.add({each.owner, each.address, each.pool, state, each.nodeName, each.message});
    }
    table.print(out);
}

template <class Row>
void listAddressRows(
    Invocation &run, const api::Method<api::NoParameters, api::Items<Row>> &method,
    void (*print)(Output &, const QList<Row> &))
{
    run.then(run.call(method), [&run, print](const api::Items<Row> &rows) {
        if (run.json())
            run.out().json(api::jsonOf(api::toMap(rows)));
        else
            print(run.out(), rows.items);
        run.finish();
    });
}

void finishAddressRemoval(Invocation &run)
{
    if (run.json())
        run.out().json(QJsonObject{{"removed", true}});
    run.finish();
}

void setAddressPool(Invocation &run)
{
    const auto &values = run.values();
    api::AddressPoolSet request{
        values.text("NAME"), values.text("RANGES"), values.text("device"), values.has("manual")};
    if (values.has("site"))
        request.site = values.text("site");
    run.then(
        run.call(api::kAddressSetPool, request, kAddressCall), [&run](const AddressPool &pool) {
            if (run.json())
                run.out().json(api::jsonOf(api::toMap(pool)));
            else
                printAddressPools(run.out(), {pool});
            run.finish();
        });
}

void setApiAddress(Invocation &run)
{
    const api::AddressApiSet request{run.values().text("ADDRESS")};
    run.then(
        run.call(api::kAddressSetApi, request, kAddressCall), [&run](const FloatingAddress &row) {
            if (run.json())
                run.out().json(api::jsonOf(api::toMap(row)));
            else
                printFloatingAddresses(run.out(), {row});
            const bool isUp = row.state == FloatingAddress::State::Up;
            if (!isUp)
                run.out().error("The address is set, but no node holds it");
            run.finish(isUp ? exit_status::done : exit_status::failed);
        });
}

} // namespace

QD_COMMAND(635)
QList<Applet> addressApplets()
{
    Applet list;
    list.words = QStringList{"address", "list"};
    list.summary = "List the floating addresses and the nodes that hold them.";
    list.examples = QStringList{"qdctl address list"};
    list.run = [](Invocation &run) {
        listAddressRows(run, api::kAddressList, printFloatingAddresses);
    };

    Applet pools;
    pools.words = QStringList{"address", "pool", "list"};
    pools.summary = "List the pools of floating addresses.";
    pools.examples = QStringList{"qdctl address pool list"};
    pools.run = [](Invocation &run) {
        listAddressRows(run, api::kAddressListPools, printAddressPools);
    };

    Applet set;
    set.words = QStringList{"address", "pool", "set"};
    set.summary = "Create or replace a pool of floating addresses.";
    set.details = "Use free addresses of the nodes' network, outside the range of its DHCP server.";
    set.arguments = {
        {"NAME", "the pool's name"},
        {"RANGES", "comma-separated: ADDRESS, FIRST-LAST or ADDRESS/LENGTH"}};
    set.options = {
        singleOption(
            "device", "NAME", "the interface (default: the one in the addresses' network)"),
        singleOption("site", "NAME", "on the mesh, the site (default: the one with that network)"),
        {"manual", {}, "assign an address only if it or the pool is requested"}};
    set.examples = QStringList{"qdctl address pool set lan 10.0.0.100-10.0.0.119"};
    set.run = setAddressPool;

    Applet remove;
    remove.words = QStringList{"address", "pool", "remove"};
    remove.summary = "Remove a pool of floating addresses.";
    remove.arguments = {{"NAME", "the pool's name"}};
    remove.options = {{"force", {}, "also if its addresses are in use"}};
    remove.examples = QStringList{"qdctl address pool remove lan"};
    remove.run = [](Invocation &run) {
        const api::AddressPoolRemove request{run.values().text("NAME"), run.values().has("force")};
        run.then(run.call(api::kAddressRemovePool, request), [&run] { finishAddressRemoval(run); });
    };

    Applet setApi;
    setApi.words = QStringList{"address", "api", "set"};
    setApi.summary = "Give the control and Kubernetes APIs a floating address.";
    setApi.arguments = {
        {"ADDRESS", "an address or a pool's name (default: any)", Argument::Count::Optional}};
    setApi.examples = QStringList{"qdctl address api set 10.0.0.100"};
    setApi.exits = QStringList{"1 no node holds the address, or the request failed"};
    setApi.run = setApiAddress;

    Applet removeApi;
    removeApi.words = QStringList{"address", "api", "remove"};
    removeApi.summary = "Release the floating address of the APIs.";
    removeApi.examples = QStringList{"qdctl address api remove"};
    removeApi.run = [](Invocation &run) {
        run.then(run.call(api::kAddressRemoveApi), [&run] { finishAddressRemoval(run); });
    };
    return {list, pools, set, remove, setApi, removeApi};
}

} // namespace qd::cli
