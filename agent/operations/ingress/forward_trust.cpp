// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/forward_trust.h"

#include "agent/operations/ingress/engine/trust.h"
#include "shared/async/timeout.h"
#include "shared/base/invalid.h"

#include <QNetworkProxy>
#include <QSslConfiguration>
#include <QSslSocket>

namespace qd::ingress {
namespace {

constexpr std::chrono::seconds kHandshakeTimeout{5};
constexpr char kTrustAdvice[] =
    ". Give the option backend-ca the certificate of its CA, or backend-name the name in a public "
    "certificate. Empty values pin a self-signed one again, and backend-ca=none verifies nothing";

/// Why the target's certificate is not trusted. Fails if there is no handshake.
Task<QList<QSslError>> certificateErrorsOf(QUrl target, Trust trust)
{
    // The task resumes inside the socket's signal.
    const QScopedPointer<QSslSocket, QScopedPointerDeleteLater> socket(new QSslSocket);
    socket->setProxy(QNetworkProxy::NoProxy);
    if (!trust.pinned.isEmpty()) {
        QSslConfiguration configuration = socket->sslConfiguration();
        configuration.setCaCertificates(trust.pinned);
        socket->setSslConfiguration(configuration);
    }
    auto shaking = fromCallback<QList<QSslError>>([&](const auto &done) {
        QSslSocket *const raw = socket.get();
        QObject::connect(raw, &QSslSocket::encrypted, [done] { done(QList<QSslError>()); });
        QObject::connect(
            raw, &QSslSocket::sslErrors, [done](const QList<QSslError> &errors) { done(errors); });
        QObject::connect(raw, &QSslSocket::errorOccurred, [done, raw] {
            done(fail(code::unreachable, raw->errorString()));
        });
        raw->connectToHostEncrypted(target.host(), quint16(target.port()), trust.name);
    });
    auto limited = withTimeout(std::move(shaking), kHandshakeTimeout);
    co_return co_await limited;
}

} // namespace

Task<TrustOptions> settleTrust(QUrl target, QString host, TrustOptions given)
{
    const bool isChosen = !given.ca.isEmpty() || !given.name.isEmpty();
    const TrustOptions options = isChosen ? given : TrustOptions{{}, host};
    QD_CO_TRY_ASSIGN(trust, parseTrust(options.ca, options.name));
    if (!trust->verifies())
        co_return options;

    auto errors = co_await certificateErrorsOf(target, *trust);
    const QString subject = "the certificate of " + target.authority();
    if (!errors && isChosen) // it may be off, or at another site
        co_return options;
    if (!errors)
        co_return invalid("Cannot read " + subject + ": " + errors.error().text() + kTrustAdvice);

    const auto selfSigned =
        std::ranges::find(*errors, QSslError::SelfSignedCertificate, &QSslError::error);
    if (!isChosen && selfSigned != errors->end()) {
        const TrustOptions pinned{selfSigned->certificate().toPem(), {}};
        co_return co_await settleTrust(target, host, pinned);
    }
    for (const QSslError &error : std::as_const(*errors)) {
        if (error.error() != QSslError::HostNameMismatch || !trust->name.isEmpty())
            co_return invalid(
                "Cannot verify " + subject + ": " + error.errorString() + kTrustAdvice);
    }
    co_return options;
}

} // namespace qd::ingress
