// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/provision/network.h"
#include "console/client/ssh/agent_filter.h"
#include "console/client/ssh/client_config.h"
#include "console/client/ssh/known_hosts.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

const QByteArray kKey = "AAAAC3NzaC1lZDI1NTE5AAAAIGFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFh";

/// No other line may undo a revocation.
Finding parseKnownHosts(const QByteArray &input)
{
    ssh::KnownKeys known;
    known.parse(input + "\n@revoked * ssh-ed25519 " + kKey, "jump", 2222);
    if (known.standingOf({"ssh-ed25519", kKey}) != ssh::HostKey::Standing::Revoked)
        return {"a revoked key is accepted", {}};
    return {{}, QByteArray::number(known.trusted.size()) + known.preferredAlgorithms()};
}

/// The input includes itself. No setting may override the user and port of the destination.
Finding parseClientConfig(const QByteArray &input)
{
    const ssh::ConfigFile file{"config", input.left(4096)};
    ssh::ClientConfig config({"ann", "jump", 2222}, "me", "/home/me");
    const auto include = [&file](const QString &) {
        return Result<QList<ssh::ConfigFile>>(QList{file});
    };
    const auto target = config.parse(file, include).and_then([&] { return config.target(); });
    if (!target)
        return {{}, target.error().code.toUtf8()};
    if (target->user != u"ann" || target->port != 2222)
        return {"the configuration overrides the destination", {}};
    return {
        {},
        QByteArray::number(target->identityFiles.size()) + target->proxyCommand.left(3).toUtf8()};
}

Finding parseSshFiles(const QByteArray &input)
{
    const auto facts = provision::Facts::parse(input, 0);
    if (facts && (facts->machineId.size() != 32 || facts->hostName.contains(u'\x1b')))
        return {"a machine's facts are not sanitized", {}};
    const auto machine = provision::Machine::parse(QString::fromUtf8(input));
    if (machine && (machine->destination.startsWith(u'-') || machine->destination.contains(u' ')))
        return {"a destination is not one word", {}};
    for (const provision::Contact &contact : provision::parseContacts(input)) {
        if (contact.source.startsWith(u'-') || contact.source.contains(u'/'))
            return {"a contact's source is not an address", {}};
    }
    const ssh::KeySelection selection{{"key"}, true};
    const QByteArray selected = ssh::selectAgentKeys(input, selection);
    if (selected.size() > input.size() || ssh::selectAgentKeys(selected, selection) != selected)
        return {"selecting an agent's keys is not stable", {}};
    const Finding hosts = parseKnownHosts(input);
    const Finding config = parseClientConfig(input);
    return {hosts.complaint + config.complaint, hosts.way + ' ' + config.way};
}

QByteArrayList sshFileSeeds()
{
    return {
        "[jump]:2222,!other ssh-ed25519 " + kKey + " comment\n|1|c2FsdA==|aGFzaA== ssh-rsa AAAA\n",
        "@cert-authority *.example ssh-ed25519 " + kKey + "\n# comment\nju?p ssh-ed25519 " + kKey,
        QByteArray::fromHex("0c 00000002 00000001 78 00000000 00000003 6b6579 00000001 63"),
        "contact,10.0.0.1,10.0.0.2,refused,02:00:00:00:00:01,AAAA\n",
        "ann@[fd00::1]:22=10.0.0.1",
        "name=a\ntime=1\nvoter={\"clusterId\": \"c\"}\nid=" + QByteArray(32, 'a'),
        "Host j* !x\n HostName=%h.example\n IdentityFile \"~/a b\"\n ProxyJump a,u@b:2\n",
        "Match !user bob host jump\n Port 22\n IdentityAgent none\nHost no\n Include more\n"};
}

} // namespace

Target sshFilesTarget()
{
    return {"ssh-files", sshFileSeeds, parseSshFiles};
}

} // namespace qd::fuzz
