// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/engine/kubernetes.h"

#include "agent/kube/admission/validation.h"
#include "agent/kube/core/storage.h"
#include "agent/kube/schema/schema.h"
#include "shared/formats/kube/confined_users.h"
#include "shared/formats/kube/restricted_ports.h"

namespace qd::policy {
namespace {

/// An invalid selector has failed the validation.
kube::Selector selectorAt(const QJsonObject &json, std::string_view path)
{
    return kube::Selector::fromLabelSelector(kube::objectAt(json, path)).value_or(kube::Selector());
}

NetworkPolicy::Peer readPolicyPeer(const QJsonObject &json)
{
    NetworkPolicy::Peer peer;
    peer.pods = selectorAt(json, "podSelector");
    if (json.contains(u"namespaceSelector"))
        peer.namespaces = selectorAt(json, "namespaceSelector");
    if (json.contains(u"ipBlock")) {
        RangeSet block = parseCidr(kube::stringAt(json, "ipBlock.cidr")).value_or(RangeSet());
        for (const QString &except : kube::stringsAt(json, "ipBlock.except"))
            block = block & ~parseCidr(except).value_or(RangeSet::all());
        peer.block = block;
    }
    return peer;
}

QList<NetworkPolicy::Rule> readPolicyRules(const QList<QJsonObject> &list, std::string_view peers)
{
    QList<NetworkPolicy::Rule> rules;
    for (const QJsonObject &json : list) {
        NetworkPolicy::Rule &rule = rules.emplace_back();
        for (const QJsonObject &peer : kube::objectsAt(json, peers))
            rule.peers.append(readPolicyPeer(peer));
        for (const QJsonObject &each : kube::objectsAt(json, "ports")) {
            NetworkPolicy::Port &port = rule.ports.emplace_back();
            port.protocol = kube::stringAt(each, "protocol").toLower();
            port.name = kube::stringAt(each, "port");
            if (const auto first = quint32(kube::integerAt(each, "port")))
                port.numbers = RangeSet(QList<RangeSet::Range>{
                    {first, quint32(kube::integerAt(each, "endPort", first))}});
        }
    }
    return rules;
}

/// The value may have been written past the API server, so it is checked again.
Result<QJsonObject> checkedPolicySpec(const QString &path, const QByteArray &value)
{
    constexpr auto kind = kube::Kind::NetworkPolicy;
    const auto key = kube::storage::keyAt(path);
    const kube::ObjectPtr object = key ? kube::storage::decode(*key, value, 0) : nullptr;
    if (!object)
        return fail(code::corrupt, "The stored value is not a NetworkPolicy.");
    QD_TRY_ASSIGN(conformed, kube::schema::conform(kind, object->json));
    if (!conformed->unknownFields.isEmpty())
        return fail(code::corrupt, "Unknown field " + conformed->unknownFields.first());
    QJsonObject json = conformed->object;
    kube::schema::applyDefaults(kind, json);
    const auto errors = kube::admission::validate(kind, json, {}).errors;
    if (!errors.isEmpty())
        return fail(code::corrupt, errors.first().field + ": " + errors.first().message);
    return kube::objectAt(json, "spec");
}

} // namespace

Pod readPod(const QJsonObject &json)
{
    Pod pod;
    pod.ns = kube::stringAt(json, "metadata.namespace");
    pod.name = kube::stringAt(json, "metadata.name");
    pod.uid = kube::stringAt(json, "metadata.uid");
    pod.node = kube::stringAt(json, "spec.nodeName");
    pod.labels = kube::stringMapAt(json, "metadata.labels");
    pod.isStopping = !kube::stringAt(json, "metadata.deletionTimestamp").isEmpty();
    const QString phase = kube::stringAt(json, "status.phase");
    if (!kube::boolAt(json, "spec.hostNetwork") && phase != u"Succeeded" && phase != u"Failed")
        pod.address = network::parseIpv4(kube::stringAt(json, "status.podIP")).value_or(0);
    for (const QJsonObject &container :
         kube::objectsAt(json, "spec.initContainers") + kube::objectsAt(json, "spec.containers")) {
        for (const QJsonObject &port : kube::objectsAt(container, "ports")) {
            const QString name = kube::stringAt(port, "name");
            const qint64 number = kube::integerAt(port, "containerPort");
            const QString protocol = port.value(u"protocol").toString("TCP").toLower();
            if (!name.isEmpty() && number > 0 && number <= 65535)
                pod.ports.insert(protocol + u'/' + name, int(number));
            if (kube::integerAt(port, "hostPort") > 0 && number == quint16(number) &&
                !kube::stringAt(port, "hostIP").startsWith(u"127."))
                pod.published.append(
                    {protocol, RangeSet(QList<RangeSet::Range>{{number, number}})});
        }
    }
    const QJsonObject annotations = kube::objectAt(json, "metadata.annotations");
    if (annotations.contains(kPolicyAnnotation))
        pod.annotation = annotations.value(kPolicyAnnotation).toString();
    if (annotations.contains(u"policy"))
        pod.legacyAnnotation = annotations.value(u"policy").toString();
    return pod;
}

Service readService(const QJsonObject &json)
{
    Service service{
        kube::stringAt(json, "metadata.namespace"), kube::podSelectorOf(json),
        kube::isolation::memberOf(json)};
    if (!kube::isolation::isPublished(json))
        return service;
    for (const QJsonObject &port : kube::unclosedPortsOf(json)) {
        const auto number = quint16(kube::integerAt(port, "targetPort"));
        service.published.append(
            {port["protocol"].toString("TCP").toLower(), kube::stringAt(port, "targetPort"),
             RangeSet(QList<RangeSet::Range>{{number, number}})});
    }
    const QStringList ranges = kube::stringsAt(json, "spec.loadBalancerSourceRanges");
    if (!ranges.isEmpty())
        service.visitors = RangeSet();
    for (const QString &range : ranges)
        service.visitors = service.visitors | parseCidr(range.trimmed()).value_or(RangeSet());
    return service;
}

bool confinesNetwork(const kube::StringMap &labels)
{
    using namespace kube::confined;
    return labels.value(kNetworkLabel, kOpenNetwork) != kOpenNetwork;
}

NetworkPolicy readNetworkPolicy(const QString &key, const QByteArray &value)
{
    NetworkPolicy policy;
    policy.ns = key.section(u'/', 3, 3);
    policy.name = key.section(u'/', 4);
    const auto spec = checkedPolicySpec(key, value);
    if (!spec) {
        policy.problem = spec.error().text();
        policy.ingress = policy.egress = QList<NetworkPolicy::Rule>();
        return policy;
    }
    policy.pods = selectorAt(*spec, "podSelector");
    policy.isMarked = kube::isolation::isMarked({{"kind", "NetworkPolicy"}, {"spec", *spec}});
    if (policy.isMarked)
        policy.pods.requirements.removeIf(
            [](const auto &each) { return each.key == kube::isolation::kMarker; });
    const QStringList types = kube::stringsAt(*spec, "policyTypes");
    if (types.contains(u"Ingress"))
        policy.ingress = readPolicyRules(kube::objectsAt(*spec, "ingress"), "from");
    if (types.contains(u"Egress"))
        policy.egress = readPolicyRules(kube::objectsAt(*spec, "egress"), "to");
    return policy;
}

} // namespace qd::policy
