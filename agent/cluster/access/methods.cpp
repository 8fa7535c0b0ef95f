// SPDX-License-Identifier: GPL-3.0-or-later
// The handlers of the access.* methods.
#include "agent/cluster/access/service.h"
#include "shared/base/effect.h"
#include "shared/base/log.h"
#include "shared/net/rpc/serve.h"
#include "shared/net/security/verify.h"
#include "shared/protocol/api/methods/sso.h"

#include <algorithm>

namespace qd::access {
namespace {

/// How long access.list waits for a quorum before it answers from this node's state.
constexpr int kListSyncMs = 1'000;

Result<void> requireUnrevoked(const KeyRecord &record)
{
    if (record.revoked || record.kind == kNodeKind)
        return fail(
            code::denied, QStringLiteral("This key was revoked or belongs to a node. Pair again."));
    return {};
}

void noteIssued(KeyRecord &record, const QSslCertificate &certificate, const QString &caId)
{
    addCertificate(record, security::certificateDigest(certificate));
    record.ca = caId;
    record.expiry = certificate.expiryDate().toSecsSinceEpoch();
}

bool isSession(const KeyRecord &record)
{
    return record.kind == kConsoleKind && record.name.startsWith(sso::kIdentityPrefix);
}

} // namespace

void Service::addMethods(rpc::Methods &methods)
{
    rpc::serve(methods, api::kAccess, m_rows);
    rpc::serve(methods, api::kAccessList, [this](const auto &call) {
        list(call.caller()).spawn(&m_calls, call);
    });
    rpc::serveTask(methods, api::kAccessRevoke, this, &Service::revoke, &m_calls);
    rpc::serve(methods, api::kAccessRenew, [this](const auto &call) {
        renew(call.caller()).spawn(&m_calls, call);
    });
    rpc::serve(methods, api::kAccessRotateCa, [this](const auto &call) {
        rotate(call.caller()).spawn(&m_calls, call);
    });
    rpc::serve(methods, api::kAccessRotation, [this](const auto &call) { call.reply(progress()); });
    rpc::serve(methods, api::kAccessFetchCa, [this](const auto &call) {
        call.reply(handOverKey(call.caller(), call->fingerprint));
    });
}

Result<security::Peer> Service::consoleOf(const rpc::Caller &caller) const
{
    auto peer = m_gate.identify(QSslCertificate::fromData(caller.certificatePem));
    if (peer && peer->identity.kind != security::Identity::Kind::Person)
        return fail(
            code::denied,
            QStringLiteral("Only a console that is connected to this node can make this call."));
    return peer;
}

Task<api::Listing<AccessEntry>> Service::list(rpc::Caller caller)
{
    // A console that connects for the first time is in its own list.
    const auto console = consoleOf(caller);
    auto refresh = fromCallback<void>([&](auto done) {
        const auto sync = [this, done](const Result<void> &) {
            m_registry.sync().spawn(&m_calls, done);
        };
        QTimer::singleShot(kListSyncMs, &m_calls, [done] { done(Result<void>()); });
        if (console)
            m_gate.recordConsole(*console).spawn(&m_calls, sync);
        else
            sync({});
    });
    ignore(co_await refresh);
    noteConnections();
    publish();
    m_rows.flush();
    auto listing = rpc::listingOf(m_rows);
    std::ranges::sort(listing.items, isListedBefore);
    co_return listing;
}

Task<api::Revocation> Service::revoke(api::RevokeRequest request)
{
    QD_CO_TRY(co_await m_registry.sync());
    const State &state = m_registry.state();
    for (const AccessEntry &worker : m_workers->entries({}, now())) {
        if (worker.id == request.id)
            co_return fail(
                code::conflict, QStringLiteral("%1 is the certificate of the worker %2. To revoke "
                                               "it, remove the node: qdctl node remove %2")
                                    .arg(worker.id, worker.name));
    }
    QD_CO_TRY_ASSIGN(key, keyToRevoke(state, request, now()));
    KeyRecord record = state.keys.value(*key);
    KeyRecord dismissed = record;
    dismissed.revoked = true;
    dismissed.dismissed = record.dismissed.value_or(now());
    QD_CO_TRY_ASSIGN(grants, co_await m_workers->readGrants());
    if (!request.dryRun && record.kind == kConsoleKind && !record.dismissed) {
        const Registry::Edit edit = [&](KeyRecord &stored) -> Result<void> {
            stored = stored.kind.isEmpty() ? record : stored;
            stored.revoked = true;
            stored.dismissed = dismissed.dismissed;
            return {};
        };
        if (const auto written = co_await m_registry.update(*key, edit); !written)
            co_return fail(written.error().during(QStringLiteral("Cannot store the revocation")));
        record.revoked = true;
        qCInfo(lcSecurity).noquote() << "Revoked" << request.id << record.role << record.name;
    }
    api::Revocation reply;
    reply.entry = entryOf(state, *key, record, now());
    reply.unenforcedOn = unrecordedMembers(state);
    for (const Grant &grant : *grants) {
        if (endsWith(grant, *key, dismissed))
            reply.alsoEnds += grant.title;
    }
    co_return reply;
}

Task<api::RenewedCertificate> Service::renew(rpc::Caller caller)
{
    QD_CO_TRY_ASSIGN(console, consoleOf(caller));
    if (console->identity.name.startsWith(sso::kIdentityPrefix))
        co_return fail(code::denied, "A session of single sign-on is not renewed. Sign in again.");
    QD_CO_TRY(co_await m_gate.recordConsole(*console));
    api::RenewedCertificate reply;
    const Registry::Edit edit = [&](KeyRecord &record) -> Result<void> {
        if (auto allowed =
                m_gate.check(*console).and_then([&] { return requireUnrevoked(record); });
            !allowed)
            return allowed;
        const auto issuer = m_ca.issuer();
        const auto issued = issuer.and_then([&](const security::Authority &authority) {
            return authority.reissue(caller.certificatePem, {console->identity, {}});
        });
        QD_TRY(issued);
        // The console may fail to save the new certificate, so its present one stays pinned.
        addCertificate(record, console->digest);
        noteIssued(record, QSslCertificate(*issued), m_registry.state().currentCa);
        reply.certificate = QString::fromLatin1(*issued);
        reply.ca = QString::fromLatin1(issuer->certificatePem());
        return {};
    };
    QD_CO_TRY(co_await m_registry.update(console->key, edit));
    qCInfo(lcSecurity).noquote() << "Renewed the certificate of" << console->identity.text();
    co_return reply;
}

Task<api::CaRotation> Service::rotate(rpc::Caller caller)
{
    QD_CO_TRY(co_await m_registry.sync());
    if (const QStringList names = unrecordedMembers(m_registry.state()); !names.isEmpty())
        co_return fail(
            code::conflict,
            QStringLiteral("Cannot replace the CA: these members have not recorded their keys: %1. "
                           "Start or remove them.")
                .arg(names.join(QStringLiteral(", "))));
    // The admin who replaces the CA keeps access.
    if (const auto console = consoleOf(caller)) {
        const Registry::Edit verify = [](KeyRecord &record) {
            record.verified = true;
            return requireUnrevoked(record);
        };
        auto kept = co_await m_gate.recordConsole(*console);
        if (kept)
            kept = co_await m_registry.update(console->key, verify);
        QD_CO_TRY(kept);
    }
    QD_CO_TRY(co_await m_ca.beginRotation());
    qCInfo(lcSecurity).noquote() << caller.text() << "started a CA rotation";
    if (const auto synced = co_await m_registry.sync(); !synced)
        co_return fail(synced.error().during(QStringLiteral("The rotation has begun")));
    co_return progress();
}

Result<api::CaKey> Service::handOverKey(const rpc::Caller &caller, const QString &caId) const
{
    // The gate has checked that a recorded key belongs to the member that the certificate names.
    const QString key = security::keyId(QSslCertificate(caller.certificatePem));
    const State &state = m_registry.state();
    if (state.keys.value(key).kind != kNodeKind)
        return fail(code::denied, QStringLiteral("The caller has not recorded its key."));
    return m_ca.find(caId).map([](const security::Authority &authority) {
        return api::CaKey{QString::fromLatin1(authority.keyPem())};
    });
}

Task<> Service::recordPairing(QByteArray certificatePem)
{
    const QSslCertificate certificate(certificatePem);
    const Registry::Edit edit = [this, certificate](KeyRecord &record) -> Result<void> {
        const security::Identity identity = security::claimedIdentity(certificate);
        QD_TRY(requireUnrevoked(record));
        if (record.kind.isEmpty())
            record.paired = now();
        record.kind = kConsoleKind;
        record.name = identity.name;
        record.role = security::roleName(identity.role);
        record.verified = true;
        noteIssued(record, certificate, m_registry.state().currentCa);
        return {};
    };
    co_return co_await m_registry.update(security::keyId(certificate), edit);
}

QD_EFFECT Task<QByteArray>
Service::certify(security::Identity identity, QByteArray keyPem, QByteArray existing)
{
    QD_CO_TRY(co_await m_registry.sync());
    const QList<QSslCertificate> chain = QSslCertificate::fromData(existing);
    if (const auto peer = m_gate.identify(chain);
        peer && m_gate.check(*peer) && peer->issuer == m_registry.state().currentCa &&
        !security::isRenewalDue(chain.first(), QDateTime::fromSecsSinceEpoch(now(), Qt::UTC)))
        co_return existing;
    QD_CO_TRY_ASSIGN(issuer, m_ca.issuer());
    QD_CO_TRY_ASSIGN(certificate, issuer->issueForKey(keyPem, {identity, {}}));
    if (m_registry.state().keys.value(security::keyId(QSslCertificate(*certificate))).revoked)
        co_return fail(
            code::denied, "The certificate of " + identity.name +
                              " was revoked; remove the automation and create it again");
    QD_CO_TRY(co_await recordPairing(*certificate));
    co_return *certificate;
}

Task<> Service::revokeNamed(QString name)
{
    QD_CO_TRY(co_await m_registry.sync());
    const Registry::Edit edit = [](KeyRecord &record) {
        record.revoked = true;
        return Result<void>();
    };
    const auto keys = m_registry.state().keys;
    for (auto each = keys.begin(); each != keys.end(); ++each) {
        if (each->kind == kConsoleKind && each->name == name && !each->revoked)
            QD_CO_TRY(co_await m_registry.update(each.key(), edit));
    }
    co_return {};
}

Task<QByteArray> Service::certifySession(QString name, QString role, QString csr, QDateTime expires)
{
    using namespace security;
    constexpr qint64 kKeptSeconds =
        3600; // a revocation must last for nodes whose clocks are behind
    const auto keys = m_registry.state().keys;
    for (auto each = keys.begin(); each != keys.end(); ++each) {
        if (isSession(*each) && each->expiry + kKeptSeconds < now())
            QD_CO_TRY(co_await m_registry.remove(each.key()));
    }
    const Identity person{
        Identity::Kind::Person,
        {},
        roleFromName(role).value_or(Role::None),
        sso::kIdentityPrefix + name};
    const Validity validity{Validity::days(0).from, expires};
    QD_CO_TRY_ASSIGN(issuer, m_ca.issuer());
    QD_CO_TRY_ASSIGN(certificate, issuer->issueForRequest(csr.toLatin1(), {person, {}}, validity));
    // A paired key's record must not become one that is deleted, along with its revocation.
    if (keys.contains(keyId(QSslCertificate(*certificate))))
        co_return fail(code::denied, "A sign-in needs a new key.");
    QD_CO_TRY(co_await recordPairing(*certificate));
    co_return certificate;
}

Task<> Service::revokeSessions()
{
    QD_CO_TRY(co_await m_registry.sync());
    const auto keys = m_registry.state().keys;
    for (const KeyRecord &record : keys) {
        if (isSession(record) && !record.revoked)
            QD_CO_TRY(co_await revokeNamed(record.name));
    }
    co_return {};
}

} // namespace qd::access
