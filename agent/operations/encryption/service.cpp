// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/encryption/service.h"

#include "agent/cluster/access/service.h"
#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/peers.h"
#include "agent/operations/encryption/rewrite.h"
#include "agent/store/client/operations.h"
#include "shared/async/run_all.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/encryption.h"
#include "shared/protocol/health/problems.h"

namespace qd::encryption {
namespace {

constexpr int kCoalesceMs = 50;
constexpr int kVoterStatusMs = 2'000;

/// The key that each value is stored with: empty for plaintext, and none if it is no secret. The
/// errors are the secrets that this voter cannot decrypt.
using KeyIds = operations::Records<std::optional<QByteArray>>;

KeyIds keyIdsBelow(const EncryptedStore &secrets, const QString &root)
{
    const auto decode = [&secrets](const store::Node &node) -> Result<std::optional<QByteArray>> {
        if (node.value.isEmpty() || !isSecretPath(node.key))
            return std::nullopt;
        QD_TRY(secrets.keys().open(node.key, node.value));
        return keyIdOf(node.value);
    };
    return {secrets.raw(), root, decode};
}

class Service final : public operations::Feature {
public:
    Service(const operations::Context &context, EncryptedStore &secrets);

    QList<HealthProblem> problems() const override;
    QList<operations::Sample> samples() const override;

private:
    enum class Change { Enable, Rotate };

    Result<Record> localRecord() const
    {
        return recordIn(m_secrets.raw().getLocal({.key = kRecordKey}));
    }
    /// Counts the readable secrets, except those with this key.
    int countReadable(const std::optional<QByteArray> &exceptKeyId = {}) const;
    QList<Error> unreadable() const
    {
        return m_agents.errors().values() + m_kubernetes.errors().values();
    }
    void retryUnreadable();
    QString lastError() const { return health::joinFacts({m_voter.error(), m_leader.error()}); }
    QByteArray purgeName(const Record &record) const;
    bool needsRewrite(const Record &record) const;
    bool needsPurge(const Record &record) const;
    bool isSettled(const Record &record) const;
    EncryptionStatus status() const;
    Task<EncryptionStatus> statusOf(control::Member voter);
    Task<api::Items<EncryptionStatus>> statusOfVoters();
    Task<EncryptionStatus> changeKey(Change change);
    void stepAsVoter(operations::Step &step);
    void stepAsLeader(operations::Step &step);
    Task<> adopt(Record record);
    Task<> purge(Record record);
    Task<> rewrite(Record record);
    void report(const QString &kind, const QString &message);

    control::FeatureContext m_agent;
    access::Service &m_access;
    EncryptedStore &m_secrets;
    QByteArray m_lastPurge;
    QByteArray m_adoptedKeyId;
    rpc::Collection<EncryptionStatus> m_rows{&EncryptionStatus::nodeId};
    KeyIds m_kubernetes = keyIdsBelow(m_secrets, kKubernetesSecrets);
    KeyIds m_agents =
        keyIdsBelow(m_secrets, kAgentSecrets); ///< it also reports the record's changes
    operations::Controller m_leader;
    operations::Controller m_voter;
    QObject m_tasks; ///< declared last, so that the tasks are cancelled first
};

Service::Service(const operations::Context &context, EncryptedStore &secrets)
    : m_agent(context.agent)
    , m_access(*context.access)
    , m_secrets(secrets)
    , m_lastPurge(secrets.directory().lastPurge())
    , m_leader(
          context.runtime, {.name = "encryption",
                            .records = {&m_kubernetes, &m_agents},
                            .delayMs = kCoalesceMs,
                            .reportsFailures = false,
                            .step = std::bind_front(&Service::stepAsLeader, this)})
    , m_voter(
          context.runtime, {.name = "encryption keys",
                            .scope = operations::Scope::EveryNode,
                            .records = {&m_kubernetes, &m_agents},
                            .delayMs = kCoalesceMs,
                            .needsQuorum = false,
                            .reportsFailures = false,
                            .step = std::bind_front(&Service::stepAsVoter, this)})
{
    rpc::Methods &methods = m_agent.methods;
    rpc::serve(methods, api::kEncryption, m_rows);
    rpc::serve(
        methods, api::kEncryptionLocalStatus, [this](const auto &call) { call.reply(status()); });
    rpc::serveTask(methods, api::kEncryptionStatus, this, &Service::statusOfVoters, &m_tasks);
    rpc::serve(methods, api::kEncryptionEnable, [this](const auto &call) {
        changeKey(Change::Enable).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kEncryptionRotate, [this](const auto &call) {
        changeKey(Change::Rotate).spawn(&m_tasks, call);
    });
    connect(&m_access, &access::Service::caInstalled, this, &Service::retryUnreadable);
    m_rows.assign({status()});
}

int Service::countReadable(const std::optional<QByteArray> &exceptKeyId) const
{
    const auto counts = [&](const auto &keyId) { return keyId && keyId != exceptKeyId; };
    return int(
        std::ranges::count_if(m_kubernetes.all(), counts) +
        std::ranges::count_if(m_agents.all(), counts));
}

/// Call it when the keyring has grown.
void Service::retryUnreadable()
{
    if (!unreadable().isEmpty()) {
        m_kubernetes.reload();
        m_agents.reload();
    }
    m_voter.wake();
    m_leader.wake();
}

/// It includes the member, because a restored directory says nothing about the new member's files.
QByteArray Service::purgeName(const Record &record) const
{
    return QByteArray::number(m_secrets.setup().memberId, 16) + ' ' +
           QByteArray::number(record.rewrittenIndex);
}

bool Service::needsRewrite(const Record &record) const
{
    return record.isRewriting || countReadable(record.keyId) > 0;
}

bool Service::needsPurge(const Record &record) const
{
    return record.rewrittenIndex != 0 && purgeName(record) != m_lastPurge;
}

bool Service::isSettled(const Record &record) const
{
    if (record.keyId.isEmpty())
        return countReadable() == 0 && unreadable().isEmpty();
    return m_secrets.isOfCurrentCa(record.keyId) && !needsRewrite(record) && !needsPurge(record);
}

EncryptionStatus Service::status() const
{
    EncryptionStatus row;
    row.nodeId = m_agent.machineId;
    row.nodeName = m_agent.nodeName;
    row.unreadable = int(unreadable().size());
    row.secrets = countReadable() + row.unreadable;
    const auto record = localRecord();
    const bool hasKey = record && !record->keyId.isEmpty();
    row.pending = hasKey ? countReadable(record->keyId) : row.secrets - row.unreadable;
    if (hasKey) {
        row.keyId = QString::fromLatin1(record->keyId.mid(kRootIdBytes).toHex());
        row.keyCreated = QDateTime::fromSecsSinceEpoch(record->createdSeconds, Qt::UTC);
    }
    const auto inState = [&row](const char *state, const QString &message = {}) {
        row.state = QLatin1String(state);
        row.message = message;
        return row;
    };
    if (!m_kubernetes.isReady() || !m_agents.isReady() ||
        (!record && record.error().code == code::noLeader))
        return inState("unknown", "The store is not loaded yet");
    if (row.unreadable > 0)
        return inState("failed", unreadable().first().text());
    if (isKeyNotFound(record))
        return inState(m_secrets.directory().isNewCluster() ? "on" : "off");
    if (!record)
        return inState("failed", record.error().text());
    if (hasKey && !m_secrets.keys().has(record->keyId))
        return inState("failed", "The key belongs to a CA that this node does not have");
    if (isSettled(*record))
        return inState("on");
    if (!lastError().isEmpty())
        return inState("encrypting", lastError());
    return inState(
        "encrypting",
        needsPurge(*record) ? "Deleting old log entries and snapshots" : "Rewriting the secrets");
}

Task<EncryptionStatus> Service::statusOf(control::Member voter)
{
    if (voter.nodeId == m_agent.machineId)
        co_return status();
    const control::NodeLookup nodes(m_agent);
    auto call =
        control::callPeer(nodes, voter.nodeId, api::kEncryptionLocalStatus, {}, kVoterStatusMs);
    auto reply = co_await call;
    if (reply)
        co_return reply;
    EncryptionStatus row;
    row.nodeId = voter.nodeId;
    row.nodeName = voter.name;
    row.state = QStringLiteral("unknown");
    row.message = reply.error().text();
    co_return row;
}

Task<api::Items<EncryptionStatus>> Service::statusOfVoters()
{
    std::vector<Task<EncryptionStatus>> requests;
    for (const control::Member &member : control::NodeLookup(m_agent).members()) {
        if (!member.worker)
            requests.push_back(statusOf(member));
    }
    auto all = runAll(std::move(requests));
    QD_CO_TRY_ASSIGN(rows, co_await all);
    api::Items<EncryptionStatus> reply;
    for (const Result<EncryptionStatus> &row : *rows) {
        QD_CO_TRY(row);
        reply.items.append(*row);
    }
    co_return reply;
}

Task<EncryptionStatus> Service::changeKey(Change change)
{
    QD_CO_TRY(co_await m_secrets.recordNewCluster());
    const auto read = co_await store::quorumGet(m_secrets.raw(), kRecordKey);
    const auto record = recordIn(read);
    if (!isOkOrKeyNotFound(record))
        co_return fail(record.error());
    if (!record && change == Change::Rotate)
        co_return fail(code::conflict, "Encryption is off. Run `qdctl encryption enable` first.");
    const bool hasKey = record && !record->keyId.isEmpty();
    if (hasKey && change == Change::Enable)
        co_return status();
    QD_CO_TRY(m_access.issuer());
    const quint64 index = read ? read->node.modifiedIndex : 0;
    const auto replaced = co_await replaceKey(&m_secrets, index);
    if (!replaced && isLostRace(replaced.error()))
        co_return fail(code::conflict, "The encryption settings changed meanwhile. Try again.");
    QD_CO_TRY(replaced);
    if (record)
        report("encryption.rotated", "The encryption key was replaced");
    else
        report("encryption.enabled", "Encryption at rest was enabled");
    co_return status();
}

/// Reading must not depend on a quorum, so the root keys come from the local record.
void Service::stepAsVoter(operations::Step &step)
{
    m_rows.assign({status()});
    const auto record = localRecord();
    if (m_secrets.directory().isNewCluster())
        step.act("enable", m_secrets.recordNewCluster());
    else if (record && record->keyId != m_adoptedKeyId)
        step.act("adopt", adopt(*record));
    else if (record && needsPurge(*record) && !needsRewrite(*record))
        step.act("purge", purge(*record), operations::Step::kForever);
}

void Service::stepAsLeader(operations::Step &step)
{
    m_rows.assign({status()});
    const auto record = localRecord();
    if (record && record->keyId == m_adoptedKeyId && !isSettled(*record) &&
        (needsRewrite(*record) || !m_secrets.isOfCurrentCa(record->keyId)))
        step.act({}, rewrite(*record), operations::Step::kForever);
}

Task<> Service::adopt(Record record)
{
    const auto adopted = m_secrets.adoptRoots(record);
    if (adopted)
        m_adoptedKeyId = record.keyId;
    if (adopted || m_secrets.keys().has(record.keyId)) // also if the roots could not be saved
        retryUnreadable();
    co_return adopted;
}

Task<> Service::purge(Record record)
{
    QD_CO_TRY(co_await m_agents.sync());
    if (localRecord() != record || needsRewrite(record)) // the replica was behind
        co_return {};
    QD_CO_TRY(co_await m_secrets.setup().purge());
    QD_CO_TRY(m_secrets.directory().setLastPurge(purgeName(record)));
    m_lastPurge = purgeName(record);
    co_return {};
}

Task<> Service::rewrite(Record record)
{
    if (!m_secrets.isOfCurrentCa(record.keyId))
        QD_CO_TRY(co_await changeKey(Change::Rotate));
    QD_CO_TRY(co_await rewriteSecrets(&m_secrets));
    report("encryption.rewritten", "The secrets were rewritten with the current key");
    co_return {};
}

void Service::report(const QString &kind, const QString &message)
{
    m_agent.events.record({.kind = kind, .subject = "encryption", .message = message});
}

QList<HealthProblem> Service::problems() const
{
    using health::Severity;
    const EncryptionStatus row = status();
    const auto self = health::Subject::ofNode(row.nodeId, row.nodeName);
    const bool isLeader = m_leader.isActive();
    QList<HealthProblem> found;
    if (row.state == u"failed")
        found << health::problemOf("encryption.key", Severity::Error, self, row.message);
    if (row.state == u"encrypting" && (!lastError().isEmpty() || (isLeader && row.pending > 0)))
        found << health::problemOf("encryption.pending", Severity::Warning, self, row.message);
    return found;
}

QList<operations::Sample> Service::samples() const
{
    const EncryptionStatus row = status();
    return {
        {"quarterdeck_encryption_enabled", "Whether secrets are encrypted at rest.",
         localRecord() ? 1.0 : 0.0},
        {"quarterdeck_encryption_pending_secrets",
         "Secrets that are not encrypted with the current key.", double(row.pending)},
        {"quarterdeck_encryption_unreadable_secrets", "Secrets that this voter cannot decrypt.",
         double(row.unreadable)}};
}

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    auto *secrets = dynamic_cast<EncryptedStore *>(&context.agent.store);
    if (!secrets || !context.access)
        return nullptr;
    return std::make_unique<Service>(context, *secrets);
}

} // namespace qd::encryption
