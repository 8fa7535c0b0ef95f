// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/etcd_options.h"
#include "agent/cluster/config/paths.h"
#include "shared/base/result.h"

#include <QMap>
#include <QProcessEnvironment>
#include <QString>
#include <QStringList>

namespace qd::node {

/// What an operator may set. Precedence: flag, environment (QD_*, and ETCD_* or FLEET_* where they
/// map), file (TOML), fleetd's file, default (architecture.md 10).
struct Config {
    NodePaths paths;
    QString name;    ///< host name by default
    QString address; ///< where the agent listens and how others reach it; empty: not said
    /// Where etcd's HTTP API listens. Not said: the node's address if that is a loopback one, else
    /// 127.0.0.1, for without TLS anybody may listen in.
    QString etcdAddress;
    QString machineId; ///< 32 hex digits; /etc/machine-id by default
    /// What runs this node's units. Empty: quarterdeck-unitd. "systemd": the machine's own, by way
    /// of its message bus; a path: the same by its private socket, for a machine without a bus.
    QString unitEngine;
    QString clusterName = QStringLiteral("quarterdeck");
    quint16 etcdPort = 2379;
    quint16 etcdOldPort = 4001; ///< the same API, for clients from before 2.0; 0 = not there
    quint16 peerPort = 2380;
    quint16 peerOldPort = 0; ///< members are heard there, too; 0 = not
    quint16 controlPort = 7443;
    quint16 fleetPort = 49153;    ///< fleet's HTTP API; 0 = not there, its local socket neither
    quint16 kubePort = 6443;      ///< the Kubernetes API; 0: off
    quint16 kubeInsecurePort = 0; ///< the same without TLS, on loopback; 0: off
    /// The directory of static pods; empty: none.
    QString podManifestPath = QStringLiteral("/etc/quarterdeck/manifests");
    /// The thresholds of node-pressure eviction; empty: none.
    QString evictionHard = QStringLiteral(
        "memory.available<5%,memory.available<100Mi,nodefs.available<5%,nodefs.available<2Gi");
    int heartbeatMs = 100;
    int electionMs = 1000;
    int snapshotCount = 10'000; ///< entries between snapshots
    int presenceTtl = 30;       ///< seconds
    QMap<QString, QString> metadata;
    /// Folder with ca.crt and ca.key, for members that start together; empty: a new authority.
    QString authority;
    /// A new node joins as a worker if this file exists.
    QString workerTokenFile = QStringLiteral("/etc/quarterdeck/worker-token");
    EtcdOptions etcd;                    ///< etcd's own flags
    QMap<QString, QString> externalEtcd; ///< see external_etcd.h
    QString dnsServer;                   ///< for --discovery-srv; empty: the system's
    quint16 discoveryPort = 0;           ///< of the discovery service; 0 = not there
    QString discoveryBase;               ///< what the URLs begin with that it gives out
    QString fixture; ///< "units:100000": serve generated rows instead of the cluster's (tests)
    bool openLocalAccess = false; ///< every local user may use the protected HTTP routes and keys
    QList<uint> trustedUids;      ///< further local users who may
    QString nodeIp;               ///< for containers and the overlay; empty: `address`
    bool containers = true;
    bool registersMachines = false; ///< containers, with systemd-machined
    QString overlay = QStringLiteral("auto");
    QString podNetwork;            ///< for init: a range or "none"; empty: the default
    QString serviceNetwork;        ///< for init: a range; empty: the default
    QString updateListen;          ///< IP:PORT of a listener for Omaha alone; empty: none
    bool isControlPortSet = false; ///< by the operator, as opposed to the default
    bool isMachineIdSet = false;   ///< likewise
    QStringList outsideAddresses;  ///< host names and IP addresses at which people reach this node
    QString mesh;                  ///< for init: "on" or a /16; "off" or empty: no mesh
    bool isOnMesh = false;         ///< `address` is the node's address inside the mesh
    QString openFirewall = QStringLiteral("auto");
};

/// Where etcd's API of a node at `address` listens.
QString etcdAddress(const Config &config, const QString &address);

/// One setting: its key (as in the file; the flag is --key), its variables, and what it is.
struct Setting {
    QString key;
    QStringList variables;
    QString help;
    Result<void> (*apply)(Config &, const QString &value);
    bool isSwitch = false; ///< the flag may stand alone, for true
    QString idle = {};     ///< not empty: why it changes nothing
};

const QList<Setting> &settings();
/// nullptr: there is none of that key.
const Setting *findSetting(const QString &key);

/// One value that was given, and where, for the error that names it.
struct Given {
    QString value;
    QString where; ///< "--address", "QD_ADDRESS", "/etc/quarterdeck/agent.toml:3"
};

/// Reads a TOML file: keys of settings(); an unknown key is an error with file and line.
Result<QMap<QString, Given>> readConfigFile(const QString &path);

/// Reads etcd's own file, YAML: by the keys of settings(). What it leaves empty is not said; an
/// unknown key is an error with file and line.
Result<QMap<QString, Given>> readEtcdFile(const QString &path);

/// What holds where nothing is said: the name and the id of this machine, and the folders of a
/// node.
Config defaultConfig();

/// Puts the sources together, over `config`. `flags` are words such as "--address", "127.0.0.11";
/// words that are no flag are left in `rest`. --config FILE names the file, --fleet-config FILE
/// fleetd's; the default files may be missing. With --config-file FILE, etcd's, its flags and
/// variables do not count, as to etcd; ours do.
Result<Config> loadConfig(
    const QStringList &flags, const QProcessEnvironment &environment, QStringList *rest,
    Config config = defaultConfig());

/// The settings as help text, a line each.
QString settingsHelp();

} // namespace qd::node
