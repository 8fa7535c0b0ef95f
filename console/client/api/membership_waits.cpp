// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/membership_waits.h"

#include "console/client/session/calls.h"
#include "shared/async/task.h"
#include "shared/protocol/api/methods/access.h"
#include "shared/protocol/api/methods/cluster.h"

#include <QDeadlineTimer>
#include <QPromise>
#include <algorithm>

namespace qd::session {
namespace {

constexpr std::chrono::seconds kMembershipTimeout{60};
constexpr std::chrono::milliseconds kMembershipPollInterval{100};

/// Fails with the reason why the change is not complete yet.
using MembershipCheck = std::function<Task<>(Client &, Node)>;

tl::unexpected<Error> stillPending(const char *reason)
{
    return fail(code::conflict, QLatin1String(reason));
}

Task<Node> listedNode(Client &client, QString id)
{
    auto listing = fromFuture(call(client, api::kNodeList));
    QD_CO_TRY_ASSIGN(nodes, co_await listing);
    const auto node = std::ranges::find(nodes->items, id, &Node::id);
    if (node == nodes->items.end())
        co_return stillPending("it is not listed");
    co_return *node;
}

Task<> checkVoter(Client &client, Node node)
{
    QD_CO_TRY_ASSIGN(listed, co_await listedNode(client, node.id));
    if (listed->role != Node::Role::Follower && listed->role != Node::Role::Leader)
        co_return stillPending("it has not caught up");
    auto listing = fromFuture(call(client, api::kAccessList));
    QD_CO_TRY_ASSIGN(entries, co_await listing);
    // A member without a record is listed under its machine ID.
    if (std::ranges::count(entries->items, node.id, &AccessEntry::id) > 0)
        co_return stillPending("it has not recorded its key");
    co_return {};
}

Task<> checkWorker(qint64 started, Client &client, Node node)
{
    QD_CO_TRY_ASSIGN(listed, co_await listedNode(client, node.id));
    if (!listed->worker)
        co_return stillPending("it is still listed as a voter");
    const CallOptions options{.node = node.id};
    auto asking = fromFuture(call(client, api::kAgentAbout, {}, options));
    const auto about = co_await asking;
    if (about && about->started == started)
        co_return stillPending("its agent has not stopped");
    co_return about.map([](const api::AgentInfo &) {});
}

Task<> checkDisconnected(Client &client, Node node)
{
    const QCborMap peer = client.welcome().value(QLatin1String("node")).toMap();
    if (client.state() == Client::State::Connected &&
        peer.value(QLatin1String("id")).toString() == node.id)
        co_return stillPending("it still accepts connections");
    co_return {};
}

Task<> repeatCheck(Client &client, Node node, MembershipCheck check, QString goal)
{
    const QDeadlineTimer deadline(kMembershipTimeout);
    for (;;) {
        const auto checked = co_await check(client, node);
        if (checked)
            co_return {};
        if (deadline.hasExpired())
            co_return fail(
                code::deadline, QStringLiteral("Timed out waiting for %1 to %2: %3")
                                    .arg(node.name, goal, checked.error().text()));
        co_await sleepFor(kMembershipPollInterval);
    }
}

using Promise = std::shared_ptr<QPromise<Result<void>>>;

/// The first result counts.
void settle(const Promise &promise, const Result<void> &result)
{
    if (promise->future().isFinished())
        return;
    promise->addResult(result);
    promise->finish();
}

Promise startCheck(Client &client, const Node &node, const MembershipCheck &check, const char *goal)
{
    auto promise = std::make_shared<QPromise<Result<void>>>();
    promise->start();
    repeatCheck(client, node, check, QLatin1String(goal))
        .spawn(&client, std::bind_front(settle, promise));
    return promise;
}

} // namespace

QFuture<Result<void>> awaitVoter(Client &client, const Node &node)
{
    return startCheck(client, node, checkVoter, "vote")->future();
}

QFuture<Result<void>> awaitWorker(Client &client, const Node &node, qint64 started)
{
    return startCheck(client, node, std::bind_front(checkWorker, started), "restart as a worker")
        ->future();
}

QFuture<Result<void>> awaitDisconnection(Client &client, const Node &node)
{
    const Promise promise = startCheck(client, node, checkDisconnected, "exit");
    // Before the client reconnects: the removal may have revoked its certificate.
    QObject::connect(
        &client, &Client::stateChanged, &client, [promise] { settle(promise, {}); },
        Qt::SingleShotConnection);
    return promise->future();
}

} // namespace qd::session
