// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/addresses/addresses.h"

#include "agent/cluster/control/node_lookup.h"
#include "agent/cluster/control/peers.h"
#include "agent/fleet/service.h"
#include "agent/operations/addresses/allocator.h"
#include "agent/operations/addresses/holder.h"
#include "shared/base/log.h"
#include "shared/base/string_utils.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/stored_record.h"
#include "shared/protocol/health/problems.h"

#include <QDeadlineTimer>

namespace qd::addresses {
namespace {

using namespace std::chrono_literals;
using AddressState = FloatingAddress::State;

/// A move takes less than this, and is no health problem.
constexpr qint64 kDownGraceMs = 4'000;
/// A candidate bids at least twice in this time.
constexpr qint64 kSuccessorSilenceMs = 1'500;
constexpr qint64 kRefreshMs = 1'000;
constexpr qsizetype kMaxObstacleLength = 200;
constexpr qsizetype kMaxShownObstacles = 3;
constexpr qsizetype kMaxReservationsOfNode = 8;
constexpr QLatin1String kReservationsKey("/_qd/operations/voters/address-reservations");
constexpr api::RecordFormat kReservationFormat{"a reservation of addresses", 1, 16 << 10};

AddressPool poolRow(const Table &table, const Pool &pool)
{
    const api::AddressPoolSet &settings = pool.settings;
    const auto used = std::ranges::count(table.allocations, settings.name, &Allocation::pool);
    return {settings.name,   settings.ranges,     settings.device,
            settings.manual, qint32(pool.size()), qint32(used)};
}

class Addresses : public operations::Feature {
public:
    explicit Addresses(const operations::Context &context);

    QList<HealthProblem> problems() const override;
    QList<operations::Sample> samples() const override;

private:
    struct Report {
        Obstacles obstacles;
        qint64 receivedMs = 0;
        bool isWorker = false;
    };

    Task<> catchUp();
    Result<api::AddressLeaseReply>
    vote(const QString &node, bool isWorker, const api::AddressLease &request);
    void serveRestarts();
    Task<> reserve(QString node, api::AddressReservation request);
    Task<> prepareRestart();
    bool hasSuccessor(const Allocation &allocation) const;
    Task<FloatingAddress> setApi(QString request);
    QList<AddressPool> poolRows() const;
    QList<FloatingAddress> addressRows() const;
    FloatingAddress rowOf(const Allocation &allocation) const;
    QString whyDown(const Allocation &allocation) const;
    void decide(operations::Step &step);
    qint64 nowMs() const { return m_context.agent.clock.monotonicMs(); }

    const operations::Context m_context;
    control::NodeLookup m_nodes;
    operations::Records<Table> m_stored;
    Table m_table; ///< the last one that was readable
    operations::Records<api::AddressReservation> m_reservations{
        m_context.agent.store, kReservationsKey, kReservationFormat};
    Arbiter m_arbiter;
    bool m_isCurrent = false; ///< the table and the membership have caught up since the start
    QMap<QString, Report> m_reports;     ///< by node
    QMap<QString, qint64> m_downSinceMs; ///< by owner
    rpc::Collection<AddressPool> m_poolRows{&AddressPool::name};
    rpc::Collection<FloatingAddress> m_addressRows{&FloatingAddress::owner};
    Allocator m_allocator;
    Holder m_holder;
    operations::Controller m_controller{
        m_context.runtime,
        {.name = "address votes",
         .scope = operations::Scope::EveryNode,
         .records = {&m_stored, &m_reservations},
         .backoff = {250ms, 250ms},
         .needsQuorum = false,
         .reportsFailures = false,
         .step = std::bind_front(&Addresses::decide, this)}};
};

Addresses::Addresses(const operations::Context &context)
    : m_context(context)
    , m_nodes(context.agent)
    , m_stored(
          context.agent.store, kTableKey, [](const auto &key) { return parseTable(key.value); })
    , m_allocator(m_context, m_stored)
    , m_holder(
          m_context, m_table,
          std::bind_front(&Addresses::vote, this, context.agent.machineId, context.agent.isWorker),
          std::bind_front(&Addresses::reserve, this, context.agent.machineId))
{
    connect(&m_stored, &operations::RecordMirror::changed, this, [this] {
        m_table = m_stored.get().value_or(m_table);
        m_holder.noteTableChange();
    });
    rpc::Methods &methods = context.agent.methods;
    const auto replyTo = [](const auto &call) {
        return [call](const Result<Table> &table) { call.reply(table.map([](const Table &) {})); };
    };
    rpc::serve(methods, api::kAddressPools, m_poolRows);
    rpc::serve(methods, api::kAddresses, m_addressRows);
    rpc::serve(methods, api::kAddressListPools, [this](const auto &call) {
        call.reply(m_stored.get().map(
            [this](const Table &) { return api::Items<AddressPool>{poolRows()}; }));
    });
    rpc::serve(methods, api::kAddressList, [this](const auto &call) {
        call.reply(m_stored.get().map(
            [this](const Table &) { return api::Items<FloatingAddress>{addressRows()}; }));
    });
    rpc::serve(methods, api::kAddressSetPool, [this](const auto &call) {
        m_allocator.setPool(call.request()).spawn(this, [call](const Result<Table> &table) {
            call.reply(table.map(
                [&call](const Table &set) { return poolRow(set, set.pools.value(call->name)); }));
        });
    });
    rpc::serve(methods, api::kAddressRemovePool, [this, replyTo](const auto &call) {
        m_allocator.removePool(call.request()).spawn(this, replyTo(call));
    });
    rpc::serve(methods, api::kAddressSetApi, [this](const auto &call) {
        setApi(call->address).spawn(this, call);
    });
    rpc::serve(methods, api::kAddressRemoveApi, [this, replyTo](const auto &call) {
        m_allocator.setApi(std::nullopt).spawn(this, replyTo(call));
    });
    rpc::serve(methods, api::kAddressLease, [this](const auto &call) {
        const security::Identity &caller = call.caller().identity;
        if (!call.caller().origin.isEmpty())
            return call.reply(fail(code::denied, "A lease request cannot be routed"));
        call.reply(
            vote(caller.nodeId, caller.kind == security::Identity::Kind::Worker, call.request()));
    });
    serveRestarts();
}

void Addresses::serveRestarts()
{
    connect(&m_reservations, &operations::RecordMirror::changed, this, [this] {
        m_arbiter.setReservations(m_reservations.all().values(), nowMs());
    });
    rpc::serve(m_context.agent.methods, api::kAddressReserve, [this](const auto &call) {
        if (!call.caller().origin.isEmpty())
            return call.reply(fail(code::denied, "A reservation cannot be routed"));
        reserve(call.caller().identity.nodeId, call.request()).spawn(this, call);
    });
    rpc::serve(m_context.agent.methods, api::kAddressKeep, [this](const auto &call) {
        if (call.caller().identity.kind != security::Identity::Kind::Node)
            return call.reply(fail(code::denied, "Only a voter may request this"));
        m_holder.keep().spawn(this, call);
    });
    connect(&m_context.fleet, &fleet::Service::restarting, this, [this](const auto &delay) {
        prepareRestart().spawn(this, [delay](const Result<void> &kept) {
            if (!kept)
                qCWarning(lcNode).noquote()
                    << "floating addresses may not outlast the restart:" << kept.error().text();
        });
    });
}

Task<> Addresses::reserve(QString node, api::AddressReservation request)
{
    const auto isHeld = [&](const QString &address) {
        return m_arbiter.renewerOf(address, nowMs()) == node;
    };
    if (!matchesWhole(request.id, "[0-9a-f]{16}") || request.addresses.size() > kMaxAddresses ||
        m_reservations.all().value(request.id, {.node = node}).node != node)
        co_return fail(code::badInput, "Invalid reservation");
    if (!std::ranges::all_of(request.addresses, isHeld))
        co_return fail(code::conflict, "The node does not hold these addresses");
    if (std::ranges::count(m_reservations.all(), node, &api::AddressReservation::node) >=
        kMaxReservationsOfNode)
        co_return fail(code::limit, "The node has too many reservations");
    request.node = node;
    QD_CO_TRY(co_await m_reservations.put(request.id, request));
    co_return co_await m_reservations.sync();
}

/// With one or two voters, no holder has a quorum while one of them restarts.
Task<> Addresses::prepareRestart()
{
    QSet<QString> holders{m_nodes.self()};
    if (!m_context.agent.isWorker && control::votingPeersOf(m_nodes).size() < 2) {
        for (const Allocation &each : std::as_const(m_table.allocations))
            holders += m_arbiter.renewerOf(each.address, nowMs());
        holders.remove(QString());
    }
    const std::function<Task<>()> here = std::bind_front(&Holder::keepForSuccessor, &m_holder);
    const api::NoParameters none;
    auto keeping = control::callEach(
        m_nodes, holders.values(), api::kAddressKeep, none, int(kKeepWindowMs), here);
    QD_CO_TRY_ASSIGN(replies, co_await keeping);
    for (const auto &[node, reply] : *replies)
        QD_CO_TRY(reply);
    co_return {};
}

Task<> Addresses::catchUp()
{
    QD_CO_TRY(co_await m_stored.sync());
    QD_CO_TRY(co_await m_reservations.sync());
    m_arbiter.setReservations(m_reservations.all().values(), nowMs());
    m_isCurrent = true;
    co_return {};
}

Result<api::AddressLeaseReply>
Addresses::vote(const QString &node, bool isWorker, const api::AddressLease &request)
{
    if (request.held.size() + request.wanted.size() > kMaxAddresses)
        return fail(code::limit, "The request has too many addresses");
    if (!m_isCurrent)
        return fail(code::noLeader, "This node has no vote yet");
    QStringList voters;
    for (const control::Member &member : m_context.agent.membership.expectedMembers()) {
        if (!member.worker && !member.learner)
            voters.append(member.nodeId);
    }
    voters.sort();
    QSet<QString> allowed;
    Report report{{}, nowMs(), isWorker};
    for (const Allocation &each : std::as_const(m_table.allocations)) {
        if (!each.allows(node, isWorker))
            continue;
        if (!isVacating(m_context, node) || !hasSuccessor(each))
            allowed.insert(each.address);
        if (request.obstacles.contains(each.address))
            report.obstacles.insert(
                each.address, request.obstacles.value(each.address).left(kMaxObstacleLength));
    }
    m_reports.insert(node, report);
    return m_arbiter.vote(node, request, allowed, voters, nowMs());
}

/// Whether a candidate that is not drained is bidding, and has reported no obstacle.
bool Addresses::hasSuccessor(const Allocation &allocation) const
{
    for (auto it = m_reports.begin(); it != m_reports.end(); ++it) {
        if (nowMs() <= it->receivedMs + kSuccessorSilenceMs &&
            allocation.allows(it.key(), it->isWorker) &&
            !it->obstacles.contains(allocation.address) && !isVacating(m_context, it.key()))
            return true;
    }
    return false;
}

/// Ends when a node holds the address, or else with its state at the timeout.
Task<FloatingAddress> Addresses::setApi(QString request)
{
    // Until Kubernetes is active, there is no leader to publish the address to the APIs' listeners.
    if (!m_context.kubernetes.cache.isActive()) {
        QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
        QD_CO_TRY(co_await m_context.kubernetes.api.activate());
    }
    QD_CO_TRY_ASSIGN(table, co_await m_allocator.setApi(request));
    const QDeadlineTimer deadline(10s);
    for (;;) {
        const FloatingAddress row = rowOf(*table->find(kApiOwner));
        if (row.state == AddressState::Up || deadline.hasExpired())
            co_return row;
        co_await sleepFor(100ms);
    }
}

QList<AddressPool> Addresses::poolRows() const
{
    QList<AddressPool> rows;
    for (const Pool &pool : m_table.pools)
        rows.append(poolRow(m_table, pool));
    return rows;
}

QList<FloatingAddress> Addresses::addressRows() const
{
    QList<FloatingAddress> rows;
    for (const Allocation &each : m_table.allocations)
        rows.append(rowOf(each));
    return rows;
}

FloatingAddress Addresses::rowOf(const Allocation &allocation) const
{
    FloatingAddress row{
        allocation.owner,  allocation.address, allocation.pool, AddressState::Pending, {}, {},
        allocation.message};
    if (row.address.isEmpty())
        return row;
    row.node = m_arbiter.holderOf(row.address, nowMs());
    row.state = row.node.isEmpty() ? AddressState::Down : AddressState::Up;
    if (row.node.isEmpty())
        row.message = whyDown(allocation);
    else
        row.nodeName = m_nodes.nameOf(row.node);
    return row;
}

QString Addresses::whyDown(const Allocation &allocation) const
{
    if (allocation.nodes.isEmpty() && allocation.owner != kApiOwner)
        return "No ready node can serve it";
    QStringList causes;
    for (auto it = m_reports.begin(); it != m_reports.end() && causes.size() < kMaxShownObstacles;
         ++it) {
        if (it->obstacles.contains(allocation.address))
            causes.append(
                m_nodes.nameOf(it.key()) + ": " + it->obstacles.value(allocation.address));
    }
    return causes.isEmpty() ? "No node has the votes of a quorum" : causes.join("; ");
}

void Addresses::decide(operations::Step &step)
{
    if (m_context.agent.isWorker)
        return;
    if (!m_isCurrent && !m_table.allocations.isEmpty())
        step.act({}, catchUp());
    for (const QString &id : m_reservations.all().keys()) {
        if (m_context.runtime.isLeader() && m_arbiter.hasEnded(id, nowMs()))
            step.act(id, m_reservations.remove(id));
    }
    m_reports.removeIf(
        [this](QMap<QString, Report>::iterator it) { return nowMs() > it->receivedMs + kVoteMs; });
    const QList<FloatingAddress> rows = addressRows();
    const auto before = std::exchange(m_downSinceMs, {});
    for (const FloatingAddress &row : rows) {
        if (row.state == AddressState::Down)
            m_downSinceMs.insert(row.owner, before.value(row.owner, nowMs()));
    }
    m_addressRows.assign(rows);
    m_poolRows.assign(poolRows());
    if (!rows.isEmpty() || !m_reservations.all().isEmpty())
        step.repeatIn(kRefreshMs);
}

QList<HealthProblem> Addresses::problems() const
{
    using Severity = HealthProblem::Severity;
    if (!m_context.runtime.isLeader())
        return {};
    if (const auto stored = m_stored.get(); !stored)
        return {health::failedCheck("floating addresses", stored.error().text())};
    QList<HealthProblem> problems;
    for (const FloatingAddress &row : addressRows()) {
        if (row.state == AddressState::Pending)
            problems.append(health::problemOf(
                "address.pending", Severity::Warning, {row.owner, row.owner}, row.message));
        else if (
            row.state == AddressState::Down &&
            nowMs() - m_downSinceMs.value(row.owner, nowMs()) >= kDownGraceMs)
            problems.append(health::problemOf(
                "address.down", Severity::Error, {row.owner, row.address}, row.message));
    }
    return problems;
}

QList<operations::Sample> Addresses::samples() const
{
    QList<operations::Sample> all;
    for (const QString &address : m_holder.held())
        all.append(
            {"quarterdeck_address_held",
             "This node holds the floating address.",
             1,
             {{"address", address}}});
    if (!m_context.runtime.isLeader())
        return all;
    for (const FloatingAddress &row : addressRows())
        all.append(
            {"quarterdeck_address_up",
             "Whether a node holds the floating address.",
             double(row.state == AddressState::Up),
             {{"owner", row.owner}, {"address", row.address}}});
    for (const AddressPool &pool : poolRows())
        all.append(
            {"quarterdeck_address_pool_free",
             "Unassigned addresses of the pool.",
             double(pool.size - pool.used),
             {{"pool", pool.name}}});
    return all;
}

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    return std::make_unique<Addresses>(context);
}

} // namespace qd::addresses
