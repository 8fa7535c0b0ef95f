// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/driver/host.h"

#include "agent/network/overlay/driver/files.h"
#include "agent/network/overlay/driver/firewall.h"
#include "agent/network/overlay/driver/used_ranges.h"
#include "shared/async/async.h"
#include "shared/os/files.h"
#include "shared/os/proc.h"

#include <QFile>
#include <filesystem>

namespace qd::network {
namespace {

/// Removes the previous subnet's gateways from the bridges, where they would capture traffic for a
/// subnet that another node may lease. The runtimes add the new gateways.
Result<void> syncBridges(
    Netlink &netlink, const std::optional<Subnet> &previous,
    const std::optional<LocalNetwork> &local, HostReport &report)
{
    QD_TRY_ASSIGN(addresses, netlink.addresses());
    for (const Address &address : *addresses) {
        const bool isDocker = address.label == u"docker0";
        if ((!isDocker && address.label != u"qd0") ||
            (local && local->subnet.contains(address.address)))
            continue;
        if (previous && previous->contains(address.address)) {
            if (const auto removed = netlink.remove(address); !removed)
                return fail(
                    removed.error().during("Cannot remove the address of " + address.label));
            report.readdressedBridges.append(address.label);
        } else if (local && (isDocker || local->nativeRange())) {
            report.bridgeWarnings.append(
                address.label + " has the address " + address.address.text() +
                ", outside this node's subnet, so other nodes cannot reach its containers. " +
                (isDocker ? "To move Docker to the overlay, which stops its containers, run: "
                            "systemctl daemon-reload && systemctl restart docker. Its settings "
                            "must not include bip"
                          : "Replace its pods, and run qdctl container restart for the others"));
        }
    }
    return {};
}

QStringList routeConflicts(const LocalNetwork &local)
{
    auto used = readUsedRanges();
    if (!used)
        return {used.error().text()};
    // Other runtimes may use parts of the node's subnet, and syncBridges() reports Docker's.
    used->removeIf([&local](const UsedRange &each) {
        return local.subnet.contains(each.range) || each.description.endsWith(u" docker0");
    });
    const QString conflict = findConflict(local.network, *used);
    if (conflict.isEmpty())
        return {};
    return {"The pod network " + local.network.text() + " overlaps " + conflict};
}

std::optional<Subnet> savedSubnet(const QString &path)
{
    const auto saved = parseAssignment(readOrEmpty(path));
    return saved ? std::optional(saved->subnet) : std::nullopt;
}

} // namespace

Host::Host(HostPaths paths)
    : m_paths(std::move(paths))
    , m_dataPath(m_paths.wireGuardKey)
{
    m_worker.setMaxThreadCount(1);
}

template <class T, class Work>
Task<T> Host::onWorker(Work work)
{
    return inWorker(m_worker, [work = std::move(work)]() -> Result<T> {
        QD_TRY_ASSIGN(netlink, Netlink::open());
        return work(**netlink);
    });
}

Task<> Host::checkNoFlanneld()
{
    return onWorker<void>([](Netlink &) -> Result<void> {
        for (const pid_t pid : allProcesses()) {
            std::error_code unreadable;
            if (procFile(pid, "comm") == "flanneld\n" &&
                std::filesystem::equivalent(
                    "/proc/" + std::to_string(pid) + "/ns/net", "/proc/self/ns/net", unreadable)) {
                return fail(
                    code::conflict,
                    "flanneld (PID " + QString::number(pid) +
                        ") runs on this node. Stop it, or start the agent with --overlay off");
            }
        }
        return {};
    });
}

Task<Uplink> Host::findUplink(FlannelOptions options, QString nodeIp)
{
    return onWorker<Uplink>(
        [options = std::move(options), nodeIp = std::move(nodeIp)](Netlink &netlink) {
            return network::findUplink(netlink, options, nodeIp);
        });
}

Task<QByteArray> Host::wireGuardPublicKey()
{
    return inWorker(m_worker, &WireGuard::publicKey, &m_dataPath.wireGuard());
}

Task<> Host::checkWireGuard(bool needsKernel, QString uplink)
{
    return onWorker<void>([this, needsKernel, uplink](Netlink &netlink) -> Result<void> {
        QD_TRY(m_dataPath.wireGuard().checkTools(netlink, needsKernel));
        return checkFirewallAdmitsTunnel(uplink);
    });
}

Task<> Host::checkHandshakes(Assignment assignment)
{
    return inWorker(m_worker, WireGuard::checkHandshakes, std::move(assignment));
}

Task<HostReport> Host::apply(Plan plan, QString subnetFile)
{
    return onWorker<HostReport>([this, plan = std::move(plan), file = std::move(subnetFile)](
                                    Netlink &netlink) { return applyWith(netlink, plan, file); });
}

Task<HostReport> Host::remove(QString subnetFile)
{
    return onWorker<HostReport>([this, file = std::move(subnetFile)](Netlink &netlink) {
        HostReport bridges;
        return syncBridges(netlink, savedSubnet(m_paths.assignment), std::nullopt, bridges)
            .and_then([&] { return removeWith(netlink, file); })
            .map([&bridges](HostReport report) {
                report.readdressedBridges = bridges.readdressedBridges;
                return report;
            });
    });
}

Result<void> Host::removeNow(const QString &subnetFile)
{
    m_worker.waitForDone();
    QD_TRY_ASSIGN(netlink, Netlink::open());
    return removeWith(**netlink, subnetFile).map([](const HostReport &) {});
}

Result<HostReport> Host::applyWith(Netlink &netlink, const Plan &plan, const QString &subnetFile)
{
    const LocalNetwork local = plan.local();
    HostReport report;
    QD_TRY(syncBridges(netlink, savedSubnet(m_paths.assignment), local, report));
    // A full disk must not take the network down.
    if (const auto saved = updateFile(m_paths.assignment, formatAssignment(plan.assignment));
        !saved)
        report.warnings.append(saved.error().text());

    const auto dataPath =
        enableForwarding().and_then([&] { return m_dataPath.apply(netlink, plan); });
    QD_TRY(dataPath);
    report.dataPath = *dataPath;

    if (plan.assignment.config.backend != Backend::Alloc) // whose routes are the user's
        report.warnings += routeConflicts(local);
    return writeEnvironment(local, subnetFile).map([&report](bool dockerOptionsChanged) {
        report.dockerOptionsChanged = dockerOptionsChanged;
        return report;
    });
}

Result<HostReport> Host::removeWith(Netlink &netlink, const QString &subnetFile)
{
    return m_dataPath.remove(netlink)
        .and_then([] { return syncFirewall(std::nullopt); })
        .and_then([&] { return writeEnvironment(std::nullopt, subnetFile); })
        .map([this](bool dockerOptionsChanged) {
            QFile::remove(m_paths.assignment);
            HostReport report;
            report.dockerOptionsChanged = dockerOptionsChanged;
            return report;
        });
}

/// Returns whether Docker's options changed. They come last, so that no failure hides a change.
Result<bool>
Host::writeEnvironment(const std::optional<LocalNetwork> &local, const QString &subnetFile)
{
    if (const QString old = std::exchange(m_subnetFile, subnetFile);
        !old.isEmpty() && old != subnetFile)
        QFile::remove(old);
    auto written = updateFile(subnetFile, local ? subnetEnvironment(*local) : QByteArray());
    if (written)
        written =
            updateFile(m_paths.nativeEnvironment, local ? nativeEnvironment(*local) : QByteArray());
    if (!written)
        return written;
    const QByteArray existing = readOrEmpty(m_paths.dockerEnvironment);
    const QByteArray wanted = dockerEnvironment(local, existing);
    const auto sortedLines = [](const QByteArray &text) {
        QByteArrayList lines = text.split('\n');
        lines.removeAll(QByteArray());
        std::sort(lines.begin(), lines.end());
        return lines;
    };
    if (sortedLines(existing) == sortedLines(wanted))
        return false;
    return updateFile(m_paths.dockerEnvironment, wanted);
}

} // namespace qd::network
