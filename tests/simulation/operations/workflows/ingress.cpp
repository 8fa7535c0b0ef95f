// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/ingress.h"
#include "agent/kube/kinds/ingress.h"
#include "agent/operations/addresses/addresses.h"
#include "shared/protocol/api/methods/addresses.h"
#include "tests/simulation/operations/agent.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/workflows/sites.h"

namespace qd::opsim {
namespace {

qsizetype addressesOfSite(const QString &ns)
{
    const kube::ObjectPtr site = world().objects().find({kube::kinds::kIngress, ns, "www"});
    return kube::objectsAt(site->json, "status.loadBalancer.ingress").size();
}

/// Two namespaces want one host. The second gets it when the first gives it up.
class HandOverHost final : public SiteWorkflow {
    Task<> run() override
    {
        const api::IngressEnable defaults;
        QD_CO_TRY(co_await insist(api::kIngressEnable, defaults));
        QD_CO_TRY(co_await served("")); // also if the cluster has never used Kubernetes
        QD_CO_TRY(co_await createSite("red", "www", "/red"));
        QD_CO_TRY(co_await createTlsSecret("red", "www", m_red));
        QD_CO_TRY(co_await served(m_red.chain));
        QD_CO_TRY(co_await createSite("blue", "www", "/blue"));
        QD_CO_TRY(co_await createTlsSecret("blue", "www", m_blue));
        co_await sleepBetween(1'000, 3'000);
        if (nodesServing("/blue") > 0)
            violated("a served host went to another namespace");
        const kube::Key first{kube::kinds::kIngress, "red", "www"};
        QD_CO_TRY(co_await deleteObject(first));
        co_return {};
    }

    QString unfinished() override
    {
        if (nodesServing("/blue") < kNodes || nodesServing(m_blue.chain) < kNodes)
            return "the route is not served";
        if (nodesServing("/red") > 0 || nodesServing(m_red.key) > 0)
            return "the deleted route is still served";
        if (std::ranges::count(world().problems(), QString("ingress.stale"), &HealthProblem::rule) >
            0)
            return "health shows the routes as stale";
        return addressesOfSite("blue") == kNodes ? "" : "the Ingress lacks its addresses";
    }

    static Task<> served(const QByteArray &text)
    {
        return until([text] { return nodesServing(text) > 0; });
    }

    const security::WebCertificate m_red = certificateFor({"www.test"});
    const security::WebCertificate m_blue = certificateFor({"www.test"});
};

/// The leader stalls while it publishes a route, and continues after the route has been deleted.
class DeposePublisher final : public SiteWorkflow {
    Task<> prepare() override
    {
        QD_CO_TRY(co_await insist(api::kIngressEnable));
        co_return {};
    }

    Task<> run() override
    {
        const kube::Key site{kube::kinds::kIngress, "red", "www"};
        QD_CO_TRY(co_await createSite(site.ns, site.name));
        auto published = until([] { return tablesWithSite() == kNodes; });
        QD_CO_TRY(co_await published);
        QD_CO_TRY(co_await deleteObject(site));
        co_return {};
    }

    void check() override
    {
        SiteWorkflow::check();
        if (world().log.truth.getLocal({ingress::kRoot + "/owners"}) && world().leader() >= 0 &&
            !std::exchange(m_hasStalled, true))
            after(between(0, 40), outside(), [node = world().leader()] {
                world().inject(Fault::Pause, node, 40'000);
            });
        const int count = tablesWithSite();
        if (m_isWithdrawn && count > 0)
            violated("a deleted route has come back");
        m_isPublished |= count == kNodes;
        m_isWithdrawn |= m_isPublished && count == 0;
    }

    QString unfinished() override
    {
        return nodesServing("www.test") > 0 ? "the deleted route is still served" : "";
    }

    static int tablesWithSite()
    {
        return int(std::ranges::count_if(world().machines, [](const Machine &machine) {
            const QString key = ingress::nodeDirectory(machine.id) + "/table";
            const auto table = latestAgent().store.getLocal({key});
            return table && table->node.value.contains("www.test");
        }));
    }

    bool m_hasStalled = false;
    bool m_isPublished = false;
    bool m_isWithdrawn = false;
};

/// Nothing stays behind of an ingress with a certificate and a floating address.
class DisableIngress final : public SiteWorkflow {
    void extend(Agent &agent) override
    {
        SiteWorkflow::extend(agent);
        agent.use(addresses::start);
    }

    Task<> prepare() override
    {
        const api::AddressPoolSet pool{"web", "10.0.0.80", {}, true};
        const api::IngressEnable request{.address = pool.name};
        const security::WebCertificate certificate = certificateFor({"www.test"});
        QD_CO_TRY(co_await insist(api::kAddressSetPool, pool));
        QD_CO_TRY(co_await insist(api::kIngressEnable, request));
        QD_CO_TRY(co_await createSite("red", "www"));
        QD_CO_TRY(co_await createTlsSecret("red", "www", certificate));
        auto ready = until(
            [&] { return addressesOfSite("red") == 1 && nodesServing(certificate.key) == kNodes; });
        co_return co_await ready;
    }

    Task<> run() override
    {
        QD_CO_TRY(co_await insist(api::kIngressDisable));
        co_return {};
    }

    QString unfinished() override
    {
        QStringList keys{
            ingress::kSettingsKey, QString(operations::kSharedRoot) + "/address-grants/ingress"};
        for (const Machine &machine : world().machines)
            keys << ingress::nodeDirectory(machine.id);
        for (const QString &key : std::as_const(keys)) {
            const auto stored = world().log.truth.getLocal({key});
            if (stored && (!stored->node.dir || !stored->node.children.empty()))
                return key + " is still stored";
        }
        if (addressesOfSite("red") > 0 ||
            !world().objects().all(kube::kinds::kIngressClass).empty())
            return "the API still shows the ingress";
        return nodesServing("") > 0 ? "HAProxy is still running" : "";
    }
};

const bool kHasIngress = addWorkflow<HandOverHost>("ingress");
const bool kHasDeposing = addWorkflow<DeposePublisher>("ingress-deposed", "ingress");
const bool kHasDisabling = addWorkflow<DisableIngress>("ingress-disable", "ingress");

} // namespace
} // namespace qd::opsim
