// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/engine/calico.h"

#include "shared/base/invalid.h"
#include "shared/formats/kube/json.h"

#include <QRegularExpression>

namespace qd::policy {
namespace {

Result<QJsonObject> readCalicoObject(const QByteArray &json)
{
    if (json.size() > kMaxCalicoValueBytes)
        return fail(code::limit, QStringLiteral("Larger than %1 bytes.").arg(kMaxCalicoValueBytes));
    return kube::parseJsonObject(json);
}

std::optional<QStringList> readCalicoNames(const QJsonValue &list)
{
    QStringList names;
    for (const QJsonValue name : list.toArray())
        names.append(name.toString());
    if (!list.isArray() || !std::ranges::all_of(names, isCalicoName))
        return std::nullopt;
    return names;
}

Result<void> readWorkloadFields(Workload &workload, const QByteArray &bytes)
{
    static const QRegularExpression interface(R"(\Acali[0-9a-zA-Z]{1,11}\z)");
    static const QRegularExpression mac(R"(\A[0-9a-fA-F]{2}(:[0-9a-fA-F]{2}){5}\z)");
    QD_TRY_ASSIGN(json, readCalicoObject(bytes));
    workload.json = *json;
    workload.name = kube::valueAt(*json, "labels.name").toString(workload.name);
    const auto profiles = readCalicoNames(json->value(u"profile_ids"));
    if (!profiles || !interface.match(kube::stringAt(*json, "name")).hasMatch() ||
        !mac.match(kube::stringAt(*json, "mac")).hasMatch())
        return invalid("Invalid name, mac or profile_ids.");
    workload.interface = kube::stringAt(*json, "name");
    workload.mac = kube::stringAt(*json, "mac");
    workload.profiles = *profiles;
    workload.isActive = kube::stringAt(*json, "state") == u"active";
    QList<Ipv4> addresses;
    for (const QString &net : kube::stringsAt(*json, "ipv4_nets")) {
        const auto subnet = network::parseSubnet(net);
        if (!subnet || subnet->length != 32)
            return invalid("Each of ipv4_nets must be a /32.");
        addresses.append(subnet->address);
    }
    workload.addresses = addresses;
    return {};
}

/// `path` is HOST/workload/ORCHESTRATOR/WORKLOAD/endpoint/ENDPOINT.
Workload readWorkload(const QString &key, const QStringList &path, const QByteArray &bytes)
{
    Workload workload;
    workload.key = key;
    workload.host = path[0];
    workload.orchestrator = path[2];
    workload.workloadId = path[3];
    workload.endpointId = path[5];
    workload.name = path[3].left(12);
    if (const auto read = readWorkloadFields(workload, bytes); !read)
        workload.problem = read.error().text();
    return workload;
}

/// The keys are sorted, so "rules" comes before "tags".
void readProfileKey(Calico &calico, const QStringList &path, const QByteArray &bytes)
{
    if (path.size() == 2 && path[1] == u"rules") {
        Profile &profile = calico.profiles[path[0]];
        const auto read = readProfileRules(bytes, path[0], profile);
        profile.problem = read ? QString() : read.error().text();
    } else if (path.size() == 2 && path[1] == u"tags") {
        Profile &profile = calico.profiles[path[0]];
        const auto wrapped = readCalicoObject("{\"tags\":" + bytes + '}');
        const auto tags = readCalicoNames(wrapped.value_or(QJsonObject()).value(u"tags"));
        profile.tags = tags.value_or(QStringList());
        if (!tags)
            profile.problem = QStringLiteral("Its tags are not a list of names.");
    }
}

} // namespace

std::optional<network::Subnet> Calico::poolOf(Ipv4 address) const
{
    for (const network::Subnet &pool : pools) {
        if (pool.contains(address))
            return pool;
    }
    return std::nullopt;
}

Calico readCalico(const Keys &keys)
{
    Calico calico;
    for (auto entry = keys.begin(); entry != keys.end(); ++entry) {
        const QString &key = entry.key();
        const auto below = [&key](const QString &prefix) {
            return key.startsWith(prefix) ? key.mid(prefix.size()).split(u'/') : QStringList();
        };
        readProfileKey(calico, below(kProfileKeys), entry->bytes);
        const QStringList host = below(kHostKeys);
        if (host.size() == 6 && host[1] == u"workload" && host[4] == u"endpoint")
            calico.workloads.append(readWorkload(key, host, entry->bytes));
        if (host.mid(1) == QStringList{"config", "kubernetes"})
            calico.hosts[host[0]].isolatesNamespaces = true;
        if (host.size() == 2 && key.endsWith(kManagedHostKey))
            calico.hosts[host[0]].isManaged = true;
        if (const QStringList bgp = below(kBgpHostKeys); bgp.value(1) == u"ip_addr_v4")
            calico.hosts[bgp[0]].address =
                network::parseIpv4(QString::fromLatin1(entry->bytes)).value_or(0);
        if (const auto pool = network::parseSubnet(below(kPoolKeys).value(0), '-'))
            calico.pools.append(*pool);
    }
    return calico;
}

Calico readManagedCalico(const Keys &keys)
{
    Calico calico = readCalico(keys);
    calico.hosts.removeIf(
        [](QMap<QString, CalicoHost>::iterator host) { return !host->isManaged; });
    calico.workloads.removeIf(
        [&calico](const Workload &each) { return !calico.hosts.contains(each.host); });
    return calico;
}

Result<void> readProfileRules(const QByteArray &json, const QString &name, Profile &profile)
{
    QD_TRY_ASSIGN(object, readCalicoObject(json));
    if (const QString id = object->value(u"id").toString(name); id != name)
        return invalid(QStringLiteral("Rules JSON \"id\"=%1 doesn't match profile name %2.")
                           .arg(id.left(80), name));
    for (QList<ProfileRule> *rules : {&profile.inbound, &profile.outbound}) {
        const QString field = rules == &profile.inbound ? "inbound_rules" : "outbound_rules";
        const QJsonValue list = object->value(field);
        if (!list.isArray() || list.toArray().size() > kMaxRules)
            return invalid(
                QStringLiteral("%1 must be a list of at most %2 rules.").arg(field).arg(kMaxRules));
        rules->clear();
        for (const QJsonValue each : list.toArray()) {
            QD_TRY_ASSIGN(rule, ruleFromJson(each));
            rules->append(*rule);
        }
    }
    return {};
}

QJsonObject profileRulesJson(const QString &name, const Profile &profile)
{
    const auto list = [](const QList<ProfileRule> &rules) {
        QJsonArray array;
        for (const ProfileRule &rule : rules)
            array.append(rule.toJson());
        return array;
    };
    return {
        {"id", name},
        {"inbound_rules", list(profile.inbound)},
        {"outbound_rules", list(profile.outbound)}};
}

} // namespace qd::policy
