// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/firewall/iptables.h"

#include "agent/network/firewall/chain.h"
#include "shared/os/files.h"
#include "shared/os/process.h"

namespace qd::network {
namespace {

constexpr int kIptablesTimeoutMs = 30'000;

Result<QByteArray> runIptables(os::Command command)
{
    const QString name = command.arguments.first();
    command.arguments.first() = os::findProgram(name);
    if (command.arguments.first().isEmpty())
        return fail(code::notFound, name + " was not found; install the package iptables");
    const auto ran = os::runBlocking(command);
    if (!ran)
        return fail(code::io, name + ": " + ran.error().text());
    if (ran->exitCode != 0)
        return fail(code::io, name + " failed: " + QString::fromUtf8(ran->errors).simplified());
    return ran->output;
}

/// iptables-save omits a table that has rules which only nft can express. Every check would then
/// add the same rules again.
Result<void> checkTablesAreListed(const QByteArray &saved, const QByteArray &script)
{
    for (const QByteArray table : {"filter", "mangle", "nat", "raw"}) {
        if (script.contains('*' + table + '\n') &&
            saved.contains("Table `" + table + "' is incompatible")) {
            return fail(
                code::unsupported, "the nftables table ip " + QString::fromLatin1(table) +
                                       " has rules that iptables cannot read; move them to a "
                                       "table of another name");
        }
    }
    return {};
}

} // namespace

Result<QByteArray> readFirewall(IpVersion version)
{
    return runIptables(
        {{version == IpVersion::V4 ? "iptables-save" : "ip6tables-save"}, kIptablesTimeoutMs});
}

Result<void>
updateFirewall(const std::function<QByteArray(const QByteArray &saved)> &changes, IpVersion version)
{
    const QString restore = version == IpVersion::V4 ? "iptables-restore" : "ip6tables-restore";
    const auto done = readFirewall(version).and_then([&](const QByteArray &saved) {
        const QByteArray script = changes(saved);
        if (script.isEmpty())
            return Result<QByteArray>();
        return checkTablesAreListed(saved, script).and_then([&] {
            return runIptables({{restore, "--noflush", "--wait=10"}, kIptablesTimeoutMs, script});
        });
    });
    if (!done)
        return fail(done.error().during(QStringLiteral("Cannot update the firewall")));
    return {};
}

Result<void> setFirewallRule(const QString &rule, bool isPresent)
{
    return updateFirewall(
        [&](const QByteArray &saved) { return ruleChanges(saved, rule.toLatin1(), isPresent); });
}

Result<void> enableForwarding()
{
    const QString path = QStringLiteral("/proc/sys/net/ipv4/ip_forward");
    if (readOrEmpty(path, 1) == "1" || writeKernelFile(path, "1"))
        return {};
    return errnoFailure("Cannot set net.ipv4.ip_forward");
}

} // namespace qd::network
