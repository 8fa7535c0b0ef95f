// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/core/pod_tokens.h"

#include "agent/kube/core/static_pod.h"

#include <algorithm>

namespace qd::kube {

TokenSpec tokenSpecOf(const QJsonObject &source)
{
    const qint64 seconds = integerAt(source, "expirationSeconds", kDefaultTokenSeconds);
    return {stringAt(source, "audience"), std::clamp(seconds, kMinTokenSeconds, kMaxTokenSeconds)};
}

QList<TokenSpec> tokenSpecsOfVolume(const QJsonObject &volume)
{
    QList<TokenSpec> specs;
    for (const QJsonObject &part : objectsAt(volume, "projected.sources")) {
        if (part.contains(u"serviceAccountToken"))
            specs.append(tokenSpecOf(objectAt(part, "serviceAccountToken")));
    }
    return specs;
}

QList<TokenSpec> tokenSpecsOf(const QJsonObject &pod)
{
    if (isStaticPodUid(stringAt(pod, "metadata.uid")))
        return {};
    QList<TokenSpec> specs;
    for (const QJsonObject &volume : objectsAt(pod, "spec.volumes"))
        specs += tokenSpecsOfVolume(volume);
    std::sort(specs.begin(), specs.end());
    specs.erase(std::unique(specs.begin(), specs.end()), specs.end());
    return specs;
}

} // namespace qd::kube
