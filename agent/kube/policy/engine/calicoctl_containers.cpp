// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/engine/calicoctl_planner.h"
#include "shared/formats/kube/json.h"

#include <QJsonDocument>
#include <QRegularExpression>

namespace qd::policy {
namespace {

QString assignmentKey(const network::Subnet &pool, Ipv4 address)
{
    return "/calico/v1/ipam/v4/assignment/" + pool.text('-') + u'/' + network::formatIpv4(address);
}

QJsonArray hostNets(QList<Ipv4> addresses)
{
    std::sort(addresses.begin(), addresses.end());
    QJsonArray nets;
    for (const Ipv4 address : std::as_const(addresses))
        nets.append(network::Subnet{address, 32}.text());
    return nets;
}

} // namespace

Result<void> CalicoPlanner::containerCommand()
{
    static const QRegularExpression interface(R"(\A[A-Za-z][A-Za-z0-9_.-]{0,14}\z)");
    const QString name = containerNamedIn(m_command.arguments);
    const bool adds = is("container add * *", {"interface"});
    const bool changesAddress =
        is("container * ip add *", {"interface"}) || is("container * ip remove *", {"interface"});
    if (!adds && !changesAddress && !is("container remove *") && !is("container * endpoint show") &&
        !is("container * profile * ..."))
        return unknownCommand();
    if (!interface.match(m_options.value("interface", "eth1")).hasMatch())
        return refuse("Invalid interface name specified.");

    const auto &container = m_command.container;
    // The endpoint of a deleted container stays until it is removed.
    const auto workload = std::ranges::find_if(m_calico.workloads, [&](const Workload &each) {
        return each.host == m_command.host &&
               (container ? each.workloadId == container->id
                          : each.workloadId == name || each.name == name);
    });
    const bool exists = workload != m_calico.workloads.end();
    if (!container && (!exists || adds || changesAddress))
        return refuse("Container " + name + " was not found.");
    if (adds && exists)
        return refuse(name + " has already been configured with Calico Networking.");
    if ((adds || changesAddress) && container->pid <= 0)
        return refuse(name + " is not currently running.");
    if (adds)
        return addContainer(name);
    if (!exists)
        return refuse("Container " + name + " doesn't contain any endpoints");
    if (is("container remove *")) {
        removeWorkload(*workload);
        print("Removed Calico interface from " + name);
        return {};
    }
    if (is("container * endpoint show")) {
        print(workload->endpointId);
        return {};
    }
    if (!workload->problem.isEmpty())
        return refuse("Cannot read " + workload->key + ": " + workload->problem);
    return changesAddress ? changeAddress(name, *workload) : changeProfiles(*workload);
}

Result<void> CalicoPlanner::addContainer(const QString &name)
{
    const Container &container = *m_command.container;
    if (container.address == u"host")
        return refuse("Can't add " + name + " to Calico because it is running NetworkMode = host.");
    QD_TRY_ASSIGN(address, parseAddress(m_words[3]));
    QD_TRY(assign(*address));
    const QString id = QString::fromLatin1(m_command.random.left(16).toHex());
    const QString mac = "02:" + QString::fromLatin1(m_command.random.right(5).toHex(':'));
    const QString outer = "cali" + id.left(11);
    const QString inner = m_options.value("interface", "eth1");
    const QString gateway = network::formatIpv4(m_calico.hosts[m_command.host].address);
    put(kHostKeys + m_command.host + "/workload/docker/" + container.id + "/endpoint/" + id,
        QJsonObject{
            {"state", "active"},
            {"name", outer},
            {"mac", mac},
            {"profile_ids", QJsonArray()},
            {"ipv4_nets", hostNets({*address})},
            {"ipv6_nets", QJsonArray()},
            {"ipv4_gateway", gateway},
            {"ipv6_gateway", QJsonValue()},
            {"labels", QJsonObject{{"name", container.name}}}});
    m_plan.addedInterface = outer;
    m_plan.programs.append(
        {"ip", "link", "add", outer, "up", "type", "veth", "peer", "name", inner, "address", mac,
         "netns", QString::number(container.pid)});
    runInside("address add " + m_words[3] + "/32 dev " + inner);
    runInside("link set dev " + inner + " up");
    runInside("route replace " + gateway + " dev " + inner);
    runInside("route replace default via " + gateway + " dev " + inner);
    return {};
}

void CalicoPlanner::removeWorkload(const Workload &workload)
{
    remove(workload.key.section(u'/', 0, -3));
    for (const Ipv4 address : workload.addresses)
        release(address);
    if (!workload.interface.isEmpty())
        m_plan.removedInterfaces.append(workload.interface);
}

Result<void> CalicoPlanner::changeAddress(const QString &name, const Workload &workload)
{
    const QString text = m_words[4];
    QD_TRY_ASSIGN(address, parseAddress(text));
    const bool adds = m_words[3] == u"add";
    QList<Ipv4> addresses = workload.addresses;
    if (adds) {
        QD_TRY(assign(*address));
        addresses.append(*address);
    } else if (!addresses.removeOne(*address)) {
        return refuse("IP address is not assigned to container.");
    } else if (addresses.isEmpty()) {
        return refuse("This is the container's last address. Use calicoctl container remove.");
    } else {
        release(*address);
    }
    QJsonObject json = workload.json;
    json.insert(u"ipv4_nets", hostNets(addresses));
    put(workload.key, json);
    runInside(
        (adds ? "address add " : "address delete ") + text + "/32 dev " +
        m_options.value("interface", "eth1"));
    print("IP " + text + (adds ? " added to " : " removed from ") + name);
    return {};
}

Result<void> CalicoPlanner::changeProfiles(const Workload &workload)
{
    const QString verb = m_words[3];
    const QStringList names = m_words.mid(4);
    if (verb != u"set" && (names.isEmpty() || (verb != u"append" && verb != u"remove")))
        return unknownCommand();
    QStringList profiles = verb == u"set" ? QStringList() : workload.profiles;
    for (const QString &name : names) {
        if (verb == u"remove") {
            if (!profiles.removeOne(name))
                return refuse("Profile " + name + " is not in endpoint profile list.");
        } else if (!m_calico.profiles.contains(name)) {
            return refuse("Profile with name " + name + " was not found.");
        } else if (profiles.contains(name)) {
            return refuse("Profile " + name + " is already in endpoint profile list");
        } else {
            profiles.append(name);
        }
    }
    QJsonObject json = workload.json;
    json.insert(u"profile_ids", QJsonArray::fromStringList(profiles));
    put(workload.key, json);
    print(
        "Profiles " + names.join(", ") +
        (verb == u"set"      ? " set"
         : verb == u"append" ? " appended"
                             : " removed"));
    return {};
}

Result<Ipv4> CalicoPlanner::parseAddress(const QString &text) const
{
    const auto address = network::parseIpv4(text);
    if (!address && text.contains(u':') && !text.contains(u'/') && parseCidr(text))
        return refuse("This node is not configured for IPv6.");
    if (!address)
        return refuse("Invalid IP address specified.");
    if (const CalicoHost host = m_calico.hosts.value(m_command.host);
        !host.isManaged || host.address == 0)
        return refuse("This node is not configured for IPv4.");
    return *address;
}

Result<void> CalicoPlanner::assign(Ipv4 address)
{
    const auto pool = m_calico.poolOf(address);
    if (!pool)
        return refuse(network::formatIpv4(address) + " is not in any configured pools");
    const auto isHost = [address](const CalicoHost &host) { return host.address == address; };
    if (m_command.nodeAddresses.contains(address) || std::ranges::any_of(m_calico.hosts, isHost))
        return refuse(network::formatIpv4(address) + " is the address of a node.");
    for (const network::Subnet &subnet : m_command.localSubnets) {
        if (subnet.contains(address))
            return refuse(
                network::formatIpv4(address) + " is in this node's subnet " +
                subnet.masked().text() + ". Choose an address outside it.");
    }
    const auto hasIt = [address](const Workload &each) { return each.addresses.contains(address); };
    if (m_command.keys.contains(assignmentKey(*pool, address)) ||
        std::ranges::any_of(m_calico.workloads, hasIt))
        return refuse("IP address is already assigned in pool " + pool->text());
    put(assignmentKey(*pool, address), m_command.host.toUtf8());
    return {};
}

void CalicoPlanner::release(Ipv4 address)
{
    for (const network::Subnet &pool : m_calico.pools)
        remove(assignmentKey(pool, address));
}

void CalicoPlanner::runInside(const QString &arguments)
{
    const QString space = QStringLiteral("--net=/proc/%1/ns/net").arg(m_command.container->pid);
    m_plan.programs.append(QStringList{"nsenter", space, "ip"} + arguments.split(u' '));
}

} // namespace qd::policy
