// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/field.h"
#include "shared/formats/kube/labels.h"

#include <QHostAddress>

namespace qd::kube::admission {
namespace {

void checkPolicyPeer(const Field &peer)
{
    const bool hasSelector =
        peer["podSelector"].isPresent() || peer["namespaceSelector"].isPresent();
    checkLabelSelector(peer["podSelector"]);
    checkLabelSelector(peer["namespaceSelector"]);
    if (!peer["ipBlock"].isPresent()) {
        if (!hasSelector)
            peer.missing("must specify a peer");
        return;
    }
    if (hasSelector)
        peer.forbidden("may not specify both ipBlock and another peer");
    if (!peer["ipBlock.cidr"].require())
        return;
    const auto block = checkCidr(peer["ipBlock.cidr"]);
    for (const Field &except : peer["ipBlock.except"].elements()) {
        const auto inner = checkCidr(except);
        if (block.second >= 0 && inner.second >= 0 &&
            (inner.second <= block.second || !inner.first.isInSubnet(block)))
            except.invalid("must be a strict subset of `cidr`");
    }
}

void checkPolicyPort(const Field &entry)
{
    const Field port = entry["port"];
    const Field end = entry["endPort"];
    entry["protocol"].expectOneOf({"SCTP", "TCP", "UDP"});
    port.expectPortOrName();
    if (!end.isPresent())
        return;
    if (!port.isPresent())
        end.invalid("may not be specified when `port` is not specified");
    else if (port.value().isString())
        end.invalid("may not be specified when `port` is non-numeric");
    else if (end.number() < port.number())
        end.invalid("must be greater than or equal to `port`");
    else
        end.expectPort();
}

} // namespace

QPair<QHostAddress, int> checkCidr(const Field &field)
{
    const QString address = field.text().section(u'/', 0, 0);
    auto subnet = QHostAddress::parseSubnet(field.text());
    // parseSubnet() also accepts "10/8", "010.0.0.0/8" and netmasks.
    const bool isExact = address.contains(u':') || QHostAddress(address).toString() == address;
    if (subnet.second < 0 || !isExact ||
        field.text() != address + u'/' + QString::number(subnet.second)) {
        field.invalid("must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)");
        subnet.second = -1;
    }
    return subnet;
}

void checkNetworkPolicy(const Field &spec)
{
    checkLabelSelector(spec["podSelector"]);
    for (const auto &[direction, peers] :
         {std::pair("ingress", "from"), std::pair("egress", "to")}) {
        for (const Field &rule : spec[direction].elements()) {
            for (const Field &port : rule["ports"].elements())
                checkPolicyPort(port);
            for (const Field &peer : rule[peers].elements())
                checkPolicyPeer(peer);
        }
    }
    const std::vector<Field> types = spec["policyTypes"].elements();
    if (types.size() > 2)
        spec["policyTypes"].invalid("may not specify more than two policyTypes");
    for (const Field &type : types)
        type.expectOneOf({"Ingress", "Egress"});
}

} // namespace qd::kube::admission
