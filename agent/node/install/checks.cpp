// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/install/checks.h"

#include <QRegularExpression>
#include <optional>

namespace qd::install {
namespace {

QString protocolOf(const Port &port)
{
    return port.isUdp ? QStringLiteral("udp") : QStringLiteral("tcp");
}

QString nameOf(const Port &port)
{
    return QString::number(port.number) + u'/' + protocolOf(port);
}

Finding portInUse(const Port &port)
{
    const QString user = port.user.isEmpty() ? QStringLiteral("another program") : port.user;
    QString remedy = QStringLiteral("Stop and disable that program");
    if (!port.setting.isEmpty())
        remedy += QStringLiteral(", or set %1 in /etc/quarterdeck/agent.toml").arg(port.setting);
    return {true, QStringLiteral("port %1 is in use by %2").arg(nameOf(port), user), remedy};
}

/// A rule can also admit a port without naming it, so this is only a warning.
std::optional<Finding> checkFirewall(const MachineFacts &facts)
{
    static const QRegularExpression dropsInput(
        QStringLiteral("hook input .*policy drop|-P INPUT DROP|table inet firewalld"));
    if (!facts.firewallRules.contains(dropsInput))
        return std::nullopt;
    const bool isUfw = facts.firewallRules.contains(u"ufw-");
    const bool isFirewalld = facts.firewallRules.contains(u"firewalld");
    QStringList closed;
    QStringList commands;
    for (const Port &port : facts.ports) {
        const QRegularExpression rule(QStringLiteral("dports? [\\d{, ]*\\b%1\\b").arg(port.number));
        if (!port.isBetweenNodes || facts.firewallRules.contains(rule))
            continue;
        closed << nameOf(port);
        const QString form = isUfw         ? "ufw allow from %1 to any port %2 proto %3"
                             : isFirewalld ? "allow from %1: %2/%3"
                                           : "in the input chain: ip saddr %1 %3 dport %2 accept";
        commands << form.arg(facts.network, QString::number(port.number), protocolOf(port));
    }
    if (closed.isEmpty())
        return std::nullopt;
    return Finding{
        false, "the firewall drops input and has no rule for " + closed.join(u", "),
        "Open these ports to the other nodes:\n      " + commands.join(u"\n      ")};
}

} // namespace

QList<Finding> checkMachine(const MachineFacts &facts)
{
    if (facts.network.isEmpty())
        return {
            {true, QStringLiteral("%1 is not an address of this machine").arg(facts.address),
             "Specify --address with one that `ip address` lists"}};
    QList<Finding> findings;
    if (!facts.missingPackages.isEmpty())
        findings.append(
            {true, "programs that pods need are missing",
             "Run: apt install " + facts.missingPackages.join(u' ')});
    if (!facts.missingKernelFeatures.isEmpty())
        findings.append(
            {true, "the kernel does not provide " + facts.missingKernelFeatures.join(u", "),
             "Boot Debian's kernel. After a kernel upgrade, reboot so that its modules can load"});
    if (!facts.hasMemoryController)
        findings.append(
            {false, "the memory cgroup controller is off, so memory limits have no effect",
             "Add cgroup_enable=memory to the kernel's command line and reboot"});
    for (const Port &port : facts.ports) {
        if (port.isInUse)
            findings.append(portInUse(port));
    }
    for (const auto &[range, use] : facts.rangeConflicts)
        findings.append(
            {true, QStringLiteral("the cluster's range %1 overlaps %2").arg(range, use),
             "Renumber that network, or create the cluster with other ranges"});
    if (!facts.isClockSynchronized)
        findings.append(
            {false, "the clock is not synchronized, and certificates depend on it",
             "Run a time service, such as systemd-timesyncd or chrony"});
    if (const auto firewall = checkFirewall(facts))
        findings.append(*firewall);
    return findings;
}

} // namespace qd::install
