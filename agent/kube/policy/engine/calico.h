// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/policy/engine/profile_rule.h"

/// Calico's keys in the store.
namespace qd::policy {

inline const QString kCalicoRoot = QStringLiteral("/calico");
inline const QString kProfileKeys = QStringLiteral("/calico/v1/policy/profile/");
inline const QString kHostKeys = QStringLiteral("/calico/v1/host/");
inline const QString kBgpHostKeys = QStringLiteral("/calico/bgp/v1/host/");
inline const QString kPoolKeys = QStringLiteral("/calico/v1/ipam/v4/pool/");
/// Below a host's key. Only this calicoctl writes it; Calico itself runs the hosts without it.
inline const QString kManagedHostKey = QStringLiteral("/quarterdeck");
inline constexpr qsizetype kMaxCalicoValueBytes = 256 << 10;

struct StoredValue {
    QByteArray bytes;
    quint64 index = 0;
};
using Keys = QMap<QString, StoredValue>;

struct Profile {
    QStringList tags;
    QList<ProfileRule> inbound;
    QList<ProfileRule> outbound;
    QString problem = QStringLiteral("It has no rules."); ///< why it cannot be read, if so
};

/// Calico's endpoint: the interface of a container.
struct Workload {
    QString key;
    QString host;
    QString orchestrator;
    QString workloadId;
    QString endpointId;
    QJsonObject json;
    QString name;      ///< of the container
    QString interface; ///< on the host; this and `mac` are safe to put in a script
    QString mac;
    bool isActive = false;
    QStringList profiles;
    QList<Ipv4> addresses;
    QString problem; ///< why it cannot be read; it then has no addresses
};

struct CalicoHost {
    Ipv4 address = 0;
    bool isolatesNamespaces = false; ///< calicoctl node --kubernetes
    bool isManaged = false;          ///< it has kManagedHostKey
};

struct Calico {
    QMap<QString, Profile> profiles;
    QList<Workload> workloads;
    QMap<QString, CalicoHost> hosts;
    QList<network::Subnet> pools;

    std::optional<network::Subnet> poolOf(Ipv4 address) const;
};

Calico readCalico(const Keys &keys);
/// Without the hosts that Calico itself runs, and their workloads.
Calico readManagedCalico(const Keys &keys);
/// Fills the rules of `profile`, whose name must be the document's id.
Result<void> readProfileRules(const QByteArray &json, const QString &name, Profile &profile);
QJsonObject profileRulesJson(const QString &name, const Profile &profile);

} // namespace qd::policy
