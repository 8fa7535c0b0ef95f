// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/live_rows.h"
#include "console/cli/core/update_output.h"
#include "shared/async/task.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/reboots.h"
#include "shared/protocol/api/methods/releases.h"

#include <QTimer>

namespace qd::cli {
namespace {

constexpr qint64 kDefaultWaitSeconds = 3'600;
constexpr qint64 kMaxWaitSeconds = 14 * qint64(86'400);

/// Adds a stale row for each member that has none, and sorts by name.
QList<NodeUpdate>
withMissingNodes(QList<NodeUpdate> rows, const QList<Node> &nodes, const QList<RebootQueue> &locks)
{
    QSet<QString> holders;
    for (const RebootQueue &lock : locks) {
        for (const RebootTicket &ticket : lock.holders)
            holders.insert(ticket.node);
    }
    QSet<QString> present;
    for (const NodeUpdate &row : std::as_const(rows))
        present.insert(row.node);
    for (const Node &node : nodes) {
        if (node.role == Node::Role::Proxy || present.contains(node.id))
            continue;
        NodeUpdate row;
        row.id = row.node = node.id;
        row.nodeName = node.name;
        row.stale = true;
        row.reason =
            holders.contains(node.id)
                ? QStringLiteral("The node holds the reboot lock and has not come back yet")
                : QStringLiteral("The node is unreachable, or its agent has no update engine");
        rows.append(row);
    }
    std::ranges::stable_sort(rows, {}, &NodeUpdate::nodeName);
    return rows;
}

QList<UpdateGroup> activeGroups(QList<UpdateGroup> groups)
{
    groups.removeIf([](const UpdateGroup &group) { return group.targetVersion.isEmpty(); });
    return groups;
}

void printNodeUpdates(Invocation &run, const QList<NodeUpdate> &rows)
{
    Table table({"NODE", "VERSION", "GROUP", "STATE", "NEW VERSION", "REASON"});
    for (const NodeUpdate &row : rows)
        table.add(
            {row.nodeName, row.version, row.group, updateStateCell(row), row.newVersion,
             row.reason});
    table.print(run.out());
}

void printNodeDetails(Invocation &run, const NodeUpdate &row)
{
    const std::pair<QString, QString> fields[] = {
        {"Node", row.nodeName},
        {"Version", row.version},
        {"Board", row.board},
        {"State", updateStateCell(row).text},
        {"Reason", row.reason},
        {"New version", row.newVersion},
        {"Group", row.group},
        {"Server", row.server},
        {"Strategy", row.strategy},
        {"Window", row.windowStart.isEmpty() ? "" : row.windowStart + " for " + row.windowLength},
        {"Lock group", row.lockGroup},
        {"Last check", ageText(row.lastCheck)},
        {"Next check", row.nextCheck.toLocalTime().toString("yyyy-MM-dd HH:mm:ss")},
        {"Skipped", row.skippedVersions.join(", ")}};
    for (const auto &[label, value] : fields) {
        if (!value.isEmpty())
            run.out().line(QString(label + u':').leftJustified(13) + visible(value));
    }
    if (row.partitions.isEmpty())
        return;
    Table table({"SLOT", "VERSION", "PRIORITY", "TRIES", "SUCCESSFUL", "RUNNING", "NEXT BOOT"});
    const auto yesOrNo = [](bool value) { return QString(value ? "yes" : "no"); };
    for (const SystemSlot &slot : row.partitions)
        table.add(
            {slot.label, slot.version, qint64(slot.priority), qint64(slot.tries),
             yesOrNo(slot.successful), yesOrNo(slot.running), yesOrNo(slot.next)});
    run.out().line({});
    table.print(run.out());
}

void printUpdateStatus(
    Invocation &run, const api::ClusterListing<NodeUpdate> &nodes, const QList<UpdateGroup> &groups)
{
    if (run.json()) {
        QJsonObject json = listingJson(nodes);
        json.insert("groups", listJson(0, groups).value("items"));
        run.out().json(json);
    } else if (run.values().has("NODE") && nodes.items.size() == 1) {
        printNodeDetails(run, nodes.items.first());
    } else {
        for (const UpdateGroup &group : activeGroups(groups))
            run.out().line(rolloutText(group));
        printNodeUpdates(run, nodes.items);
    }
    printWarnings(run.out(), nodes.warnings);
    run.finish();
}

Task<> gatherUpdateStatus(Invocation *run, Node only, QList<Node> all)
{
    session::Client &client = run->client();
    auto listingCall = fromFuture(session::call(client, api::kUpdateStatus));
    auto listing = co_await listingCall;
    QD_CO_TRY(listing);
    auto groupCall = fromFuture(session::call(client, api::kGroupList));
    auto lockCall = fromFuture(session::call(client, api::kRebootLockQueues));
    const auto groups = co_await groupCall;
    const auto locks = co_await lockCall;
    if (!groups || !locks)
        co_return fail(groups ? locks.error() : groups.error());
    listing->items = withMissingNodes(listing->items, all, locks->items);
    listing->items.removeIf(
        [&](const NodeUpdate &row) { return !only.id.isEmpty() && row.node != only.id; });
    listing->warnings = warningsAbout(listing->warnings, only, all);
    printUpdateStatus(*run, *listing, groups->items);
    co_return {};
}

void showUpdateStatus(Invocation &run, const Node &only, const QList<Node> &all)
{
    gatherUpdateStatus(&run, only, all).spawn(&run, [&run](const Result<void> &shown) {
        if (!shown)
            run.fail(shown.error());
    });
}

/// Prints each change. The subscriptions resume on another node when the connected one reboots.
class RolloutWatch : public QObject {
public:
    explicit RolloutWatch(Invocation &run)
        : m_run(run)
        , m_version(run.values().text("wait"))
        , m_nodes(session::subscribe(run.client(), api::kNodes), &Node::id)
        , m_updates(session::subscribe(run.client(), api::kNodeUpdates), &NodeUpdate::id)
        , m_groups(session::subscribe(run.client(), api::kUpdateGroups), &UpdateGroup::name)
        , m_locks(session::subscribe(run.client(), api::kRebootQueues), &RebootQueue::key)
        , m_releases(session::subscribe(run.client(), api::kReleases), &Release::id)
    {
        follow(m_nodes);
        follow(m_updates);
        follow(m_groups);
        follow(m_locks);
        follow(m_releases);
        if (m_version.isEmpty()) {
            run.onInterrupt([&run] { run.finish(); });
            return;
        }
        const qint64 seconds =
            std::min(run.values().number("timeout", kDefaultWaitSeconds), kMaxWaitSeconds);
        QTimer::singleShot(
            int(seconds * 1000), this, [this] { giveUp("Timed out: " + m_obstacle); });
    }

private:
    template <class Row>
    void follow(LiveRows<Row> &rows)
    {
        rows.follow(this, [this] { update(); });
        connect(rows.live(), &session::Subscription::failed, &m_run, &Invocation::fail);
    }

    void update()
    {
        if (!m_nodes.arrived() || !m_updates.arrived() || !m_groups.arrived() || m_run.isOver())
            return;
        const QList<NodeUpdate> rows =
            withMissingNodes(m_updates.values(), m_nodes.values(), m_locks.values());
        for (const UpdateGroup &group : activeGroups(m_groups.values()))
            report("group " + group.name, rolloutText(group), "group", group);
        for (NodeUpdate row : rows) {
            const NodeUpdate whole = row;
            row.totalBytes = 0; // one line per download
            const QStringList parts{row.nodeName + u':', row.version, updateStateCell(row).text};
            report(
                row.node,
                visible(
                    parts.join(u' ').simplified() +
                    (row.reason.isEmpty() ? "" : ". " + row.reason)),
                "node", whole);
        }
        if (!m_version.isEmpty())
            judge(rows);
    }

    template <class Row>
    void report(const QString &key, const QString &text, const QString &kind, const Row &row)
    {
        if (std::exchange(m_reported[key], text) == text)
            return;
        if (m_run.json())
            m_run.out().jsonLine({{kind, codec::toJson(row)}});
        else
            m_run.out().line(QTime::currentTime().toString() + u' ' + text);
    }

    void judge(const QList<NodeUpdate> &rows)
    {
        QMap<QString, UpdateGroup> targeted;
        for (const UpdateGroup &group : m_groups.values()) {
            if (group.targetVersion == m_version)
                targeted.insert(group.name, group);
        }
        QStringList boards;
        for (const Release &release : m_releases.values()) {
            if (release.version == m_version)
                boards.append(release.board);
        }
        QStringList pending;
        int updated = 0;
        for (const NodeUpdate &row : rows) {
            const bool isUnknown = row.group.isEmpty();
            if (!isUnknown &&
                (!targeted.contains(row.group) || row.board.isEmpty() || !row.server.isEmpty()))
                continue;
            const bool usesPackages = row.board == kPackageBoard;
            if (!isUnknown && isForOtherNodes(row.board, boards))
                continue;
            // Debian's own updates may be waiting for a reboot.
            const bool isSettled = row.state == NodeUpdate::State::UpToDate ||
                                   (usesPackages && row.state == NodeUpdate::State::NeedReboot);
            if (!row.stale && row.version == m_version && isSettled)
                ++updated;
            else if (const UpdateGroup group = targeted.value(row.group);
                     group.state == UpdateGroup::State::Halted || group.cancelled)
                return giveUp(rolloutText(group));
            else
                pending.append(row.nodeName);
        }
        m_run.showProgress({"Updating nodes to " + m_version, updated, updated + pending.size()});
        m_obstacle = pending.isEmpty() ? "no node's group has the target version " + m_version
                                       : "still waiting for " + pending.join(", ");
        if (pending.isEmpty() && updated > 0)
            m_run.finish();
    }

    void giveUp(const QString &reason)
    {
        if (m_run.isOver())
            return;
        m_run.out().error(reason);
        m_run.finish(exit_status::failed);
    }

    Invocation &m_run;
    QString m_version;
    LiveRows<Node> m_nodes;
    LiveRows<NodeUpdate> m_updates;
    LiveRows<UpdateGroup> m_groups;
    LiveRows<RebootQueue> m_locks;
    LiveRows<Release> m_releases;
    QHash<QString, QString> m_reported;
    QString m_obstacle = QStringLiteral("the cluster has not responded");
};

void runUpdateStatus(Invocation &run)
{
    const Values &values = run.values();
    const bool follows = values.has("watch") || values.has("wait");
    if (values.has("timeout") && !values.has("wait"))
        return run.wrongUsage("--timeout needs --wait.");
    if (follows && values.has("NODE"))
        return run.wrongUsage("--watch and --wait follow all nodes; omit NODE.");
    if (follows)
        run.keep(std::make_unique<RolloutWatch>(run));
    else if (values.has("NODE"))
        withNode(run, values.text("NODE"), [&run](const Node &node, const QList<Node> &all) {
            showUpdateStatus(run, node, all);
        });
    else
        run.then(run.api().nodes(), [&run](const auto &nodes) {
            showUpdateStatus(run, {}, nodes.items);
        });
}

} // namespace

QD_COMMAND(670)
Applet updateStatusApplet()
{
    Applet applet = makeApplet(
        "update status", "Show the rollouts, and why each node has or has not updated.",
        {{"NODE", "show this node's settings and slots", Argument::Count::Optional}}, {},
        runUpdateStatus);
    applet.options = {
        {"watch", {}, "print each change until interrupted", u'w'},
        singleOption("wait", "VERSION", "print each change until the rollout of VERSION ends"),
        numberOption("timeout", "SECONDS", "of --wait (default: 3600)")};
    applet.examples +=
        QStringList{"qdctl update status node-2", "qdctl update status --wait 1.1.0"};
    applet.exits =
        QStringList{"1 the request failed; with --wait, the rollout halted or timed out"};
    return applet;
}

} // namespace qd::cli
