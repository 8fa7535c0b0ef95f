// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/network/overlay/engine/subnet.h"

#include <QHostAddress>
#include <set>

namespace qd::kube::proxy {

using network::Ipv4;

/// The values are the IP protocol numbers.
enum class Protocol : quint8 { Tcp = 6, Udp = 17 };

struct Endpoint {
    Ipv4 address = 0;
    bool isReady = false;
    bool isDraining = false; ///< terminating, but still serving
    QString nodeName;
    QString hostname;
};

struct Backend {
    Endpoint endpoint;
    quint16 port = 0;
};

struct ServicePort {
    QString name;
    Protocol protocol = Protocol::Tcp;
    quint16 port = 0;
    quint16 nodePort = 0;          ///< 0: none
    std::vector<Backend> backends; ///< sorted, without duplicates
    quint16 published = 0; ///< served at all of the node's addresses, unless a program has it
    bool isClosed = false; ///< served only at the cluster IP; see kClosedPortsAnnotation
};

/// The ranges of the clients that may use a Service from outside. Unset: anyone.
using AddressList = std::optional<QList<QPair<QHostAddress, int>>>;

inline constexpr qsizetype kMaxServiceAliases = 32;

/// A Service joined with its EndpointSlices. Invalid addresses, ports and protocols are left out.
struct Service {
    Key key;
    Ipv4 clusterIp = 0; ///< 0: headless or ExternalName
    QString externalName;
    std::set<Ipv4> externalIps;
    int affinitySeconds = 0; ///< 0: no session affinity
    bool isInternalLocal = false;
    bool isExternalLocal = false;
    std::vector<ServicePort> ports;
    std::vector<Endpoint> endpoints; ///< of all slices, also those without ports
    bool hasDnsAddress = false;      ///< its cluster IP is the name server of pods
    QStringList aliases = {};        ///< further DNS names in its namespace
    QString addressOf = {};          ///< see composepod::kAddressOf
    bool isPublished = false;        ///< see hasDockerPorts()
    AddressList allowed = {};
};

/// Indexes EndpointSlices by Service, and collects the Services that have changed.
class ServiceTracker {
public:
    /// Takes a Service or EndpointSlice that existed before the tracker, or any change.
    /// Returns whether a Service is affected.
    bool note(const Change &change);
    void noteAll(const State &state);

    bool hasChanges() const { return !m_changed.empty(); }
    /// A deleted Service has only its key.
    std::vector<Service> takeChanges(const State &state);

private:
    std::map<Key, std::set<Key>> m_slices; ///< by Service
    std::set<Key> m_changed;
};

} // namespace qd::kube::proxy
