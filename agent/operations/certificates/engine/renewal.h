// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"
#include "shared/net/security/web_certificates.h"
#include "shared/protocol/api/methods/certificates.h"
#include "shared/protocol/api/stored_record.h"

/// Decides who issues a certificate, and when.
namespace qd::certificates {

inline constexpr api::RecordFormat kFormat{"the certificates", 1, 1 << 20};

struct Issuer {
    api::IssuerSettings settings;
    QString accountKey;
    QString thumbprint;
    QString caCertificate;
    QString caKey;
    QD_FIELDS(settings, accountKey, thumbprint, caCertificate, caKey)
};

/// A Secret that routes name, and its current content.
struct Demand {
    kube::Key key;
    QStringList hosts;      ///< sorted; none is covered by another
    QString issuer;         ///< "cluster", "none", or empty for the cluster's setting
    kube::ObjectPtr secret; ///< null if it does not exist
    Result<security::WebCertificate> certificate = fail(
        code::notFound,
        "It does not exist. Create it, or see qdctl certificate issuer and qdctl certificate list");
    QString refusal = {}; ///< why the cluster must not issue it

    QString id() const { return key.ns + u'/' + key.name; }
};

/// The history of one Secret with one set of hosts at one CA. Times are of the wall clock.
struct Attempts {
    int failures = 0;          ///< includes an attempt in flight
    qint64 notBeforeMs = 0;    ///< the back-off; a request or new settings end it
    qint64 limitedUntilMs = 0; ///< the CA's rate limit; nothing ends it early
    QString settings;          ///< the digest of those of the last attempt
    QString error;
    bool requested = false;
    QList<qint64> issuedMs; ///< the latest certificates from an ACME server
    QD_FIELDS(failures, notBeforeMs, limitedUntilMs, settings, error, requested, issuedMs)
};

/// 32 hexadecimal digits.
QString digestOf(const QByteArray &bytes);
Result<void> checkIssuer(const api::IssuerSettings &settings);

/// "*.example.com" for "www.example.com" and for itself; empty for a single label.
QString wildcardOf(const QString &host);
bool covers(const QStringList &names, const QString &host);

Result<security::WebCertificate> readSecret(const QJsonObject &secret);
/// "cluster", "acme", or "user" if the cluster must not write the Secret.
QString issuerOf(const Demand &demand, const Issuer &issuer);
/// "cluster", or the URL of the ACME server.
QString originOf(const Demand &demand, const Issuer &issuer);
/// The demand's Secret with a new certificate, marked as the cluster's.
QJsonObject
issuedSecret(const Demand &demand, const Issuer &issuer, const security::WebCertificate &issued);

/// An attempt is due once the row's `nextAttempt` is valid and has been reached.
TlsCertificate
assess(const Demand &demand, const Issuer &issuer, const Attempts &attempts, qint64 nowMs);

/// Sorts the demands so that the namespaces take turns, starting after that of the last attempt.
void takeTurns(QList<Demand> &due, const QString &lastNamespace);

/// What a failure of lego reveals about the CA's limits.
struct Throttling {
    enum class Cause { None, Busy, RateLimit };
    Cause cause = Cause::None;
    std::optional<qint64> untilMs; ///< if the message names a time
};

Throttling throttlingOf(const QString &failure);

/// Counts the attempt as failed in advance, so that a crash cannot shorten the back-off.
void noteStart(Attempts &attempts, const Issuer &issuer, qint64 nowMs);
void noteAcmeCertificate(Attempts &attempts, qint64 nowMs);
void noteResult(Attempts &attempts, const Result<void> &result, qint64 nowMs);

} // namespace qd::certificates
