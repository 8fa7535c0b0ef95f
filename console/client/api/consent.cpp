// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/consent.h"

#include "console/client/api/staleness.h"
#include "console/client/session/calls.h"
#include "shared/async/async.h"
#include "shared/protocol/api/consent_methods.h"
#include "shared/protocol/api/methods/backup.h"
#include "shared/protocol/api/methods/backup_files.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/fleet.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/api/methods/journal.h"
#include "shared/protocol/api/methods/mesh.h"
#include "shared/protocol/api/methods/migration.h"
#include "shared/protocol/api/methods/trash.h"
#include "shared/protocol/api/methods/volumes.h"
#include "shared/protocol/health/wording.h"

namespace qd::session {
namespace {

Task<Losses> volumesLostWith(Client &client, Node node)
{
    auto listing = fromFuture(call(client, api::kVolumeList));
    const auto volumes = co_await listing;
    if (!volumes)
        co_return Losses("Cannot check which volumes would be lost: " + volumes.error().text());

    QStringList names;
    for (const LocalVolume &volume : volumes->items) {
        if (volume.isLostWith(node.name))
            names.append(volume.claim.isEmpty() ? volume.name : volume.claim);
    }
    if (names.isEmpty())
        co_return Losses();
    co_return Losses() << node.name + " has the only copy of these volumes: " + names.join(", ")
                       << "The cluster loses what no backup has. To keep them, " +
                              QString(
                                  node.state == Node::State::Lost ? "start the node and " : "") +
                              "run `qdctl node drain " + node.name + "` first.";
}

/// A site that is only interrupted while its pods move is no loss.
Task<Losses> sitesLeftDown(Client &client, Node node, bool isRemoved)
{
    const api::NodeId request{node.id};
    auto asking = fromFuture(call(client, api::kNodeSites, request));
    const auto sites = co_await asking;
    if (!sites)
        co_return Losses("Cannot check which sites would stay down: " + sites.error().text());

    QMap<QString, QStringList> byCause;
    for (const api::LostSite &each : sites->items) {
        if (!each.stranded.isEmpty())
            byCause["no other node can run " + each.stranded.join(", ")] += each.site;
        else if (each.isEntrance && isRemoved)
            byCause[each.cause] += each.site;
    }
    const QString period =
        isRemoved ? "without " + node.name : "until " + node.name + " is uncordoned";
    Losses losses;
    for (const auto &[cause, names] : byCause.asKeyValueRange())
        losses += health::shortList(names) + " will be down " + period + ", because " + cause;
    co_return losses;
}

Task<Losses> lossesOfDeparture(Client &client, QString nodeId, bool isRemoved)
{
    auto listing = fromFuture(call(client, api::kNodeList));
    QD_CO_TRY_ASSIGN(nodes, co_await listing);
    const auto node = std::ranges::find(nodes->items, nodeId, &Node::id);
    if (node == nodes->items.end())
        co_return fail(code::notFound, "Node " + nodeId + " not found");

    QD_CO_TRY_ASSIGN(sites, co_await sitesLeftDown(client, *node, isRemoved));
    if (!isRemoved)
        co_return sites;
    QD_CO_TRY_ASSIGN(volumes, co_await volumesLostWith(client, *node));
    co_return *sites + *volumes;
}

Task<Losses> lossesOfBackupDeletion(Client &client, QString id)
{
    auto listing = fromFuture(call(client, api::kBackupList));
    QD_CO_TRY_ASSIGN(listed, co_await listing);
    QList<Backup> others = listed->items;
    const auto found = std::ranges::find(others, id, &Backup::id);
    if (found == others.end()) // the list may be behind the target
        co_return Losses("The backup " + id + " will be deleted permanently.");

    const Backup doomed = others.takeAt(found - others.begin());
    const qint64 age = std::max<qint64>(0, doomed.created.secsTo(QDateTime::currentDateTimeUtc()));
    Losses losses(
        "The backup " + id + " (" + durationText(age) + " ago) will be deleted permanently.");
    QStringList unique = doomed.volumes;
    for (const Backup &other : std::as_const(others)) {
        if (other.state != u"damaged")
            unique.removeIf([&](const QString &claim) { return other.volumes.contains(claim); });
    }
    if (others.isEmpty())
        losses.append("It is the only backup.");
    else if (!unique.isEmpty())
        losses.append("No other backup has " + unique.join(", ") + u'.');
    co_return losses;
}

Result<Losses> lossesOfVacuum(const QCborMap &request)
{
    QD_TRY_ASSIGN(limits, api::fromCbor<api::JournalVacuum>(request));
    if (limits->size <= 0 && limits->files <= 0 && limits->age <= 0) // it only rotates
        return Losses();
    return Losses("The archived logs beyond this limit will be deleted permanently.");
}

} // namespace

Task<Losses> lossesOf(Client &client, QString method, QCborMap request)
{
    const auto is = [&method](const auto &known) { return method == QLatin1String(known.name); };
    const auto text = [&request](const char *field) {
        return request.value(QLatin1String(field)).toString();
    };

    if (is(api::kNodeDrain) || is(api::kNodeRemove))
        co_return co_await lossesOfDeparture(client, text("nodeId"), is(api::kNodeRemove));
    if (is(api::kBackupDelete))
        co_return co_await lossesOfBackupDeletion(client, text("id"));
    if (is(api::kTrashEmpty))
        co_return Losses(
            (text("name").isEmpty() ? "Everything in the trash" : text("name")) +
            " will be deleted permanently. This cannot be undone.");
    if (is(api::kVolumeAcceptLoss))
        co_return Losses(
            "The outdated copy of " + text("name") +
            " lacks the latest writes. Turn off the node with the current one first.");
    if (is(api::kMeshEnable))
        co_return Losses(
            "Each node gets a permanent address inside WireGuard, and its agent restarts. Pods "
            "keep running. Nodes then serve the ports 7443 and 6443 on all their addresses. Every "
            "node needs wireguard-tools, and the UDP ports 51871 and 51872. This cannot be "
            "undone.");
    if (is(api::kStoreMigrate))
        co_return Losses("The cluster moves to the external etcd for good.");
    if (is(api::kJournalVacuum))
        co_return lossesOfVacuum(request);
    Q_ASSERT(!api::mayNeedConsent(method));
    co_return Losses();
}

Result<void> requireConsent(const Losses &losses, bool isGiven, ConsentBy means)
{
    if (isGiven || losses.isEmpty())
        return {};

    QString message;
    for (const QString &loss : losses)
        message += loss + (loss.endsWith(u'.') ? " " : ". ");
    const QString option = means == ConsentBy::Flag ? "--yes" : "{yes: true}";
    return fail(kNeedsConsent, message + "Nothing was changed; to accept this, pass " + option);
}

} // namespace qd::session
