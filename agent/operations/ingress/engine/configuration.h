// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/operations/ingress/engine/detours.h"
#include "agent/operations/ingress/engine/holding.h"
#include "agent/operations/ingress/engine/trust.h"

/// HAProxy's files and commands. All paths are relative to its working directory.
namespace qd::ingress {

struct Configuration {
    struct Pool {
        QStringList servers; ///< each is named after its address
        QString options;
        bool holds = false;       ///< see holding.h
        QStringList lost = {};    ///< left out of `servers`; see lost_servers.h
        QStringList routes = {};  ///< each as its host and path
        QSet<QString> local = {}; ///< the servers on this node
    };

    /// The ports, and a digest of all but the servers. HAProxy reports it as its description.
    QString id;
    QByteArray text;
    QMap<QString, QByteArray> files;         ///< each is named after the digest of its content
    QMap<QString, Pool> pools;               ///< by backend
    QSet<QString> gateways = {};             ///< of its detours, as "IP:PORT"; also the lost ones
    QMap<QString, QString> unreachable = {}; ///< why a route has no detour, by host
};

using Entries = QMap<QString, QString>;

/// Both return the name of the data file.
QString addFile(Configuration &configuration, const QString &content);
QString addMap(Configuration &configuration, const Entries &entries);

/// What differs between the networks of nodes.
struct NodeNetwork {
    bool servesIpv6 = false;
    QSet<QString> lostServers = {};
    Detours detours = {};
    QString nodeName = {};
    std::function<QList<QSslCertificate>()> systemCas = {}; ///< called only if they are needed
};

/// Hosts, paths and URLs go only into data files. A certificate that `pems` lacks is left out.
Result<Configuration> render(
    const Table &table, const QMap<QString, QByteArray> &pems, const kube::State &state,
    const QString &bindIp, const Holds &holds = {}, const NodeNetwork &network = {});

struct ServerChanges {
    QStringList commands; ///< additions first
    /// Only a reload removes disabled servers and makes new spare ones.
    bool needsReload = false;
};

/// What gives a running HAProxy the desired servers. `dump` is from "show servers state".
ServerChanges serverChanges(const Configuration &desired, const QString &dump);

} // namespace qd::ingress
