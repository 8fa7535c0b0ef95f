// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/firewall/host.h"

#include "agent/cluster/config/config.h"
#include "shared/os/files.h"
#include "shared/os/process.h"
#include "shared/os/replace_file.h"
#include "shared/protocol/api/methods/mesh.h"

#include <QFile>
#include <net/if.h>

namespace qd::firewall {

using network::IpVersion;

namespace {

/// The setting's values, in the order of Admission.
const QStringList kAdmissionNames{"off", "mesh", "nodes", "on"};
/// Stored in place of a value by the installation.
const QString kNewNode = QStringLiteral("new");

QString admissionPath(const node::Config &config)
{
    return config.paths.state + "/open-firewall";
}

QString readAdmissionFile(const node::Config &config)
{
    return QString::fromUtf8(readOrEmpty(admissionPath(config))).trimmed();
}

std::optional<Admission> admissionNamed(const QString &name)
{
    const qsizetype index = kAdmissionNames.indexOf(name);
    return index < 0 ? std::nullopt : std::optional(Admission(index));
}

Admission storedAdmission(const node::Config &config)
{
    const QString stored = readAdmissionFile(config);
    if (stored == kNewNode)
        return Admission::Anyone;
    if (const auto admission = admissionNamed(stored))
        return *admission;

    // Releases 0.4 and 0.5 stored it as two empty files, and earlier ones not at all.
    if (!QFile::exists(config.paths.state + "/firewall-admits-nodes"))
        return Admission::Mesh;
    return QFile::exists(config.paths.state + "/firewall-admits-anyone") ? Admission::Anyone
                                                                         : Admission::Nodes;
}

} // namespace

Admission admissionOf(const node::Config &config)
{
    const auto given = admissionNamed(config.openFirewall);
    return given ? *given : storedAdmission(config);
}

Result<void> storeAdmissionOfNewNode(const node::Config &config)
{
    return replaceFile(admissionPath(config), kNewNode.toUtf8() + '\n');
}

Result<void> storeAdmission(const node::Config &config, Admission limit)
{
    if (admissionNamed(readAdmissionFile(config)))
        return {};
    const bool isNew = readAdmissionFile(config) == kNewNode;
    const Admission admission = isNew ? limit : storedAdmission(config);
    return replaceFile(admissionPath(config), kAdmissionNames.at(int(admission)).toUtf8() + '\n');
}

bool hasMeshDevice()
{
    return if_nametoindex(api::kMeshDevice) != 0;
}

std::optional<network::Assignment> savedOverlay(const node::Config &config)
{
    const auto saved =
        network::parseAssignment(readOrEmpty(config.paths.state + "/network/assignment.json"));
    return saved ? std::optional(*saved) : std::nullopt; // the overlay reports a damaged file
}

HostRules readHostRules()
{
    constexpr int kListTimeoutMs = 5'000;
    const auto listed =
        os::runBlocking({{os::findProgram("nft"), "--terse", "list", "ruleset"}, kListTimeoutMs});
    return {
        listed ? QString::fromUtf8(listed->output) : QString(),
        network::readFirewall().value_or(""), network::readFirewall(IpVersion::V6).value_or("")};
}

Result<void> admit(const Needs &needs, Admission admission)
{
    const auto ipv4 = network::readFirewall();
    if (!ipv4) // a node without containers needs no iptables
        return ipv4.error().code == code::notFound ? Result<void>() : fail(ipv4.error());
    const QByteArray ipv6 = network::readFirewall(IpVersion::V6).value_or(""); // nor any IPv6
    const QString both = QString::fromUtf8(*ipv4) + QString::fromUtf8(ipv6);
    for (const IpVersion version : {IpVersion::V4, IpVersion::V6}) {
        const auto changes = std::bind_front(admissionChanges, needs, admission, both, version);
        if (!changes(version == IpVersion::V4 ? *ipv4 : ipv6).isEmpty())
            QD_TRY(network::updateFirewall(changes, version));
    }
    return {};
}

QStringList missingCommands(const node::Config &config, bool isWorker)
{
    HostRules rules = readHostRules();
    if (admissionOf(config) == Admission::Anyone)
        rules = {rules.nftables, {}};
    return commandsFor(needsOf(config, isWorker, hasMeshDevice(), savedOverlay(config)), rules);
}

} // namespace qd::firewall
