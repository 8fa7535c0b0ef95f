// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/named_node.h"
#include "console/cli/core/table.h"
#include "console/client/session/calls.h"
#include "shared/protocol/api/cluster_listing.h"
#include "shared/protocol/api/json_lines.h"

/// What the container, image and network commands share.
namespace qd::cli {

/// An option that takes one value: an empty value, or a second one, is an error.
Option
singleOption(const QString &name, const QString &value, const QString &help, QChar letter = {});
Option runtimeOption(const QString &help);
/// Also accepts rkt, whose pods and images qdctl cannot create.
Option anyRuntimeOption(const QString &help);
/// The first 12 digits of an ID or digest.
QString shortId(const QString &id);
/// "5 min ago"; empty for an invalid time.
QString ageText(const QDateTime &time);
/// A state, marked if it is only the last known one.
Cell liveStateCell(const QString &state, Tone tone, bool isStale);
/// Prints to stderr. Warnings of the form "NODE: CAUSE" with the same cause become one line.
void printWarnings(Output &out, const QStringList &warnings);
/// The warnings that name the node, and those that name none of `all`.
QStringList warningsAbout(const QStringList &warnings, const Node &node, const QList<Node> &all);

template <class Row>
QJsonObject listingJson(const api::ClusterListing<Row> &listing)
{
    return {
        {"items", jsonArrayOf(listing.items)},
        {"warnings", QJsonArray::fromStringList(listing.warnings)}};
}

/// Runs a list command with the filters --node and --runtime. `print` is not called for --json.
template <class Row>
void listWorkloads(
    Invocation &run, const api::Method<api::NoParameters, api::ClusterListing<Row>> &method,
    void (*print)(Invocation &, const QList<Row> &))
{
    const auto list = [&run, &method, print](const Node &node, const QList<Node> &all) {
        run.then(run.call(method), [&run, print, node, all](auto listing) {
            const QString runtime = run.values().text("runtime");
            listing.items.removeIf([&](const Row &row) {
                return (!node.id.isEmpty() && row.node != node.id) ||
                       (!runtime.isEmpty() && row.runtime != runtime);
            });
            std::ranges::stable_sort(
                listing.items, {}, [](const Row &row) { return std::tie(row.nodeName, row.name); });
            listing.warnings = warningsAbout(listing.warnings, node, all);
            if (run.json())
                run.out().json(listingJson(listing));
            else
                print(run, listing.items);
            printWarnings(run.out(), listing.warnings);
            run.finish();
        });
    };
    if (const QString node = run.values().text("node"); !node.isEmpty())
        withNode(run, node, list);
    else
        list({}, {});
}

} // namespace qd::cli
