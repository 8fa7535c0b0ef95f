// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/policy/engine/range_set.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/kube/labels.h"

/// What the policy model needs of pods, Services and NetworkPolicies.
namespace qd::policy {

inline const QString kPolicyKeys = QStringLiteral("/registry/networkpolicies");
inline const QString kNodeRecordKeys = QStringLiteral("/_qd/network/nodes");
inline const QString kPolicyAnnotation = QStringLiteral("projectcalico.org/policy");

struct Pod {
    QString ns;
    QString name;
    QString uid;
    QString node;
    Ipv4 address = 0; ///< 0: it has none, has finished, or uses the node's network
    kube::StringMap labels;
    QMap<QString, int> ports; ///< by PROTOCOL/NAME, such as "tcp/http"
    std::optional<QString> annotation;
    std::optional<QString> legacyAnnotation;       ///< under the key "policy"
    QList<std::pair<QString, RangeSet>> published; ///< targets of host ports, except on loopback
    bool isStopping = false;
    QString netns = {}; ///< of a local pod: the path of its network namespace
    int port = 0;       ///< the interface index of its port on the bridge; 0: unknown
    QString mac = {};   ///< known with `port`

    bool operator==(const Pod &) const = default;
};

Pod readPod(const QJsonObject &json);

struct NetworkPolicy {
    struct Peer {
        std::optional<RangeSet> block;
        std::optional<kube::Selector> namespaces; ///< none: the policy's namespace
        kube::Selector pods;
    };
    struct Port {
        QString protocol; ///< in lower case
        QString name;
        RangeSet numbers = RangeSet::all();
    };
    /// An empty list matches everything.
    struct Rule {
        QList<Peer> peers;
        QList<Port> ports;
    };

    QString ns;
    QString name;
    kube::Selector pods;
    std::optional<QList<Rule>> ingress; ///< none: the policy does not isolate this direction
    std::optional<QList<Rule>> egress;
    QString problem;
    bool isMarked = false; ///< with kube::isolation::kMarker, which `pods` then omits
};

struct Service {
    QString ns;
    std::optional<kube::Selector> pods;
    std::optional<kube::isolation::Member> member;
    QList<NetworkPolicy::Port> published = {}; ///< the target ports, if other machines may use them
    RangeSet visitors = RangeSet::all();
};

Service readService(const QJsonObject &json);

/// Whether the pods of a namespace with these labels reach only what is open to them.
bool confinesNetwork(const kube::StringMap &labels);

/// From a key below kPolicyKeys. A value that cannot be read gives a policy with a `problem`, which
/// isolates all pods of its namespace in both directions.
NetworkPolicy readNetworkPolicy(const QString &key, const QByteArray &value);

} // namespace qd::policy
