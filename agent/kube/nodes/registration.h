// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/fleet/service.h"
#include "agent/kube/core/context.h"
#include "agent/kube/nodes/engine/node_object.h"
#include "agent/store/client/key_mirror.h"

namespace qd::kube::nodes {

/// Keeps this agent's Node up to date while the cluster uses pods.
class Registration : public QObject {
public:
    Registration(
        const Context &context, const control::FeatureContext &agent, fleet::Service &fleet,
        quint16 apiPort, std::shared_ptr<DeviceSupply> devices);
    ~Registration() override;

private:
    void checkSoon();
    void followPresence();
    std::optional<QString> followSite();
    void describeMachine();
    Task<> removeFormerNodes();
    Task<> update();

    Context m_context;
    fleet::Service &m_fleet;
    store::StoreClient &m_store;
    QString m_stateDirectory;
    QString m_unavailable;
    Key m_key;
    SelfReport m_report;
    std::shared_ptr<DeviceSupply> m_devices;
    QTimer m_timer;
    std::optional<store::KeyMirror> m_meshRecord; ///< only on the mesh
    TaskHandle m_updating;
};

} // namespace qd::kube::nodes
