// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/driver/wireguard.h"

#include "shared/os/files.h"
#include "shared/os/process.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QFileInfo>
#include <net/if.h>
#include <unistd.h>

namespace qd::network {
namespace {

constexpr int kWireGuardToolMs = 10'000;
constexpr qsizetype kMaxKeyFileBytes = 256;
constexpr qsizetype kMaxToolErrorLength = 200;

Result<QByteArray> runWireGuardTool(const os::Command &command)
{
    QD_TRY_ASSIGN(ran, os::runBlocking(command));
    if (ran->exitCode == 0)
        return ran->output.trimmed();
    // wireguard-go prints a banner to standard error, and its errors to standard output.
    const QString printed =
        QString::fromUtf8(ran->errors + ran->output).trimmed().section(u'\n', -1);
    return fail(
        code::io, command.arguments.first() + " failed: " + printed.left(kMaxToolErrorLength));
}

Result<QString> findWg()
{
    const QString program = os::findProgram(QStringLiteral("wg"));
    if (program.isEmpty())
        return fail(code::unsupported, "wg was not found. Run apt install wireguard-tools");
    return program;
}

/// Empty if the kernel has created the device. Otherwise the program that can.
Result<QString> addDeviceOrFindDaemon(Netlink &netlink, const QString &name)
{
    const auto added = netlink.addLink(name, "wireguard");
    if (added)
        return QString();
    const QString program = os::findProgram(QStringLiteral("wireguard-go"));
    if (program.isEmpty()) {
        return fail(
            code::unsupported, "The kernel cannot create a WireGuard device (" +
                                   added.error().text() + "). Run apt install wireguard-go");
    }
    return program;
}

} // namespace

Result<QByteArray> runWg(const QStringList &words, const QByteArray &input)
{
    QD_TRY_ASSIGN(program, findWg());
    return runWireGuardTool({QStringList{*program} + words, kWireGuardToolMs, input});
}

Result<QByteArray> WireGuard::publicKey()
{
    if (!m_publicKey.isEmpty())
        return m_publicKey;
    if (!QFileInfo::exists(m_keyPath)) {
        QD_TRY_ASSIGN(made, runWg({"genkey"}));
        QD_TRY(makeDirectory(QFileInfo(m_keyPath).path()));
        QD_TRY(replaceFile(m_keyPath, *made + '\n', 0600));
    }
    QD_TRY_ASSIGN(stored, readTextFile(m_keyPath, kMaxKeyFileBytes));
    m_privateKey = stored->trimmed();
    if (!isWireGuardKey(m_privateKey))
        return fail(code::corrupt, m_keyPath + " is damaged. Delete it to get a new key");
    QD_TRY_ASSIGN(derived, runWg({"pubkey"}, m_privateKey));
    m_publicKey = *derived;
    return m_publicKey;
}

Result<void> WireGuard::checkTools(Netlink &netlink, bool needsKernel)
{
    QD_TRY(checkSupport(netlink, needsKernel));
    QD_TRY(publicKey());
    return {};
}

Result<void> WireGuard::checkSupport(Netlink &netlink, bool needsKernel)
{
    QD_TRY(findWg());
    constexpr char trial[] = "flannel-trial";
    if (if_nametoindex(trial) == 0) {
        QD_TRY_ASSIGN(daemon, addDeviceOrFindDaemon(netlink, trial));
        if (needsKernel && !daemon->isEmpty())
            return fail(
                code::unsupported, "The kernel lacks WireGuard, and wireguard-go is slower");
    }
    Link link;
    link.index = int(if_nametoindex(trial));
    return link.index == 0 ? Result<void>() : netlink.remove(link);
}

Result<void> WireGuard::createDevice(Netlink &netlink, const QString &name)
{
    QD_TRY_ASSIGN(program, addDeviceOrFindDaemon(netlink, name));
    if (program->isEmpty())
        return {};
    os::Command command{{*program, name}, kWireGuardToolMs};
    // With LOG_LEVEL in its environment, the daemon would keep the agent's pipes.
    command.environment = QStringList{"LANG=C"};
    command.directory = QStringLiteral("/");
    command.closesDescriptors = true;
    command.childSetup = [] { setsid(); };
    QD_TRY(runWireGuardTool(command));
    return {};
}

Result<void>
WireGuard::configure(int device, const Assignment &assignment, QMap<Subnet, QString> &peerErrors)
{
    QD_TRY(publicKey());
    const std::pair wanted(device, wireGuardConfig(assignment, m_privateKey, peerErrors));
    if (wanted == m_configured)
        return {};
    m_configured = {};
    QD_TRY(runWg({"syncconf", kWireGuardDevice, "/dev/stdin"}, wanted.second));
    m_configured = wanted;
    return {};
}

Result<void> WireGuard::checkHandshakes(const Assignment &assignment)
{
    QD_TRY_ASSIGN(times, runWg({"show", kWireGuardDevice, "latest-handshakes"}));
    for (const auto &[subnet, holder] : assignment.peers) {
        if (holder.publicKey.isEmpty())
            return fail(code::conflict, "The lease " + subnet.text() + " has no WireGuard key");
        if (!times->contains(holder.publicKey) ||
            times->contains(QByteArray(holder.publicKey + "\t0"))) {
            return fail(
                code::unreachable,
                QStringLiteral(
                    "No WireGuard handshake with %1. Allow UDP port %2 between the nodes")
                    .arg(formatIpv4(holder.publicIp))
                    .arg(assignment.config.listenPort));
        }
    }
    return {};
}

} // namespace qd::network
