// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/access.h"

#include "console/cli/core/invocation.h"
#include "console/cli/core/table.h"
#include "console/client/session/renewal.h"

#include <QElapsedTimer>
#include <QTimer>
#include <algorithm>

namespace qd::cli {
namespace {

constexpr int kRotationPollMs = 200;
constexpr int kRotationWaitSeconds = 60;

QString accessDate(const QDateTime &date)
{
    return date.isValid() ? date.toUTC().toString(Qt::ISODate) : QString();
}

QString describeEntry(const AccessEntry &entry)
{
    return QStringLiteral("%1 (%2 %3)").arg(entry.id, entry.role, visible(entry.name));
}

bool isOwnEntry(Invocation &run, const AccessEntry &entry)
{
    return run.client().welcome().value(QLatin1String("certificate")).toString() == entry.id;
}

void listAccess(Invocation &run)
{
    const auto print = [&run](const api::Listing<AccessEntry> &listing) {
        Table table({"ID", "NAME", "KIND", "ROLE", "STATE", "EXPIRY", "LAST SEEN"});
        for (const AccessEntry &entry : listing.items) {
            const Tone tone = entry.state == QLatin1String("valid") ? Tone::Good : Tone::Bad;
            table.add(QList<Cell>{
                entry.id,
                isOwnEntry(run, entry) ? entry.name + " (you)" : entry.name,
                entry.kind,
                entry.role,
                {entry.state, tone},
                accessDate(entry.expiry),
                accessDate(entry.lastSeen)});
        }
        if (run.json())
            run.out().json(listJson(listing.revision, listing.items));
        else
            table.print(run.out());
        run.finish();
    };
    run.then(run.call(api::kAccessList), print);
}

void revokeAccess(Invocation &run)
{
    const api::RevokeRequest request{
        run.values().text(QStringLiteral("ID")), run.values().has(QStringLiteral("force")),
        !run.values().has(QStringLiteral("yes"))};
    const auto print = [&run, preview = request.dryRun](const api::Revocation &done) {
        if (run.json())
            run.out().json(
                {{QStringLiteral("revoked"), !preview},
                 {QStringLiteral("entry"), codec::toJson(done.entry)},
                 {QStringLiteral("alsoEnds"), QJsonArray::fromStringList(done.alsoEnds)},
                 {QStringLiteral("unenforcedOn"), QJsonArray::fromStringList(done.unenforcedOn)}});
        else
            run.out().line(
                QLatin1String(preview ? "Would revoke " : "Revoked ") + describeEntry(done.entry));
        for (const QString &grant : run.json() ? QStringList() : done.alsoEnds)
            run.out().line("  and " + visible(grant));
        if (isOwnEntry(run, done.entry))
            run.out().error(
                preview ? "Warning: this is your own certificate. You would lose access."
                        : "This was your own certificate. Pair again to regain access.");
        if (preview)
            run.out().note(QStringLiteral("Nothing was changed. Add --yes to revoke it."));
        if (!done.unenforcedOn.isEmpty())
            run.out().error(
                QStringLiteral(
                    "Warning: these members have not recorded their keys, and may accept "
                    "revoked certificates: %1. Start or remove them.")
                    .arg(visible(done.unenforcedOn.join(QStringLiteral(", ")))));
        run.finish();
    };
    run.then(run.call(api::kAccessRevoke, request), print);
}

bool isNodeDone(const api::RotationNode &node)
{
    return node.state == QLatin1String("done");
}

bool isDistributing(const api::CaRotation &rotation)
{
    return rotation.phase == QLatin1String("distributing");
}

QString rotationHeadline(const api::CaRotation &rotation)
{
    if (rotation.phase == QLatin1String("none"))
        return QStringLiteral("The CA has never been replaced. Fingerprint: %1");
    if (isDistributing(rotation))
        return QStringLiteral("The new CA's key is being distributed. Fingerprint: %1");
    return QStringLiteral("The new CA is in use. Fingerprint: %1");
}

void printRotation(Invocation &run, const api::CaRotation &rotation)
{
    if (run.json())
        return run.out().json(api::toMap(rotation).toJsonObject());
    run.out().line(rotationHeadline(rotation).arg(rotation.fingerprint));
    for (const api::RotationNode &node : rotation.nodes) {
        const char *text = "waiting for the new key";
        if (isNodeDone(node))
            text = "done";
        else if (!node.reachable)
            text = "unreachable; it trusts the old CA until it returns, then switches by itself";
        else if (node.state == QLatin1String("staged"))
            text = "has the new key";
        run.out().line(QStringLiteral("%1: %2").arg(visible(node.name), QLatin1String(text)));
    }
    for (const AccessEntry &entry : rotation.mustPairAgain)
        run.out().line(QStringLiteral("Must pair again: ") + describeEntry(entry));
}

/// Follows a rotation until every reachable node uses the new CA. Survives a lost connection.
class RotationWatch {
public:
    explicit RotationWatch(Invocation &run)
        : m_run(run)
    {
        m_elapsed.start();
    }

    void update(const api::CaRotation &rotation)
    {
        m_last = rotation;
        noteProgress();
        const bool settled = std::ranges::all_of(rotation.nodes, [](const api::RotationNode &node) {
            return isNodeDone(node) || !node.reachable;
        });
        if (isDistributing(rotation) || !settled)
            return pollLater();
        printRotation(m_run, rotation);
        m_run.out().note(QStringLiteral("Unused tokens are void. A console that is not in "
                                        "`qdctl access list` must pair again."));
        if (auto *renewal = session::Renewal::of(&m_run.client()))
            renewal->renew();
        m_run.finish();
    }

private:
    void noteProgress()
    {
        const bool distributing = isDistributing(m_last);
        const auto count = std::ranges::count_if(m_last.nodes, [&](const api::RotationNode &node) {
            return distributing ? node.state == QLatin1String("staged") : isNodeDone(node);
        });
        const QString line =
            QStringLiteral("%1: %2 of %3 nodes")
                .arg(
                    QLatin1String(distributing ? "Distributing the key" : "Reissuing certificates"))
                .arg(count)
                .arg(m_last.nodes.size());
        if (line != std::exchange(m_progress, line))
            m_run.out().note(line);
    }

    void pollLater()
    {
        if (m_elapsed.hasExpired(kRotationWaitSeconds * 1000)) {
            printRotation(m_run, m_last);
            return m_run.fail(
                {code::deadline,
                 QStringLiteral("Timed out. The rotation continues in the cluster; follow it with "
                                "`qdctl access rotate-ca --status`"),
                 {},
                 nullptr});
        }
        QTimer::singleShot(kRotationPollMs, &m_run, [this] {
            m_run.settle(
                m_run.call(api::kAccessRotation), [this](const Result<api::CaRotation> &rotation) {
                    // After a reconnect, a node that lags may still report the previous CA.
                    if (rotation && rotation->fingerprint == m_last.fingerprint)
                        update(*rotation);
                    else
                        pollLater();
                });
        });
    }

    Invocation &m_run;
    QElapsedTimer m_elapsed;
    api::CaRotation m_last;
    QString m_progress;
};

void rotateCa(Invocation &run)
{
    if (run.values().has(QStringLiteral("status"))) {
        run.then(run.call(api::kAccessRotation), [&run](const auto &rotation) {
            printRotation(run, rotation);
            run.finish();
        });
        return;
    }
    run.then(run.call(api::kAccessRotateCa), [&run](const auto &rotation) {
        run.keep(std::make_unique<RotationWatch>(run))->update(rotation);
    });
}

} // namespace

QD_COMMAND(120)
QList<Applet> accessApplets()
{
    Applet list;
    list.words = QStringList{"access", "list"};
    list.summary = "List the certificates of nodes and consoles.";
    list.details = "The ID is derived from the public key and stays the same after a renewal.\n"
                   "LAST SEEN can be 15 minutes behind for connections to other nodes.";
    list.examples = QStringList{"qdctl access list", "qdctl access list --json"};
    list.run = listAccess;

    Applet revoke;
    revoke.words = QStringList{"access", "revoke"};
    revoke.summary = "Preview a revocation, or apply it with --yes.";
    revoke.details = "Every node refuses the console and closes its connections. This cannot be\n"
                     "undone. To revoke a node, use `qdctl node remove`.";
    revoke.arguments = {{"ID", "certificate ID, as shown by `qdctl access list`"}};
    revoke.options = {
        {"yes", {}, "revoke the certificate", QLatin1Char('y')},
        {"force", {}, "allow revoking the last valid admin certificate"}};
    revoke.examples = QStringList{"qdctl access revoke 3f9a1c0b7d2e4a68 --yes"};
    revoke.exits = QStringList{"1 the ID is unknown, a member's or the last admin's"};
    revoke.run = revokeAccess;

    Applet rotate;
    rotate.words = QStringList{"access", "rotate-ca"};
    rotate.summary = "Replace the cluster's certificate authority (CA).";
    rotate.details =
        "The cluster keeps serving. Run this after removing a node, whose disk holds the old\n"
        "CA's key. Nodes that are down and consoles that are offline switch when they return.";
    rotate.options = {{"status", {}, "show the progress of the last rotation and start none"}};
    rotate.examples = QStringList{"qdctl access rotate-ca", "qdctl access rotate-ca --status"};
    rotate.exits = QStringList{
        "0 every reachable node uses the new CA", "3 not finished after 60 s; it continues"};
    rotate.run = rotateCa;
    return {list, revoke, rotate};
}

} // namespace qd::cli
