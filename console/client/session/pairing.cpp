// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/session/pairing.h"

#include "shared/base/host_port.h"
#include "shared/net/security/authority.h"
#include "shared/net/security/verify.h"
#include "shared/protocol/api/methods/membership.h"

namespace qd::session {

std::pair<QString, quint16> splitAddress(const QString &address)
{
    const HostPort parsed =
        parseHostPort(address, rpc::kControlPort).value_or(HostPort{address, rpc::kControlPort});
    return {parsed.host, parsed.port};
}

Pairing::Pairing(security::JoinToken token, QString address, QObject *parent)
    : QObject(parent)
    , m_address(std::move(address))
    , m_client(std::move(token))
{
}

void Pairing::setRoute(const Route &route)
{
    m_via = route.via();
    m_client.setTunnel(route.tunnel());
}

void Pairing::begin(std::function<void(Result<QString>)> done)
{
    if (const auto valid = parseHostPort(m_address, rpc::kControlPort); !valid)
        return done(fail(valid.error()));
    const auto [host, port] = splitAddress(m_address);
    m_client.connectTo(
        host, port, [this, done = std::move(done)](const Result<QSslCertificate> &authority) {
            if (authority)
                done(m_client.fingerprint());
            else
                done(fail(authority.error()));
        });
}

void Pairing::confirm(
    const QString &profileName, const QString &userName, std::function<void(Result<Paired>)> done)
{
    const auto key = security::makeKey();
    const auto request = key ? security::makeRequest(*key, userName) : key;
    if (!request) {
        done(fail(request.error()));
        return;
    }
    const QCborMap params{
        {QStringLiteral("csr"), QString::fromLatin1(*request)}, {QStringLiteral("name"), userName}};
    m_client.ask(
        api::kClusterPair.name, params,
        [this, profileName, key = *key, done = std::move(done)](const Result<QCborMap> &answer) {
            if (!answer) {
                done(fail(answer.error()));
                return;
            }
            Paired out;
            out.keyPem = key;
            out.role = answer->value(QLatin1String("role")).toString();
            Profile &profile = out.profile;
            profile.clusterId = answer->value(QLatin1String("clusterId")).toString();
            profile.clusterName = answer->value(QLatin1String("clusterName")).toString();
            profile.name = profileName.isEmpty() ? profile.clusterName : profileName;
            profile.addresses = {m_address};
            profile.via = m_via;
            profile.authority = answer->value(QLatin1String("ca")).toString().toLatin1();
            profile.certificate = answer->value(QLatin1String("certificate")).toString().toLatin1();
            const auto usable =
                security::Credentials::fromPem(profile.certificate, key, profile.authority);
            if (!usable)
                done(fail(
                    usable.error().during(QStringLiteral("Invalid response from the cluster"))));
            else
                done(out);
        });
}

} // namespace qd::session
