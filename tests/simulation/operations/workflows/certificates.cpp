// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/certificates/lego.h"
#include "shared/protocol/api/methods/ingress.h"
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/workflows/sites.h"

namespace qd::opsim {
namespace {

QStringList g_orderedHosts;
QSet<std::pair<QString, qint64>> g_storedAttempts; ///< each one's key, and the end of its back-off

Task<security::WebCertificate> orderFromCa(QStringList hosts)
{
    world().check();
    g_orderedHosts << hosts.first();
    if (g_orderedHosts.size() > g_storedAttempts.size())
        violated("the CA was contacted before the attempt was stored");
    auto cancelled = qScopeGuard([] { violated("an order was abandoned"); });
    co_await sleepBetween(2'000, 8'000);
    const bool isDelivered = world().noteEffect(currentProcess(), "ordered " + hosts.first());
    co_await sleepBetween(1, 300);
    cancelled.dismiss();
    if (!isDelivered)
        co_return fail(code::io, "lego failed: no response");
    co_return certificateFor(hosts);
}

/// Two sites need a certificate. While the CA works on one of them, a user supplies its Secret.
class IssueCertificates final : public SiteWorkflow {
    Task<> prepare() override
    {
        const api::IngressEnable defaults;
        QD_CO_TRY(co_await insist(api::kIngressEnable, defaults));
        QD_CO_TRY(co_await createSite("sites", "bought"));
        co_return co_await createSite("sites", "issued");
    }

    Task<> run() override
    {
        const api::IssuerSettings acme{"acme", "https://ca.test/", "admin@sites.test", true};
        QD_CO_TRY(co_await insist(api::kCertificateSetIssuer, acme));
        auto ordered = until([] { return !g_orderedHosts.isEmpty(); });
        QD_CO_TRY(co_await ordered);
        QD_CO_TRY(co_await createTlsSecret("sites", "bought", m_bought));
        // An interrupted order backs off for longer than other wishes may take.
        auto issued = until([] { return !chainOf("issued").isEmpty(); });
        co_return co_await issued;
    }

    void check() override
    {
        SiteWorkflow::check();
        const QString root = QString(operations::kVoterRoot) + "/certificates/attempts";
        const store::Event listing = world().log.truth.getLocal({root}).value_or(store::Event());
        for (const store::Node &node : listing.node.children) {
            const auto attempts = certificates::kFormat.decode<certificates::Attempts>(node.value);
            if (attempts.value().failures > 0)
                g_storedAttempts.insert({node.key, attempts->notBeforeMs});
        }
        const QByteArray chain = chainOf("bought");
        if (m_isSupplied && !chain.isEmpty() && chain != m_bought.chain)
            violated("a user's Secret was overwritten");
        m_isSupplied |= chain == m_bought.chain;
    }

    QString unfinished() override
    {
        for (const QString name : {"bought", "issued"}) {
            if (chainOf(name).isEmpty() || nodesServing(chainOf(name)) < kNodes)
                return "the " + name + " certificate is not served";
        }
        return {};
    }

    static QByteArray chainOf(const QString &name)
    {
        const auto secret = latestAgent().cache.state().find({kube::Kind::Secret, "sites", name});
        const QJsonObject data = secret ? kube::objectAt(secret->json, "data") : QJsonObject();
        return QByteArray::fromBase64(data.value("tls.crt").toString().toLatin1());
    }

    const security::WebCertificate m_bought = certificateFor({"bought.test"});
    bool m_isSupplied = false;
};

const bool kHasCertificates = addWorkflow<IssueCertificates>("certificates", "ingress");

} // namespace
} // namespace qd::opsim

qd::Task<qd::security::WebCertificate> qd::certificates::runLego(
    const QString &, const QString &, const Issuer &, const QStringList &hosts)
{
    return opsim::orderFromCa(hosts);
}
