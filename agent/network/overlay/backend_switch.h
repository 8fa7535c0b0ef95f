// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/node_lookup.h"
#include "shared/async/task.h"
#include "shared/protocol/api/methods/network.h"

namespace qd::network {

/// Why the pod network is not encrypted: kChosenByAdmin, or what has kept the leader from
/// switching.
inline const QString kUnencryptedKey = QStringLiteral("/_qd/network/unencrypted");
inline constexpr char kChosenByAdmin[] = "chosen";
/// Precedes the cause if a switch failed after it had moved traffic. Each attempt would interrupt
/// the cluster again, so only an admin starts the next one.
inline const QByteArray kInterruptedPrefix = QByteArrayLiteral("interrupted:");

/// The name by which an admin chooses to keep this configuration. "none" without a pod network.
QString backendNameIn(const QByteArray &config);

/// Moves a running network between vxlan and wireguard. Its only state is the stored configuration,
/// so any voter can complete an interrupted switch, and of two concurrent ones only one continues.
class BackendSwitch {
public:
    using LocalCheck = std::function<Task<>(api::NetworkSwitchCheck)>;

    BackendSwitch(const control::FeatureContext &context, LocalCheck checkHere);
    Task<> run(QString configKey, api::NetworkBackend request);

private:
    Task<> checkNode(control::Member node, api::NetworkSwitchCheck check);
    Task<> checkNodes(api::NetworkSwitchCheck check);
    Task<> awaitNodes(api::NetworkSwitchCheck check);
    Task<> recordInterruption(Error cause);
    Task<> replace(QString key, QByteArray from, QByteArray to);

    store::StoreClient &m_store;
    control::EventSink &m_events;
    control::NodeLookup m_nodes;
    LocalCheck m_checkHere;
};

} // namespace qd::network
