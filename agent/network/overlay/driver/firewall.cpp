// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/driver/firewall.h"

#include "agent/network/overlay/engine/firewall_rules.h"

#include <QFile>
#include <QProcess>
#include <QStandardPaths>

namespace qd::network {
namespace {

constexpr int kIptablesTimeoutMs = 30'000;

Result<QByteArray>
runIptables(const QString &name, const QStringList &arguments, const QByteArray &input = {})
{
    QString program = QStandardPaths::findExecutable(name);
    if (program.isEmpty())
        program = QStandardPaths::findExecutable(name, {"/usr/sbin", "/sbin"});
    if (program.isEmpty())
        return fail(code::notFound, name + " was not found; install the package iptables");
    QProcess process;
    process.start(program, arguments);
    process.write(input);
    process.closeWriteChannel();
    if (!process.waitForFinished(kIptablesTimeoutMs))
        return fail(code::io, name + ": " + process.errorString());
    if (process.exitStatus() != QProcess::NormalExit || process.exitCode() != 0) {
        return fail(
            code::io,
            name + " failed: " + QString::fromUtf8(process.readAllStandardError()).simplified());
    }
    return process.readAllStandardOutput();
}

/// iptables-save omits a table that has rules which only nft can express. Every check would then
/// add the same rules again.
Result<void> checkTablesAreListed(const QByteArray &saved, const QByteArray &script)
{
    for (const QByteArray table : {"filter", "nat", "raw"}) {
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

Result<QByteArray> readFirewall()
{
    return runIptables(QStringLiteral("iptables-save"), {});
}

Result<void> updateFirewall(const std::function<QByteArray(const QByteArray &saved)> &changes)
{
    const auto done = readFirewall().and_then([&changes](const QByteArray &saved) {
        const QByteArray script = changes(saved);
        if (script.isEmpty())
            return Result<QByteArray>();
        return checkTablesAreListed(saved, script).and_then([&script] {
            return runIptables(
                QStringLiteral("iptables-restore"), {"--noflush", "--wait=10"}, script);
        });
    });
    if (!done)
        return fail(done.error().during(QStringLiteral("Cannot update the firewall")));
    return {};
}

Result<void> syncFirewall(const std::optional<LocalNetwork> &local)
{
    return updateFirewall(
        [&local](const QByteArray &saved) { return firewallChanges(saved, local); });
}

Result<void> enableForwarding()
{
    QFile file(QStringLiteral("/proc/sys/net/ipv4/ip_forward"));
    if (file.open(QIODevice::ReadOnly) && file.read(1) == "1")
        return {};
    file.close();
    if (file.open(QIODevice::WriteOnly | QIODevice::Unbuffered) && file.write("1") == 1)
        return {};
    return fail(code::io, "Cannot set net.ipv4.ip_forward: " + file.errorString());
}

} // namespace qd::network
