// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/host/systemd/client.h"
#include "agent/operations/ingress/engine/configuration.h"
#include "shared/async/task.h"

namespace qd::ingress {

inline const QString kUnit = QStringLiteral("quarterdeck-ingress.service");
/// Below the node's run directory. It has the sites' private keys.
inline const QString kRunDirectory = QStringLiteral("/ingress");

/// This node's HAProxy: its files, its transient unit and its admin socket. It keeps no state, so
/// a restarted agent adopts a running process.
class Haproxy {
public:
    using Info = QMap<QString, QString>;

    explicit Haproxy(const control::FeatureContext &agent);

    const QString &bindIp() const { return m_bindIp; }
    /// It has been set up since the machine booted, and not been removed.
    bool exists() const;
    /// The fields of "show info". Fails if it is not running.
    Task<Info> info() const;
    /// The counters of the backends, as CSV.
    Task<QString> statistics() const { return command("show stat -1 2 -1"); }
    /// The program is installed, and no other one has these ports.
    Task<> checkNode(QList<int> ports, bool withIpv6) const;
    /// code::badInput if HAProxy rejects it.
    Task<> validate(Configuration configuration) const;
    /// Makes it the configuration of the next start or reload.
    Task<> save(const Configuration &configuration) const;
    /// Starts or reloads HAProxy, and waits until a new process serves the saved configuration.
    Task<> load(QString id);
    /// Without a reload. Produces whether one is due.
    Task<bool> updateServers(Configuration configuration) const;
    Task<> remove();

private:
    Task<QString> command(const QString &line) const;
    Task<QVariantList> callEngine(const char *method, const QVariantList &arguments);
    Task<> startOrReload();

    QString m_directory;
    QString m_nodeName;
    QString m_bindIp;
    systemd::Client m_engine;
};

} // namespace qd::ingress
