// SPDX-License-Identifier: GPL-3.0-or-later
#include "cluster_models.h"

#include "console/client/api/raft_alarms.h"
#include "console/client/api/raft_progress.h"

namespace qd::models {
namespace {

QString nameOfRow(const Node &node)
{
    return shownName(node.name, node.id);
}

template <size_t kResource>
Column<NodeRow> usageColumn()
{
    return {
        [](const NodeRow &n) {
            return n.usage[kResource] < 0 ? QString() : QString::number(n.usage[kResource]) + u'%';
        },
        [](const NodeRow &a, const NodeRow &b) {
            return compareValues(a.usage[kResource], b.usage[kResource]);
        },
        false};
}

std::vector<Column<NodeRow>> nodeColumns()
{
    return {
        {[](const NodeRow &n) {
            return n.word ? QString(nameOf(*n.word) + " · " + stateOf(n)) : stateOf(n);
        }},
        {[](const NodeRow &n) { return nameOfRow(n); }},
        {[](const NodeRow &n) { return n.address; }},
        {[](const NodeRow &n) { return n.worker ? NodesModel::tr("worker") : nameOf(n.role); }},
        {[](const NodeRow &n) { return QString::number(n.unitCount); },
         compareBy<&NodeRow::unitCount>, false},
        {[](const NodeRow &n) { return metadataText(n.metadata); }},
        {[](const NodeRow &n) {
             return n.lastSeen.toLocalTime().toString(QStringLiteral("HH:mm:ss"));
         },
         compareBy<&NodeRow::lastSeen>, false},
        {[](const NodeRow &n) { return n.version; }},
        usageColumn<0>(),
        usageColumn<1>(),
        usageColumn<2>(),
        {[](const NodeRow &n) { return n.podCount < 0 ? QString() : QString::number(n.podCount); },
         compareBy<&NodeRow::podCount>, false}};
}

std::vector<Column<Unit>> unitColumns()
{
    return {
        {[](const Unit &u) { return stateOf(u); }},
        {[](const Unit &u) { return u.name; },
         [](const Unit &a, const Unit &b) { return a.name.compare(b.name); }},
        {[](const Unit &u) { return u.subState; }},
        {[](const Unit &u) { return nameOf(u.desired); }, compareBy<&Unit::desired>},
        {[](const Unit &u) { return u.global ? UnitsModel::tr("every node") : u.machineName; }},
        {[](const Unit &u) { return u.description; },
         [](const Unit &a, const Unit &b) { return a.description.compare(b.description); }},
        {[](const Unit &u) { return u.restarts > 0 ? QString::number(u.restarts) : QString(); },
         compareBy<&Unit::restarts>, false},
        {[](const Unit &u) { return u.outdated ? UnitsModel::tr("outdated") : QString(); }}};
}

/// What the leader knows of a member.
QVariantMap progressRow(const RaftStatus &member, const RaftStatus *leader)
{
    RaftPeer peer;
    if (leader) {
        for (const RaftPeer &one : leader->peers) {
            if (one.raftId == member.raftId)
                peer = one;
        }
    }
    QVariantMap out = codec::toJson(peer).toVariantMap();
    out.remove(QStringLiteral("raftId"));
    out.remove(QStringLiteral("name"));
    out.insert(QStringLiteral("progress"), out.take(QStringLiteral("state")));
    out.insert(QStringLiteral("snapshotText"), session::snapshotText(peer));
    out.insert(QStringLiteral("learner"), peer.learner || member.role == Node::Role::Learner);
    return out;
}

std::vector<Column<RaftStatus>> raftColumns()
{
    return {
        {[](const RaftStatus &r) { return nameOf(r.role); }},
        {[](const RaftStatus &r) { return r.nodeName; }},
        {[](const RaftStatus &r) { return QString::number(r.term); }, compareBy<&RaftStatus::term>},
        {[](const RaftStatus &r) { return QString::number(r.commitIndex); },
         compareBy<&RaftStatus::commitIndex>}};
}

} // namespace

NodesModel::NodesModel(QObject *parent)
    : LiveTableModel<NodeRow>(&Node::id, QLatin1String("id"), nodeColumns(), parent)
{
    sortBy(Name, false);
}

void NodesModel::attach(std::unique_ptr<session::Subscription> source)
{
    m_subscription = source.get();
    m_usage.clear();
    m_pods.reset();
    m_states.clear();
    LiveTable::attach(std::move(source));
}

void NodesModel::setUsage(const QMap<QString, NodeUsage> &byMachineId, const PodCounts &pods)
{
    m_pods = pods;
    const auto percent = [](qint64 used, qint64 capacity) {
        return used < 0 || capacity <= 0 ? -1 : qRound(100 * double(used) / double(capacity));
    };
    m_usage.clear();
    for (const NodeUsage &node : byMachineId) {
        if (!node.stale)
            m_usage[node.node] = {
                percent(node.cpuMillicores, node.cpuCapacityMillicores),
                percent(node.memoryBytes, node.memoryCapacityBytes),
                percent(node.diskBytes, node.diskCapacityBytes)};
    }
    // The affected rows are applied again, so that they are sorted and filtered like any change.
    flush();
    QList<QCborMap> changed;
    forEach([this, &changed](const NodeRow &row) {
        if (row.usage != m_usage.value(row.id, NodeRow().usage) ||
            row.podCount != podCountOf(row.id) || row.word != wordOf(row.id))
            changed.append(codec::toCbor<Node>(row));
    });
    if (m_subscription && !changed.isEmpty())
        Q_EMIT m_subscription->changed(changed, {});
}

LiveTable::Put NodesModel::put(const QCborMap &row, int sortColumn)
{
    Put done = LiveTableModel::put(row, sortColumn);
    if (done.ok) {
        const NodeRow *const node = find(keyOf(done.slot));
        node->usage = m_usage.value(node->id, node->usage);
        node->podCount = podCountOf(node->id);
        node->word = wordOf(node->id);
        done.sortFieldChanged =
            !done.added && (done.sortFieldChanged || sortColumn >= Cpu || sortColumn == State);
    }
    return done;
}

QString NodesModel::idOf(const QString &node) const
{
    QString id;
    forEach([&](const Node &row) {
        if (row.id == node || (id.isEmpty() && row.name == node))
            id = row.id;
    });
    return id;
}

QString NodesModel::nameOfNode(const QString &id) const
{
    const Node *node = find(id);
    return node ? nameOfRow(*node) : QString();
}

int NodesModel::readyCount() const
{
    int out = 0;
    forEach([this, &out](const NodeRow &node) {
        out += node.state == Node::State::Ready && !isStale(node) ? 1 : 0;
    });
    return out;
}

int NodesModel::voterCount() const
{
    int count = 0;
    forEach([&count](const NodeRow &node) { count += node.isVoter() ? 1 : 0; });
    return count;
}

/// That a node is lost is the cluster's finding, not the node's report.
QString NodesModel::reporterOf(const NodeRow &row) const
{
    return row.state == Node::State::Ready ? row.id : QString();
}

QString NodesModel::addressOf(const QString &machine) const
{
    QString out;
    forEach([&](const Node &node) {
        if (node.id == machine || node.name == machine)
            out = node.address;
    });
    return out;
}

Tone::Value NodesModel::toneOfRow(const NodeRow &row) const
{
    if (row.word && row.word != ObjectState::State::Running)
        return toneOf(*row.word);
    if (row.state != Node::State::Ready || row.cordon == Node::Cordon::None)
        return toneOf(row.state);
    return row.cordon == Node::Cordon::Draining ? Tone::Busy : Tone::Neutral;
}

UnitsModel::UnitsModel(QObject *parent)
    : LiveTableModel<Unit>(&Unit::name, QLatin1String("name"), unitColumns(), parent)
{
    sortBy(Name, false);
}

LiveTable::Put UnitsModel::put(const QCborMap &row, int sortColumn)
{
    return counted(LiveTableModel::put(row, sortColumn));
}

LiveTable::Put UnitsModel::putEncoded(const QByteArray &row, int sortColumn)
{
    return counted(LiveTableModel::putEncoded(row, sortColumn));
}

LiveTable::Put UnitsModel::counted(const Put &done)
{
    if (!done.ok)
        return done;
    m_counterOfSlot.resize(size_t(slotCount()));
    uncount(done.slot);
    const Unit &unit = *static_cast<const Unit *>(recordAt(done.slot));
    if (unit.name.contains(QLatin1String("@."))) // a template never runs
        return done;
    const Tone::Value tone = toneOf(unit);
    ++*(m_counterOfSlot[size_t(done.slot)] = &m_countsByNode[unit.machineId][tone]);
    if (tone >= Tone::Warn)
        (tone == Tone::Bad ? m_failing : m_unscheduled).insert(done.slot);
    return done;
}

void UnitsModel::uncount(Slot slot)
{
    if (int *const counter = std::exchange(m_counterOfSlot[size_t(slot)], nullptr)) {
        --*counter;
        m_failing.erase(slot);
        m_unscheduled.erase(slot);
    }
}

void UnitsModel::drop(Slot slot)
{
    uncount(slot);
    LiveTableModel::drop(slot);
}

void UnitsModel::clearSlots()
{
    m_counterOfSlot.clear();
    m_countsByNode.clear();
    m_failing.clear();
    m_unscheduled.clear();
    LiveTableModel::clearSlots();
}

QList<Unit> UnitsModel::problems(int limit) const
{
    QList<Unit> units;
    for (const std::set<Slot> *group : {&m_failing, &m_unscheduled}) {
        for (auto slot = group->begin(); slot != group->end() && units.size() < limit; ++slot)
            units.append(*static_cast<const Unit *>(recordAt(*slot)));
    }
    return units;
}

int UnitsModel::failedCount() const
{
    return countOf(Tone::Bad);
}

QVariantList UnitsModel::onMachine(const QString &machineId, int limit) const
{
    std::vector<const Unit *> found;
    forEach([&found, &machineId](const Unit &unit) {
        if (!machineId.isEmpty() && (unit.machineId == machineId || unit.global))
            found.push_back(&unit);
    });
    std::sort(
        found.begin(), found.end(), [](const Unit *a, const Unit *b) { return a->name < b->name; });
    QVariantList out;
    for (const Unit *unit : found) {
        if (out.size() >= limit)
            break;
        out.append(QVariantMap{
            {QStringLiteral("name"), unit->name},
            {QStringLiteral("state"), lastKnownIf(isStale(*unit), stateOf(*unit))},
            {QStringLiteral("tone"), int(shownTone(*unit))}});
    }
    return out;
}

bool UnitsModel::isEverywhere(const QString &unit) const
{
    const Unit *row = find(unit);
    return row && row->global && row->desired != Unit::Target::Inactive;
}

bool UnitsModel::allows(const QVariantMap &unit, const QString &verb) const
{
    if (unit.isEmpty())
        return false;
    const QString desired = unit.value(QStringLiteral("desired")).toString().toLower();
    const QString active = unit.value(QStringLiteral("activeState")).toString();
    const bool isDown = active == QLatin1String("inactive") || active == QLatin1String("failed");
    const bool isUp = !active.isEmpty() && !isDown && desired != QLatin1String("inactive");
    if (verb == QLatin1String("start"))
        return desired != QLatin1String("launched") || isDown;
    if (verb == QLatin1String("stop"))
        return desired == QLatin1String("launched") || isUp;
    if (verb == QLatin1String("restart"))
        return isUp;
    if (verb == QLatin1String("load"))
        return desired == QLatin1String("inactive");
    if (verb == QLatin1String("unload"))
        return desired != QLatin1String("inactive");
    return verb == QLatin1String("destroy");
}

Tone::Value UnitsModel::toneOfRow(const Unit &row) const
{
    return toneOf(row);
}

RaftModel::RaftModel(QObject *parent)
    : LiveTableModel<RaftStatus>(
          &RaftStatus::nodeId, QLatin1String("nodeId"), raftColumns(), parent)
{
    sortBy(1, false);
}

const RaftStatus *RaftModel::leading() const
{
    const RaftStatus *out = nullptr;
    forEach([&out](const RaftStatus &member) {
        if (member.role == Node::Role::Leader && member.reachable &&
            (!out || member.term > out->term))
            out = &member;
    });
    return out;
}

QVariantMap RaftModel::leader() const
{
    const RaftStatus *found = leading();
    return found ? codec::toJson(*found).toVariantMap() : QVariantMap();
}

QList<RaftStatus> RaftModel::aligned() const
{
    QList<RaftStatus> all;
    forEach([&all](const RaftStatus &member) { all.append(member); });
    return session::alignedWithLeader(all);
}

QVariantList RaftModel::members() const
{
    QList<RaftStatus> all = aligned();
    std::sort(all.begin(), all.end(), [](const RaftStatus &a, const RaftStatus &b) {
        return a.nodeName < b.nodeName;
    });
    const RaftStatus *leader = leading();
    QVariantList out;
    for (const RaftStatus &member : std::as_const(all)) {
        QVariantMap row = codec::toJson(member).toVariantMap();
        row.insert(QStringLiteral("lag"), session::lagOf(member, all).value_or(-1));
        row.insert(QStringLiteral("role"), identifierOf(member.role));
        row.insert(QStringLiteral("tone"), int(toneOfRow(member)));
        row.remove(QStringLiteral("peers"));
        row.insert(progressRow(member, leader));
        out.append(row);
    }
    return out;
}

qint64 RaftModel::firstIndex() const
{
    qint64 out = -1;
    forEach([&out](const RaftStatus &member) {
        out = out < 0 ? member.firstIndex : qMin(out, member.firstIndex);
    });
    return qMax<qint64>(out, 0);
}

qint64 RaftModel::lastIndex() const
{
    qint64 out = 0;
    for (const RaftStatus &member : aligned())
        out = qMax(out, member.lastIndex);
    return out;
}

qint64 RaftModel::widestLag() const
{
    const QList<RaftStatus> all = aligned();
    qint64 out = 0;
    for (const RaftStatus &member : all) {
        if (member.reachable)
            out = qMax(out, session::lagOf(member, all).value_or(0));
    }
    return out;
}

int RaftModel::needed() const
{
    return voters() / 2 + 1;
}

int RaftModel::voters() const
{
    int out = 0;
    forEach(
        [&out](const RaftStatus &member) { out += member.role == Node::Role::Learner ? 0 : 1; });
    return out;
}

static QString majorityText(int voters, int neededNow, int votersNow)
{
    const int majority = voters / 2 + 1;
    return RaftModel::tr(
               "The quorum becomes %1 of %2 voters (now %3 of %4). Failure tolerance: %5.")
        .arg(majority)
        .arg(voters)
        .arg(neededNow)
        .arg(votersNow)
        .arg(voters - majority);
}

bool RaftModel::usesExternalEtcd() const
{
    bool out = false;
    forEach([&out](const RaftStatus &member) { out = out || !member.etcdPrefix.isEmpty(); });
    return out;
}

QString RaftModel::withOneMore() const
{
    if (usesExternalEtcd())
        return tr("The store is an external etcd, whose quorum does not change.");
    const int after = voters() + 1;
    QString text = majorityText(after, needed(), voters());
    if (const QString more = adviceFor(after); !more.isEmpty())
        text += QLatin1Char(' ') + more;
    return text;
}

QVariantMap RaftModel::without(const QString &nodeId) const
{
    int left = 0;
    int reachable = 0;
    bool votes = false;
    forEach([&](const RaftStatus &member) {
        if (member.role == Node::Role::Learner)
            return;
        votes = votes || member.nodeId == nodeId;
        if (member.nodeId == nodeId)
            return;
        ++left;
        reachable += member.reachable ? 1 : 0;
    });
    const int majority = left / 2 + 1;
    const int spare = qMax(0, left - majority);
    const bool allowed = !votes || (left > 0 && (reachable >= majority || usesExternalEtcd()));
    QString text;
    if (left > 0 && usesExternalEtcd())
        text = withOneMore();
    else if (!votes)
        text = tr("This member is a learner, so the quorum stays at %1 of %2.")
                   .arg(majority)
                   .arg(left);
    else if (left == 0)
        text = tr("This member is the last voter.");
    else
        text = majorityText(left, needed(), voters());
    if (votes && left > 0 && !allowed)
        text += u' ' +
                tr("The removal would be rejected. Reachable remaining voters: %1.").arg(reachable);
    return {{QStringLiteral("voters"), left},         {QStringLiteral("needed"), majority},
            {QStringLiteral("reachable"), reachable}, {QStringLiteral("spare"), spare},
            {QStringLiteral("allowed"), allowed},     {QStringLiteral("text"), text}};
}

QString RaftModel::advice() const
{
    if (usesExternalEtcd())
        return {};
    const int all = voters();
    const int there = reachableCount();
    if (there < all && there == needed())
        return tr("%1 of %2 voters are reachable. One more failure loses the quorum.")
            .arg(there)
            .arg(all);
    return adviceFor(all);
}

QString RaftModel::adviceFor(int count)
{
    constexpr int kMost = 7; // etcd's advice
    if (count > kMost)
        return tr("With %1 voters, each write waits for %2 of them. Use at most %3.")
            .arg(count)
            .arg(count / 2 + 1)
            .arg(kMost);
    if (count > 0 && count % 2 == 0)
        return tr("%1 voters tolerate no more failures than %2. Use an odd number.")
            .arg(count)
            .arg(count - 1);
    return {};
}

QVariantList RaftModel::alarms() const
{
    QList<RaftStatus> rows;
    forEach([&rows](const RaftStatus &member) { rows.append(member); });
    QVariantList out;
    for (const Alarm &alarm : session::alarmsOf(rows)) {
        QVariantMap row = codec::toJson(alarm).toVariantMap();
        row.insert(QStringLiteral("since"), alarm.since);
        row.insert(QStringLiteral("text"), session::alarmText(alarm));
        out.append(row);
    }
    return out;
}

int RaftModel::reachableCount() const
{
    int out = 0;
    forEach([&out](const RaftStatus &member) {
        out += member.reachable && member.role != Node::Role::Learner ? 1 : 0;
    });
    return out;
}

Tone::Value RaftModel::toneOfRow(const RaftStatus &row) const
{
    if (!row.reachable)
        return Tone::Bad;
    switch (row.role) {
    case Node::Role::Leader:
    case Node::Role::Follower:
        return Tone::Good;
    case Node::Role::Candidate:
        return Tone::Warn;
    default:
        return Tone::Busy;
    }
}

} // namespace qd::models
