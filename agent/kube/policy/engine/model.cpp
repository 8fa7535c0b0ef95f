// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/engine/model.h"

#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/drill.h"

#include <QHash>
#include <set>

namespace qd::policy {
namespace {

bool hasGeneratedTag(const Pod &pod, const QString &tag)
{
    if (tag == "namespace_" + pod.ns || tag == pod.ns + u'_' + pod.name)
        return true;
    for (auto label = pod.labels.begin(); label != pod.labels.end(); ++label) {
        if (tag == pod.ns + u'_' + label.key() + u'_' + label.value())
            return true;
    }
    return false;
}

/// Compose's networks, resolved to pods. Membership does not depend on any policy, so a project
/// that is not isolated yet still reaches those that are.
class Networks {
public:
    using Member = kube::isolation::Member;

    explicit Networks(const Inputs &inputs)
    {
        for (const auto &[ns, labels] : inputs.namespaceLabels.asKeyValueRange()) {
            if (kube::sharing::isUnconfined(labels))
                m_unconfined += ns;
        }
        for (const Service &service : inputs.services) {
            if (auto member = service.member) {
                member->isUnconfined = m_unconfined.contains(member->ns);
                m_services.insert({member->ns, member->service}, *member);
            }
        }
        for (const Pod &pod : inputs.pods)
            m_pods.append({pod.address, memberOf(pod)});
    }

    Member memberOf(const Pod &pod) const
    {
        using kube::isolation::kNetworkLabel;
        Member member{
            .ns = pod.ns,
            .application = pod.labels["app.kubernetes.io/instance"],
            .service = pod.labels["app.kubernetes.io/component"].section(u'.', 0, 0), // SERVICE.run
            .isUnconfined = m_unconfined.contains(pod.ns)};
        for (const auto &[key, value] : pod.labels.asKeyValueRange()) {
            if (!key.startsWith(kNetworkLabel) ||
                member.networks.size() == kube::isolation::kMaxNetworks)
                continue;
            member.networks += key.mid(kNetworkLabel.size());
            if (value == u"internal")
                member.internal += member.networks.last();
        }
        const Member service = m_services.value({pod.ns, member.service}, member);
        return member.networks.isEmpty() && service.application == member.application ? service
                                                                                      : member;
    }

    /// The pods that share a network with this one, and its replicas.
    RangeSet peersOf(const Pod &pod) const
    {
        const Member server = memberOf(pod);
        QList<RangeSet::Range> peers;
        for (const auto &[address, client] : m_pods) {
            if (address != 0 && kube::isolation::admits(server, client))
                peers.append({address, address});
        }
        return RangeSet(peers);
    }

    bool isInternal(const Pod &pod) const
    {
        return kube::isolation::isInternal(memberOf(pod), m_services.values());
    }

private:
    QStringList m_unconfined; ///< namespaces
    QMap<std::pair<QString, QString>, Member> m_services;
    QList<std::pair<Ipv4, Member>> m_pods;
};

class Compiler {
public:
    explicit Compiler(const Inputs &inputs)
        : m_inputs(inputs)
    {
        m_model.nodePorts = inputs.nodePorts;
    }

    void addPod(const Pod &pod, Endpoint endpoint)
    {
        if (kube::drill::isNamespace(pod.ns))
            return addSealedPod(pod, endpoint);
        for (const NetworkPolicy &policy : m_inputs.policies) {
            if (policy.isMarked || policy.ns != pod.ns || !policy.pods.matches(pod.labels))
                continue;
            const QString name = "NetworkPolicy " + policy.ns + u'/' + policy.name;
            if (!policy.problem.isEmpty())
                endpoint.problems.append("Cannot read " + name + ": " + policy.problem);
            if (policy.ingress)
                use(endpoint.ingress, name, "<", [&] { return policyRules(policy, name, true); });
            if (policy.egress)
                use(endpoint.egress, name, ">", [&] { return policyRules(policy, name, false); });
        }
        const bool isolates = m_inputs.calico.hosts.value(pod.node).isolatesNamespaces;
        if (const auto text = pod.annotation || !isolates ? pod.annotation : pod.legacyAnnotation) {
            addAnnotation(endpoint, pod.ns, *text);
        } else if (isolates && !endpoint.ingress.isIsolated() && pod.ns != u"kube-system") {
            use(endpoint.ingress, "namespace " + pod.ns, {}, [&] {
                Rule rule;
                rule.origin = "namespace " + pod.ns + ": allow from the same namespace";
                rule.sources = podAddresses([&pod](const Pod &each) { return each.ns == pod.ns; });
                return QList<Rule>{rule};
            });
        }
        isolate(pod, endpoint);
        if (confinesNetwork(m_inputs.namespaceLabels.value(pod.ns)))
            use(endpoint.confinement, "confined namespace " + pod.ns, {},
                [&] { return confinementRules(pod.ns); });
        m_model.endpoints.append(endpoint);
    }

    void addWorkload(const Workload &workload, Endpoint endpoint)
    {
        if (!workload.problem.isEmpty())
            endpoint.problems.append("Cannot read " + workload.key + ": " + workload.problem);
        for (const QString &name : workload.profiles) {
            const QString problem = m_inputs.calico.profiles.value(name).problem;
            if (!problem.isEmpty())
                endpoint.problems.append("Cannot read profile " + name + ": " + problem);
        }
        // A profile that cannot be read may have a deny rule, so the others do not apply either.
        if (!endpoint.problems.isEmpty() || !workload.isActive || workload.profiles.isEmpty()) {
            const char *reason = !endpoint.problems.isEmpty() ? "unreadable policy"
                                 : workload.isActive          ? "no profile"
                                                              : "inactive endpoint";
            endpoint.ingress.sources = endpoint.egress.sources = QStringList{reason};
            m_model.endpoints.append(endpoint);
            return;
        }
        for (const QString &name : workload.profiles) {
            const Profile profile = m_inputs.calico.profiles.value(name);
            const QString source = "profile " + name;
            use(endpoint.ingress, source, "<",
                [&] { return profileRules(profile.inbound, source + ", inbound", {}); });
            use(endpoint.egress, source, ">",
                [&] { return profileRules(profile.outbound, source + ", outbound", {}); });
        }
        m_model.endpoints.append(endpoint);
    }

    Model take() { return std::move(m_model); }

private:
    /// Endpoints share a list, which `source` and `variant` identify.
    void
    use(Filter &filter, const QString &source, const QString &variant,
        const std::function<QList<Rule>()> &resolve)
    {
        const QString key = source + u'\n' + variant;
        if (!m_listIndexes.contains(key)) {
            m_listIndexes.insert(key, m_model.lists.size());
            m_model.lists.append(resolve());
        }
        filter.sources.append(source);
        filter.lists.append(m_listIndexes.value(key));
    }

    /// Policies only ever add to each other. So that isolation cannot open what the user's own
    /// policies have closed, it applies only to a direction that those leave unfiltered.
    void isolate(const Pod &pod, Endpoint &endpoint)
    {
        const bool hasOwnIngress = endpoint.ingress.isIsolated();
        bool isSelected = false;
        for (const NetworkPolicy &policy : m_inputs.policies) {
            if (!policy.isMarked || policy.ns != pod.ns || !policy.pods.matches(pod.labels))
                continue;
            isSelected = true;
            const QString name = "NetworkPolicy " + policy.ns + u'/' + policy.name;
            if (policy.ingress && !hasOwnIngress)
                use(endpoint.ingress, name, "<", [&] { return policyRules(policy, name, true); });
        }
        if (!isSelected)
            return;
        if (!m_networks)
            m_networks.emplace(m_inputs);
        const RangeSet peers = m_networks->peersOf(pod);
        const QString variant = endpoint.name + u' ' + pod.uid;
        endpoint.neighbours = hasOwnIngress ? RangeSet() : peers;
        if (!hasOwnIngress)
            use(endpoint.ingress, "its networks", variant, [&] { return entryRules(pod, peers); });
        if (endpoint.egress.isIsolated() || !m_networks->isInternal(pod))
            return;
        use(endpoint.egress, "its internal networks", variant, [&peers] {
            return QList<Rule>{{.origin = "They share a network", .destinations = peers}};
        });
        endpoint.isSealed = true;
    }

    /// As on a Docker host, the nodes reach every port: routes and probes come from them. A node
    /// sends from its own address, or through a tunnel from the first one of its subnet.
    QList<Rule> entryRules(const Pod &pod, const RangeSet &peers) const
    {
        QList<RangeSet::Range> nodes;
        QList<RangeSet::Range> subnets;
        for (const auto &[address, subnet] : m_inputs.nodes) {
            const auto bridge = quint32(subnet.gateway().address + subnet.size() / 2); // of pods
            nodes +=
                {{address, address}, {subnet.address, subnet.gateway().address}, {bridge, bridge}};
            subnets += RangeSet::of(subnet).ranges();
        }
        QList<Rule> rules{
            {.origin = "They share a network", .sources = peers},
            {.origin = "The nodes reach every service", .sources = RangeSet(nodes)}};
        const Rule open{.origin = "The port is published"};
        for (const auto &[protocol, numbers] : pod.published)
            addPort(rules, open, {protocol, {}, numbers});
        for (const Service &service : m_inputs.services) {
            if (service.ns != pod.ns || !service.pods || !service.pods->matches(pod.labels))
                continue;
            // The proxy checks visitors against an address list, but a pod can bypass the proxy.
            Rule unlisted{.origin = "The port has an address list", .allows = false};
            unlisted.sources = RangeSet(subnets) & ~(service.visitors | RangeSet(nodes));
            for (const NetworkPolicy::Port &port : service.published) {
                addPort(rules, unlisted, port);
                addPort(rules, open, port);
            }
        }
        return rules;
    }

    /// The sender's node decides, because another node learns of a new pod too late to refuse it.
    QList<Rule> confinementRules(const QString &ns) const
    {
        const auto podsOf = [this](const QString &space, const kube::Selector &selector) {
            return podAddresses(
                [&](const Pod &pod) { return pod.ns == space && selector.matches(pod.labels); });
        };
        const RangeSet own = podsOf(ns, {});
        QList<Rule> rules{{.origin = "They share a namespace", .destinations = own}};

        // A chart's policy often opens a port to all, which is no decision about this namespace.
        for (const NetworkPolicy &policy : m_inputs.policies) {
            if (policy.ns == ns || !policy.ingress)
                continue;
            const QString name = "NetworkPolicy " + policy.ns + u'/' + policy.name;
            for (Rule rule : policyRules(policy, name, true)) {
                if ((rule.sources & own).isEmpty() ||
                    (!policy.isMarked && rule.sources == RangeSet::all()))
                    continue;
                rule.destinations = rule.destinations & podsOf(policy.ns, policy.pods);
                rules += rule;
            }
        }
        for (const Service &service : m_inputs.services) {
            if (!service.pods || service.published.isEmpty())
                continue;
            const Rule open{
                .origin = "The port is published",
                .sources = service.visitors,
                .destinations = podsOf(service.ns, *service.pods)};
            for (const NetworkPolicy::Port &port : service.published)
                addPort(rules, open, port);
        }
        const Rule dns{.origin = "Cluster DNS", .destinations = podsOf("kube-system", {})};
        for (const char *protocol : {"tcp", "udp"})
            addPort(rules, dns, {protocol, {}, RangeSet(QList<RangeSet::Range>{{53, 53}})});

        RangeSet nodes;
        RangeSet cluster = podAddresses([](const Pod &) { return true; });
        for (const auto &[address, subnet] : m_inputs.nodes) {
            nodes = nodes | RangeSet::of({address, 32});
            cluster = cluster | RangeSet::of(subnet);
        }
        addPort(
            rules, {.origin = "The ingress and the Kubernetes API are open", .destinations = nodes},
            {"tcp", {}, m_inputs.nodePorts});
        rules +=
            {.origin = "The namespace " + ns + " is confined",
             .allows = false,
             .destinations = cluster | nodes};
        rules += {.origin = "It is outside the cluster"};
        return rules;
    }

    /// A pod of a restore drill reaches only its own namespace, whatever any policy allows.
    void addSealedPod(const Pod &pod, Endpoint endpoint)
    {
        const QString name = "restore drill " + pod.ns;
        const auto within = [&] {
            Rule rule;
            rule.origin = name + ": allow within the namespace";
            rule.sources = rule.destinations =
                podAddresses([&pod](const Pod &each) { return each.ns == pod.ns; });
            return QList<Rule>{rule};
        };
        use(endpoint.ingress, name, {}, within);
        use(endpoint.egress, name, {}, within);
        endpoint.isSealed = true;
        m_model.endpoints.append(endpoint);
    }

    void addAnnotation(Endpoint &endpoint, const QString &ns, const QString &text)
    {
        const auto rules = parseAnnotation(text);
        if (!rules)
            endpoint.problems.append("Cannot read the policy annotation: " + rules.error().text());
        use(endpoint.ingress, "annotation", ns + u'\n' + text,
            [&] { return profileRules(rules.value_or(QList<ProfileRule>()), "annotation,", ns); });
    }

    RangeSet podAddresses(const std::function<bool(const Pod &)> &matches) const
    {
        QList<RangeSet::Range> addresses;
        for (const Pod &pod : m_inputs.pods) {
            if (pod.address != 0 && matches(pod))
                addresses.append({pod.address, pod.address});
        }
        return RangeSet(addresses);
    }

    RangeSet taggedAddresses(const QString &tag)
    {
        if (m_tags.contains(tag))
            return m_tags.value(tag);
        QList<RangeSet::Range> addresses =
            podAddresses([&tag](const Pod &pod) { return hasGeneratedTag(pod, tag); }).ranges();
        const auto hasTag = [&](const QString &profile) {
            return m_inputs.calico.profiles.value(profile).tags.contains(tag);
        };
        for (const Workload &workload : m_inputs.calico.workloads) {
            if (!std::ranges::any_of(workload.profiles, hasTag))
                continue;
            for (const Ipv4 address : workload.addresses)
                addresses.append({address, address});
        }
        return m_tags[tag] = RangeSet(addresses);
    }

    RangeSet sideAddresses(const ProfileRule::Side &side, const QString &ns)
    {
        RangeSet addresses =
            side.net.isEmpty() ? RangeSet::all() : parseCidr(side.net).value_or(RangeSet());
        if (!side.tag.isEmpty())
            addresses = addresses & taggedAddresses(side.tag);
        if (side.label.isEmpty())
            return addresses;
        const auto selector = kube::Selector::fromMap(
            {{side.label.section(u'=', 0, 0), side.label.section(u'=', 1)}});
        return addresses & podAddresses([&](const Pod &pod) {
                   return pod.ns == ns && selector.matches(pod.labels);
               });
    }

    QList<Rule> profileRules(const QList<ProfileRule> &list, const QString &name, const QString &ns)
    {
        const auto ports = [](const ProfileRule::Side &side) {
            return side.ports.isEmpty() ? RangeSet::all() : RangeSet(side.ports);
        };
        QList<Rule> rules;
        for (const ProfileRule &rule : list) {
            rules.append(
                {name + " rule " + QString::number(rules.size() + 1) + ": " + rule.text(),
                 rule.allows, protocolNumber(rule.protocol), rule.icmpType, rule.icmpCode,
                 sideAddresses(rule.source, ns), sideAddresses(rule.destination, ns),
                 ports(rule.source), ports(rule.destination)});
        }
        return rules;
    }

    RangeSet peerAddresses(const NetworkPolicy::Peer &peer, const QString &ns) const
    {
        if (peer.block)
            return *peer.block;
        return podAddresses([&](const Pod &pod) {
            const auto labels = m_inputs.namespaceLabels.find(pod.ns);
            const bool isInScope = peer.namespaces ? labels != m_inputs.namespaceLabels.end() &&
                                                         peer.namespaces->matches(*labels)
                                                   : pod.ns == ns;
            return isInScope && peer.pods.matches(pod.labels);
        });
    }

    /// A port's name stands for a number on each destination pod, in both directions.
    void addPort(QList<Rule> &rules, Rule rule, const NetworkPolicy::Port &port) const
    {
        rule.protocol = protocolNumber(port.protocol);
        rule.destinationPorts = port.numbers;
        if (port.name.isEmpty())
            return rules.append(rule);
        QMap<quint32, QList<RangeSet::Range>> podsByNumber;
        const QString key = port.protocol + u'/' + port.name;
        for (const Pod &pod : m_inputs.pods) {
            if (pod.address != 0 && pod.ports.contains(key))
                podsByNumber[pod.ports.value(key)].append({pod.address, pod.address});
        }
        for (auto pods = podsByNumber.cbegin(); pods != podsByNumber.cend(); ++pods) {
            Rule &named = rules.emplace_back(rule);
            named.destinations = rule.destinations & RangeSet(pods.value());
            named.destinationPorts = RangeSet(QList<RangeSet::Range>{{pods.key(), pods.key()}});
        }
    }

    QList<Rule> policyRules(const NetworkPolicy &policy, const QString &name, bool isIngress) const
    {
        QList<Rule> rules;
        int number = 0;
        for (const NetworkPolicy::Rule &each : isIngress ? *policy.ingress : *policy.egress) {
            Rule rule;
            rule.origin = name + (isIngress ? ", ingress rule " : ", egress rule ") +
                          QString::number(++number);
            QList<RangeSet::Range> peers;
            for (const NetworkPolicy::Peer &peer : each.peers)
                peers += peerAddresses(peer, policy.ns).ranges();
            if (!each.peers.isEmpty())
                (isIngress ? rule.sources : rule.destinations) = RangeSet(peers);
            if (each.ports.isEmpty())
                rules.append(rule);
            for (const NetworkPolicy::Port &port : each.ports)
                addPort(rules, rule, port);
        }
        return rules;
    }

    const Inputs &m_inputs;
    Model m_model;
    std::optional<Networks> m_networks; ///< resolved for the first isolated pod
    QHash<QString, qsizetype> m_listIndexes;
    QHash<QString, RangeSet> m_tags;
};

} // namespace

Model compile(const Inputs &inputs, const std::function<bool(const Endpoint &)> &isWanted)
{
    Compiler compiler(inputs);
    const bool isolates = std::ranges::any_of(inputs.policies, &NetworkPolicy::isMarked) ||
                          std::ranges::any_of(inputs.namespaceLabels, confinesNetwork);
    std::set<std::pair<QString, Ipv4>> taken;
    for (const Pod &pod : inputs.pods) {
        Endpoint endpoint;
        endpoint.type = Endpoint::Type::Pod;
        endpoint.name = "pod/" + pod.ns + u'/' + pod.name;
        endpoint.node = pod.node;
        endpoint.addresses = {pod.address};
        endpoint.port = isolates ? pod.port : 0;
        endpoint.mac = pod.mac;
        if (pod.address != 0 && taken.emplace(pod.node, pod.address).second && isWanted(endpoint))
            compiler.addPod(pod, endpoint);
    }
    for (const Workload &workload : inputs.calico.workloads) {
        Endpoint endpoint;
        endpoint.type = Endpoint::Type::Container;
        endpoint.name = "container/" + workload.name;
        endpoint.node = workload.host;
        endpoint.interface = workload.interface;
        endpoint.mac = workload.mac;
        for (const Ipv4 address : workload.addresses) {
            if (taken.emplace(workload.host, address).second)
                endpoint.addresses.append(address);
            else
                endpoint.problems.append(network::formatIpv4(address) + " is assigned twice.");
        }
        if (isWanted(endpoint))
            compiler.addWorkload(workload, endpoint);
    }
    return compiler.take();
}

} // namespace qd::policy
