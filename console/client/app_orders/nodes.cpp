// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_orders/sources.h"

namespace qd::deploy {

using kube::stringAt;

Task<QString> whyNoNodeRunsPods(kubeclient::Client client)
{
    QList<QJsonObject> nodes;
    const auto isNew = [](const auto &node) {
        return kube::findCondition(node, "Ready").isEmpty();
    };
    // A cluster's first plan activates Kubernetes, and only then do its nodes register.
    for (int attempt = 0; attempt < 25; ++attempt) {
        auto listing = client.list(kube::resourceOf(kube::Kind::Node), {});
        const auto listed = co_await listing;
        if (!listed)
            co_return QString();
        nodes = listed->items;
        if (!nodes.isEmpty() && std::ranges::none_of(nodes, isNew))
            break;
        co_await sleepFor(std::chrono::milliseconds(200));
    }
    QStringList causes;
    for (const QJsonObject &node : nodes) {
        const QJsonObject ready = kube::findCondition(node, "Ready");
        QString cause;
        if (!ready.isEmpty() && stringAt(ready, "status") != u"True")
            cause = ready["message"].toString("not ready");
        else if (kube::boolAt(node, "spec.unschedulable"))
            cause = "cordoned";
        else
            co_return QString();
        causes += stringAt(node, "metadata.name") + ": " + cause;
    }
    co_return causes.mid(0, 3).join("; ");
}

} // namespace qd::deploy
