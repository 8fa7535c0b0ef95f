// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/firewall/service.h"

#include "agent/cluster/config/config.h"
#include "agent/kube/core/cache.h"
#include "agent/kube/core/system_namespace.h"
#include "agent/network/overlay/firewall_keeper.h"
#include "agent/node/firewall/denials.h"
#include "agent/node/firewall/host.h"

#include <unistd.h>

namespace qd::firewall {
namespace {

class Service final : public operations::Feature {
public:
    explicit Service(const operations::Context &context)
        : m_context(context)
        , m_keeper(*context.kubernetes.hostFirewall)
        , m_overlay(savedOverlay(context.config))
    {
        connect(&m_keeper, &network::FirewallKeeper::overlaySet, this, [this](const auto &overlay) {
            m_overlay = overlay;
            update();
        });
        connect(&context.kubernetes.cache, &kube::Cache::changed, this, [this](const auto &change) {
            if (change.object().key == kube::systemNamespaceKey())
                settleAdmission();
        });
        if (auto monitor = network::KernelMonitor::open([this] { update(); }))
            m_meshMonitor = std::move(*monitor);
        else
            m_keeper.setError("input-monitor", monitor.error().text());
        settleAdmission();
    }

private:
    /// An upgrade must open no port, so a cluster that admitted only its nodes goes on doing that.
    void settleAdmission()
    {
        const kube::State &state = m_context.kubernetes.state();
        if (state.find(kube::systemNamespaceKey())) {
            const bool wasClosed =
                kube::upgradeHistoryOf(state).lacked(upgrade::Rule::OpenFirewall);
            const auto stored =
                storeAdmission(m_context.config, wasClosed ? Admission::Nodes : Admission::Anyone);
            m_keeper.setError("open-firewall", stored ? QString() : stored.error().text());
        }
        update();
    }

    void updateDenials()
    {
        const QString pods = m_overlay ? m_overlay->config.network.text() : QString();
        if (std::exchange(m_deniedPods, pods) == pods)
            return;
        m_keeper.add("denials", [pods] {
            return network::updateFirewall(std::bind_front(denialChanges, pods));
        });
    }

    void update()
    {
        updateDenials();
        const node::Config &config = m_context.config;
        const Admission admission = admissionOf(config);
        const Needs needs = needsOf(config, m_context.agent.isWorker, hasMeshDevice(), m_overlay);
        const bool isUnused = admission == Admission::Mesh && !needs.hasMesh && !m_kept;
        if (isUnused || m_kept == std::pair(needs, admission))
            return;
        m_kept.emplace(needs, admission);
        m_keeper.add("input", std::bind_front(admit, needs, admission));
    }

    operations::Context m_context;
    network::FirewallKeeper &m_keeper;
    std::optional<network::Assignment> m_overlay;
    std::optional<std::pair<Needs, Admission>> m_kept;
    QString m_deniedPods;
    std::unique_ptr<network::KernelMonitor> m_meshMonitor;
};

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    if (geteuid() != 0 || context.agent.workloads.nodeIp.startsWith(u"127."))
        return nullptr;
    return std::make_unique<Service>(context);
}

} // namespace qd::firewall
