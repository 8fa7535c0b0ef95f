// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/admission.h"

#include "agent/cluster/control/mesh_gate.h"
#include "agent/store/client/requests.h"
#include "shared/base/json_text.h"
#include "shared/base/log.h"
#include "shared/base/release.h"
#include "shared/net/security/access_id.h"
#include "shared/net/security/join_token.h"
#include "shared/net/security/trust.h"
#include "shared/net/security/verify.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/model/etcd_error.h"

#include <QHostAddress>

namespace qd::control {
namespace {

using rpc::CallOf;
using security::Identity;
using security::Role;

const QString kNode = QStringLiteral("node");
const QString kConsole = QStringLiteral("console");

QString tokenKey(const QByteArray &secret)
{
    return kTokens + u'/' + security::JoinToken::secretName(secret);
}

Error unknownToken()
{
    return {
        code::denied,
        QStringLiteral(
            "Unknown token: it has already been used or has expired. Create a new token."),
        {},
        nullptr};
}

quint16 port(qint64 number, quint16 standard)
{
    return number > 0 && number <= 65'535 ? quint16(number) : standard;
}

/// Machine ids go into certificates and keys: 1 to 64 hex digits.
bool isMachineId(const QString &id)
{
    return !id.isEmpty() && id.size() <= 64 && std::all_of(id.begin(), id.end(), [](QChar c) {
        return (c >= u'0' && c <= u'9') || (c >= u'a' && c <= u'f');
    });
}

template <class Call>
void refuse(const Call &call, const Error &why)
{
    qCWarning(lcControl).noquote()
        << "refused" << call.raw()->method() << "of" << call->name << why.text();
    call.reply(fail(why));
}

} // namespace

Result<void> requireJoinableRelease(const rpc::Caller &newcomer)
{
    if (newcomer.release >= kOldestRelease)
        return {};
    return fail(
        code::unsupported,
        QStringLiteral("This machine's release of Quarterdeck is too old to join the cluster. "
                       "Install release %1 on it, and try again.")
            .arg(thisRelease().toString()));
}

QJsonObject issuedBy(const rpc::Caller &caller, QJsonObject record)
{
    if (caller.identity.kind != Identity::Kind::Person)
        return record;
    const QString key = security::keyId(QSslCertificate(caller.certificatePem));
    record.insert(u"issuer", security::accessId(key));
    record.insert(u"issuerName", caller.identity.name);
    return record;
}

Admission::Admission(
    security::Authority authority, About about, store::StoreClient &store, Membership &membership)
    : m_authority(std::move(authority))
    , m_about(std::move(about))
    , m_store(store)
    , m_membership(membership)
{
}

void Admission::addMethods(rpc::Methods &methods)
{
    rpc::serve(methods, api::kClusterJoin, this, &Admission::join);
    rpc::serve(methods, api::kClusterPair, this, &Admission::pair);
    rpc::serve(methods, api::kClusterToken, [this](const CallOf<api::kClusterToken> &call) {
        if (call->kind == u"worker" && m_hooks.makeWorkerToken)
            return m_hooks.makeWorkerToken(call);
        if (call->ttl || call->name)
            return call.reply(
                fail(code::badInput, QStringLiteral("Only worker tokens have a TTL and a name.")));
        const QString role = call->role.value_or(QString());
        const bool reusable = call->reusable.value_or(false);
        if (reusable && call->kind != kNode)
            return call.reply(
                fail(code::badInput, QStringLiteral("A console token cannot be reusable.")));
        const auto reply = [call, role, reusable](const Result<QString> &token) {
            if (!token)
                return call.reply(fail(token.error()));
            qCInfo(lcControl).noquote()
                << call.caller().text() << "created a join token for a" << call->kind << role;
            const int seconds = reusable ? kReusableTokenSeconds : kTokenSeconds;
            call.reply(api::IssuedToken{*token, QDateTime::currentDateTimeUtc().addSecs(seconds)});
        };
        makeToken(call->kind, role, reply, reusable, call.caller());
    });
}

void Admission::setAuthority(security::Authority authority)
{
    m_authority = std::move(authority);
}

Result<void> Admission::mayIssue() const
{
    return m_hooks.mayIssue ? m_hooks.mayIssue() : Result<void>();
}

void Admission::makeToken(
    const QString &kind, const QString &role, TokenAnswer done, bool reusable,
    const rpc::Caller &issuer)
{
    const bool console = kind == kConsole;
    if ((!console && kind != kNode) || (console && !security::roleFromName(role))) {
        done(fail(
            code::badInput, QStringLiteral("Invalid token type; expected node, or console with the "
                                           "role viewer, operator or admin.")));
        return;
    }
    if (const auto may = mayIssue(); !may)
        return done(fail(may.error()));
    const QSslCertificate root(m_authority.certificatePem());
    const auto token = security::JoinToken::make(security::keyFingerprint(root));
    const QJsonObject record{
        {QStringLiteral("kind"), kind},
        {QStringLiteral("reusable"), reusable},
        {QStringLiteral("created"), QDateTime::currentSecsSinceEpoch()},
        {QStringLiteral("ca"), security::keyId(root)},
        {QStringLiteral("role"), console ? role : QString()}};
    const auto request = store::createRequest(
        tokenKey(token.secret), compactJson(issuedBy(issuer, record)),
        reusable ? kReusableTokenSeconds : kTokenSeconds);
    m_store.write(request, [token, done = std::move(done)](const Result<store::Event> &event) {
        if (event)
            done(token.text());
        else
            done(fail(event.error().during(QStringLiteral("Cannot store the token"))));
    });
}

void Admission::revokeToken(const QString &text, std::function<void(Result<void>)> done)
{
    const auto token = security::JoinToken::parse(text);
    if (!token)
        return done(fail(token.error()));
    const auto request = store::deleteRequest(tokenKey(token->secret));
    m_store.write(request, [done = std::move(done)](const Result<store::Event> &event) {
        if (isOkOrKeyNotFound(event))
            done({});
        else
            done(fail(event.error()));
    });
}

void Admission::take(
    const QByteArray &secret, const QString &kind, std::function<void(Result<Grant>)> done)
{
    if (m_store.getLocal({.key = kWorkerTokens + u'/' + security::JoinToken::secretName(secret)}))
        return done(fail(
            code::denied, QStringLiteral("The token is for a worker, not for a %1. Use it with "
                                         "`quarterdeckd join --worker`.")
                              .arg(kind)));
    store::GetRequest get;
    get.key = tokenKey(secret);
    get.quorum = true;
    m_store.get(
        get,
        [this, key = get.key, kind, done = std::move(done)](const Result<store::Event> &found) {
            if (!found) {
                done(fail(isKeyNotFound(found) ? unknownToken() : found.error()));
                return;
            }
            if (m_hooks.hasEnded && m_hooks.hasEnded(found->node))
                return done(fail(unknownToken()));
            const QByteArray value = found->node.value;
            const QJsonObject json = QJsonDocument::fromJson(value).object();
            const bool isInvitation = json[u"kind"] == kInvitationKind && json[u"version"] == 1;
            const Grant grant{
                isInvitation ? kConsole : json[u"kind"].toString(), json[u"role"].toString(),
                json[u"name"].toString()};
            if (grant.kind != kind) {
                done(fail(
                    code::denied,
                    QStringLiteral("The token is for a %1, not for a %2.").arg(grant.kind, kind)));
                return;
            }
            if (const auto may = mayIssue(); !may)
                return done(fail(may.error()));
            const QSslCertificate root(m_authority.certificatePem());
            if (json[u"ca"].toString() != security::keyId(root))
                return done(fail(
                    code::denied, QStringLiteral("The token was created before the cluster's CA "
                                                 "was replaced. Create a new token.")));
            if (json.value(QLatin1String("reusable")).toBool())
                return done(grant);
            store::WriteRequest remove = store::deleteRequest(key);
            remove.prevValue = value;
            m_store.write(remove, [grant, done](const Result<store::Event> &taken) {
                if (taken)
                    done(grant);
                else if (taken.error().code == code::unknownOutcome)
                    done(fail(taken.error()));
                else
                    done(fail(unknownToken()));
            });
        });
}

void Admission::join(const CallOf<api::kClusterJoin> &call)
{
    if (const auto joinable = requireJoinableRelease(call.caller()); !joinable)
        return refuse(call, joinable.error());

    NewMember who{call->machineId, call->name, call->address, {}};
    who.etcdAddress = call->etcdAddress.value_or(who.address);
    who.peerPort = port(call->peerPort, who.peerPort);
    who.etcdPort = port(call->etcdPort, who.etcdPort);
    who.controlPort = port(call->controlPort, who.controlPort);
    who.peerUrls = call->peerUrls.value_or(QStringList());
    if (!isMachineId(who.nodeId) || who.name.isEmpty() || who.address.isEmpty()) {
        refuse(
            call, {code::badInput,
                   QStringLiteral("A node needs machineId, name and address."),
                   {},
                   nullptr});
        return;
    }
    if (const auto inside = requireMeshAddress(m_store, m_membership, who.nodeId, who.address);
        !inside)
        return call.reply(fail(inside.error()));
    const security::Subject subject{
        {Identity::Kind::Node, who.nodeId, Role::None, who.name}, {who.address, who.name}};
    // Issued before the token is taken, so that a bad request does not cost the token.
    const auto certificate = m_authority.issueForRequest(call->csr.toLatin1(), subject);
    if (!certificate) {
        refuse(call, certificate.error());
        return;
    }
    take(
        QByteArray::fromHex(call->secret.toLatin1()), kNode,
        [this, call, who, pem = *certificate](const Result<Grant> &grant) {
            if (!grant) {
                refuse(call, grant.error());
                return;
            }
            m_membership.admit(who, [this, call, who, pem](const Result<Admitted> &admitted) {
                if (!admitted) {
                    refuse(call, admitted.error());
                    return;
                }
                qCInfo(lcControl).noquote()
                    << "node" << who.nodeId << who.name << "joined from" << who.address;
                const auto members = api::fromCbor<QList<api::Member>>(admitted->members);
                if (!members)
                    return refuse(call, members.error());
                call.reply(api::JoinReply{
                    QString::fromLatin1(pem), QString::fromLatin1(m_authority.certificatePem()),
                    QString::fromLatin1(m_authority.keyPem()), m_about.clusterId,
                    m_about.clusterName, admitted->raftId, *members, admitted->externalEtcd});
            });
        });
}

void Admission::pair(const CallOf<api::kClusterPair> &call)
{
    const QByteArray csr = call->csr.toLatin1();
    const QString name = call->name;
    // A dry run: a bad request must not cost the token.
    const security::Subject trial{{Identity::Kind::Person, {}, Role::Viewer, name}, {}};
    if (const auto ok = m_authority.issueForRequest(csr, trial); !ok) {
        refuse(call, ok.error());
        return;
    }
    take(
        QByteArray::fromHex(call->secret.toLatin1()), kConsole,
        [this, call, csr, name](const Result<Grant> &grant) {
            if (!grant) {
                refuse(call, grant.error());
                return;
            }
            const Role role = security::roleFromName(grant->role).value_or(Role::None);
            const QString user = grant->name.isEmpty() ? name : grant->name;
            const auto certificate =
                m_authority.issueForRequest(csr, {{Identity::Kind::Person, {}, role, user}, {}});
            if (!certificate) {
                refuse(call, certificate.error());
                return;
            }
            const api::PairReply reply{
                QString::fromLatin1(*certificate),
                QString::fromLatin1(m_authority.certificatePem()), m_about.clusterId,
                m_about.clusterName, grant->role};
            const auto recorded = [call, reply, user](const Result<void> &result) {
                if (!result)
                    return refuse(call, result.error());
                qCInfo(lcControl).noquote() << "paired" << user << "as" << reply.role;
                call.reply(reply);
            };
            if (m_hooks.record)
                m_hooks.record(*certificate, recorded);
            else
                recorded({});
        });
}

} // namespace qd::control
