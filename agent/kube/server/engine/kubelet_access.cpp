// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/kubelet_access.h"

#include <QHostAddress>

namespace qd::kube::server {

Result<void> checkKubeletAccess(
    const State &state, const User &user, const QString &nodeName, const QString &path)
{
    const QString root = path.section(u'/', 1, 1);
    const rbac::Action own{"get", {}, "nodes/" + root, nodeName};
    if ((root == u"pods" || root == u"healthz") && isAllowed(state, user, own))
        return {};
    const rbac::Action action = root == u"metrics" || root == u"stats"
                                    ? own
                                    : rbac::Action{"get", {}, "nodes/proxy", nodeName};
    if (isAllowed(state, user, action))
        return {};
    return fail(rbac::refusalOf(user.name, action));
}

QStringList kubeletHosts(const State &state, const Object &node, const QStringList &reserved)
{
    const auto addressOf = [](const Object &each) {
        return stringAt(arrayAt(each.json, "status.addresses").at(0).toObject(), "address");
    };
    const QString text = addressOf(node);
    const quint32 address = QHostAddress(text).toIPv4Address();
    QStringList hosts{"kubelet.invalid"};
    if (address != 0 && QHostAddress(address).toString() == text && text != u"127.0.0.1" &&
        !reserved.contains(text) && !state.serviceRange().contains(address) &&
        std::ranges::none_of(state.all(Kind::Node), [&](const auto &other) {
            return other.first != node.key && addressOf(*other.second) == text;
        }))
        hosts.append(text);
    return hosts;
}

} // namespace qd::kube::server
