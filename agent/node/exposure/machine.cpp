// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/exposure/machine.h"

#include "agent/kube/proxy/sockets.h"
#include "agent/network/firewall/iptables.h"
#include "agent/network/mesh/device.h"
#include "shared/os/proc.h"
#include "shared/os/process.h"
#include "shared/os/socket_owners.h"

#include <QNetworkInterface>
#include <unistd.h>

namespace qd::exposure {
namespace {

constexpr int kListRulesTimeoutMs = 5'000;

/// All addresses of the interfaces that lead to other machines, so also the floating ones.
void readAddresses(Machine &machine)
{
    QStringList outer = mesh::localAddresses();
    for (QString &address : outer)
        address = address.section(u'/', 0, 0);
    const auto isOuter = [&outer](const auto &each) {
        return outer.contains(each.ip().toString());
    };
    for (const QNetworkInterface &interface : QNetworkInterface::allInterfaces()) {
        const QList<QNetworkAddressEntry> entries = interface.addressEntries();
        for (const QNetworkAddressEntry &entry : entries) {
            if (entry.ip().isGlobal() && std::ranges::any_of(entries, isOuter))
                machine.addresses.emplace_back(interface.name(), entry.ip());
        }
    }
}

Result<void> readRules(firewall::Ruleset &set)
{
    QD_TRY_ASSIGN(ipv4, network::readFirewall());
    QD_TRY(firewall::readIptables(set, "ip", *ipv4));
    if (const auto ipv6 = network::readFirewall(network::IpVersion::V6)) // a kernel may lack it
        QD_TRY(firewall::readIptables(set, "ip6", *ipv6));
    const os::Command nft{
        {os::findProgram("nft"), "--json", "list", "ruleset"}, kListRulesTimeoutMs};
    QD_TRY_ASSIGN(listed, os::runBlocking(nft));
    return firewall::readNftables(set, listed->output);
}

/// A port of Docker, a pod's host port, or a rule of the user. The caller sets the port.
Listener forwardedBy(const QString &chain, const firewall::Rule &rule, const Known &known)
{
    using enum firewall::Match::Field;
    const QString pod = known.pods.value(rule.target.section(u':', 0, 0));
    const QString any = chain.startsWith(u"ip6") ? "::" : "0.0.0.0";
    const QString by = chain.endsWith(u" DOCKER") ? "Docker" : "iptables";
    Listener listener{
        rule.valuesOf(Protocol).value(0), 0,
        QHostAddress(rule.valuesOf(Destination).value(0, any).section(u'/', 0, 0)),
        pod.isEmpty() ? QString(by + " forwards it to " + rule.target) : QString("Pod " + pod),
        pod.isEmpty() ? Listener::Path::Forwarded : Listener::Path::ToPod};
    for (const firewall::Match &match : rule.matches) {
        if (match.field == Source && !match.isNegated)
            listener.allowed = match.ranges;
        else if (match.field == Interface)
            listener.interface = match;
    }
    return listener;
}

QString describeProgram(pid_t pid)
{
    const QString name = QString::fromUtf8(procFile(pid, "comm")).trimmed();
    const QString unit = QString::fromUtf8(procFile(pid, "cgroup")).trimmed().section(u'/', -1);
    if (name == u"haproxy" && unit.contains(u"ingress"))
        return "The ingress; see the routes";
    return "Program " + name + (unit.endsWith(u".service") ? " of " + unit : QString());
}

Result<void> readSockets(Machine &machine, const Known &known)
{
    QD_TRY_ASSIGN(sockets, kube::proxy::listeningSockets());
    const QHash<quint64, pid_t> owners = os::socketOwners();
    for (const kube::proxy::ListeningSocket &socket : *sockets) {
        const QString protocol = socket.port.first == kube::proxy::Protocol::Tcp ? "tcp" : "udp";
        const int port = socket.port.second;
        const pid_t owner = owners.value(socket.inode);
        QString reason = owner == 0 ? "The kernel" : describeProgram(owner);
        if (owner == 0 || owner == getpid())
            reason = known.ownPorts.value(QString::number(port) + u'/' + protocol, reason);
        const bool isDual = socket.address == QHostAddress::AnyIPv6 && !socket.isIpv6Only;
        machine.listeners.append(
            {protocol, port, isDual ? QHostAddress(QHostAddress::Any) : socket.address, reason});
    }
    return {};
}

} // namespace

Result<api::OpenPorts> listOpenPorts(const Known &known)
{
    Machine machine{.listeners = known.services};
    QStringList warnings;
    readAddresses(machine);
    if (const auto read = readRules(machine.rules); !read)
        warnings << read.error().during("The firewall's rules are not counted").text();
    for (const auto &[chain, rules] : machine.rules.chains.asKeyValueRange()) {
        for (const firewall::Rule &rule : std::as_const(rules)) {
            if (rule.verdict != firewall::Rule::Verdict::Translate || chain.endsWith(u"OUTPUT"))
                continue;
            Listener listener = forwardedBy(chain, rule, known);
            const QStringList ports = rule.valuesOf(firewall::Match::Field::Port);
            for (const QString &port : ports.isEmpty() ? QStringList("1:65535") : ports) {
                listener.port = port.toInt();
                if (listener.port != 0)
                    machine.listeners << listener;
                else
                    warnings << "iptables also forwards the ports " + port + " to " + rule.target;
            }
        }
    }
    QD_TRY(readSockets(machine, known));
    return api::OpenPorts{openPorts(machine), warnings};
}

} // namespace qd::exposure
