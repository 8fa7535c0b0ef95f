// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/worker_directory.h"

#include "agent/store/client/operations.h"
#include "shared/async/async.h"
#include "shared/base/invalid.h"
#include "shared/base/json_text.h"
#include "shared/base/log.h"

#include <QHostAddress>

namespace qd::control {
namespace {

const QString kWorkerRecords = QStringLiteral("/_qd/workers/members");
constexpr qsizetype kMaxWorkerRecordBytes = 4'096;
constexpr int kWorkerCatchUpMs = 5'000;

Result<WorkerRecord> decodeWorkerRecord(const QByteArray &json)
{
    const QJsonObject object = json.size() > kMaxWorkerRecordBytes
                                   ? QJsonObject()
                                   : QJsonDocument::fromJson(json).object();
    if (object.value(QLatin1String("version")).toInt() != WorkerRecord().version)
        return fail(code::corrupt, QStringLiteral("The worker's record is not JSON of version 1"));
    return api::fromCbor<WorkerRecord>(QCborMap::fromJsonObject(object));
}

Member workerMember(const QString &nodeId, const WorkerRecord &record)
{
    return {nodeId, record.name, record.address, quint16(record.controlPort),
            {},     false,       true,           record.key};
}

/// Kubernetes node names ignore case and replace punctuation, so these must differ in more.
bool isSameName(const QString &one, const QString &other)
{
    const auto fold = [](QChar c) { return c.isLetterOrNumber() ? c.toLower() : QChar(u'-'); };
    return std::ranges::equal(one, other, {}, fold, fold);
}

QString recordKey(const QString &nodeId)
{
    return kWorkerRecords + u'/' + nodeId;
}

} // namespace

Result<void> requireUnique(const QList<Member> &members, const Member &node)
{
    // Agents on one host can share a loopback address.
    const bool isShared = QHostAddress(node.address).isLoopback();
    for (const Member &other : members) {
        if (other.nodeId == node.nodeId)
            continue;
        // Commands accept a machine ID in place of a name.
        if (isSameName(other.name, node.name) || other.nodeId == node.name ||
            other.name == node.nodeId)
            return invalid(QStringLiteral("A node named %1 already exists.").arg(other.name));
        if (other.address == node.address && (!isShared || other.controlPort == node.controlPort))
            return invalid(QStringLiteral("The address %1 belongs to %2. If that node is gone, "
                                          "remove it first: qdctl node remove %2")
                               .arg(node.address, other.name));
    }
    return {};
}

WorkerDirectory::WorkerDirectory(store::StoreClient &store, Membership &voters)
    : m_store(store)
    , m_voters(voters)
    , m_mirror(
          store, {.key = kWorkerRecords},
          {.reset = [this](const store::Node *root) { reset(root); },
           .changed = [this](const store::Event &event) { apply(event); },
           .interrupted = {}})
{
}

/// Synchronous if possible: other modules clean up after nodes that are not members.
void WorkerDirectory::start()
{
    const auto local = m_store.getLocal(m_mirror.listRequest());
    if (local || isKeyNotFound(local))
        m_mirror.startFrom(local);
    else
        m_mirror.start();
}

void WorkerDirectory::load(const store::Node &node)
{
    const QString nodeId = node.key.section(u'/', -1);
    const auto record = decodeWorkerRecord(node.value);
    if (!record)
        qCWarning(lcControl).noquote() << "Cannot read" << node.key << record.error().text();
    // An unreadable record matches no key, but stays listed so that it can be removed.
    m_records.insert(nodeId, record.value_or(WorkerRecord()));
    m_indexes.insert(nodeId, node.modifiedIndex);
    m_members.clear();
}

void WorkerDirectory::reset(const store::Node *root)
{
    m_records.clear();
    m_indexes.clear();
    m_members.clear();
    if (root) {
        for (const store::Node &node : root->children)
            load(node);
    }
    Q_EMIT changed();
    Q_EMIT revoked();
}

void WorkerDirectory::apply(const store::Event &event)
{
    const bool isRecord = event.node.key.startsWith(kWorkerRecords + u'/');
    if (!store::isRemoval(event)) {
        if (isRecord)
            load(event.node);
        return Q_EMIT changed();
    }
    if (!isRecord)
        return reset(nullptr);
    const QString nodeId = event.node.key.section(u'/', -1);
    m_records.remove(nodeId);
    m_indexes.remove(nodeId);
    m_members.clear();
    Q_EMIT changed();
    Q_EMIT revoked();
}

QList<Member> WorkerDirectory::withWorkers(QList<Member> members) const
{
    if (m_records.isEmpty())
        return members;
    members.removeIf([this](const Member &member) {
        return member.learner && m_records.contains(member.nodeId);
    });
    QStringList voting;
    for (const Member &member : std::as_const(members))
        voting.append(member.nodeId);
    members.reserve(members.size() + m_records.size());
    for (auto it = m_records.begin(); it != m_records.end(); ++it) {
        if (!voting.contains(it.key()))
            members.append(workerMember(it.key(), *it));
    }
    return members;
}

QList<Member> WorkerDirectory::members() const
{
    const QList<Member> voters = m_voters.members();
    if (m_records.isEmpty())
        return voters;
    const auto fields = [](const Member &member) {
        return std::tie(
            member.nodeId, member.name, member.address, member.controlPort, member.raftId,
            member.learner, member.worker, member.key);
    };
    if (m_members.isEmpty() || !std::ranges::equal(voters, m_listedVoters, {}, fields, fields))
        m_members = withWorkers(m_listedVoters = voters);
    return m_members;
}

QList<Member> WorkerDirectory::expectedMembers() const
{
    return withWorkers(m_voters.expectedMembers());
}

bool WorkerDirectory::isWorker(const QString &nodeId) const
{
    return m_records.contains(nodeId) &&
           std::ranges::none_of(m_voters.members(), [&nodeId](const Member &member) {
               return member.nodeId == nodeId && !member.learner;
           });
}

void WorkerDirectory::admit(const NewMember &who, std::function<void(Result<Admitted>)> done)
{
    if (isWorker(who.nodeId) && !m_promoting.contains(who.nodeId))
        return done(invalid(
            QStringLiteral("The machine %1 is a worker. Promote it with: qdctl node promote %2")
                .arg(who.nodeId, m_records.value(who.nodeId).name)));
    const auto unique =
        requireUnique(withWorkers({}), {who.nodeId, who.name, who.address, who.controlPort, {}});
    if (!unique)
        return done(fail(unique.error()));
    m_voters.admit(who, std::move(done));
}

void WorkerDirectory::remove(const QString &nodeId, Done done)
{
    if (m_records.contains(nodeId))
        removeEverywhere(nodeId).spawn(this, std::move(done));
    else
        m_voters.remove(nodeId, std::move(done));
}

Task<> WorkerDirectory::removeEverywhere(QString nodeId)
{
    auto erased = co_await erase(nodeId);
    if (!erased || std::ranges::count(m_voters.members(), nodeId, &Member::nodeId) == 0)
        co_return erased;
    auto removal = fromCallback<void>([&](const auto &done) { m_voters.remove(nodeId, done); });
    co_return co_await removal;
}

void WorkerDirectory::setPromoter(std::function<Task<>(QString)> promoter)
{
    m_promoter = std::move(promoter);
}

void WorkerDirectory::promote(const QString &nodeId, Done done)
{
    if (!isWorker(nodeId))
        return m_voters.promote(nodeId, std::move(done));
    if (!m_promoter)
        return done(fail(
            code::unsupported, QStringLiteral("Workers cannot be promoted on an external store.")));
    if (m_promoting.contains(nodeId))
        return done(fail(code::conflict, QStringLiteral("It is already being promoted.")));
    m_promoting.insert(nodeId);
    m_promoter(nodeId).spawn(
        this, [this, nodeId, done = std::move(done)](const Result<void> &promoted) {
            m_promoting.remove(nodeId);
            done(promoted);
        });
}

void WorkerDirectory::transferLeadership(
    const QString &nodeId, std::function<void(Result<QString>)> done)
{
    if (isWorker(nodeId))
        return done(invalid(QStringLiteral("A worker cannot be the leader.")));
    m_voters.transferLeadership(nodeId, std::move(done));
}

Task<> WorkerDirectory::catchUp(quint64 index)
{
    return waitUntil(
        this, &WorkerDirectory::changed, [this, index] { return m_mirror.index() >= index; },
        QDeadlineTimer(kWorkerCatchUpMs));
}

Task<WorkerRecord> WorkerDirectory::read(QString nodeId)
{
    const QString key = recordKey(nodeId);
    const auto stored = co_await store::quorumGet(m_store, key);
    if (isKeyNotFound(stored))
        co_return fail(code::notFound, QStringLiteral("Unknown worker %1.").arg(nodeId));
    QD_CO_TRY(stored);
    QD_CO_TRY(co_await catchUp(stored->node.modifiedIndex));
    co_return decodeWorkerRecord(stored->node.value);
}

Task<> WorkerDirectory::save(QString nodeId, WorkerRecord record, bool mustExist)
{
    const QString key = recordKey(nodeId);
    const auto stored = co_await store::quorumGet(m_store, key);
    if (!stored && (mustExist || !isKeyNotFound(stored)))
        co_return fail(stored.error());
    if (stored && decodeWorkerRecord(stored->node.value).value_or(WorkerRecord()).key != record.key)
        co_return invalid(QStringLiteral("The machine %1 is already a worker. To join it again, "
                                         "remove it first: qdctl node remove %1")
                              .arg(nodeId));
    const Member self = workerMember(nodeId, record);
    if (!mustExist) // the caller checks a change of address
        QD_CO_TRY(requireUnique(members(), self));
    const auto request = store::ifUnchanged(
        store::putRequest(key, compactJson(api::toMap(record).toJsonObject())),
        stored ? stored->node.modifiedIndex : 0);
    QD_CO_TRY_ASSIGN(written, co_await store::write(m_store, request));
    const quint64 index = written->node.modifiedIndex;
    if (auto current = co_await catchUp(index); !current || stored)
        co_return current;
    // Of two workers that join under one name at the same time, the earlier write wins.
    QList<Member> earlier = members();
    earlier.removeIf([&](const Member &other) { return m_indexes.value(other.nodeId) > index; });
    auto unique = requireUnique(earlier, self);
    if (!unique)
        ignore(co_await erase(nodeId));
    co_return unique;
}

Task<> WorkerDirectory::erase(QString nodeId)
{
    const auto request = store::deleteRequest(recordKey(nodeId));
    const auto erased = co_await store::write(m_store, request);
    if (isKeyNotFound(erased))
        co_return {};
    QD_CO_TRY(erased);
    co_return co_await catchUp(erased->node.modifiedIndex);
}

} // namespace qd::control
