// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QThread>

namespace qd::bench {

/// A Kubernetes API server on a loopback port, in its own thread. It lists generated pods and, on a
/// watch, changes 1,000 of them per second. It has 1,000 nodes, and serves both kinds as Tables.
/// Every other collection is empty.
class PodServer {
public:
    /// With `hasManagedFields`, each pod has the field ownership that kube-apiserver records.
    PodServer(int pods, bool hasManagedFields);
    ~PodServer();

    QByteArray kubeconfig() const;

private:
    QThread m_thread;
    quint16 m_port = 0;
};

} // namespace qd::bench
