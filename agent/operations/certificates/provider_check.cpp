// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/certificates/provider_check.h"

#include "agent/operations/certificates/lego.h"
#include "shared/async/timeout.h"
#include "shared/base/invalid.h"
#include "shared/net/http/server.h"

#include <QUuid>

namespace qd::certificates {

constexpr std::chrono::seconds kProviderCheckTimeout{45};

// lego's help also lists the providers that its build omits. It sets one up after it has read the
// CA's directory and before its next request, so it runs against a server that has only a
// directory.
Task<> checkDnsProvider(QString program, QString runDirectory, api::IssuerSettings settings)
{
    const QStringList hosts{"localhost"};
    QD_CO_TRY_ASSIGN(ca, security::Authority::create("Provider check"));
    QD_CO_TRY_ASSIGN(site, security::issueWebCertificate(*ca, hosts, security::Validity::days(1)));
    QD_CO_TRY_ASSIGN(account, security::makeAcmeKey());
    http::TlsIdentity identity;
    identity.certificate = site->chain;
    identity.key = site->key;
    QD_CO_TRY_ASSIGN(tls, http::TlsContext::make(identity));

    bool isSetUp = false;
    http::Server server([&](const http::Request &request, const http::Answer &answer) {
        const QString next = settings.server + "next";
        const QJsonObject directory{{"newNonce", next}, {"newAccount", next}, {"newOrder", next}};
        isSetUp = isSetUp || request.path.endsWith("next");
        answer.send(http::text(isSetUp ? 400 : 200, compactJson(directory)));
    });
    QD_CO_TRY(server.listenTls(QHostAddress::LocalHost, 0, *tls));
    settings.server = QStringLiteral("https://localhost:%1/").arg(server.tlsPort());
    settings.serverCa = ca->certificatePem();
    const Issuer issuer{settings, account->pem};
    const QString directory = runDirectory + "/acme-" + QUuid::createUuid().toString(QUuid::Id128);
    auto order = withTimeout(runLego(program, directory, issuer, hosts), kProviderCheckTimeout);
    const auto ordered = co_await order;
    if (isSetUp || ordered)
        co_return {};
    co_return invalid("Cannot set up the DNS provider: " + ordered.error().text());
}

} // namespace qd::certificates
