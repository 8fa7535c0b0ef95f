// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/access/worker_access.h"

#include "agent/cluster/control/control_service.h"
#include "agent/cluster/control/mesh_gate.h"
#include "agent/store/client/operations.h"
#include "shared/base/invalid.h"
#include "shared/base/json_text.h"
#include "shared/base/log.h"
#include "shared/net/rpc/dial.h"
#include "shared/net/security/join_token.h"
#include "shared/net/security/verify.h"

#include <QRegularExpression>

namespace qd::access {
namespace {

constexpr int kVoterSetPollMs = 500;
constexpr qsizetype kTokenIdDigits = 12;
constexpr qsizetype kMaxTokenNameChars = 64;
constexpr qint64 kDefaultInvitationSeconds = 86'400;
constexpr qint64 kMaxInvitationSeconds = 7 * kDefaultInvitationSeconds;
constexpr qint64 kMaxWorkerTokenSeconds = qint64(security::kAuthorityDays) * 86'400;

QString tokenIdOf(const store::Node &node)
{
    return node.key.section(u'/', -1).left(kTokenIdDigits);
}

api::WorkerToken tokenOf(const store::Node &node, const QString &currentCa)
{
    const QJsonObject json = QJsonDocument::fromJson(node.value).object();
    api::WorkerToken token;
    token.id = tokenIdOf(node);
    token.name = json[u"name"].toString();
    token.created = QDateTime::fromSecsSinceEpoch(json[u"created"].toInteger(), Qt::UTC);
    if (node.expirationUs)
        token.expires = QDateTime::fromMSecsSinceEpoch(*node.expirationUs / 1'000, Qt::UTC);
    const bool isForVoters = json[u"reusable"].toBool();
    if (isForVoters)
        token.name = QStringLiteral("(admits voters)");
    token.valid =
        (isForVoters || json[u"version"].toInt() == kRecordVersion) && json[u"ca"] == currentCa;
    return token;
}

/// These values end up in certificates, keys, logs and other nodes' host files.
Result<void>
validateWorker(const QString &machineId, const QString &name, const QString &address, qint64 port)
{
    static const QRegularExpression id(QStringLiteral("\\A[0-9a-f]{32}\\z"));
    static const QRegularExpression host(QStringLiteral("\\A[0-9A-Za-z][0-9A-Za-z._-]{0,252}\\z"));
    const QHostAddress ip(address.size() <= 64 ? address : QString());
    // The canonical form only, or a second spelling would pass as a different address.
    if (id.match(machineId).hasMatch() && host.match(name).hasMatch() && !ip.isNull() &&
        ip.toString() == address && port > 0 && port <= 65'535)
        return {};
    return invalid(QStringLiteral("A worker needs a machine ID of 32 hex digits, a host name "
                                  "as its name, an IP address and a control port."));
}

/// Without host names: a worker must not be able to pose as a server to other software.
security::Subject workerSubject(const QString &machineId, const QString &name)
{
    return {{security::Identity::Kind::Worker, machineId, security::Role::None, name}, {}};
}

/// Nodes that swap addresses would wait for each other's records. So a worker may take another
/// node's address if its own key responds there, on that node's control port.
Task<>
saveReport(control::WorkerDirectory *directory, QString machineId, control::WorkerRecord record)
{
    const control::Member self{
        machineId, record.name, record.address, quint16(record.controlPort), {}};
    const QList<control::Member> members = directory->members();
    for (const control::Member &other : members) {
        const auto unique = control::requireUnique({other}, self);
        if (unique)
            continue;
        const auto key = std::make_shared<QString>();
        rpc::Target target{record.address, other.controlPort, security::newcomerTls()};
        target.verify = [key, unique](const QSslSocket &socket) {
            *key = security::keyId(socket.peerCertificate());
            return unique; // the handshake is enough
        };
        auto dialling = fromCallback<rpc::Dialled>(
            [&](const auto &done) { rpc::dial(target, directory, done); });
        ignore(co_await dialling);
        if (*key != record.key)
            co_return fail(unique.error());
    }
    co_return co_await directory->save(machineId, record, true);
}

} // namespace

WorkerAccess::WorkerAccess(
    Registry &registry, const LocalCa &ca, store::StoreClient &store,
    control::ControlService &control)
    : m_registry(registry)
    , m_ca(ca)
    , m_store(store)
    , m_control(control)
    , m_directory(control.membership())
{
    rpc::Methods &methods = control.methods();
    rpc::serve(methods, api::kWorkerJoin, [this](const auto &call) {
        if (const auto joinable = control::requireJoinableRelease(call.caller()); !joinable)
            return call.reply(fail(joinable.error()));
        join(call.request(), call.caller().release)
            .spawn(this, [call](const Result<api::WorkerJoinReply> &joined) {
                if (!joined)
                    qCWarning(lcControl).noquote()
                        << "refused worker.join:" << joined.error().text();
                call.reply(joined);
            });
    });
    rpc::serve(methods, api::kWorkerFollow, this, &WorkerAccess::follow);
    rpc::serve(
        methods, api::kWorkerRenew, [this](const auto &call) { call.reply(renew(call.caller())); });
    rpc::serveTask(methods, api::kTokenList, this, &WorkerAccess::listTokens, this);
    rpc::serve(methods, api::kTokenRevoke, [this](const auto &call) {
        revokeToken(call->id).spawn(this, call);
    });
    rpc::serve(methods, api::kAccessInvite, [this](const auto &call) {
        invite(call.request(), call.caller()).spawn(this, call);
    });
    rpc::serveTask(methods, api::kAccessTokens, this, &WorkerAccess::listAllTokens, this);
    const auto noteCa = [this] { m_caId = security::keyId(m_ca.credentials().authority); };
    noteCa();
    connect(&m_ca, &LocalCa::loaded, this, noteCa);
    m_followTimer.setInterval(kVoterSetPollMs);
    connect(&m_followTimer, &QTimer::timeout, this, &WorkerAccess::answerFollowers);
}

Task<api::IssuedToken> WorkerAccess::createToken(api::TokenRequest request, rpc::Caller caller)
{
    const qint64 ttl = request.ttl.value_or(kDefaultWorkerTokenSeconds);
    const QString name = request.name.value_or(QString());
    if (ttl < 0 || ttl > kMaxWorkerTokenSeconds || name.size() > kMaxTokenNameChars)
        co_return invalid(QStringLiteral("A token's TTL must be from 0 to 10 years, and its name "
                                         "at most 64 characters."));
    QD_CO_TRY_ASSIGN(existing, co_await listTokens());
    if (existing->items.size() >= kMaxWorkerTokens)
        co_return fail(
            code::limit, QStringLiteral("There are %1 reusable tokens. Revoke one first.")
                             .arg(kMaxWorkerTokens));
    const QJsonObject record{{"name", name}};
    co_return co_await storeToken(control::kWorkerTokens, control::issuedBy(caller, record), ttl);
}

Task<api::IssuedToken> WorkerAccess::invite(api::InviteRequest request, rpc::Caller caller)
{
    static const QRegularExpression name(R"(\A[\p{L}\p{N}][\p{L}\p{M}\p{N} .@_+'-]*\z)");
    QD_CO_TRY(require(
        request.name.size() <= kMaxTokenNameChars && name.match(request.name).hasMatch(),
        "Invalid user name; expected 1 to 64 letters, digits, spaces or .@_+'-"));
    if (!security::roleFromName(request.role))
        co_return invalid("Invalid role; expected viewer, operator or admin.");
    if (request.ttl < 0 || request.ttl > kMaxInvitationSeconds)
        co_return invalid("An invitation lasts at most 7 days.");
    const QJsonObject record{
        {"kind", control::kInvitationKind}, {"name", request.name}, {"role", request.role}};
    const qint64 ttl = request.ttl > 0 ? request.ttl : kDefaultInvitationSeconds;
    co_return co_await storeToken(control::kTokens, control::issuedBy(caller, record), ttl);
}

Task<api::IssuedToken> WorkerAccess::storeToken(QString directory, QJsonObject record, qint64 ttl)
{
    QD_CO_TRY_ASSIGN(issuer, m_ca.issuer());
    const QSslCertificate root(issuer->certificatePem());
    const auto token = security::JoinToken::make(security::keyFingerprint(root));
    const QDateTime now = QDateTime::currentDateTimeUtc();
    record.insert("version", kRecordVersion);
    record.insert("ca", security::keyId(root));
    record.insert("created", now.toSecsSinceEpoch());
    const QString key = directory + u'/' + security::JoinToken::secretName(token.secret);
    const auto put = store::putRequest(key, compactJson(record), ttl);
    if (const auto stored = co_await store::write(m_store, put); !stored)
        co_return fail(stored.error().during(QStringLiteral("Cannot store the token")));
    const api::IssuedToken issued{token.text(), ttl > 0 ? now.addSecs(ttl) : QDateTime()};
    co_return issued;
}

Task<QList<Grant>> WorkerAccess::readGrants()
{
    const QStringList directories{control::kWorkerTokens, control::kTokens, kAccounts};
    QD_CO_TRY_ASSIGN(stored, co_await readBelow(directories));
    QList<Grant> grants;
    for (const store::Node &node : *stored)
        grants += grantOf(node.key, node.value);
    co_return grants;
}

Task<QList<store::Node>> WorkerAccess::readTokens()
{
    return readBelow({control::kWorkerTokens, control::kTokens});
}

Task<QList<store::Node>> WorkerAccess::readBelow(QStringList directories)
{
    QList<store::Node> tokens;
    for (const QString &directory : directories) {
        const auto stored = co_await store::quorumGet(m_store, directory);
        if (isKeyNotFound(stored))
            continue;
        QD_CO_TRY(stored);
        for (const store::Node &node : stored->node.children)
            tokens.append(node);
    }
    co_return tokens;
}

Task<api::Items<api::WorkerToken>> WorkerAccess::listTokens()
{
    QD_CO_TRY_ASSIGN(stored, co_await readTokens());
    api::Items<api::WorkerToken> tokens;
    for (const store::Node &node : *stored) {
        if (node.key.startsWith(control::kWorkerTokens) ||
            QJsonDocument::fromJson(node.value)[u"reusable"].toBool())
            tokens.items.append(tokenOf(node, m_registry.state().currentCa));
    }
    std::ranges::sort(tokens.items, {}, &api::WorkerToken::created);
    co_return tokens;
}

Task<api::Items<api::PendingToken>> WorkerAccess::listAllTokens()
{
    QD_CO_TRY_ASSIGN(stored, co_await readTokens());
    const State &state = m_registry.state();
    api::Items<api::PendingToken> tokens;
    for (const store::Node &node : *stored) {
        const QJsonObject json = QJsonDocument::fromJson(node.value).object();
        const api::WorkerToken token = tokenOf(node, state.currentCa);
        tokens.items.append(
            {token.id, json[u"kind"].toString("worker"), token.name, json[u"role"].toString(),
             token.expires, json[u"ca"] == state.currentCa});
    }
    co_return tokens;
}

Task<> WorkerAccess::revokeToken(QString id)
{
    QD_CO_TRY_ASSIGN(stored, co_await readTokens());
    store::WriteRequest removal = store::deleteRequest({});
    for (const store::Node &node : *stored) {
        if (tokenIdOf(node) == id)
            removal.key = node.key;
    }
    if (removal.key.isEmpty())
        co_return fail(
            code::notFound,
            QStringLiteral("No token has this ID. `qdctl access tokens` shows the IDs."));
    QD_CO_TRY(co_await store::write(m_store, removal));
    co_return {};
}

Task<api::WorkerJoinReply>
WorkerAccess::join(api::WorkerJoinRequest request, QVersionNumber release)
{
    const QString name =
        security::JoinToken::secretName(QByteArray::fromHex(request.secret.toLatin1()));
    const QString key = control::kWorkerTokens + u'/' + name;
    const auto stored = co_await store::quorumGet(m_store, key);
    if (!isOkOrKeyNotFound(stored))
        co_return fail(stored.error());
    if (!stored || !tokenOf(stored->node, m_registry.state().currentCa).valid ||
        hasEnded(m_registry.state(), grantOf(key, stored->node.value)))
        co_return fail(
            code::denied,
            QStringLiteral("Unknown worker token: it has expired, was revoked, or is of another "
                           "kind. Create one with `qdctl cluster token --kind worker`."));
    QD_CO_TRY(control::requireMeshAddress(
        m_store, m_directory.voters(), request.machineId, request.address));
    for (const control::Member &voter : m_directory.voters().members()) {
        if (voter.nodeId == request.machineId)
            co_return invalid(
                QStringLiteral("The machine %1 is already a member.").arg(request.machineId));
    }
    co_return co_await enroll(request, release);
}

Task<api::WorkerJoinReply>
WorkerAccess::enroll(api::WorkerJoinRequest request, QVersionNumber release)
{
    const qint64 port = request.controlPort == 0 ? rpc::kControlPort : request.controlPort;
    QD_CO_TRY(validateWorker(request.machineId, request.name, request.address, port));
    if (m_directory.records().size() >= kMaxWorkers)
        co_return fail(
            code::limit, QStringLiteral("The cluster has %1 workers, which is the maximum. Remove "
                                        "those that are gone.")
                             .arg(kMaxWorkers));
    const auto issuer = m_ca.issuer();
    const auto issued = issuer.and_then([&request](const security::Authority &authority) {
        return authority.issueForRequest(
            request.csr.toLatin1(), workerSubject(request.machineId, request.name));
    });
    QD_CO_TRY(issued);
    const QSslCertificate certificate(*issued);
    const control::WorkerRecord record{
        .name = request.name,
        .address = request.address,
        .controlPort = int(port),
        .key = security::keyId(certificate),
        .ca = m_registry.state().currentCa,
        .expiry = certificate.expiryDate().toSecsSinceEpoch(),
        .release = release.toString()};
    QD_CO_TRY(co_await m_directory.save(request.machineId, record, false));
    qCInfo(lcControl).noquote() << "worker" << request.machineId << request.name << "joined from"
                                << request.address;
    const rpc::Server::About &about = m_control.setup().about;
    const api::WorkerJoinReply reply{
        QString::fromLatin1(*issued), QString::fromLatin1(issuer->certificatePem()),
        about.clusterId, about.clusterName, voterSet().voters};
    co_return reply;
}

api::VoterSet WorkerAccess::voterSet() const
{
    api::VoterSet set;
    for (const control::Member &voter : m_directory.voters().members())
        set.voters.append({voter.nodeId, voter.name, voter.address, voter.controlPort});
    set.ca = m_caId;
    return set;
}

void WorkerAccess::follow(const FollowCall &call)
{
    const QString machineId = call.caller().identity.nodeId;
    const control::WorkerRecord stored = m_directory.records().value(machineId);
    const auto valid = validateWorker(machineId, stored.name, call->address, call->controlPort);
    if (!valid)
        return call.reply(fail(valid.error()));
    control::WorkerRecord record = stored;
    record.address = call->address;
    record.controlPort = int(call->controlPort);
    record.ca = call->known.ca.left(stored.key.size());
    record.expiry = call->expiry;
    const QVersionNumber release = call.caller().release;
    record.release = release.isNull() ? std::nullopt : std::optional(release.toString());
    const auto wait = [this, call, machineId](const Result<void> &saved) {
        // The worker still learns the voters from a failure: it calls again with none known.
        if (!saved && !call->known.voters.isEmpty())
            return call.reply(fail(saved.error()));
        answerFollowers();
        if (call->known != m_announced)
            return call.reply(m_announced);
        m_followers.insert_or_assign(machineId, call);
        if (!m_followTimer.isActive())
            m_followTimer.start();
    };
    if (record == stored)
        wait({});
    else
        saveReport(&m_directory, machineId, record).spawn(this, wait);
}

void WorkerAccess::answerFollowers()
{
    if (const api::VoterSet current = voterSet(); current != m_announced) {
        m_announced = current;
        m_followTimer.stop();
        for (const auto &follower : std::exchange(m_followers, {}))
            follower.second.reply(current);
    }
}

Result<api::WorkerCertificate> WorkerAccess::renew(const rpc::Caller &caller) const
{
    const QString &machineId = caller.identity.nodeId;
    QD_TRY_ASSIGN(issuer, m_ca.issuer());
    const auto subject = workerSubject(machineId, m_directory.records().value(machineId).name);
    return issuer->reissue(caller.certificatePem, subject).map([&](const QByteArray &issued) {
        return api::WorkerCertificate{
            QString::fromLatin1(issued), QString::fromLatin1(issuer->certificatePem())};
    });
}

QList<AccessEntry> WorkerAccess::entries(const QHash<QString, qint64> &seen, qint64 now) const
{
    QList<AccessEntry> entries;
    for (const control::WorkerRecord &worker : m_directory.records()) {
        KeyRecord record;
        record.kind = kNodeKind;
        record.name = worker.name;
        record.role = QStringLiteral("worker");
        record.expiry = worker.expiry;
        record.lastSeen = seen.value(worker.key);
        entries.append(entryOf(m_registry.state(), worker.key, record, now));
    }
    return entries;
}

void WorkerAccess::addProgress(api::CaRotation &rotation) const
{
    if (m_directory.records().isEmpty())
        return;
    for (const control::Member &member : m_directory.members()) {
        if (!member.worker)
            continue;
        const bool done = m_directory.records().value(member.nodeId).ca == rotation.fingerprint;
        // A worker is connected to one voter only, so its presence key shows whether it is up.
        const store::GetRequest presence{
            .key = QStringLiteral("/_coreos.com/fleet/machines/%1/object").arg(member.nodeId)};
        rotation.nodes.append(
            {member.name, QLatin1String(done ? "done" : "waiting"),
             m_store.getLocal(presence).has_value()});
        if (!done && rotation.phase == u"complete")
            rotation.phase = QStringLiteral("reissuing");
    }
}

} // namespace qd::access
