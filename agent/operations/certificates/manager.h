// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/certificates/engine/renewal.h"
#include "agent/operations/core/context.h"
#include "shared/net/rpc/collection.h"

namespace qd::certificates {

/// Lists the certificates that routes name, on every voter. The leader issues them, one at a time.
class Manager : public operations::Feature {
public:
    struct Callbacks {
        std::function<void()> issuerChanged;
        std::function<bool()> isPublisher; ///< this node publishes the routes
        /// Fails unless the ingress responds to the HTTP challenges for these hosts.
        std::function<Task<>(QStringList hosts)> checkChallenges;
    };

    Manager(const operations::Context &context, Callbacks callbacks);

    /// Replaces the demands, and produces them with the content of their Secrets.
    Task<QList<Demand>> setDemands(QList<Demand> demands);
    /// The hosts whose HTTP challenges the ingress must respond to, with thumbprint().
    QStringList challengeHosts() const;
    QString thumbprint() const { return currentIssuer().thumbprint; }

    QList<HealthProblem> problems() const override;
    QList<operations::Sample> samples() const override;

private:
    Issuer currentIssuer() const { return m_issuer.get().value_or(Issuer()); }
    bool usesHttpChallenges(const Demand &demand) const;
    QString attemptsName(const Demand &demand) const;
    void decide(operations::Step &step);
    Task<> attemptFirst(QList<Demand> due);
    Task<> attempt(Demand demand);
    Task<security::WebCertificate> issue(Demand demand, Issuer issuer);
    Task<> save(Demand demand, Issuer issuer, security::WebCertificate issued);
    Task<CertificateIssuer> setIssuer(api::IssuerSettings settings);
    Task<> requestRenewal(QString name);

    operations::Context m_context;
    Callbacks m_callbacks;
    QMap<QString, Demand> m_demands; ///< by ID
    QList<TlsCertificate> m_assessed;
    rpc::Collection<TlsCertificate> m_rows{&TlsCertificate::id};
    rpc::Collection<CertificateIssuer> m_issuerRows{&CertificateIssuer::id};
    QString m_lastNamespace; ///< of the latest attempt
    operations::Records<Issuer> m_issuer;
    operations::Records<Attempts> m_attempts;
    operations::Controller m_controller{
        m_context.runtime,
        {.name = "certificates",
         .scope = operations::Scope::EveryNode, // an order outlasts the leader's term
         .records = {&m_attempts},
         .needsQuorum = false,
         .step = std::bind_front(&Manager::decide, this)}};
};

} // namespace qd::certificates
