// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/cli/core/stale_output.h"
#include "console/cli/core/table.h"
#include "console/client/api/quorum_watch.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/api/methods/versions.h"
#include "shared/protocol/health/planned_work.h"

#include <QMetaEnum>
#include <algorithm>

namespace qd::cli {
namespace {

Tone toneOf(Node::State state)
{
    switch (state) {
    case Node::State::Ready:
        return Tone::Good;
    case Node::State::Lost:
        return Tone::Bad;
    case Node::State::Joining:
        break;
    }
    return Tone::Warning;
}

QString word(Node::Role role)
{
    return QString::fromLatin1(QMetaEnum::fromType<Node::Role>().valueToKey(int(role)));
}

QString metadataOf(const Node &node)
{
    QStringList out;
    for (auto it = node.metadata.cbegin(); it != node.metadata.cend(); ++it)
        out.append(it.key() + QLatin1Char('=') + it.value());
    return out.join(QLatin1Char(','));
}

using VersionsByNode = QHash<QString, api::NodeVersions>;

void noteOutdated(Invocation &run, const Node &node, const api::NodeVersions &versions)
{
    const QString pattern = QStringLiteral("%1: %2 is installed, but the %3 runs %4. On that node, "
                                           "run `systemctl %5`.");
    const QString name = visible(node.name);
    const QString installed = visible(versions.installed);
    if (versions.isUnitEngineOutdated())
        run.out().note(pattern.arg(
            name, installed, "unit engine", visible(versions.unitEngine),
            "reload quarterdeck-unitd"));
    if (versions.isAgentOutdated())
        run.out().note(
            pattern.arg(name, installed, "agent", visible(versions.agent), "restart quarterdeckd"));
}

QJsonObject nodesJson(const session::Listing<Node> &nodes, const VersionsByNode &versions)
{
    QJsonArray items;
    for (const Node &node : nodes.items) {
        QJsonObject item = codec::toJson(node);
        const api::NodeVersions own = versions.value(node.id);
        item.insert(u"agentVersion", own.agent);
        item.insert(u"unitEngineVersion", own.unitEngine);
        item.insert(u"installedVersion", own.installed);
        items.append(item);
    }
    return {{QStringLiteral("revision"), nodes.revision}, {QStringLiteral("items"), items}};
}

void print(Invocation &run, QList<Node> nodes, const VersionsByNode &versions)
{
    std::sort(
        nodes.begin(), nodes.end(), [](const Node &a, const Node &b) { return a.name < b.name; });
    const session::Staleness staleness = session::stalenessOf(run.client());
    Table table(
        {"NAME", "STATE", "ADDRESS", "ROLE", "UNITS", "VERSION", "ID", "METADATA", "AGENT",
         "ENGINE"});
    for (const Node &node : std::as_const(nodes)) {
        const bool known = node.role != Node::Role::None;
        const QString reporter = node.state == Node::State::Ready ? node.id : QString();
        table.add(
            {node.name,
             stateCell(node.stateText(), toneOf(node.state), reporter, staleness),
             node.address,
             node.worker ? QStringLiteral("Worker") : (known ? word(node.role) : QString()),
             qint64(node.unitCount),
             node.version,
             {node.id.left(8), Tone::Faint},
             metadataOf(node),
             versions.value(node.id).agent,
             versions.value(node.id).unitEngine});
    }
    table.print(run.out());
    for (const Node &node : std::as_const(nodes))
        noteOutdated(run, node, versions.value(node.id));
}

/// A node that is away on purpose is not shown as merely lost.
void noteWork(Invocation &run, const QList<Node> &nodes)
{
    if (std::ranges::all_of(nodes, [](const Node &node) { return node.stateText() == u"Ready"; }))
        return run.finish();
    run.settle(run.call(api::kClusterWork, {}, {1'000, {}}), [&run](const auto &running) {
        for (const PlannedWork &work : running ? running->items : QList<PlannedWork>()) {
            if (!work.node.isEmpty() && QDateTime::currentDateTimeUtc() < work.until)
                run.out().note(
                    visible(work.subject + " is in Maintenance: " + health::titleOf(work)));
        }
        run.finish();
    });
}

void list(Invocation &run)
{
    run.then(run.api().nodes(), [&run](const session::Listing<Node> &nodes) {
        // Captures lack the method. The versions are then shown as unknown.
        run.settle(run.call(api::kNodeVersions), [&run, nodes](const auto &all) {
            VersionsByNode versions;
            for (const api::NodeVersions &each : all ? all->items : QList<api::NodeVersions>())
                versions.insert(each.nodeId, each);
            if (run.json()) {
                run.out().json(nodesJson(nodes, versions));
                return run.finish();
            }
            print(run, nodes.items, versions);
            noteWork(run, nodes.items);
        });
    });
}

} // namespace

QD_COMMAND(70)
Applet nodeListApplet()
{
    Applet applet;
    applet.words = QStringList{"node", "list"};
    applet.summary = "List the nodes in the cluster.";
    applet.details =
        "A node's state is Ready, Lost (it has not reported recently) or Joining (it has not\n"
        "reported yet). \"cordoned\" after the state means that the node accepts no new units.\n"
        "VERSION is the node's release. AGENT and ENGINE are the full versions of its running\n"
        "agent and unit engine.";
    applet.examples = QStringList{"qdctl node list", "qdctl node list --json"};
    applet.run = list;
    return applet;
}

} // namespace qd::cli
