// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/engine/calicoctl_planner.h"
#include "agent/store/client/requests.h"
#include "shared/formats/kube/json.h"

namespace qd::policy {

QString containerNamedIn(const QStringList &arguments)
{
    QStringList words = arguments;
    words.removeIf([](const QString &word) { return word.startsWith(u"--"); });
    if (words.value(0) != u"container")
        return {};
    return words.value(words.value(1) == u"add" || words.value(1) == u"remove" ? 2 : 1);
}

Result<CalicoPlan> planCalicoCommand(const CalicoCommand &command)
{
    return CalicoPlanner(command).plan();
}

CalicoPlanner::CalicoPlanner(const CalicoCommand &command)
    : m_command(command)
    , m_calico(readCalico(command.keys))
{
    QStringList rest = command.arguments;
    while (!rest.isEmpty()) {
        const QString word = rest.takeFirst();
        if (!word.startsWith(u"--"))
            m_words.append(word);
        else if (QStringList{"--ip", "--at", "--interface"}.contains(word) && !rest.isEmpty())
            m_options.insert(word.mid(2), rest.takeFirst());
        else
            m_options.insert(word.mid(2).section(u'=', 0, 0), word.section(u'=', 1));
    }
}

Result<CalicoPlan> CalicoPlanner::plan()
{
    QD_TRY(dispatch());
    for (const store::WriteRequest &write : std::as_const(m_plan.writes)) {
        if (write.value.size() > kMaxCalicoValueBytes)
            return refuse(QStringLiteral("%1 would exceed %2 bytes.")
                              .arg(write.key)
                              .arg(kMaxCalicoValueBytes));
    }
    return m_plan;
}

Result<void> CalicoPlanner::dispatch()
{
    if (m_words.value(0) == u"profile")
        return profileCommand();
    if (m_words.value(0) == u"container")
        return containerCommand();
    if (m_words.value(0) == u"pool")
        return changePools();
    if (is("node", {"ip", "kubernetes", "node-image", "log-dir", "detach"}))
        return startNode();
    if (is("node stop", {"force"}))
        return stopNode();
    if (is("status"))
        showStatus();
    else if (is("endpoint show", {"detailed"}))
        showEndpoints();
    else
        return unknownCommand();
    return {};
}

Result<void> CalicoPlanner::startNode()
{
    const auto address =
        m_options.contains("ip") ? network::parseIpv4(m_options["ip"]) : m_command.nodeIp;
    if (!address)
        return refuse("Invalid IP address specified.");
    if (*address == 0 || *address >> 24 == 127)
        return refuse("Couldn't autodetect a management IP address. Please provide an IP by "
                      "rerunning the command with the --ip=<IP_ADDRESS> flag.");
    if (!m_options.contains("ip"))
        print("No IP provided. Using detected IP: " + network::formatIpv4(*address));
    for (const char *option : {"node-image", "log-dir", "detach"}) {
        if (m_options.contains(option))
            print(QStringLiteral("Ignoring --%1: the agent is the Calico node.").arg(option));
    }
    if (m_calico.pools.isEmpty()) {
        put(kPoolKeys + "192.168.0.0-16", QJsonObject{{"cidr", "192.168.0.0/16"}});
        put("/calico/v1/ipam/v6/pool/fd80:24e2:f998:72d6::-64",
            QJsonObject{{"cidr", "fd80:24e2:f998:72d6::/64"}});
    }
    put(kBgpHostKeys + m_command.host + "/ip_addr_v4", network::formatIpv4(*address).toLatin1());
    const QString kubernetes = kHostKeys + m_command.host + "/config/kubernetes";
    if (m_options.contains("kubernetes"))
        put(kubernetes, QByteArray("true"));
    else
        remove(kubernetes);
    put(kHostKeys + m_command.host + kManagedHostKey, QByteArray("1"));
    print("Calico node is running with id: " + m_command.machineId);
    return {};
}

Result<void> CalicoPlanner::stopNode()
{
    if (m_calico.hosts.contains(m_command.host) && !m_calico.hosts[m_command.host].isManaged)
        return refuse("This node was started by another calicoctl. Stop it with that one.");
    for (const Workload &workload : m_calico.workloads) {
        if (workload.host != m_command.host)
            continue;
        if (!m_options.contains("force"))
            return refuse(
                "Current host has active endpoints so can't be stopped. Force with --force");
        removeWorkload(workload);
    }
    remove(kHostKeys + m_command.host);
    remove(kBgpHostKeys + m_command.host);
    print("Node stopped and all configuration removed");
    return {};
}

void CalicoPlanner::showStatus()
{
    if (!m_calico.hosts.value(m_command.host).isManaged)
        return print("calico-node container not running");
    print("calico-node container is running. Status: part of the Quarterdeck agent");
    QList<QStringList> rows;
    for (auto host = m_calico.hosts.begin(); host != m_calico.hosts.end(); ++host) {
        if (host.key() != m_command.host && host->isManaged)
            rows.append(
                {network::formatIpv4(host->address), "node-to-node mesh", "static", "-",
                 host.key()});
    }
    printTable({"Peer address", "Peer type", "State", "Since", "Info"}, rows);
}

void CalicoPlanner::showEndpoints()
{
    QList<QStringList> rows;
    QMap<QStringList, QStringList> workloads; // by host and orchestrator
    for (const Workload &each : m_calico.workloads) {
        workloads[{each.host, each.orchestrator}].append(each.workloadId);
        rows.append(
            {each.host, each.orchestrator, each.workloadId, each.endpointId,
             kube::stringsAt(each.json, "ipv4_nets").join(u','), each.mac, each.profiles.join(u','),
             each.problem.isEmpty() ? kube::stringAt(each.json, "state") : "invalid"});
    }
    if (m_options.contains("detailed"))
        return printTable(
            {"Hostname", "Orchestrator ID", "Workload ID", "Endpoint ID", "Addresses", "MAC",
             "Profiles", "State"},
            rows);
    rows.clear();
    for (auto ids = workloads.begin(); ids != workloads.end(); ++ids) {
        const QString endpoints = QString::number(ids->size());
        ids->removeDuplicates();
        rows.append(ids.key() + QStringList{QString::number(ids->size()), endpoints});
    }
    printTable({"Hostname", "Orchestrator ID", "Number of Workloads", "Number of Endpoints"}, rows);
}

Result<void> CalicoPlanner::changePools()
{
    if (is("pool show", {"ipv4"})) {
        QList<QStringList> rows;
        for (const network::Subnet &pool : m_calico.pools)
            rows.append({pool.text(), QString()});
        printTable({"IPv4 CIDR", "Options"}, rows);
        return {};
    }
    if (!is("pool add *") && !is("pool remove *"))
        return unknownCommand();
    const auto pool = network::parseSubnet(m_words[2]);
    if (!pool || *pool != pool->masked())
        return refuse("Invalid CIDR specified.");
    if (m_words[1] == u"add") {
        put(kPoolKeys + pool->text('-'), QJsonObject{{"cidr", pool->text()}});
        return {};
    }
    if (!m_calico.pools.contains(*pool))
        return refuse(pool->text() + " is not a configured pool.");
    for (const Workload &workload : m_calico.workloads) {
        for (const Ipv4 address : workload.addresses) {
            if (m_calico.poolOf(address) == pool)
                return refuse(pool->text() + " is in use by " + workload.name + u'.');
        }
    }
    remove(kPoolKeys + pool->text('-'));
    return {};
}

bool CalicoPlanner::is(const QString &pattern, const QStringList &options) const
{
    QStringList words = pattern.split(u' ');
    if (words.removeOne(u"...") ? m_words.size() < words.size() : m_words.size() != words.size())
        return false;
    for (qsizetype i = 0; i < words.size(); ++i) {
        if (words[i] != u"*" && words[i] != m_words[i])
            return false;
    }
    return std::all_of(m_options.keyBegin(), m_options.keyEnd(), [&options](const QString &name) {
        return options.contains(name);
    });
}

void CalicoPlanner::printTable(const QStringList &headings, const QList<QStringList> &rows)
{
    const QList<QStringList> all = QList<QStringList>{headings} + rows;
    QStringList lines(all.size(), QStringLiteral("|"));
    QString border = QStringLiteral("+");
    for (qsizetype column = 0; column < headings.size(); ++column) {
        qsizetype width = 0;
        for (const QStringList &row : all)
            width = std::max(width, row[column].size() + 2);
        border += QString(width, u'-') + u'+';
        for (qsizetype row = 0; row < all.size(); ++row) {
            const QString &cell = all[row][column];
            lines[row] +=
                cell.rightJustified((width + cell.size()) / 2).leftJustified(width) + u'|';
        }
    }
    lines.insert(1, border);
    print(border + u'\n' + lines.join(u'\n') + u'\n' + border);
}

void CalicoPlanner::put(const QString &key, const QByteArray &value)
{
    const auto stored = m_command.keys.value(key);
    if (stored.index == 0 || stored.bytes != value)
        m_plan.writes.append(store::ifUnchanged(store::putRequest(key, value), stored.index));
}

void CalicoPlanner::put(const QString &key, const QJsonObject &value)
{
    put(key, kube::toCompactJson(value));
}

void CalicoPlanner::remove(const QString &key)
{
    const auto below = m_command.keys.lowerBound(key + u'/');
    auto write = store::deleteRequest(key);
    write.dir = write.recursive =
        below != m_command.keys.end() && below.key().startsWith(key + u'/');
    write.prevIndex = m_command.keys.value(key).index;
    if (write.dir || write.prevIndex != 0)
        m_plan.writes.append(write);
}

tl::unexpected<Error> CalicoPlanner::refuse(const QString &message)
{
    return fail(code::badInput, message);
}

tl::unexpected<Error> CalicoPlanner::unknownCommand()
{
    return refuse("Unknown or unsupported command or option. See calicoctl --help.");
}

} // namespace qd::policy
