// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/mesh_link.h"

namespace qd::api {

inline constexpr char kMeshDevice[] = "qd-mesh";
/// UDP, for WireGuard.
inline constexpr int kMeshPort = 51871;
/// UDP, for reports inside the tunnel and for finding nodes on a LAN.
inline constexpr int kMeshReportPort = 51872;
/// Has a MeshMember as JSON for each machine ID. Workers may read it.
inline constexpr char kMeshMembersKey[] = "/_qd/mesh/members";

/// A node of the mesh. `quarterdeckd mesh offer` prints one that has no address yet.
struct MeshMember {
    int version = 1;
    QString machineId;
    QString name;
    QString publicKey;
    QString address;       ///< inside the mesh; permanent
    QString formerAddress; ///< the node's address until it has moved onto the mesh
    QStringList outside;   ///< host names and IP addresses
    QStringList local;     ///< its interfaces' addresses, with their prefix lengths
    QString site;          ///< the name of the first node on its LAN; empty: not known yet
    QD_FIELDS(version, machineId, name, publicKey, address, formerAddress, outside, local, site)
    bool operator==(const MeshMember &) const = default;
};

/// What a new node needs to start its tunnel. `quarterdeckd mesh accept` reads it as JSON.
struct MeshTicket {
    QList<MeshMember> members; ///< with the new one
    QStringList voters;        ///< ADDRESS:PORT inside the mesh
    QString clusterId;
    QD_FIELDS(members, voters, clusterId)
};

struct MeshJoin {
    QString secret; ///< of a node's or worker's token, which stays valid
    MeshMember member;
    QD_FIELDS(secret, member)
};

struct MeshStatus {
    QList<MeshMember> members; ///< empty if the cluster has no mesh
    QList<MeshLink> links;
    QStringList warnings; ///< one for each node that did not answer
    QD_FIELDS(members, links, warnings)
};

struct MeshEnable {
    QString network; ///< a /16; empty: a free default
    QD_FIELDS(network)
};

struct MeshProgress {
    QString step; ///< what is happening now; empty once every node is on the mesh
    QD_FIELDS(step)
};

inline constexpr Method<NoParameters, MeshStatus> kMeshStatus{
    "mesh.status", Access::Viewer, "Get the mesh's members and links."};
inline constexpr Method<MeshMember, MeshTicket> kMeshEnroll{
    "mesh.enroll", Access::Admin, "Admit a machine's key to the mesh, so that it can join."};
inline constexpr Method<MeshJoin, MeshTicket> kMeshJoin{
    "mesh.join", Access::Newcomer, "Admit the caller's key to the mesh, so that it can join."};
inline constexpr Method<MeshEnable, MeshProgress> kMeshEnable{
    "mesh.enable", Access::Admin, "Take the next step of moving the nodes onto the mesh."};
inline constexpr Method<MeshEnable, MeshMember> kNodeMeshOffer{
    "nodemesh.offer", Access::Node, "Check that this node can use the mesh, and get its key."};
inline constexpr Method<MeshTicket, void> kNodeMeshStart{
    "nodemesh.start", Access::Node, "Start this node's tunnel, and wait for its links."};
inline constexpr Method<NoParameters, void> kNodeMeshMove{
    "nodemesh.move", Access::Node, "Restart this node's agent with its address in the mesh."};
inline constexpr Collection<MeshLink> kMeshLinks{
    "meshLinks", "id", "The mesh's links, as each node measures them."};
inline constexpr Collection<MeshLink> kNodeMeshLinks{
    "nodeMeshLinks", "id", "The mesh's links of the connected node."};

} // namespace qd::api
