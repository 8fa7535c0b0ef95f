// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/floating_address.h"

namespace qd::api {

struct AddressPoolSet {
    QString name;
    QString ranges;      ///< comma-separated: ADDRESS, FIRST-LAST or ADDRESS/LENGTH
    QString device;      ///< empty: the interface whose network contains the address
    bool manual = false; ///< only for owners that name the pool or one of its addresses
    std::optional<QString> site = {}; ///< on the mesh; default: the one with the pool's network
    QD_FIELDS(name, ranges, device, manual, site)
};

struct AddressPoolRemove {
    QString name;
    bool force = false; ///< also if its addresses are in use
    QD_FIELDS(name, force)
};

struct AddressApiSet {
    QString address; ///< a pool's name or one of its addresses; empty: any
    QD_FIELDS(address)
};

/// All addresses that an agent claims. It releases those that it leaves out.
struct AddressLease {
    qint64 session = 0; ///< differs for each run of the agent
    qint64 sequence = 0;
    QStringList held;
    QStringList wanted;
    QMap<QString, QString> obstacles; ///< by address: why this node cannot hold it
    QStringList ended = {};           ///< IDs of its reservations that its kernel no longer needs
    QD_FIELDS(session, sequence, held, wanted, obstacles, ended)
};

struct AddressLeaseReply {
    QStringList voters; ///< machine IDs, sorted
    QStringList granted;
    qint64 retryMs = 0;            ///< when a refused address may be free
    QStringList reservations = {}; ///< IDs of those of the caller
    QD_FIELDS(voters, granted, retryMs, reservations)
};

struct AddressReservation {
    QString id; ///< random; 16 hexadecimal digits
    QStringList addresses;
    QString node = {}; ///< only in the store; the caller's certificate decides
    QD_FIELDS(id, addresses, node)
};

inline constexpr Method<AddressLease, AddressLeaseReply> kAddressLease{
    "address.lease", Access::Agent, "Get one voter's votes for holding floating addresses."};
inline constexpr Method<AddressReservation, void> kAddressReserve{
    "address.reserve", Access::Agent, "Keep other nodes from the caller's addresses for 15 s."};
inline constexpr Method<NoParameters, void> kAddressKeep{
    "address.keep", Access::Agent, "Keep this node's addresses while the calling voter restarts."};
inline constexpr Method<AddressPoolSet, AddressPool> kAddressSetPool{
    "address.setPool", Access::Admin, "Create or replace a pool of floating addresses."};
inline constexpr Method<AddressPoolRemove, void> kAddressRemovePool{
    "address.removePool", Access::Admin, "Remove a pool of floating addresses."};
inline constexpr Method<AddressApiSet, FloatingAddress> kAddressSetApi{
    "address.setApi", Access::Admin, "Give the control and Kubernetes APIs a floating address."};
inline constexpr Method<NoParameters, void> kAddressRemoveApi{
    "address.removeApi", Access::Admin, "Release the floating address of the APIs."};
inline constexpr Method<NoParameters, Items<AddressPool>> kAddressListPools{
    "address.listPools", Access::Viewer, "List the pools of floating addresses."};
inline constexpr Method<NoParameters, Items<FloatingAddress>> kAddressList{
    "address.list", Access::Viewer, "List the floating addresses and the nodes that hold them."};
inline constexpr Collection<AddressPool> kAddressPools{
    "addressPools", "name", "The pools of floating addresses."};
inline constexpr Collection<FloatingAddress> kAddresses{
    "addresses", "owner", "The floating addresses and the nodes that hold them."};

} // namespace qd::api
