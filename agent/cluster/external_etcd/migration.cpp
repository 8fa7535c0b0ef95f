// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/external_etcd/migration.h"

#include "agent/store/client/operations.h"
#include "shared/base/log.h"
#include "shared/net/rpc/serve.h"

#include <QFile>
#include <QRandomGenerator>

namespace qd::externalstore {
namespace {

constexpr int kPrepareMs = 30'000;
/// After this time any voter ends the freeze, in case the one that began it has failed.
constexpr int kMaxFreezeMs = 120'000;
/// Lets the other voters learn of the commit, and the reply reach the caller.
constexpr int kRestartDelayMs = 1'000;
const QByteArray kFrozen = QByteArrayLiteral("frozen ");
const QByteArray kCommitted = QByteArrayLiteral("committed ");

QString pendingFile(const QString &id)
{
    return QStringLiteral("external-etcd.%1.json").arg(node::idText(node::idFromText(id)));
}

store::WriteRequest markerDeletion()
{
    return {.kind = store::WriteRequest::Kind::Delete, .key = store::kFreezeKey};
}

} // namespace

Migration::Migration(Voter voter, rpc::Methods &methods)
    : m_voter(std::move(voter))
    , m_marker(
          m_voter.store, {.key = store::kFreezeKey},
          {.reset = [this](const store::Node *key) { markerChanged(key ? key->value : ""); },
           .changed = [this](const store::Event &event) { markerChanged(event.node.value); }})
{
    rpc::serve(methods, api::kStoreMigrate, [this](const auto &call) {
        if (m_running.isRunning())
            return call.reply(fail(code::conflict, QStringLiteral("A migration is in progress.")));
        m_running = migrate(call.request()).spawn(&m_tasks, call);
    });
    rpc::serveTask(methods, api::kStorePrepareMigration, this, &Migration::prepare, &m_tasks);
    connect(&m_abortTimer, &QTimer::timeout, this, [this] {
        abort(m_frozenId).spawn(&m_tasks, ignore);
    });
    m_marker.start();
}

void Migration::refuse(rpc::Methods &methods)
{
    const auto refusal = [](const auto &call) {
        call.reply(
            fail(code::conflict, QStringLiteral("This cluster already uses an external etcd.")));
    };
    rpc::serve(methods, api::kStoreMigrate, refusal);
    rpc::serve(methods, api::kStorePrepareMigration, refusal);
}

void Migration::markerChanged(const QByteArray &value)
{
    const QString id = QString::fromLatin1(value.mid(value.indexOf(' ') + 1));
    m_abortTimer.stop();
    if (value.startsWith(kFrozen)) {
        m_frozenId = id;
        m_abortTimer.start(kMaxFreezeMs);
    }
    if (!value.startsWith(kCommitted))
        return;
    QFile pending(m_voter.paths.state + u'/' + pendingFile(id));
    const QString path = pending.fileName();
    if (!pending.rename(m_voter.paths.externalEtcd())) {
        qCCritical(lcNode).noquote()
            << "The cluster has moved to an external etcd, but this node cannot rename" << path
            << "to" << m_voter.paths.externalEtcd() + u':' << pending.errorString();
        return;
    }
    qCInfo(lcNode) << "The cluster has moved to an external etcd; restarting the agent";
    QTimer::singleShot(kRestartDelayMs, this, &Migration::restartAsked);
}

Task<> Migration::abort(QString id)
{
    store::WriteRequest request = markerDeletion();
    request.prevValue = kFrozen + id.toLatin1();
    const auto deleted = co_await store::write(m_voter.store, request);
    if (!isOkOrKeyNotFound(deleted))
        co_return fail(deleted.error());
    co_return {};
}

Task<> Migration::prepare(api::MigrationPlan plan)
{
    QD_CO_TRY(m_voter.mayRestart());
    QD_CO_TRY_ASSIGN(client, EtcdClient::create(plan.etcd));
    Layout layout(**client, m_voter.clusterId);
    const auto isEmpty = co_await layout.requireEmpty();
    if (!isEmpty) // nothing was written, whatever the outcome of the read
        co_return fail(Error(isEmpty.error()).as(code::conflict));
    co_return node::saveExternalEtcd(m_voter.paths.state + u'/' + pendingFile(plan.id), plan.etcd);
}

/// Also shows that every voter knows how to freeze its store.
Task<> Migration::prepareAll(api::MigrationPlan plan, NodeList nodes)
{
    for (const node::MemberInfo &member : std::as_const(nodes.members)) {
        Result<void> prepared;
        if (member.machineId == m_voter.machineId) {
            prepared = co_await prepare(plan);
        } else {
            auto call = fromCallback<QCborMap>([&](const auto &done) {
                m_voter.links.call(
                    member.machineId, api::kStorePrepareMigration.name, api::toMap(plan),
                    kPrepareMs, done);
            });
            const auto reply = co_await call;
            prepared = reply.map([](const auto &) {});
        }
        if (!prepared)
            co_return fail(prepared.error()
                               .during(QStringLiteral("Cannot migrate %1").arg(member.name))
                               .as(code::conflict));
    }
    co_return {};
}

Result<void> Migration::requireMigratable(const NodeList &nodes) const
{
    if (const qint64 keys = m_voter.v3Keys(); keys > 0)
        return fail(
            code::conflict,
            QStringLiteral("Cannot migrate: the v3 keyspace is not empty (keys: %1), and nodes on "
                           "an external etcd do not serve it. Copy its keys to etcd, for example "
                           "with `etcdctl make-mirror`, and delete them here first.")
                .arg(keys));
    if (std::ranges::any_of(nodes.members, &node::MemberInfo::learner) ||
        m_voter.nodes().members != nodes.members)
        return fail(
            code::conflict, QStringLiteral("Cannot migrate while a member is joining or leaving."));
    return {};
}

/// The copy keeps every index, so indexes inside values and resource versions stay valid.
Task<api::MigrationReport> Migration::copy(Layout *layout, NodeList nodes)
{
    QD_CO_TRY(requireMigratable(nodes));
    const store::Keyspace &source = m_voter.keyspace;
    QD_CO_TRY_ASSIGN(state, initialState(saved(source), {markerDeletion(), nodes.creation()}, 0));
    const api::MigrationReport report{source.keyCount(), state->size(), qint64(source.index())};
    QD_CO_TRY(co_await layout->writeCheckpoint(0, *state));
    QD_CO_TRY_ASSIGN(overview, co_await layout->overview());
    QD_CO_TRY_ASSIGN(stored, co_await layout->readCheckpoint(*overview));
    if (*stored != *state || qint64(source.index()) != report.index)
        co_return fail(code::corrupt, QStringLiteral("the copy in etcd differs from the store"));
    co_return requireMigratable(nodes).map([&report] { return report; });
}

Task<api::MigrationReport> Migration::migrate(api::MigrationRequest request)
{
    const NodeList nodes = m_voter.nodes();
    QD_CO_TRY_ASSIGN(client, EtcdClient::create(request.etcd));
    const api::MigrationPlan plan{
        node::idText(QRandomGenerator::system()->generate64()), request.etcd};
    Layout layout(**client, m_voter.clusterId);
    auto ready = requireMigratable(nodes);
    if (ready)
        ready = co_await prepareAll(plan, nodes);
    if (ready)
        ready = co_await layout.claim();
    QD_CO_TRY(ready);

    store::WriteRequest marker{.key = store::kFreezeKey, .value = kFrozen + plan.id.toLatin1()};
    marker.prevExist = false;
    auto marked = co_await store::write(m_voter.store, marker);
    Result<api::MigrationReport> report = api::MigrationReport();
    if (marked)
        report = co_await copy(&layout, nodes);
    if (marked && report) {
        marker.prevExist = true;
        marker.prevValue = std::exchange(marker.value, kCommitted + plan.id.toLatin1());
        marked = co_await store::write(m_voter.store, marker);
    }
    if (marked && report) {
        report->prefix = QString::fromUtf8((*client)->prefix());
        report->settingsFile = pendingFile(plan.id);
        co_return report;
    }
    const Error why = marked ? report.error() : marked.error();
    const auto aborted = co_await abort(plan.id);
    if (!aborted)
        co_return fail(
            why.during(QStringLiteral("The migration may still complete, or is undone within two "
                                      "minutes. Check `qdctl raft status` before you try again"))
                .as(code::unknownOutcome));
    ignore(co_await layout.erase());
    co_return fail(why.during(QStringLiteral("The migration was undone")).as(code::conflict));
}

} // namespace qd::externalstore
