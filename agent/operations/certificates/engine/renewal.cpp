// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/certificates/engine/renewal.h"

#include "agent/store/raft/check.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"

#include <QCryptographicHash>
#include <QRegularExpression>
#include <QSslCertificate>
#include <QUrl>

namespace qd::certificates {
namespace {

constexpr qint64 kHourMs = 3'600'000;
constexpr qint64 kWeekMs = 168 * kHourMs;
/// Let's Encrypt allows five failures an hour, and five equal certificates a week.
constexpr qint64 kFirstDelayMs = 300'000;
constexpr qsizetype kMaxPerWeek = 5;
constexpr qint64 kMaxDelayMs = 12 * kHourMs;
constexpr qint64 kRateLimitMs = 3 * kHourMs;
constexpr qint64 kFirstBusyDelayMs = 5'000;
constexpr qint64 kPauseAfterSuccessMs = 5'000;
constexpr qsizetype kMaxNames = 100;
constexpr qsizetype kMaxSettingsBytes = 256 << 10;

constexpr QLatin1String kSealAnnotation("quarterdeck/issued-digest");
constexpr QLatin1String kOriginAnnotation("quarterdeck/issued-by");

bool hasForm(const QString &text, const QString &pattern)
{
    return QRegularExpression(QRegularExpression::anchoredPattern(pattern)).match(text).hasMatch();
}

QByteArray dataOf(const QJsonObject &secret, const QString &name)
{
    return QByteArray::fromBase64(kube::objectAt(secret, "data").value(name).toString().toLatin1());
}

/// It no longer fits once a user replaces the certificate or copies the Secret.
QString sealOf(const Demand &demand, const QJsonObject &secret)
{
    return digestOf(demand.id().toUtf8() + dataOf(secret, "tls.crt"));
}

qint64 pointInLife(const security::Validity &validity, int sixths)
{
    return validity.from.toMSecsSinceEpoch() + validity.from.msecsTo(validity.until) / 6 * sixths;
}

qint64 backoffMs(int failures, qint64 firstMs = kFirstDelayMs)
{
    return std::min(firstMs << std::clamp(failures, 0, 16), kMaxDelayMs);
}

void assessContent(TlsCertificate &row, const Demand &demand, qint64 nowMs)
{
    using State = TlsCertificate::State;
    row.state = State::Failed;
    if (!demand.certificate) {
        row.message = demand.certificate.error().text();
        return;
    }
    const security::Validity &validity = demand.certificate->validity;
    row.expires = validity.until;
    const qint64 endMs = validity.until.toMSecsSinceEpoch();
    const auto uncovered =
        std::ranges::find_if_not(demand.hosts, std::bind_front(covers, demand.certificate->hosts));
    if (uncovered != demand.hosts.end()) {
        row.message = "The certificate does not cover " + *uncovered;
    } else if (nowMs >= std::max(pointInLife(validity, 5), endMs - 2 * kWeekMs)) {
        row.state = nowMs >= endMs ? State::Expired : State::Expiring;
        row.message = "The certificate is valid only until " + kube::formatTime(endMs);
    } else if (row.issuer == u"user" && nowMs < validity.from.toMSecsSinceEpoch()) {
        row.message = "The certificate is not valid yet";
    } else {
        row.state = State::Valid;
    }
}

Result<void> checkOrder(const Demand &demand, const Issuer &issuer)
{
    QD_TRY(require(demand.refusal.isEmpty(), demand.refusal));
    QD_TRY(require(demand.hosts.size() <= kMaxNames, "A certificate can have at most 100 hosts"));
    return require(
        issuerOf(demand, issuer) != u"acme" || !issuer.settings.dnsProvider.isEmpty() ||
            demand.hosts.filter("*").isEmpty(),
        "A wildcard needs DNS challenges; set the issuer with --dns");
}

Result<void> checkDnsSettings(const api::IssuerSettings &settings)
{
    if (settings.dnsProvider.isEmpty())
        return require(
            settings.dnsCredentials.isEmpty() && settings.dnsResolvers.isEmpty() &&
                !settings.skipPropagationCheck,
            "The DNS options need a DNS provider");
    if (!hasForm(settings.dnsProvider, "(?!manual)[a-z][a-z0-9-]{0,39}"))
        return invalid("Invalid DNS provider; expected an automatic one of \"lego dnshelp\"");
    for (const auto &[name, value] : settings.dnsCredentials.asKeyValueRange()) {
        if (!hasForm(name, "(?!LD_)[A-Z][A-Z0-9]*_[A-Z0-9_]+") || value.contains(QChar(0)))
            return invalid("Invalid DNS credentials; expected variables such as DESEC_TOKEN");
    }
    for (const QString &resolver : settings.dnsResolvers)
        QD_TRY(parseHostPort(resolver, 53));
    return {};
}

} // namespace

QString digestOf(const QByteArray &bytes)
{
    return QString::fromLatin1(
        QCryptographicHash::hash(bytes, QCryptographicHash::Sha256).left(16).toHex());
}

Result<void> checkIssuer(const api::IssuerSettings &settings)
{
    const QByteArray encoded = kFormat.encode(settings);
    QD_TRY(require(encoded.size() <= kMaxSettingsBytes, "The issuer's settings exceed 256 KiB"));
    if (settings.kind == u"none" || settings.kind == u"cluster")
        return require(
            encoded == kFormat.encode(api::IssuerSettings{settings.kind}),
            "Only the issuer acme takes options");
    QD_TRY(require(settings.kind == u"acme", "Unknown issuer. Available: acme, cluster, none"));
    const QUrl server(settings.server, QUrl::StrictMode);
    if (!server.isValid() || !hasForm(settings.server, "https://[a-z0-9][a-z0-9.:-]*(/[!-~]*)?"))
        return invalid("ACME needs the https URL of the server's directory (--server)");
    if (!hasForm(settings.email, "[\\w.+=-]{1,64}@[\\w.-]{1,180}"))
        return invalid("ACME needs a valid email address (--email)");
    if (!settings.acceptTerms)
        return invalid("ACME needs your agreement to the CA's terms of service (--accept-terms)");
    if (!settings.serverCa.isEmpty() && QSslCertificate(settings.serverCa.toUtf8()).isNull())
        return invalid("The server's CA is not a PEM-encoded certificate");
    return checkDnsSettings(settings);
}

QString wildcardOf(const QString &host)
{
    const qsizetype dot = host.indexOf(u'.');
    return dot < 0 ? QString() : u'*' + host.mid(dot);
}

bool covers(const QStringList &names, const QString &host)
{
    return names.contains(host, Qt::CaseInsensitive) ||
           names.contains(wildcardOf(host), Qt::CaseInsensitive);
}

Result<security::WebCertificate> readSecret(const QJsonObject &secret)
{
    return security::readWebCertificate(dataOf(secret, "tls.crt"), dataOf(secret, "tls.key"));
}

QString issuerOf(const Demand &demand, const Issuer &issuer)
{
    const bool isUsers =
        demand.secret && kube::annotationOf(demand.secret->json, kSealAnnotation) !=
                             sealOf(demand, demand.secret->json);
    if (isUsers || demand.hosts.isEmpty() || demand.issuer == u"none" ||
        issuer.settings.kind == u"none")
        return "user";
    return demand.issuer.isEmpty() ? issuer.settings.kind : demand.issuer;
}

QString originOf(const Demand &demand, const Issuer &issuer)
{
    return issuerOf(demand, issuer) == u"acme" ? issuer.settings.server : "cluster";
}

QJsonObject
issuedSecret(const Demand &demand, const Issuer &issuer, const security::WebCertificate &issued)
{
    QD_INVARIANT(issuerOf(demand, issuer) != u"user", "a user's Secret is never overwritten");
    QJsonObject secret{{"apiVersion", "v1"}, {"kind", "Secret"}, {"type", "kubernetes.io/tls"}};
    if (demand.secret)
        secret = demand.secret->json;
    kube::setAt(secret, "metadata.namespace", demand.key.ns);
    kube::setAt(secret, "metadata.name", demand.key.name);
    kube::setEntry(secret, "data", "tls.crt", QString::fromLatin1(issued.chain.toBase64()));
    kube::setEntry(secret, "data", "tls.key", QString::fromLatin1(issued.key.toBase64()));
    kube::setEntry(secret, "metadata.annotations", kSealAnnotation, sealOf(demand, secret));
    kube::setEntry(secret, "metadata.annotations", kOriginAnnotation, originOf(demand, issuer));
    return secret;
}

TlsCertificate
assess(const Demand &demand, const Issuer &issuer, const Attempts &attempts, qint64 nowMs)
{
    using State = TlsCertificate::State;
    TlsCertificate row{demand.id(), demand.hosts, issuerOf(demand, issuer)};
    assessContent(row, demand, nowMs);
    if (row.issuer == u"user")
        return row;
    if (const auto possible = checkOrder(demand, issuer); !possible) {
        row.state = State::Failed;
        row.message = possible.error().text();
        return row;
    }
    qint64 dueMs = nowMs;
    if (row.state == State::Failed || attempts.requested ||
        kube::annotationOf(demand.secret->json, kOriginAnnotation) != originOf(demand, issuer))
        row.state = row.state == State::Expired ? row.state : State::Pending;
    else
        dueMs = pointInLife(demand.certificate->validity, 4);

    // A back-off that ends implausibly late was set by a clock that was ahead.
    const bool backsOff =
        attempts.settings == digestOf(kFormat.encode(issuer.settings)) &&
        attempts.notBeforeMs <= nowMs + backoffMs(attempts.failures) + kFirstDelayMs;
    row.nextAttempt = QDateTime::fromMSecsSinceEpoch(
        std::max({dueMs, attempts.limitedUntilMs, backsOff ? attempts.notBeforeMs : 0}));
    if (dueMs <= nowMs &&
        ((backsOff && !attempts.error.isEmpty()) || attempts.limitedUntilMs > nowMs)) {
        row.state = State::Failed;
        row.failures = attempts.failures;
        row.message =
            attempts.error.isEmpty() ? "It was issued five times within a week" : attempts.error;
    }
    return row;
}

void takeTurns(QList<Demand> &due, const QString &lastNamespace)
{
    std::ranges::stable_sort(due, {}, [&lastNamespace](const Demand &each) {
        return std::pair(each.key.ns <= lastNamespace, each.key.ns);
    });
}

Throttling throttlingOf(const QString &failure)
{
    using enum Throttling::Cause;
    // Only the first status is the CA's own. Later text may quote the site that it has validated.
    static const QRegularExpression first(
        R"( (\d{1,3}) ::|attempt\(s\): unexpected HTTP status (\d{3}))");
    static const QRegularExpression retry(R"(retry after ([\d-]{10})[T ]([\d:]{8}))");
    const QString status = first.match(failure).capturedTexts().mid(1).join(QString());
    const bool isLimited = failure.contains(u"acme:error:rateLimited");
    const QRegularExpressionMatch time = retry.match(failure);
    const auto untilMs = kube::parseTime(time.captured(1) + u'T' + time.captured(2) + u'Z');
    // lego 4.9 takes the status from the body, which an overloaded front end may send without one.
    if (status == u"503" || (status == u"0" && isLimited))
        return {Busy, untilMs};
    return status == u"429" || isLimited ? Throttling{RateLimit, untilMs} : Throttling();
}

void noteStart(Attempts &attempts, const Issuer &issuer, qint64 nowMs)
{
    const QString settings = digestOf(kFormat.encode(issuer.settings));
    if (std::exchange(attempts.settings, settings) != settings) {
        attempts.failures = 0;
        attempts.error.clear();
    }
    attempts.notBeforeMs = nowMs + backoffMs(attempts.failures);
    ++attempts.failures;
}

void noteAcmeCertificate(Attempts &attempts, qint64 nowMs)
{
    attempts.issuedMs.append(nowMs);
    if (attempts.issuedMs.size() >= kMaxPerWeek)
        attempts.limitedUntilMs = attempts.issuedMs.takeFirst() + kWeekMs;
}

void noteResult(Attempts &attempts, const Result<void> &result, qint64 nowMs)
{
    attempts.error = result ? QString() : result.error().text();
    if (result) {
        attempts.failures = 0;
        attempts.requested = false;
        attempts.notBeforeMs = nowMs + kPauseAfterSuccessMs;
        return;
    }
    const auto [cause, untilMs] = throttlingOf(attempts.error);
    if (cause == Throttling::Cause::None)
        return;
    // No validation has failed, so the usual back-off would be needlessly long.
    attempts.notBeforeMs = nowMs + backoffMs(attempts.failures - 1, kFirstBusyDelayMs);
    if (untilMs || cause == Throttling::Cause::RateLimit)
        attempts.limitedUntilMs = std::min(untilMs.value_or(nowMs + kRateLimitMs), nowMs + kWeekMs);
}

} // namespace qd::certificates
