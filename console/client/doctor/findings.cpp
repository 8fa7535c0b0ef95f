// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/doctor/findings.h"

namespace qd::doctor {
namespace {

constexpr qint64 kMaxSkewUs = 2'000'000;
constexpr qint64 kMebibyte = 1 << 20;
constexpr qint64 kMinDiskBytes = 256 * kMebibyte;
constexpr qint64 kAmpleDiskBytes = 10'240 * kMebibyte;
constexpr qint64 kMinDiskPercent = 10;
constexpr qint64 kMinFreeInodes = 1'000;
/// The default election timeout.
constexpr qint64 kMaxSyncMs = 1'000;

/// Why a call did not succeed.
Finding notRun(Check check, const QString &node, const Error &error)
{
    if (error.code == code::denied && error.detail.contains("needed")) // not a certificate's fault
        return {
            check, Status::Unknown, node, "Not checked: this needs the operator role",
            "Use a profile with the operator or admin role."};
    return {check, Status::Unknown, node, "Not checked: " + error.text()};
}

bool isUnreachable(const Error &error)
{
    return error.code == code::nodeUnreachable || error.code == code::deadline;
}

QString secondsText(qint64 us)
{
    return QString::number(double(std::abs(us)) / 1e6, 'f', 1) + " s";
}

/// The findings of one node.
class NodeFindings {
public:
    NodeFindings(QList<Finding> &all, const Group &group, const Examination &own)
        : m_all(all)
        , m_group(group)
        , m_own(own)
    {
    }

    void addAll()
    {
        using enum Check;
        if (!m_own.clock)
            return addSilentAgent(m_own.clock.error());
        add(Agents, Status::Passed);
        addClock();
        if (!m_own.inspection)
            return addNotRun(
                {Ports, Disks, PodNetwork, Mtu, Services, Dns}, m_own.inspection.error());
        addDisk(m_own.inspection->disk);
        addPod(m_own.inspection->pod);
        if (!m_own.probes)
            return addNotRun({Ports, PodNetwork, Mtu, Services, Dns}, m_own.probes.error());
        for (const Probe &probe : *m_own.probes) {
            if (probe.check == Ports)
                addPort(probe);
            else if (probe.check == PodNetwork)
                addPodProbe(probe);
        }
        addService();
        addDns();
    }

private:
    void add(Check check, Status status, const QString &message = {}, const QString &fix = {})
    {
        m_all.append({check, status, nameOf(m_own), message, fix});
    }

    static QString nameOf(const Examination &each)
    {
        return shownName(each.node.name, each.node.id);
    }

    /// The commands for the firewall of `node`, if it seems to lack rules.
    static QString firewallFix(const Examination &node, const QString &otherwise)
    {
        if (!node.inspection || node.inspection->firewallCommands.isEmpty())
            return otherwise;
        return "On " + nameOf(node) + ", add these rules, also for the next boot: " +
               node.inspection->firewallCommands.join(u"; ");
    }

    void addNotRun(const QList<Check> &checks, const Error &error)
    {
        for (const Check check : checks)
            m_all.append(notRun(check, nameOf(m_own), error));
    }

    void addSilentAgent(Error error)
    {
        using enum Check;
        if (isUnreachable(error)) {
            add(Agents, Status::Failed, error.code == code::deadline ? "No response" : error.text(),
                "Check that " + m_own.node.address +
                    " is up, that quarterdeckd runs there, and that the voters may connect to its "
                    "control port (TCP 7443). If it is gone for good: qdctl node remove " +
                    nameOf(m_own));
            error = {code::nodeUnreachable, "the node is unreachable", {}, {}};
        } else {
            addNotRun({Agents}, error);
        }
        addNotRun({Ports, Clocks, Disks, PodNetwork, Mtu, Services, Dns}, error);
    }

    /// The reference is the median among the clocks that were read precisely.
    void addClock()
    {
        if (m_group.size() == 1)
            return add(Check::Clocks, Status::Skipped, "There is only one node");
        std::vector<const Examination *> precise;
        for (const Examination &each : m_group) {
            if (each.clock && each.clock->uncertaintyUs <= kMaxSkewUs / 2)
                precise.push_back(&each);
        }
        if (precise.size() < 2 || std::ranges::count(precise, &m_own) == 0)
            return add(
                Check::Clocks, Status::Unknown,
                "Not checked: too few nodes responded quickly enough to compare clocks");
        std::ranges::sort(precise, {}, [](const Examination *each) { return each->clock->us; });
        const Examination &reference = *precise[(precise.size() - 1) / 2];
        const qint64 skewUs = m_own.clock->us - reference.clock->us;
        const qint64 slackUs = m_own.clock->uncertaintyUs + reference.clock->uncertaintyUs;
        if (std::abs(skewUs) - slackUs <= kMaxSkewUs)
            return add(Check::Clocks, Status::Passed);
        add(Check::Clocks, Status::Failed,
            "The clock is " + secondsText(skewUs) + (skewUs > 0 ? " ahead of " : " behind ") +
                nameOf(reference),
            "Synchronize the clocks: timedatectl set-ntp true");
    }

    void addDisk(const api::DiskProbe &disk)
    {
        const QString space = QStringLiteral("%1 has %2 MiB of %3 MiB free")
                                  .arg(
                                      disk.path, QString::number(disk.availableBytes / kMebibyte),
                                      QString::number(disk.totalBytes / kMebibyte));
        const QString freeUp = "Free space with qdctl image prune or by vacuuming the journal, or "
                               "enlarge the file system.";
        const bool isLow = disk.availableBytes < kAmpleDiskBytes &&
                           disk.availableBytes < disk.totalBytes / 100 * kMinDiskPercent;
        if (disk.totalBytes > 0 && disk.availableBytes < kMinDiskBytes)
            add(Check::Disks, Status::Failed, space, freeUp);
        else if (disk.freeInodes >= 0 && disk.freeInodes < kMinFreeInodes)
            add(Check::Disks, Status::Failed,
                disk.path + QStringLiteral(" has %1 free inodes").arg(disk.freeInodes), freeUp);
        else if (!disk.error.isEmpty())
            add(Check::Disks, Status::Failed, "Cannot write to " + disk.path + ": " + disk.error,
                "Check the mount and the kernel's log: journalctl -k");
        else if (isLow)
            add(Check::Disks, Status::Warning, space, freeUp);
        else if (disk.syncMs > kMaxSyncMs && !m_own.node.worker)
            add(Check::Disks, Status::Warning,
                QStringLiteral("A sync took %1 ms in ").arg(disk.syncMs) + disk.path,
                "Slow syncs cause elections. Give the state directory a faster or less busy disk.");
        else
            add(Check::Disks, Status::Passed);
    }

    void addPod(const api::ProbePod &pod)
    {
        using enum Check;
        if (!pod.unavailable.isEmpty()) {
            for (const Check check : {PodNetwork, Mtu, Services, Dns})
                add(check, Status::Skipped, "The node runs no containers");
            return;
        }
        if (pod.id.isEmpty()) {
            add(PodNetwork, Status::Failed, "Cannot attach a probe pod: " + pod.error,
                "New pods fail in the same way. qdctl network status shows the overlay's state.");
            return addNotRun({Mtu, Services, Dns}, {code::io, "there is no probe pod", {}, {}});
        }
        if (pod.isForwardingBlocked)
            add(PodNetwork, Status::Failed, "The node does not forward its pods' packets",
                firewallFix(m_own, "In its firewall, allow forwarding from and to the pod range."));
        const bool hasPeers = std::ranges::any_of(m_group, [this](const Examination &each) {
            return &each != &m_own &&
                   (!each.inspection || each.inspection->pod.unavailable.isEmpty());
        });
        if (pod.hasOverlay || !hasPeers) {
            add(PodNetwork, Status::Passed);
        } else {
            add(PodNetwork, Status::Failed,
                "The node is not on the overlay, so other nodes cannot reach its pods",
                "Run qdctl network enable. If the overlay is enabled, qdctl network status shows "
                "the cause.");
            addNotRun({Mtu}, {code::io, "the node is not on the overlay", {}, {}});
        }
        if (!hasPeers)
            add(Mtu, Status::Skipped, "Only one node runs containers");
        if (m_own.inspection->dnsAddress.isEmpty()) {
            for (const Check check : {Services, Dns})
                add(check, Status::Skipped,
                    "Starts with the first use of the Kubernetes API, such as qdctl pod list");
        }
    }

    void addPort(const Probe &probe)
    {
        if (probe.outcome.error.isEmpty())
            return add(Check::Ports, Status::Passed);
        const QString port = QString::number(probe.target.port);
        const QString peer = nameOf(m_group[probe.peer]);
        add(Check::Ports, Status::Failed,
            "Cannot connect to TCP port " + port + " of " + peer + ": " + probe.outcome.error,
            firewallFix(
                m_group[probe.peer], "On " + peer + ", allow TCP " + port +
                                         " from the other nodes, for example: ufw allow from " +
                                         m_own.node.address + " to any port " + port +
                                         " proto tcp"));
    }

    /// A pair has one finding: that of its first failed probe.
    void addPodProbe(const Probe &echo)
    {
        if (echo.target.kind != u"echo")
            return;
        const QString peer = nameOf(m_group[echo.peer]);
        if (const Probe *const failed = firstFailure(Check::PodNetwork, echo.peer)) {
            add(Check::PodNetwork, Status::Failed,
                "Cannot reach the probe pod " + echo.target.address + " on " + peer + " over " +
                    transportOf(*failed) + ": " + failed->outcome.error,
                firewallFix(
                    m_group[echo.peer],
                    "Allow the overlay between the nodes (UDP 8285, or 8472 with "
                    "vxlan), and forwarding from and to the pod range. qdctl "
                    "network test checks the overlay without forwarding."));
        } else {
            add(Check::PodNetwork, Status::Passed);
        }
        const int mtu = m_own.inspection->pod.mtu;
        if (!echo.outcome.error.isEmpty())
            addNotRun({Check::Mtu}, {code::unreachable, peer + " cannot be reached", {}, {}});
        else if (echo.outcome.largestPacket >= mtu)
            add(Check::Mtu, Status::Passed);
        else
            add(Check::Mtu, Status::Failed,
                QStringLiteral("Packets of %1 bytes do not return from %2; those of %3 bytes do")
                    .arg(QString::number(mtu), peer, QString::number(echo.outcome.largestPacket)),
                "Give every node's interface an MTU that the network between them carries (ip link "
                "set DEVICE mtu BYTES), and then restart the pods.");
    }

    void addService()
    {
        const auto isFailure = [](const Probe &probe) {
            return probe.check == Check::Services && !probe.outcome.error.isEmpty();
        };
        const auto failures = std::ranges::count_if(*m_own.probes, isFailure);
        if (const Probe *const failed = firstFailure(Check::Services)) {
            add(Check::Services, Status::Failed,
                QStringLiteral(
                    "%1 of %2 connections to the Service default/kubernetes (%3) failed: ")
                        .arg(failures)
                        .arg(kServiceConnections)
                        .arg(failed->target.address) +
                    failed->outcome.error,
                "Check that nftables is installed and that every voter is up, and allow TCP 6443 "
                "on "
                "the voters from the nodes and from pods: ufw allow in on qd0 to any port 6443");
        } else if (hasProbed(Check::Services)) {
            add(Check::Services, Status::Passed);
        }
    }

    void addDns()
    {
        if (const Probe *const failed = firstFailure(Check::Dns)) {
            add(Check::Dns, Status::Failed,
                "Cannot query the name server " + failed->target.address + " over " +
                    transportOf(*failed) + ": " + failed->outcome.error,
                firewallFix(
                    m_own, "Check that nftables is installed, and allow UDP and TCP 753 from pods: "
                           "ufw allow in on qd0 to any port 753"));
        } else if (hasProbed(Check::Dns)) {
            add(Check::Dns, Status::Passed);
        }
    }

    static QString transportOf(const Probe &probe)
    {
        return probe.target.kind == u"tcp" ? "TCP" : "UDP";
    }

    bool hasProbed(Check check) const
    {
        return std::ranges::count(*m_own.probes, check, &Probe::check) > 0;
    }

    const Probe *firstFailure(Check check, qsizetype peer = -1) const
    {
        for (const Probe &probe : *m_own.probes) {
            if (probe.check == check && probe.peer == peer && !probe.outcome.error.isEmpty())
                return &probe;
        }
        return nullptr;
    }

    QList<Finding> &m_all;
    const Group &m_group;
    const Examination &m_own;
};

} // namespace

QList<Finding> findingsOf(const Group &group)
{
    QList<Finding> findings;
    for (const Examination &examination : group)
        NodeFindings(findings, group, examination).addAll();
    return findings;
}

QList<Finding> findingsOf(const Result<api::HealthReport> &health)
{
    using Severity = HealthProblem::Severity;
    if (!health)
        return {notRun(Check::Health, {}, health.error())};
    QList<Finding> findings;
    for (const HealthProblem &problem : health->problems) {
        const Status status = problem.severity == Severity::Error     ? Status::Failed
                              : problem.severity == Severity::Warning ? Status::Warning
                                                                      : Status::Unknown;
        const QString cause = problem.cause.isEmpty() ? QString() : ": " + problem.cause;
        findings.append(
            {Check::Health, status, problem.nodeName, problem.summary + cause, problem.remedy});
    }
    if (findings.isEmpty())
        findings.append({Check::Health, Status::Passed, {}});
    return findings;
}

} // namespace qd::doctor
