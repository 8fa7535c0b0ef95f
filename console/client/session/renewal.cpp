// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/session/renewal.h"

#include "console/client/session/calls.h"
#include "console/client/session/remote_client.h"
#include "console/client/session/user_profiles.h"
#include "shared/async/while_alive.h"
#include "shared/net/security/trust.h"
#include "shared/net/security/verify.h"
#include "shared/protocol/api/methods/access.h"

#include <algorithm>

namespace qd::session {
namespace {

constexpr int kRenewalDeadlineMs = 5'000;
constexpr qint64 kMinRenewalCheckMs = 1'000;
constexpr qint64 kMaxRenewalCheckMs = 3'600'000;
/// Also renew this close to the expiry, whatever the certificate's lifetime.
constexpr int kRenewalDays = 30;

} // namespace

Renewal *Renewal::attach(
    RemoteClient &client, std::shared_ptr<UserProfiles> profiles, const QString &profile)
{
    return new Renewal(client, std::move(profiles), profile);
}

Renewal *Renewal::of(const QObject *client)
{
    return client ? client->findChild<Renewal *>(QString(), Qt::FindDirectChildrenOnly) : nullptr;
}

Renewal::Renewal(RemoteClient &client, std::shared_ptr<UserProfiles> profiles, QString profile)
    : QObject(&client)
    , m_client(client)
    , m_profiles(std::move(profiles))
    , m_profile(std::move(profile))
{
    connect(&client, &Client::stateChanged, this, &Renewal::renewIfDue);
    connect(&m_timer, &QTimer::timeout, this, &Renewal::renewIfDue);
}

void Renewal::renewIfDue()
{
    if (m_client.state() != Client::State::Connected)
        return m_timer.stop();
    const security::Credentials &credentials = m_client.credentials();
    const QDateTime now = QDateTime::currentDateTimeUtc();
    const QDateTime expiry = credentials.certificate.expiryDate();
    m_timer.start(int(std::clamp(now.msecsTo(expiry) / 4, kMinRenewalCheckMs, kMaxRenewalCheckMs)));
    // An open connection can be older than the profile's CA, so look for a successor.
    const QList<QSslCertificate> chain = m_client.serverChain();
    const bool caReplaced = std::ranges::any_of(chain.mid(2), [&](const QSslCertificate &each) {
        return security::isSuccessor(each, credentials.authority);
    });
    if (caReplaced || security::isRenewalDue(credentials.certificate, now) ||
        now.addDays(kRenewalDays) > expiry)
        renew();
}

void Renewal::renew()
{
    if (std::exchange(m_running, true))
        return;
    call(m_client, api::kAccessRenew, {}, {kRenewalDeadlineMs, {}})
        .then(whileAlive(this, [this](const Result<api::RenewedCertificate> &renewed) {
            m_running = false;
            const auto saved = renewed ? save(*renewed) : fail(renewed.error());
            if (saved)
                return Q_EMIT finished({});
            const QDateTime expiry = m_client.credentials().certificate.expiryDate();
            Q_EMIT finished(
                QStringLiteral("Cannot renew the certificate of profile \"%1\", which expires on "
                               "%2: %3")
                    .arg(m_profile, expiry.toUTC().toString(Qt::ISODate), saved.error().text()));
        }));
}

Result<void> Renewal::save(const api::RenewedCertificate &renewed)
{
    const QSslCertificate certificate(renewed.certificate.toLatin1());
    const QSslCertificate authority(renewed.ca.toLatin1());
    security::Credentials &credentials = m_client.credentials();
    // This also rejects a certificate from a node whose clock is ahead.
    QD_TRY(security::verifyPeer(certificate, authority));
    const QString key = security::keyId(credentials.certificate);
    if (security::keyId(certificate) != key)
        return fail(code::badInput, QStringLiteral("The new certificate is for another key."));
    auto profile = m_profiles->store().load(m_profile);
    QD_TRY(profile);
    if (security::keyId(QSslCertificate(profile->certificate)) != key)
        return fail(
            code::conflict, QStringLiteral("The profile was paired again during the renewal."));
    profile->certificate = renewed.certificate.toLatin1();
    if (security::keyId(authority) != security::keyId(QSslCertificate(profile->authority)))
        profile->authority = renewed.ca.toLatin1();
    QD_TRY(m_profiles->store().update(*profile));
    credentials.certificate = certificate;
    credentials.authority = authority;
    return {};
}

} // namespace qd::session
