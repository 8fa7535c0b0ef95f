// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/engine/calicoctl.h"
#include "agent/kube/policy/engine/check.h"
#include "agent/kube/policy/engine/script.h"
#include "shared/base/random.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <bitset>

using namespace qd;
using namespace qd::policy;

namespace {

/// Runs calicoctl's commands against a map of keys.
struct CalicoStore {
    Keys keys;

    QString run(const QString &line, const QByteArray &input = {})
    {
        CalicoCommand command;
        command.arguments = line.split(u' ');
        command.input = input;
        command.keys = keys;
        command.host = "one";
        command.nodeIp = 0xc0a8e70b;
        command.localSubnets = {{command.nodeIp, 24}};
        command.random = SystemRandom::bytes(21);
        Container container;
        container.id = container.name = containerNamedIn(command.arguments);
        container.pid = container.name == u"stopped" ? 0 : 7;
        container.address = container.name == u"hosted" ? "host" : "";
        if (container.name != u"missing")
            command.container = container;
        const auto plan = planCalicoCommand(command);
        if (!plan)
            return "error: " + plan.error().text();
        for (const store::WriteRequest &write : plan->writes) {
            keys.removeIf(
                [&](Keys::iterator each) { return each.key().startsWith(write.key + '/'); });
            keys.remove(write.key);
            if (write.kind == store::WriteRequest::Kind::Put)
                keys.insert(write.key, {write.value, 1});
        }
        return plan->output.trimmed();
    }
    void runAll(const QStringList &lines)
    {
        for (const QString &line : lines)
            QVERIFY2(!run(line).startsWith("error"), qPrintable(line));
    }
    Inputs inputs() const { return {{}, {}, {}, readManagedCalico(keys)}; }
};

/// The deciding rule, after "+" or "-".
QString decision(const Inputs &inputs, const QString &line)
{
    const QStringList words = line.split(u' ');
    const auto verdict = check(inputs, {}, {words[0], words[1], words.value(2)});
    if (!verdict)
        return verdict.error().text();
    return (verdict->allowed ? "+" : "-") +
           (verdict->egress.allowed ? verdict->ingress : verdict->egress).rule;
}

Inputs threePods()
{
    Inputs inputs;
    for (const char *path : {"shop/web", "shop/db", "other/web"}) {
        Pod &pod = inputs.pods.emplace_back();
        pod.ns = QString(path).section(u'/', 0, 0);
        pod.name = QString(path).section(u'/', 1);
        pod.labels = {{"role", pod.name}};
        pod.node = "one";
        pod.address = 0x0a000000 + quint32(inputs.pods.size());
    }
    return inputs;
}

/// The three pods are isolated Compose services, each with these networks.
Inputs isolatedPods(const QList<QStringList> &networks)
{
    Inputs inputs = threePods();
    for (Pod &pod : inputs.pods) {
        pod.labels = {
            {"app.kubernetes.io/instance", pod.ns}, {"app.kubernetes.io/component", pod.name}};
        const kube::isolation::Member member{
            pod.ns, pod.ns, pod.name, networks[inputs.services.size()]};
        inputs.services.append({pod.ns, kube::Selector::fromMap(pod.labels), member});
        inputs.namespaceLabels[pod.ns] = {};
    }
    for (const char *ns : {"shop", "other"})
        inputs.policies.append({.ns = ns, .name = "isolation", .isMarked = true});
    inputs.nodes = {{0xc0a80002, {0x0a000000, 24}}, {0xc0a80003, {0x0a000100, 24}}};
    inputs.pods[0].address = 0x0a000009; // 10.0.0.1 is the gateway
    return inputs;
}

QByteArray scriptOf(const Inputs &inputs)
{
    return tableScript(compile(inputs, [](const Endpoint &) { return true; }), false);
}

} // namespace

class TestPolicy : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void rangeSetsAgreeWithBitSets()
    {
        QRandomGenerator random(1);
        for (int round = 0; round < 500; ++round) {
            const quint32 base = round % 2 ? 0 : ~0U - 63;
            RangeSet sets[2];
            std::bitset<64> bits[2];
            for (int i = 0; i < 8; ++i) {
                const quint32 first = random.bounded(64U);
                const quint32 last = std::min(63U, first + random.bounded(9U));
                sets[i % 2] =
                    sets[i % 2] | RangeSet(QList<RangeSet::Range>{{base + first, base + last}});
                for (quint32 bit = first; bit <= last; ++bit)
                    bits[i % 2].set(bit);
            }
            const RangeSet difference = sets[0] & ~sets[1];
            for (quint32 bit = 0; bit < 64; ++bit)
                QCOMPARE(difference.contains(base + bit), bits[0][bit] && !bits[1][bit]);
            QVERIFY((difference | ~difference) == RangeSet::all());
        }
    }

    void isolatedPodsConnectOnlyOnACommonNetwork()
    {
        QRandomGenerator random(1);
        const QStringList names{"shop/web", "shop/db", "other/web"};
        for (int round = 0; round < 100; ++round) {
            QList<QStringList> networks;
            for (int i = 0; i < 3; ++i)
                networks += QStringList{
                    QString::number(random.bounded(4)), QString::number(random.bounded(4))};
            Inputs inputs = isolatedPods(networks);
            const bool isConfined = round % 2 == 0;
            if (isConfined)
                inputs.namespaceLabels["other"]["pod-security.kubernetes.io/enforce"] = "baseline";
            for (int from = 0; from < 3; ++from) {
                const int to = (from + 1) % 3;
                const bool shares = networks[to].contains(networks[from][0]) ||
                                    networks[to].contains(networks[from][1]);
                QCOMPARE(
                    decision(inputs, names[from] + u' ' + names[to]).startsWith(u'+'),
                    shares && !(isConfined && from == 2));
            }
        }
    }

    void isolationAdmitsNodesAndVisitorsAndOpensNoOtherPolicy()
    {
        Inputs inputs = isolatedPods({{"a"}, {"a", "b"}, {"b"}});
        const auto allows = [&inputs](const char *line) {
            return decision(inputs, line).startsWith(u'+');
        };
        QVERIFY(allows("192.168.0.3 db 1") && allows("10.0.1.0 db 1") && !allows("10.0.1.7 db 1"));
        inputs.services[0].published = {{"tcp", {}, RangeSet(QList<RangeSet::Range>{{80, 80}})}};
        QVERIFY(allows("203.0.113.1 shop/web 80") && allows("other/web shop/web 80"));
        QVERIFY(!allows("203.0.113.1 shop/web 81") && !allows("203.0.113.1 db 80"));
        inputs.services[0].visitors = parseCidr("203.0.113.0/24").value_or(RangeSet());
        QVERIFY(allows("203.0.113.1 shop/web 80") && !allows("other/web shop/web 80"));
        inputs.services[1].member = {"shop", "shop", "db", {"a", "b"}, {"b"}};
        QVERIFY(
            allows("db 203.0.113.1") && allows("other/web db") && !allows("other/web 203.0.113.1"));
        inputs.policies.append(
            {.ns = "shop", .name = "own", .ingress = QList<NetworkPolicy::Rule>()});
        QVERIFY(!allows("shop/web db") && !allows("203.0.113.1 shop/web 80"));
    }

    void anAcceptedRuleSurvivesItsTextAndItsJson()
    {
        const QStringList parts{
            "tcp",   "udp",   "icmp",           "type 8",  "code 0",   "from",
            "to",    "tag a", "ports 80,90-99", "ports 0", "type 255", "cidr 10.0.0.0/8",
            "cidr x"};
        QRandomGenerator random(1);
        int accepted = 0;
        for (int round = 0; round < 5000; ++round) {
            QString text = round % 2 ? "allow" : "deny";
            for (int count = random.bounded(5); count > 0; --count)
                text += u' ' + parts[random.bounded(int(parts.size()))];
            const auto rule = parseRule(text.split(u' '));
            if (!rule)
                continue;
            accepted += text.count(u' ') > 1 ? 1 : 0;
            QVERIFY2(parseRule(rule->text().split(u' ')).value() == *rule, qPrintable(text));
            QVERIFY2(ruleFromJson(rule->toJson()).value() == *rule, qPrintable(text));
        }
        QVERIFY(accepted > 20);
    }

    void rulesAreEditedByPosition()
    {
        QD_PROVES("T76", "T77");
        CalicoStore store;
        store.runAll({"profile add P"});
        QCOMPARE(
            store.run("profile P rule show"),
            "Inbound rules:\n   1 allow from tag P\nOutbound rules:\n   1 allow");
        store.runAll(
            {"profile P rule add inbound --at=1 deny tcp from cidr 10.0.0.0/8 to ports 80,90-99",
             "profile P rule add inbound allow icmp type 8 code 0",
             "profile P rule remove inbound allow from tag P",
             "profile P rule remove outbound --at=1"});
        const QString shown =
            "Inbound rules:\n   1 deny tcp from cidr 10.0.0.0/8 to ports 80,90:99\n"
            "   2 allow icmp type 8 code 0\nOutbound rules:";
        QCOMPARE(store.run("profile P rule show"), shown);
        QCOMPARE(
            store.run("profile P rule add inbound allow icmp type 8 code 0"),
            "Rule already present, skipping.");
        QByteArray json = store.run("profile P rule json").toUtf8();
        store.runAll({"profile add Q"});
        QVERIFY(store.run("profile Q rule update", json).contains("doesn't match profile name Q"));
        QVERIFY(
            store.run("profile Q rule update", json.replace("\"P\"", "\"Q\"")).contains("Succ"));
        QCOMPARE(store.run("profile Q rule show"), shown);
    }

    void errorsHaveCalicosWording()
    {
        QD_PROVES("T80");
        CalicoStore store;
        QCOMPARE(
            store.run("container add a 192.168.0.1"),
            "error: This node is not configured for IPv4.");
        store.runAll(
            {"node", "profile add P", "container add a 192.168.0.1", "container a profile set P"});
        const QList<std::pair<QString, QString>> cases{
            {"container add missing 192.168.0.2", "Container missing was not found."},
            {"container add stopped 192.168.0.2", "stopped is not currently running."},
            {"container add hosted 192.168.0.2", "Can't add hosted to Calico because"},
            {"container add a 192.168.0.2", "a has already been configured with Calico"},
            {"container add b 10.0.0.1", "10.0.0.1 is not in any configured pools"},
            {"container add b 192.168.0.1",
             "IP address is already assigned in pool 192.168.0.0/16"},
            {"container add b 192.168.231.11", "192.168.231.11 is the address of a node."},
            {"container add b 192.168.231.1",
             "192.168.231.1 is in this node's subnet 192.168.231.0/24."},
            {"container a ip add 192.168.231.1", "192.168.231.1 is in this node's subnet"},
            {"container add b fd80::1", "This node is not configured for IPv6."},
            {"container add b banana", "Invalid IP address specified."},
            {"container remove b", "Container b doesn't contain any endpoints"},
            {"container a profile append P", "Profile P is already in endpoint profile list"},
            {"container a profile append Q", "Profile with name Q was not found."},
            {"profile remove P", "Cannot remove profile - profile in use by endpoint(s)."},
            {"profile remove Q", "Profile Q not found."},
            {"profile add a/b", "Profile names must be < 40"},
            {"profile P rule add inbound allow icmp to ports 1",
             "Ports are not valid with protocol"},
            {"profile P rule add inbound --at=3 allow", "Position 3 is out of range."},
            {"pool remove 192.168.0.0/16", "192.168.0.0/16 is in use by a."},
            {"pool add 10.9.0.0/16 --ipip", "Unknown or unsupported"},
            {"node stop", "Current host has active endpoints"}};
        for (const auto &[line, message] : cases)
            QVERIFY2(store.run(line).startsWith("error: " + message), qPrintable(store.run(line)));
    }

    void aHostThatCalicoItselfRunsIsLeftAlone()
    {
        CalicoStore store;
        store.runAll({"node --kubernetes", "container add a 192.168.0.1"});
        QVERIFY(store.keys.remove(kHostKeys + "one" + kManagedHostKey) == 1);
        QVERIFY(store.inputs().calico.hosts.isEmpty());
        QCOMPARE(scriptOf(store.inputs()), removalScript());
        QVERIFY(store.run("container add b 192.168.0.2").contains(u"not configured"));
        QVERIFY(store.run("node stop --force").contains(u"another calicoctl"));
        store.runAll({"node"});
        QVERIFY(scriptOf(store.inputs()).contains("192.168.0.1"));
    }

    void theFirstMatchingRuleOfTheProfilesDecides()
    {
        QD_PROVES("T83");
        CalicoStore store;
        store.runAll(
            {"node", "profile add P", "profile add Q", "container add a 192.168.0.1",
             "container add b 192.168.0.2", "profile Q rule add inbound deny tcp to ports 22"});
        QCOMPARE(decision(store.inputs(), "a b"), "-No rule matches (no profile)");
        store.runAll({"container a profile set P", "container b profile set Q P"});
        QCOMPARE(
            decision(store.inputs(), "a b 22"), "-profile Q, inbound rule 2: deny tcp to ports 22");
        QCOMPARE(
            decision(store.inputs(), "a b 80"), "+profile P, inbound rule 1: allow from tag P");
        QCOMPARE(
            decision(store.inputs(), "10.0.0.9 b 80"), "-No rule matches (profile Q, profile P)");
        store.runAll({"container b profile set P Q"});
        QVERIFY(decision(store.inputs(), "a b 22").startsWith("+profile P"));

        store.keys[kProfileKeys + "Q/rules"].bytes.replace("dst_ports", "!dst_ports");
        QCOMPARE(decision(store.inputs(), "a b 80"), "-No rule matches (unreadable policy)");
    }

    void annotationsAndTheNamespaceDefault()
    {
        QD_PROVES("T86");
        Inputs inputs = threePods();
        inputs.pods[1].legacyAnnotation = "allow udp";
        QCOMPARE(scriptOf(inputs), removalScript());
        inputs.calico.hosts["one"].isolatesNamespaces = true;
        QCOMPARE(decision(inputs, "other/web db 53/udp"), "+annotation, rule 1: allow udp");
        QVERIFY(decision(inputs, "db shop/web").startsWith("+namespace shop"));
        QVERIFY(decision(inputs, "other/web shop/web").startsWith(u'-'));
        inputs.pods[1].annotation = "allow from label role=web;\r\n\tallow tcp to ports 4001,443";
        QVERIFY(decision(inputs, "shop/web db 80").startsWith("+annotation, rule 1"));
        QVERIFY(decision(inputs, "other/web db 80").startsWith(u'-'));
        QVERIFY(decision(inputs, "other/web db 443").startsWith("+annotation, rule 2"));
        for (const char *tag : {"namespace_other", "other_web", "other_role_web"}) {
            inputs.pods[1].annotation = "allow from tag " + QString(tag);
            QVERIFY(decision(inputs, "other/web db").startsWith(u'+'));
            QVERIFY(decision(inputs, "shop/web db").startsWith(u'-'));
        }
        for (const char *text : {"allow; deny", "allow from", "allow from label a=b label c=d"}) {
            inputs.pods[1].annotation = text;
            QCOMPARE(decision(inputs, "shop/web db"), "-No rule matches (annotation)");
        }
        QVERIFY(decision(inputs, "web db").contains("ambiguous"));
        inputs.pods[0].ns = "kube-system";
        QVERIFY(decision(inputs, "other/web kube-system/web").startsWith(u'+'));
    }

    void anUnreadableNetworkPolicyIsolatesItsNamespace()
    {
        const QByteArray valid =
            R"({"storageVersion":1,"metadata":{"name":"p","namespace":"shop",)"
            R"("uid":"00000000-0000-0000-0000-000000000000"},"spec":{"ingress":[{"from":[]}]}})";
        Inputs inputs = threePods();
        inputs.policies = {readNetworkPolicy(kPolicyKeys + "/shop/p", valid)};
        QCOMPARE(decision(inputs, "other/web db"), "+NetworkPolicy shop/p, ingress rule 1");
        for (const QByteArray &value :
             {valid.left(40), QByteArray(valid).replace("[]", "\"x\""),
              QByteArray(valid).replace("from", "fromm"),
              QByteArray(valid).replace("[]", "[{}]")}) {
            inputs.policies = {readNetworkPolicy(kPolicyKeys + "/shop/p", value)};
            QVERIFY(!inputs.policies[0].problem.isEmpty());
            QVERIFY(decision(inputs, "other/web db").startsWith(u'-'));
            QVERIFY(decision(inputs, "db other/web").startsWith(u'-'));
        }
    }
};

QD_TEST_MAIN(TestPolicy)
#include "tst_policy.moc"
