// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cloudconfig/node_facts.h"

#include "shared/base/text_file.h"

#include <QFileInfo>
#include <QSysInfo>

namespace qd::cloudconfig {

namespace {

bool isLocalNodeRoot(const QString &root)
{
    return readFileBytes(root + "/run/systemd/container", kMaxConfigFileBytes) == "quarterdeck\n";
}

} // namespace

Result<NodeFacts> readNodeFacts(const QString &root)
{
    const auto read = [&root](const QString &path) {
        return readFileBytes(root + path, kMaxConfigFileBytes);
    };
    const auto environment = read(QStringLiteral("/etc/environment"));
    if (!environment && environment.error().code == code::limit)
        return fail(environment.error());
    NodeFacts facts;
    facts.hostName = QSysInfo::machineHostName();
    facts.environment = environment.value_or(QByteArray());
    facts.addresses = addressesIn(facts.environment);
    facts.updateConf = read(kUpdateConfPath);
    if (!facts.updateConf && facts.updateConf.error().code == code::notFound)
        facts.updateConf = read(QStringLiteral("/usr/share/coreos/update.conf"));
    if (!facts.updateConf && facts.updateConf.error().code == code::notFound)
        facts.updateConf = QByteArray();
    facts.isLocalNode = isLocalNodeRoot(root);
    return facts;
}

NodeRoot nodeRoot()
{
    if (QFileInfo::exists(QStringLiteral("/run/quarterdeck/shared-host")))
        return NodeRoot::SharedHost;
    const bool isOwn = !isLocalNodeRoot({}) || QFileInfo::exists("/run/quarterdeck/own-root");
    return isOwn ? NodeRoot::Own : NodeRoot::PartlyOwn;
}

} // namespace qd::cloudconfig
