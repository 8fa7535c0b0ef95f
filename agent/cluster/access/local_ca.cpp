// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/access/local_ca.h"

#include "agent/cluster/access/gatekeeper.h"
#include "agent/cluster/control/node_links.h"
#include "shared/base/effect.h"
#include "shared/base/log.h"
#include "shared/base/release.h"
#include "shared/os/home_directory.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QJsonDocument>

namespace qd::access {
namespace {

constexpr int kReconcileRetryMs = 1'000;
constexpr int kReconcileIdleMs = 60'000;
constexpr int kFetchMs = 3'000;
constexpr qsizetype kMaxRootKeys = 16;

/// The recorded consoles among the profiles of the agent's user. One of another name was copied
/// from a person's computer, and is not this machine's to take along.
QStringList findRootKeys(const State &state)
{
    QStringList keys;
    const QDir profiles(homeDirectory() + "/.config/quarterdeck/profiles");
    for (const QFileInfo &file : profiles.entryInfoList({"*.json"}, QDir::Files, QDir::Name)) {
        // qdctl skips a profile that it cannot read, too.
        const auto json = readFileBytes(file.filePath(), kMaxConfigFileBytes);
        const auto profile = QJsonDocument::fromJson(json.value_or(QByteArray()));
        const QSslCertificate certificate(profile[u"certificate"].toString().toLatin1());
        const QString key = certificate.isNull() ? QString() : security::keyId(certificate);
        const KeyRecord record = state.keys.value(key);
        if (record.kind == kConsoleKind && record.name.startsWith(kRootPrefix) && !record.revoked)
            keys << key;
    }
    return keys.mid(0, kMaxRootKeys);
}

/// Requests the key from all `machines` at once, so that one that is down delays nothing.
void fetchKey(
    control::NodeLinks &links, const QStringList &machines, const QSslCertificate &certificate,
    const std::function<void(Result<security::Authority>)> &done)
{
    const auto pending = std::make_shared<qsizetype>(machines.size());
    const auto missing = fail(code::notFound, QStringLiteral("No reachable member has its key"));
    if (machines.isEmpty())
        return done(missing);
    const auto answered = [=](const Result<QCborMap> &answer) {
        const auto reply = answer ? api::fromCbor<api::CaKey>(*answer) : fail(answer.error());
        const auto authority = reply.and_then([&](const api::CaKey &key) {
            return security::Authority::load(certificate.toPem(), key.caKey.toLatin1());
        });
        if (authority)
            done(authority);
        else if (--*pending == 0)
            done(missing);
    };
    const QCborMap params = api::toMap(api::CaFingerprint{security::keyId(certificate)});
    for (const QString &machine : machines)
        links.call(machine, QLatin1String(api::kAccessFetchCa.name), params, kFetchMs, answered);
}

} // namespace

LocalCa::LocalCa(Setup setup, Registry &registry, const Clock &clock, UseKey useKey)
    : m_setup(std::move(setup))
    , m_pki(m_setup.pkiDirectory)
    , m_registry(registry)
    , m_clock(clock)
    , m_useKey(std::move(useKey))
    , m_authority(fail(code::internal, QStringLiteral("The CA is not loaded")))
{
    connect(&m_registry, &Registry::changed, this, &LocalCa::reconcileSoon);
}

QD_EFFECT Result<void> LocalCa::load()
{
    auto credentials = m_pki.node();
    auto authority = m_pki.authority();
    if (!credentials || !authority)
        return fail(!credentials ? credentials.error() : authority.error());
    QD_TRY(m_useKey(authority->keyPem()));
    m_credentials = std::move(*credentials);
    m_authority = std::move(authority);
    m_registry.setCredentials(m_credentials);
    reconcileSoon();
    Q_EMIT loaded();
    return {};
}

void LocalCa::start(control::NodeLinks &links)
{
    m_links = &links;
    reconcileSoon();
}

void LocalCa::stop()
{
    m_links = nullptr;
    m_timer.stop();
    m_task.cancel();
}

Result<security::Authority> LocalCa::issuer() const
{
    const State &state = m_registry.state();
    if (!state.nextCa.isEmpty() || state.currentCa != security::keyId(m_credentials.authority))
        return fail(
            code::conflict, QStringLiteral("The cluster's CA is being replaced. Try again when "
                                           "`qdctl access rotate-ca --status` shows it in use."));
    return m_authority;
}

Result<security::Authority> LocalCa::find(const QString &caId) const
{
    if (caId == security::keyId(m_credentials.authority))
        return m_authority;
    if (caId == m_registry.state().currentCa)
        return m_pki.stagedAuthority(m_registry.ca().current.toPem());
    if (!caId.isEmpty() && caId == m_registry.state().nextCa)
        return m_pki.stagedAuthority(m_registry.ca().next.toPem());
    return fail(code::notFound, QStringLiteral("This node does not have the key of that CA."));
}

Task<> LocalCa::beginRotation()
{
    const auto current = find(m_registry.state().currentCa);
    if (!current)
        co_return fail(
            code::conflict,
            QStringLiteral("This node has not completed the previous rotation yet. Try again."));
    const auto next = security::Authority::create(m_setup.clusterName);
    QD_CO_TRY_ASSIGN(crossSigned, next ? current->crossSign(*next) : fail(next.error()));
    QD_CO_TRY(m_pki.stageAuthority(*next));
    CaRecord record = m_registry.ca();
    record.next = QSslCertificate(next->certificatePem());
    record.nextCrossSigned = QSslCertificate(*crossSigned);
    co_return co_await m_registry.replaceCa(record);
}

void LocalCa::reconcileSoon()
{
    m_changedMeanwhile = true;
    if (m_links && !m_task.isRunning())
        m_timer.start(0);
}

void LocalCa::reconcile()
{
    if (!m_registry.isReady())
        return;
    m_changedMeanwhile = false;
    m_task = runSteps().spawn(this, [this](const Result<void> &result) {
        const QString error = result ? QString() : result.error().text();
        if (error != std::exchange(m_lastError, error) && !result)
            qCInfo(lcSecurity).noquote() << error << "(will retry)";
        m_timer.start(m_changedMeanwhile ? 0 : (result ? kReconcileIdleMs : kReconcileRetryMs));
    });
}

Task<> LocalCa::runSteps()
{
    auto result = co_await installCurrent();
    if (result && !m_registry.ca().next.isNull()) {
        const auto next = co_await obtain(m_registry.ca().next);
        result = next.map([](const auto &) {});
    }
    // Even after a failure: the other members hand the key only to a node that has a record.
    if (const auto recorded = co_await recordSelf(); !recorded)
        co_return fail(recorded.error().during(QStringLiteral("Cannot record this node's key")));
    if (!result)
        co_return fail(result.error().during(QStringLiteral("Cannot take over the new CA")));
    if (!isNextCaDistributed(m_registry.state()))
        co_return {};
    const auto switched = co_await m_registry.replaceCa(switchedToNext(m_registry.ca()));
    if (!switched && switched.error().code != code::conflict) // another member was first
        co_return fail(switched.error().during(QStringLiteral("Cannot switch to the new CA")));
    co_return {};
}

Task<security::Authority> LocalCa::obtain(QSslCertificate certificate)
{
    if (auto held = find(security::keyId(certificate)))
        co_return held;
    QStringList machines;
    for (const Member &member : m_registry.state().roster.members) {
        if (member.raftId != m_setup.raftId && !member.machineId.isEmpty())
            machines.append(member.machineId);
    }
    auto fetch = fromCallback<security::Authority>(
        [&](auto done) { fetchKey(*m_links, machines, certificate, done); });
    auto fetched = co_await fetch;
    QD_CO_TRY(fetched);
    QD_CO_TRY(m_pki.stageAuthority(*fetched));
    co_return fetched;
}

Task<> LocalCa::installCurrent()
{
    const CaRecord ca = m_registry.ca();
    // A node that joined after a rotation has the key, but still needs the history.
    if (ca.history.size() == 1 || ca.history == m_credentials.history)
        co_return {};
    QD_CO_TRY_ASSIGN(authority, co_await obtain(ca.current));
    QD_CO_TRY(m_useKey(authority->keyPem()));
    QD_CO_TRY(m_pki.installAuthority(*authority, ca.history, m_setup.subject));
    qCInfo(lcSecurity).noquote() << "Installed the CA" << security::keyId(ca.current);
    co_return load();
}

Task<> LocalCa::recordSelf()
{
    const State &state = m_registry.state();
    const qint64 now = m_clock.wallUs() / 1'000'000;
    const KeyRecord stored = state.keys.value(state.ownKey);
    KeyRecord own;
    own.kind = own.role = kNodeKind;
    own.name = m_setup.subject.identity.name;
    own.ca = security::keyId(m_credentials.authority);
    own.expiry = m_credentials.certificate.expiryDate().toSecsSinceEpoch();
    own.lastSeen = qAbs(now - stored.lastSeen) < kLastSeenSeconds ? stored.lastSeen : now;
    own.raftId = QString::number(m_setup.raftId, 16);
    own.release = thisRelease().toString();
    // Voters of 0.5 refuse these features unless every voter declares them.
    own.servesWorkers = true;
    own.decryptsSecrets = true;
    own.limitsSessions = true;
    own.machineId = m_setup.subject.identity.nodeId;
    own.rootKeys = findRootKeys(state);
    own.stagedCa = find(state.nextCa) ? state.nextCa : QString();
    if (own != stored) {
        // The mirror may be behind, so a lastSeen that is recent enough is kept.
        const Registry::Edit edit = [own, now](KeyRecord &record) -> Result<void> {
            const qint64 lastSeen = record.lastSeen;
            record = own;
            record.lastSeen = qAbs(now - lastSeen) < kLastSeenSeconds ? lastSeen : now;
            return {};
        };
        QD_CO_TRY(co_await m_registry.update(state.ownKey, edit));
    }
    // The record of a key that this member had before.
    for (auto it = state.keys.begin(); it != state.keys.end(); ++it) {
        if (it->raftId == own.raftId && it.key() != state.ownKey)
            co_return co_await m_registry.remove(it.key());
    }
    co_return {};
}

} // namespace qd::access
