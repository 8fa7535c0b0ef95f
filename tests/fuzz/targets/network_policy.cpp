// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/engine/calicoctl.h"
#include "agent/kube/policy/engine/script.h"
#include "tests/fuzz/target.h"

#include <QRegularExpression>

namespace qd::fuzz {
namespace {

constexpr char kEndpointSeed[] =
    R"({"state":"active","name":"cali1","mac":"02:00:00:00:00:01","profile_ids":["P"],)"
    R"("ipv4_nets":["192.168.0.1/32"]})";

/// Reads the input as a profile, an endpoint, a NetworkPolicy, an annotation and a command line.
Finding readPolicyValue(const QByteArray &input)
{
    using namespace policy;
    CalicoCommand command;
    command.arguments = QString::fromUtf8(input).split(u' ');
    command.keys = {
        {kProfileKeys + "P/rules", {input, 1}},
        {kProfileKeys + "Q/rules", {R"({"inbound_rules":[],"outbound_rules":[]})", 1}},
        {kHostKeys + "h/workload/docker/a/endpoint/1", {kEndpointSeed, 1}},
        {kHostKeys + "h/workload/docker/b/endpoint/2", {input, 1}}};
    command.host = "h";
    Pod pod;
    pod.ns = "n";
    pod.address = 1;
    pod.annotation = QString::fromUtf8(input);
    const Inputs inputs{
        {pod}, {}, {readNetworkPolicy(kPolicyKeys + "/n/p", input)}, readCalico(command.keys)};
    const Model model = compile(inputs, [](const Endpoint &) { return true; });

    static const QRegularExpression names(R"re("(cali[0-9A-Za-z]+|cali\*|qd0)")re");
    static const QRegularExpression foreign(R"([^-a-zA-Z0-9 \n{}.,:;]|include|flush)");
    if (QString::fromLatin1(tableScript(model, true)).remove(names).contains(foreign))
        return {"the script has text from the input", {}};
    QByteArray way = planCalicoCommand(command) ? "c" : "";
    for (const Endpoint &endpoint : model.endpoints)
        way += QByteArray::number(endpoint.problems.size());
    return {{}, way};
}

QByteArrayList policyValueSeeds()
{
    return {
        kEndpointSeed,
        QByteArray(R"({"id":"P","inbound_rules":[{"action":"deny","protocol":"tcp","src_tag":"P",)"
                   R"("dst_ports":[80,"1:9"],"src_net":"10.0.0.0/8"}],"outbound_rules":[]})"),
        QByteArray(R"({"storageVersion":1,"metadata":{"name":"p","namespace":"n","uid":)"
                   R"("00000000-0000-0000-0000-000000000000"},"spec":{"egress":[{"to":[{"ipBlock":)"
                   R"({"cidr":"10.0.0.0/8","except":["10.1.0.0/16"]}},{"podSelector":{}}],)"
                   R"("ports":[{"port":1,"endPort":9},{"port":"http"}]}]}})"),
        "allow tcp from label a=b to ports 1,2-3; allow icmp type 8 code 0",
        "profile Q rule add inbound --at=1 deny udp from cidr 10.0.0.0/8",
        "container a profile append Q"};
}

} // namespace

Target networkPolicyTarget()
{
    return {"network-policy", policyValueSeeds, readPolicyValue};
}

} // namespace qd::fuzz
