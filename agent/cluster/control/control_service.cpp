// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/control_service.h"

#include "agent/cluster/control/floating_listener.h"
#include "agent/cluster/control/store_collection.h"
#include "agent/cluster/control/store_methods.h"
#include "shared/base/log.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/membership.h"
#include "shared/protocol/api/methods/quorum.h"
#include "shared/protocol/api/methods/store.h"
#include "shared/protocol/model/secret_keys.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <QRegularExpression>
#include <algorithm>

namespace qd::control {
namespace {

const QString kMachines = QStringLiteral("/_coreos.com/fleet/machines");
const QString kProxies = QStringLiteral("/_quarterdeck/proxies");

/// Presence as fleet writes it: <id>/object is there while the machine renews it.
struct Presence {
    quint64 index = 0;
    qint64 ttl = 0;
    QJsonObject object;
    QMap<QString, QString> patched; ///< metadata set through fleet's API; empty: removed
    qint64 expirationUs = 0;
};

QMap<QString, QString> patchedMetadata(const store::Node &machine)
{
    QMap<QString, QString> out;
    for (const store::Node &directory : machine.children) {
        if (directory.key != machine.key + QLatin1String("/metadata"))
            continue;
        for (const store::Node &key : directory.children) {
            if (!key.dir)
                out.insert(key.key.section(QLatin1Char('/'), -1), QString::fromUtf8(key.value));
        }
    }
    return out;
}

/// The metadata that the scheduler uses. `node.list` must fit one frame, so long values are
/// shortened, and a last entry counts those that exceed the limit for a node.
QMap<QString, QString> metadataOf(const Presence &presence)
{
    constexpr qsizetype kMaxValueChars = 1'024;
    constexpr qsizetype kMaxNodeChars = 16'384;
    const QString ellipsis = QStringLiteral("…");
    QMap<QString, QString> all;
    const QJsonObject own = presence.object.value(QLatin1String("Metadata")).toObject();
    for (auto pair = own.begin(); pair != own.end(); ++pair)
        all.insert(pair.key(), pair.value().toString());
    for (auto pair = presence.patched.begin(); pair != presence.patched.end(); ++pair) {
        if (pair->isEmpty())
            all.remove(pair.key());
        else
            all.insert(pair.key(), *pair);
    }
    QMap<QString, QString> out;
    qsizetype chars = 0;
    for (auto pair = all.cbegin(); pair != all.cend(); ++pair) {
        const QString value =
            pair->size() > kMaxValueChars ? pair->left(kMaxValueChars) + ellipsis : *pair;
        chars += pair.key().size() + value.size();
        if (chars > kMaxNodeChars) {
            out.insert(ellipsis, QStringLiteral("%1 more").arg(all.size() - out.size()));
            break;
        }
        out.insert(pair.key(), value);
    }
    return out;
}

QHash<QString, Presence> presences(const store::StoreClient &store)
{
    store::GetRequest request;
    request.key = kMachines;
    request.recursive = true;
    QHash<QString, Presence> out;
    const auto event = store.getLocal(request);
    if (!event)
        return out;
    for (const store::Node &machine : event->node.children) {
        for (const store::Node &key : machine.children) {
            if (key.key.endsWith(QLatin1String("/object")))
                out.insert(
                    machine.key.section(QLatin1Char('/'), -1),
                    {key.modifiedIndex, key.ttl.value_or(0),
                     QJsonDocument::fromJson(key.value).object(), patchedMetadata(machine),
                     key.expirationUs.value_or(0)});
        }
    }
    return out;
}

/// The wall time of the last committed entry, rounded up. A TTL counts from that moment, so any
/// presence key reveals it.
std::optional<qint64> lastCommitUs(const QHash<QString, Presence> &present)
{
    for (const Presence &presence : present) {
        if (presence.ttl > 0)
            return presence.expirationUs - (presence.ttl - 1) * 1'000'000;
    }
    return std::nullopt;
}

/// Who says that it is there, in a key of its own that runs out by itself. Anybody may write there
/// who may write keys at all: nothing follows from it but a row.
QList<Node> proxies(const store::StoreClient &store)
{
    static const QRegularExpression id(QStringLiteral("^[0-9a-f]{32}$"));
    static const QRegularExpression host(QStringLiteral("^[0-9A-Za-z.:_-]*$"));
    constexpr qsizetype kMostText = 253; // of a name in DNS
    store::GetRequest request;
    request.key = kProxies;
    QList<Node> out;
    const auto event = store.getLocal(request);
    if (!event)
        return out;
    for (const store::Node &key : event->node.children) {
        const QJsonObject record = QJsonDocument::fromJson(key.value).object();
        const auto text = [&record](QLatin1String name) {
            return record.value(name).toString().left(kMostText);
        };
        Node node;
        node.id = key.key.section(QLatin1Char('/'), -1);
        node.name = text(QLatin1String("Name"));
        node.address = text(QLatin1String("Address"));
        node.version = text(QLatin1String("Version"));
        node.state = Node::State::Ready;
        node.role = Node::Role::Proxy;
        const bool isPlain = host.match(node.address).hasMatch();
        if (id.match(node.id).hasMatch() && !node.name.isEmpty() && isPlain)
            out.append(node);
    }
    return out;
}

} // namespace

ControlService::ControlService(
    Setup setup, store::StoreClient &store, Membership &membership, RaftView &raft,
    const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_setup(std::move(setup))
    , m_store(store)
    , m_membership(store, membership)
    , m_raftView(raft)
    , m_clock(clock)
    , m_nodes(&Node::id)
    , m_raftRows(&RaftStatus::nodeId)
    , m_links(m_setup.credentials, m_setup.about.nodeId, m_membership)
    , m_server(m_setup.credentials, m_setup.about, m_methods, m_setup.limits)
{
    if (!m_setup.authority)
        return;
    m_admission.emplace(
        *m_setup.authority, Admission::About{m_setup.about.clusterId, m_setup.about.clusterName},
        store, m_membership);
    m_membership.start();
    addMethods();
    m_timer.setInterval(m_setup.gatherMs);
    connect(&m_timer, &QTimer::timeout, this, &ControlService::gather);
}

ControlService::~ControlService() = default;

void ControlService::addMethods()
{
    rpc::serve(m_methods, api::kNodeList, [this](const auto &call) {
        refreshNodes();
        call.reply(rpc::listingOf(m_nodes));
    });
    rpc::serve(m_methods, api::kRaftStatus, [this](const auto &call) {
        m_raftRows.set(m_raftView.status()); // of itself a node tells what is, not what was
        updateQuorum();
        m_raftRows.flush();
        call.reply(rpc::listingOf(m_raftRows));
    });
    rpc::serve(m_methods, api::kNodeRemove, [this](const auto &call) {
        m_membership.remove(call->nodeId, call);
    });
    rpc::serve(m_methods, api::kRaftPromote, [this](const auto &call) {
        m_membership.promote(call->nodeId, call);
    });
    rpc::serve(m_methods, api::kRaftTransfer, [this](const auto &call) {
        m_membership.transferLeadership(call->nodeId, [call](const Result<QString> &leader) {
            call.reply(leader.map([](const QString &id) { return api::NodeId{id}; }));
        });
    });
    rpc::serve(
        m_methods, api::kRaftLocal, [this](const auto &call) { call.reply(m_raftView.status()); });
    addQuorumMethods();
    addStoreMethods(m_methods, m_store);
    m_admission->addMethods(m_methods);
    rpc::serveEach(m_methods, api::kNodes, [this](const auto &, const auto &done) {
        refreshNodes();
        rpc::CollectionPtr rows = m_nodeReaders.lock();
        if (!rows)
            m_nodeReaders = rows = rpc::CollectionPtr(&m_nodes, [](auto *) {}); // not owned
        done(rows);
    });
    rpc::serve(m_methods, api::kRaft, m_raftRows);
    rpc::serveEach(m_methods, api::kStore, [this](const api::StoreKey &scope, const auto &done) {
        const QString key = canonicalKey(scope.key);
        if (key == QLatin1String("/_qd") || key.startsWith(QLatin1String("/_qd/")))
            return done(
                fail(code::denied, QStringLiteral("Keys under /_qd cannot be subscribed to.")));
        if (isKubeSecret(key))
            return done(fail(
                code::denied,
                QStringLiteral("Keys under /registry/secrets cannot be subscribed to.")));
        if (key == u"/" || key == u"/registry") { // or an undecryptable Secret would empty the rows
            const auto secrets = m_store.getLocal({.key = "/registry/secrets", .recursive = true});
            if (!secrets && secrets.error().code == code::corrupt)
                return done(fail(secrets.error()));
        }
        done(std::make_shared<StoreCollection>(m_store, key));
    });
    m_methods.setRouter(
        m_setup.about.nodeId, [this](const rpc::CallPtr &call) { m_links.route(call); });
}

/// Both sample this node first, so that a client never starts from an outdated answer.
void ControlService::addQuorumMethods()
{
    rpc::serve(m_methods, api::kClusterQuorum, [this](const auto &call) {
        m_raftRows.set(m_raftView.status());
        call.reply(updateQuorum());
    });
    rpc::serveEach(m_methods, api::kQuorum, [this](const auto &, const auto &done) {
        m_raftRows.set(m_raftView.status());
        updateQuorum();
        m_quorumRow.flush();
        done(rpc::CollectionPtr(&m_quorumRow, [](rpc::LiveCollection *) {})); // not owned
    });
}

/// A new reader must not get the previous sample, which can predate a join.
void ControlService::refreshNodes()
{
    m_raftRows.set(m_raftView.status());
    updateQuorum();
    gatherNodes(m_membership.members());
    m_nodes.flush();
}

QuorumStatus ControlService::updateQuorum()
{
    QList<RaftStatus> rows = rpc::listingOf(m_raftRows).items;
    const QList<RaftStatus> corrected = withOneLeader(rows);
    for (qsizetype i = 0; i < rows.size(); ++i) {
        if (rows.at(i).role != corrected.at(i).role)
            m_raftRows.set(corrected.at(i));
    }
    const QList<Member> members = m_membership.voters().members();
    for (const Member &member : members) {
        auto row = std::find_if(rows.begin(), rows.end(), [&member](const RaftStatus &status) {
            return status.nodeId == member.nodeId;
        });
        if (row == rows.end()) { // it has not responded yet
            row = rows.insert(rows.cend(), RaftStatus());
            row->nodeId = member.nodeId;
            row->reachable = false;
        }
        if (member.learner)
            row->role = Node::Role::Learner;
    }
    QuorumStatus status = m_quorum.update(rows, m_setup.about.nodeId, m_clock.monotonicMs());
    if (!status.quorum && !m_quorum.hasSeenLeader()) { // the state dates from an earlier run
        const qint64 nowUs = m_clock.wallUs();
        const qint64 ageUs = nowUs - lastCommitUs(presences(m_store)).value_or(nowUs);
        status.staleSeconds = qMax(status.staleSeconds, ageUs / 1'000'000);
    }
    m_quorumRow.set(status);
    return status;
}

Result<void> ControlService::start()
{
    if (m_setup.authority) {
        gather();
        m_nodes.flush();
        m_raftRows.flush();
        m_timer.start();
    }
    if (m_setup.listensOnAll)
        return m_server.listen(QHostAddress::Any, m_setup.port);
    if (m_setup.authority) {
        const auto adopt = [this](int socket, const QString &) { m_server.adopt(socket); };
        new FloatingListener(m_store, m_setup.port, adopt, &m_server); // the server owns it
    }
    return m_server.listen(QHostAddress(m_setup.address), m_setup.port);
}

void ControlService::setCredentials(const security::Credentials &credentials)
{
    m_server.setCredentials(credentials);
    m_links.setCredentials(credentials);
}

void ControlService::gather()
{
    m_raftRows.set(m_raftView.status());
    const QList<Member> members = m_membership.voters().members();
    QSet<QString> ids{m_setup.about.nodeId};
    for (const Member &member : members) {
        ids.insert(member.nodeId);
        if (member.nodeId != m_setup.about.nodeId)
            gatherRaft(member);
    }
    const QStringList known = m_raftRows.keys();
    for (const QString &id : known) {
        if (!ids.contains(id))
            m_raftRows.remove(id);
    }
    updateQuorum();
    // Without subscribers, sampling only dates the renewals, so a large cluster does it less often.
    constexpr qsizetype kWorkersPerSkip = 100;
    if (m_nodeReaders.expired() &&
        m_skippedGathers++ < m_membership.records().size() / kWorkersPerSkip)
        return;
    m_skippedGathers = 0;
    gatherNodes(m_membership.members());
}

void ControlService::gatherRaft(const Member &member)
{
    const QString id = member.nodeId;
    if (m_asking.contains(id))
        return;
    m_asking.insert(id);
    m_links.call(
        id, api::kRaftLocal.name, {}, m_setup.gatherMs,
        [this, member](const Result<QCborMap> &answer) {
            m_asking.remove(member.nodeId);
            const auto status =
                answer ? codec::fromCbor<RaftStatus>(*answer) : fail(answer.error());
            const auto known = m_raftRows.value(member.nodeId);
            RaftStatus row;
            if (status) {
                row = *status;
                row.reachable = true;
            } else {
                // What was known stays, marked as old.
                row = known.value_or(RaftStatus{});
                row.reachable = false;
            }
            row.nodeId = member.nodeId;
            row.nodeName = member.name;
            row.raftId = member.raftId;
            m_raftRows.set(row);
            const bool changed =
                !known || known->reachable != row.reachable || known->role != row.role;
            if (changed) // deferred: this callback also runs during destruction
                QTimer::singleShot(0, this, &ControlService::updateQuorum);
        });
}

void ControlService::gatherNodes(const QList<Member> &members)
{
    const auto present = presences(m_store);
    const QDateTime now = QDateTime::fromMSecsSinceEpoch(m_clock.wallUs() / 1000, Qt::UTC);
    QList<Node> rows;
    for (const Member &member : members) {
        Node node;
        node.id = member.nodeId;
        node.name = member.name;
        node.address = member.address;
        node.raftId = member.raftId;
        node.worker = member.worker;
        const auto status = m_raftRows.value(member.nodeId);
        const auto it = present.constFind(member.nodeId);
        Renewal &seen = m_seen[member.nodeId];
        if (it != present.constEnd()) {
            if (seen.index != it->index || seen.expirationUs != it->expirationUs)
                seen = {it->index, now, qint32(it->ttl), it->expirationUs};
            node.presence = seen.lasts;
            node.state = Node::State::Ready;
            node.version = it->object.value(QLatin1String("Version")).toString();
            node.metadata = metadataOf(*it);
        } else {
            node.state =
                seen.at.isValid() || !member.learner ? Node::State::Lost : Node::State::Joining;
        }
        node.lastSeen = seen.at;
        if (status && status->reachable && !member.worker)
            node.role = status->role;
        else if (member.learner)
            node.role = Node::Role::Learner;
        if (m_addFleetFacts)
            m_addFleetFacts(node);
        rows.append(node);
    }
    if (m_seen.size() > 2 * members.size()) { // autoscaling leaves many removed nodes behind
        m_seen.removeIf([&present](const QHash<QString, Renewal>::iterator &it) {
            return !present.contains(it.key());
        });
    }
    const QList<Node> others = proxies(m_store);
    for (const Node &proxy : others) {
        // One that has become a member is one; and nobody takes a member's name, by which it is
        // removed, promoted or made the leader.
        const auto isIt = [&proxy](const Node &row) {
            return row.id == proxy.id || row.name == proxy.name;
        };
        if (std::none_of(rows.cbegin(), rows.cend(), isIt))
            rows.append(proxy);
    }
    m_nodes.assign(rows);
}

} // namespace qd::control
