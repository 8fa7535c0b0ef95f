// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/certificates/manager.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/operations/certificates/lego.h"
#include "agent/operations/certificates/provider_check.h"
#include "agent/operations/core/keys.h"
#include "shared/async/file_worker.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/status.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/health/problems.h"

namespace qd::certificates {
namespace {

const QString kIssuerKey = QString(operations::kSecretRoot) + "/certificates/issuer";
const QString kAttemptsRoot = QString(operations::kVoterRoot) + "/certificates/attempts";

constexpr qint64 kAttemptsTtlSeconds = 14 * 86'400;
constexpr int kOwnCaDays = 20 * 365;
constexpr int kOwnCertificateDays = 90;
constexpr int kRetryMs = 2'000;
constexpr qint64 kMaxRefreshMs = 60'000;
constexpr int kMaxSaves = 15;

CertificateIssuer rowOf(const Issuer &issuer)
{
    return {
        .kind = issuer.settings.kind,
        .server = issuer.settings.server,
        .email = issuer.settings.email,
        .dnsProvider = issuer.settings.dnsProvider,
        .caCertificate = issuer.caCertificate};
}

/// The keys are generated once, so that clients keep their trust whatever is set later.
Result<Issuer> withSettings(Issuer issuer, const api::IssuerSettings &settings)
{
    issuer.settings = settings;
    if (!issuer.caKey.isEmpty() || settings.kind == u"none")
        return issuer;
    QD_TRY_ASSIGN(account, security::makeAcmeKey());
    QD_TRY_ASSIGN(
        ca, security::Authority::create(
                "Ingress of a Quarterdeck", security::Validity::days(kOwnCaDays)));
    return Issuer{settings, account->pem, account->thumbprint, ca->certificatePem(), ca->keyPem()};
}

} // namespace

Manager::Manager(const operations::Context &context, Callbacks callbacks)
    : m_context(context)
    , m_callbacks(std::move(callbacks))
    , m_issuer(context.agent.store, kIssuerKey, kFormat)
    , m_attempts(context.agent.store, kAttemptsRoot, kFormat)
{
    connect(&m_issuer, &operations::RecordMirror::changed, this, [this] {
        m_issuerRows.set(rowOf(currentIssuer()));
        m_callbacks.issuerChanged();
    });
    rpc::Methods &methods = m_context.agent.methods;
    rpc::serve(methods, api::kTlsCertificates, m_rows);
    rpc::serve(methods, api::kCertificateIssuer, m_issuerRows);
    rpc::serve(methods, api::kCertificateList, [this](const auto &call) {
        call.reply(m_issuer.get().map(
            [this](const Issuer &) { return api::Items<TlsCertificate>{m_assessed}; }));
    });
    rpc::serve(methods, api::kCertificateGetIssuer, [this](const auto &call) {
        call.reply(m_issuer.get().map(rowOf));
    });
    rpc::serveTask(methods, api::kCertificateSetIssuer, this, &Manager::setIssuer, this);
    rpc::serve(methods, api::kCertificateRenew, [this](const auto &call) {
        requestRenewal(call->name).spawn(this, call);
    });
}

Task<QList<Demand>> Manager::setDemands(QList<Demand> demands)
{
    QMap<QString, Demand> byId;
    for (Demand &demand : demands) {
        demand.secret = m_context.kubernetes.state().find(demand.key);
        const Demand known = m_demands.value(demand.id());
        if (demand.secret == known.secret)
            demand.certificate = known.certificate;
        else if (demand.secret)
            demand.certificate = co_await inWorker(fileWorkers(), &readSecret, demand.secret->json);
        byId.insert(demand.id(), demand);
    }
    m_demands = byId;
    m_controller.wake();
    co_return demands;
}

bool Manager::usesHttpChallenges(const Demand &demand) const
{
    return issuerOf(demand, currentIssuer()) == u"acme" &&
           currentIssuer().settings.dnsProvider.isEmpty();
}

QStringList Manager::challengeHosts() const
{
    QStringList hosts;
    for (const Demand &demand : m_demands) {
        if (usesHttpChallenges(demand))
            hosts += demand.hosts;
    }
    return hosts;
}

QString Manager::attemptsName(const Demand &demand) const
{
    const QStringList parts =
        QStringList{demand.id(), originOf(demand, currentIssuer())} + demand.hosts;
    return digestOf(parts.join(u' ').toUtf8());
}

void Manager::decide(operations::Step &step)
{
    QList<Demand> due;
    m_assessed.clear();
    for (const Demand &demand : std::as_const(m_demands)) {
        step.repeatIn(kMaxRefreshMs);
        const auto attempts = m_attempts.get(attemptsName(demand));
        TlsCertificate row =
            assess(demand, currentIssuer(), attempts.value_or(Attempts()), step.wallMs);
        if (!attempts) {
            row.state = TlsCertificate::State::Failed;
            row.message = attempts.error().text();
        } else if (row.nextAttempt.isValid()) {
            const qint64 leftMs = row.nextAttempt.toMSecsSinceEpoch() - step.wallMs;
            step.repeatIn(leftMs > 0 ? leftMs : kRetryMs);
            if (leftMs <= 0)
                due.append(demand);
        }
        m_assessed.append(row);
    }
    m_rows.assign(m_assessed);
    if (!due.isEmpty() && m_callbacks.isPublisher())
        step.act({}, attemptFirst(due), operations::Step::kForever); // lego has its own timeout
}

/// Skips those that wait for the ingress, whose health reports why.
Task<> Manager::attemptFirst(QList<Demand> due)
{
    takeTurns(due, m_lastNamespace);
    bool usesHttp = usesHttpChallenges(due.first());
    if (usesHttp) {
        const auto served = co_await m_callbacks.checkChallenges(due.first().hosts);
        if (!served)
            due.removeIf([this](const Demand &each) { return usesHttpChallenges(each); });
        usesHttp = served.has_value();
    }
    if (due.isEmpty())
        co_return {};
    const Demand first = due.first();
    m_lastNamespace = first.key.ns;
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    if (usesHttp != usesHttpChallenges(first) ||
        m_context.kubernetes.state().find(first.key) != first.secret)
        co_return {};
    co_return co_await attempt(first);
}

Task<> Manager::attempt(Demand demand)
{
    const kube::Context &kubernetes = m_context.kubernetes;
    const Issuer issuer = currentIssuer();
    const QString key = attemptsName(demand);
    QD_CO_TRY_ASSIGN(stored, m_attempts.get(key));
    const TlsCertificate row = assess(demand, issuer, *stored, kubernetes.nowMs());
    if (!row.nextAttempt.isValid() || row.nextAttempt.toMSecsSinceEpoch() > kubernetes.nowMs())
        co_return {};
    Attempts attempts = *stored;
    noteStart(attempts, issuer, kubernetes.nowMs());
    QD_CO_TRY(co_await m_attempts.put(key, attempts, m_attempts.indexOf(key), kAttemptsTtlSeconds));

    const auto issued = co_await issue(demand, issuer);
    if (issued && row.issuer == u"acme")
        noteAcmeCertificate(attempts, kubernetes.nowMs());
    Result<void> result;
    if (issued)
        result = co_await save(demand, issuer, *issued);
    else
        result = fail(issued.error());
    noteResult(attempts, result, kubernetes.nowMs());
    m_context.agent.events.record(
        {.severity = result ? ClusterEvent::Severity::Info : ClusterEvent::Severity::Warning,
         .kind = result ? "tls.issued" : "tls.failed",
         .subject = demand.id(),
         .message =
             result ? "Issued a certificate for " + demand.hosts.join(", ") : attempts.error});
    co_return co_await m_attempts.put(key, attempts, std::nullopt, kAttemptsTtlSeconds);
}

Task<security::WebCertificate> Manager::issue(Demand demand, Issuer issuer)
{
    if (issuerOf(demand, issuer) == u"acme") {
        QD_CO_TRY_ASSIGN(lego, requireProgram("lego", m_context.agent.nodeName));
        const QString directory = m_context.agent.workloads.runDirectory + "/acme";
        co_return co_await runLego(*lego, directory, issuer, demand.hosts);
    }
    QD_CO_TRY_ASSIGN(
        ca, security::Authority::load(issuer.caCertificate.toLatin1(), issuer.caKey.toLatin1()));
    co_return security::issueWebCertificate(
        *ca, demand.hosts, security::Validity::days(kOwnCertificateDays));
}

/// Outlasts an election, because a lost certificate still counts against the CA's limits.
Task<> Manager::save(Demand demand, Issuer issuer, security::WebCertificate issued)
{
    kube::Api &objects = m_context.kubernetes.api;
    for (int count = 1;; ++count) {
        demand.secret = m_context.kubernetes.state().find(demand.key);
        if (issuerOf(demand, issuer) == u"user")
            co_return fail(code::conflict, "A user has supplied the Secret in the meantime");
        const QJsonObject secret = issuedSecret(demand, issuer, issued);
        auto write = demand.secret ? objects.update(kube::Kind::Secret, secret, {})
                                   : objects.create(kube::Kind::Secret, secret, {});
        const auto written = co_await write;
        if (written)
            co_return {};
        const int status = kube::httpCodeOf(written.error());
        if (count == kMaxSaves || (status < 500 && status != 409))
            co_return fail(written.error().during("Cannot write the Secret"));
        co_await sleepFor(std::chrono::milliseconds(kRetryMs));
    }
}

Task<CertificateIssuer> Manager::setIssuer(api::IssuerSettings settings)
{
    QD_CO_TRY(checkIssuer(settings));
    if (settings.kind == u"acme") {
        QD_CO_TRY_ASSIGN(lego, requireProgram("lego", m_context.agent.nodeName));
        const QString directory = m_context.agent.workloads.runDirectory;
        if (!settings.dnsProvider.isEmpty())
            QD_CO_TRY(co_await checkDnsProvider(*lego, directory, settings));
    }
    CertificateIssuer row;
    auto write = m_issuer.edit([&](Issuer &issuer) {
        return withSettings(issuer, settings).map([&](const Issuer &next) {
            issuer = next;
            row = rowOf(next);
        });
    });
    QD_CO_TRY(co_await write);
    m_context.agent.events.record(
        {.kind = "tls.issuerChanged",
         .subject = "issuer",
         .message = "The certificate issuer is now " + settings.kind});
    co_return row;
}

Task<> Manager::requestRenewal(QString name)
{
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    if (!name.contains(u'/'))
        name.prepend("default/");
    if (!m_demands.contains(name))
        co_return fail(code::notFound, "No route names the Secret " + name);
    const Demand demand = m_demands.value(name);
    const QString key = attemptsName(demand);
    auto attempts = m_attempts.get(key);
    QD_CO_TRY(attempts);
    const qint64 nowMs = m_context.kubernetes.nowMs();
    const TlsCertificate row = assess(demand, currentIssuer(), *attempts, nowMs);
    if (row.issuer == u"user")
        co_return invalid(
            "The cluster does not renew " + name + ": a user supplied it, or it has no issuer");
    QD_CO_TRY(require(row.nextAttempt.isValid(), row.message));
    if (attempts->limitedUntilMs > nowMs)
        co_return fail(
            code::limit,
            "The CA's rate limit lasts until " + kube::formatTime(attempts->limitedUntilMs));
    attempts->requested = true;
    attempts->notBeforeMs = 0;
    attempts->error.clear();
    co_return co_await m_attempts.put(key, *attempts, m_attempts.indexOf(key), kAttemptsTtlSeconds);
}

QList<HealthProblem> Manager::problems() const
{
    using State = TlsCertificate::State;
    using Severity = HealthProblem::Severity;
    QList<HealthProblem> found;
    if (!m_context.runtime.isLeader())
        return found;
    for (const Error &error : m_issuer.errors())
        found << health::failedCheck("certificates", error.text());
    for (const TlsCertificate &row : m_assessed) {
        const bool works =
            row.expires.isValid() && row.expires.toMSecsSinceEpoch() > m_context.kubernetes.nowMs();
        const Severity severity = works ? Severity::Warning : Severity::Error;
        const health::Subject subject{row.id, row.hosts.value(0, row.id)};
        if (row.state == State::Failed && row.issuer != u"user")
            found << health::problemOf("tls.failed", severity, subject, row.message);
        else if (row.expires.isValid() && !row.message.isEmpty())
            found << health::problemOf("tls.expiring", severity, subject, row.message);
    }
    return found;
}

QList<operations::Sample> Manager::samples() const
{
    QList<operations::Sample> all;
    if (!m_context.runtime.isLeader())
        return all;
    for (const TlsCertificate &row : m_assessed) {
        const QMap<QString, QString> labels{{"secret", row.id}, {"issuer", row.issuer}};
        all.append(
            {"quarterdeck_tls_certificate_failures", "Consecutive failures to issue a certificate.",
             double(row.failures), labels});
        if (row.expires.isValid())
            all.append(
                {"quarterdeck_tls_certificate_expiry_timestamp_seconds",
                 "When a certificate of the ingress expires.",
                 double(row.expires.toSecsSinceEpoch()), labels});
    }
    return all;
}

} // namespace qd::certificates
