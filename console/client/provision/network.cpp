// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/provision/network.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"

#include <QHostAddress>

namespace qd::provision {
namespace {

bool isIpv4(const QString &text)
{
    return QHostAddress(text).protocol() == QAbstractSocket::IPv4Protocol;
}

bool isPublic(const QString &text)
{
    const QHostAddress ip(text);
    for (const char *range : {"10/8", "100.64/10", "172.16/12", "192.168/16", "fc00::/7"}) {
        if (ip.isInSubnet(QHostAddress::parseSubnet(range)))
            return false;
    }
    return ip.isGlobal();
}

bool isPublicIpv4(const QString &text)
{
    return isIpv4(text) && isPublic(text);
}

bool isPublicIpv6(const QString &text)
{
    return !isIpv4(text) && isPublic(text);
}

/// A bridge such as Docker's has an IPv4 address even then.
bool isIpv6Only(const Machine &machine)
{
    return machine.facts->primaryAddress.isEmpty() && machine.path.arrival.contains(u':') &&
           !isIpv4(machine.address);
}

/// Whether a contact with `address` has reached `machine`, or with null a node of the cluster.
bool hasReached(const Contact &contact, const QString &address, const Machine *machine)
{
    if (contact.source.isEmpty() || contact.source == address)
        return false;
    if (isPublic(address)) // only a firewall is in the way, and that would stop the mesh too
        return true;
    if (!machine)
        return contact.controlPort == Contact::Port::Open;
    const Facts &facts = *machine->facts;
    if (facts.hardwareAddresses.contains(contact.hardwareAddress))
        return true;
    if (!contact.hostKey.isEmpty())
        return contact.hostKey == facts.hostKey;
    return contact.hardwareAddress.isEmpty() && contact.controlPort != Contact::Port::Silent;
}

bool reachesHub(const Reachability &found, const Machine *machine, const QString &address)
{
    return hasReached(found.toHub[machine][address], address, found.hub);
}

bool isDirect(const Reachability &found, const Machine *machine, const QString &hubAddress)
{
    if (!found.toHub[machine].contains(hubAddress)) // not measured, so the join will show it
        return true;
    if (!reachesHub(found, machine, hubAddress))
        return false;
    const QString own =
        machine->address.isEmpty() ? found.toHub[machine][hubAddress].source : machine->address;
    if (found.hub)
        return hasReached(found.fromHub[own], own, machine);
    // A node can try only the SSH port, which a firewall may close. That must not move a running
    // cluster onto the mesh, so between private addresses the join's own check finds NAT.
    return isPublic(own) || !isPublic(hubAddress) || found.reachedByNode.contains(own);
}

/// What a machine, or a whole cluster, offers to the Internet.
struct Uplink {
    bool hasIpv4 = false, acceptsIpv4 = false, hasIpv6 = false;

    bool connectsTo(const Uplink &other) const
    {
        return (hasIpv4 && other.acceptsIpv4) || (acceptsIpv4 && other.hasIpv4) ||
               (hasIpv6 && other.hasIpv6);
    }
};

Uplink uplinkOf(const Machine &machine)
{
    return {
        !isIpv6Only(machine), hasPublicIpv4(machine),
        isIpv6Only(machine) || std::ranges::any_of(machine.facts->addresses, isPublicIpv6)};
}

Uplink uplinkOf(const QList<api::NodeAddresses> &nodes)
{
    Uplink uplink;
    for (const api::NodeAddresses &node : nodes) {
        for (const QString &host : node.joinHosts()) {
            const bool isName = QHostAddress(host).isNull();
            uplink.hasIpv4 |= isIpv4(host);
            uplink.acceptsIpv4 |= isName || isPublicIpv4(host);
            // Only the mesh lists a node's IPv6 addresses. A public server is likely to have one.
            uplink.hasIpv6 |= isName || host.contains(u':') || (!node.onMesh && isPublic(host));
        }
    }
    return uplink;
}

/// The mesh relays through one node, so some node needs a link to each of the others.
bool hasMeetingPoint(const Plan &plan, const Reachability &found)
{
    const Uplink hub = found.hub ? uplinkOf(*found.hub) : uplinkOf(plan.addressBook);
    const QList<const Machine *> newcomers = newcomersOf(plan, found.hub);
    const auto linksToHub = [&](const Machine *machine) {
        return uplinkOf(*machine).connectsTo(hub) ||
               std::ranges::any_of(found.toHub[machine].keys(), [&](const QString &address) {
                   return reachesHub(found, machine, address);
               });
    };
    const auto linksToAll = [&](const Machine *machine) {
        return linksToHub(machine) && std::ranges::all_of(newcomers, [&](const Machine *other) {
                   return other == machine || uplinkOf(*machine).connectsTo(uplinkOf(*other));
               });
    };
    return std::ranges::all_of(newcomers, linksToHub) || std::ranges::any_of(newcomers, linksToAll);
}

/// The network without a mesh, or the reason against it.
Network tryWithoutMesh(const Plan &plan, const Reachability &found)
{
    const QList<const Machine *> newcomers = newcomersOf(plan, found.hub);
    const QStringList addresses = hubAddresses(plan, found.hub);
    if (!found.hub && addresses.isEmpty()) // a cluster that was set up on IPv6 stays as it is
        return {};
    for (const Machine *machine : QList{found.hub} + newcomers) {
        if (machine && isIpv6Only(*machine))
            return {true, machine->name() + " has only IPv6"};
    }
    Network network;
    for (const QString &address : addresses) {
        const auto cutOff = std::ranges::find_if_not(
            newcomers, [&](const Machine *machine) { return isDirect(found, machine, address); });
        if (cutOff == newcomers.end())
            return {.hubAddress = address};
        const QString hub = found.hub ? found.hub->name() : plan.addressBook.first().name;
        network = {true, (*cutOff)->name() + " and " + hub + " cannot reach each other directly"};
    }
    return network;
}

} // namespace

Contacts parseContacts(const QByteArray &output)
{
    using enum Contact::Port;
    static const QMap<QString, Contact::Port> ports{{"refused", Refused}, {"open", Open}};
    Contacts contacts;
    for (const QString &line : QString::fromUtf8(output).split(u'\n')) {
        const QStringList fields = line.trimmed().split(u',');
        if (fields.size() == 6 && fields[0] == u"contact" && isIpv4(fields[1]))
            contacts[fields[1]] = {
                isIpv4(fields[2]) ? fields[2] : QString(), ports.value(fields[3], Silent),
                fields[4], fields[5]};
    }
    return contacts;
}

QList<const Machine *> newcomersOf(const Plan &plan, const Machine *hub)
{
    QList<const Machine *> newcomers;
    for (const Machine &machine : plan.machines) {
        if (machine.facts && !machine.node && &machine != hub)
            newcomers << &machine;
    }
    return newcomers;
}

QStringList hubAddresses(const Plan &plan, const Machine *hub)
{
    QStringList addresses;
    if (!hub) {
        addresses = plan.addressBook.value(0).direct;
    } else if (plan.wasFoundedOn(*hub->facts)) {
        addresses << hub->facts->nodeAddress;
    } else if (!hub->address.isEmpty()) {
        addresses << hub->address;
    } else { // the last one finds a VPN, when the host is a name
        addresses << hub->host << hub->facts->primaryAddress << hub->path.arrival;
        addresses.removeIf(
            [hub](const QString &ip) { return !hub->facts->addresses.contains(ip); });
    }
    addresses.removeIf(std::not_fn(isIpv4));
    addresses.removeDuplicates();
    return addresses;
}

Result<Network> chooseNetwork(const Plan &plan, const Reachability &found)
{
    const QString &wish = plan.request.mesh;
    const bool hasMesh = found.hub
                             ? plan.wasFoundedOn(*found.hub->facts) && found.hub->facts->isOnMesh
                             : std::ranges::any_of(plan.addressBook, &api::NodeAddresses::onMesh);
    if (hasMesh) {
        QD_TRY(require(wish != u"off", "This cluster has a mesh, which every node must use"));
        return Network{true};
    }
    if (wish == u"on")
        return Network{true, "it was requested"};
    const Network network = tryWithoutMesh(plan, found);
    if (!network.usesMesh)
        return network;
    if (wish == u"off")
        return Network{.hubAddress = hubAddresses(plan, found.hub).value(0)};
    QD_TRY(require(
        hasMeetingPoint(plan, found),
        network.reason +
            ", and no machine has a public address that all others can use. If a firewall is the "
            "cause, open TCP port 7443 between them, or set the mesh to off. Otherwise add a "
            "machine "
            "with a public address, or forward UDP port 51871 to one and set the mesh to on"));
    return network;
}

QStringList networkWarnings(const Plan &plan, const Machine &machine)
{
    QStringList warnings;
    const Network &network = plan.network;
    if (&machine == &plan.machines.front() && !network.reason.isEmpty())
        warnings << (plan.clusterId.isEmpty() ? "The cluster gets a WireGuard mesh, because "
                                              : "This turns the WireGuard mesh on, and restarts "
                                                "each node's agent, because ") +
                        network.reason;
    if (!machine.facts || machine.node || !plan.request.joins())
        return warnings;
    if (isIpv6Only(machine))
        warnings
            << (network.usesMesh
                    ? "It has only IPv6. Its pods use IPv4, so they cannot connect to the "
                      "Internet, and it cannot pull from registries without IPv6"
                    : "It has only IPv6, so without the mesh its pods have no network");
    if (!network.usesMesh)
        return warnings;
    if (!machine.address.isEmpty())
        warnings << "The mesh chooses its paths itself, so =" + machine.address + " has no effect";
    if (hasPublicIpv4(machine))
        warnings << kPublicNodeWarning
                 << "A firewall or router in front of it must admit UDP port 51871";
    if (hasPublicIpv4(machine) && !machine.isWorker)
        warnings << "As a voter, it stores every Secret. If you do not trust its provider, make it "
                    "a worker";
    return warnings;
}

Result<void> requireFreeRanges(const Plan &plan, const Facts &facts)
{
    QStringList ranges = plan.ranges;
    const api::NodeAddresses node = plan.addressBook.value(0);
    if (node.onMesh && !facts.isOnMesh) // an interrupted run has given it an address there
        ranges << node.address.section(u'.', 0, 1) + ".0.0/16";
    for (const QString &text : std::as_const(ranges)) {
        const auto [first, length] = QHostAddress::parseSubnet(text);
        for (const UsedNetwork &used : facts.networks) {
            const bool isInside = used.length >= length && used.address.isInSubnet(first, length);
            if (isInside || (!used.isRemote && first.isInSubnet(used.address, used.length)))
                return invalid(
                    "Its network " + used.text() + " overlaps the cluster's range " + text +
                    ". Renumber that network, or join it by hand with --skip-checks");
        }
    }
    return {};
}

QStringList networksToAvoid(const Plan &plan, const Machine &founder)
{
    constexpr int kDefaultRangePrefix = 16;
    constexpr qsizetype kMaxNetworks = 4000; // they must fit into a command line
    QStringList networks;
    for (const Machine *machine : newcomersOf(plan, &founder)) {
        for (const UsedNetwork &used : machine->facts->networks) {
            if (!used.isRemote || used.length >= kDefaultRangePrefix)
                networks << used.text();
        }
    }
    networks.removeDuplicates();
    return networks.mid(0, kMaxNetworks);
}

bool willEncryptPods(const Plan &plan, const Machine &founder)
{
    return plan.request.action == Action::Create && founder.facts->hasWireGuard;
}

bool hasPublicIpv4(const Machine &machine)
{
    // A router that changes the port forwards only that one.
    const SshPath &path = machine.path;
    return std::ranges::any_of(machine.facts->addresses, isPublicIpv4) ||
           (path.dialledPort == path.arrivalPort &&
            std::ranges::any_of(path.dialled, isPublicIpv4));
}

QString outsideAddressOf(const Machine &machine, const Plan &plan, const QString &nodeAddress)
{
    // An outside address makes a voter listen publicly, which must not undo a choice of private
    // addresses: by =ADDRESS, or by a cluster that has no outside address so far.
    const Network &network = plan.network;
    const bool isPrivateCluster =
        !plan.request.founds() && std::ranges::all_of(plan.addressBook, [](const auto &node) {
            return node.outside.isEmpty();
        });
    if (!network.usesMesh && (isPrivateCluster || !machine.address.isEmpty()))
        return {};
    const QHostAddress dialled(machine.path.dialled.value(0));
    if (!dialled.isGlobal() || !matchesWhole(machine.host, R"([\w:][\w.:-]*)"))
        return {}; // it has a meaning only on this computer
    // The mesh publishes a LAN address itself, and follows it when it changes.
    const bool isKnown =
        network.usesMesh ? machine.host == machine.facts->primaryAddress && !isPublic(machine.host)
                         : machine.path.dialled.contains(nodeAddress);
    return isKnown ? QString() : machine.host.chopped(machine.host.endsWith(u'.') ? 1 : 0);
}

} // namespace qd::provision
