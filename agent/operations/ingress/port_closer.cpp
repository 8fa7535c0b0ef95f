// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/port_closer.h"

#include "agent/kube/core/closed_ports.h"
#include "agent/kube/kinds/ingress.h"
#include "shared/formats/kube/status.h"

namespace qd::ingress {

PortCloser::PortCloser(const operations::Context &context)
    : m_kubernetes(context.kubernetes)
    , m_controller(
          context.runtime, {.name = "closed ports",
                            .scope = operations::Scope::Leader,
                            .kinds = {kube::kinds::kIngress, kube::Kind::Namespace},
                            .isRelevant = std::bind_front(&PortCloser::isRelevant, this),
                            .delayMs = 20,
                            .step = std::bind_front(&PortCloser::decide, this)})
{
}

bool PortCloser::isRelevant(const kube::Change &change) const
{
    static const QStringList workloads{"Deployment", "StatefulSet", "DaemonSet"};
    const bool isInput =
        change.kind() == kube::Kind::Service ||
        (workloads.contains(kube::resourceOf(change.kind()).kindName) &&
         (!change.before || !change.after ||
          change.before->json["metadata.generation"] != change.after->json["metadata.generation"]));
    return isInput && !m_kubernetes.state().all(kube::kinds::kIngress).empty();
}

void PortCloser::decide(operations::Step &step)
{
    for (const auto &[key, service] : m_kubernetes.state().all(kube::Kind::Service)) {
        if (hasOutdatedClosedPorts(m_kubernetes.state(), *service))
            step.act(key.ns + u'/' + key.name, rewrite(service));
    }
}

Task<> PortCloser::rewrite(kube::ObjectPtr service)
{
    const kube::Mutation close = [this](QJsonObject &json) {
        json = kube::withClosedPorts(m_kubernetes.state(), json);
        return Result<void>();
    };
    const auto written = co_await m_kubernetes.api.mutate(service->key, service->uid, close);
    if (!written && !kube::hasReason(written.error(), "NotFound"))
        co_return fail(written.error());
    co_return {};
}

bool hasOutdatedClosedPorts(const kube::State &state, const kube::Object &service)
{
    const QJsonObject stored = service.json;
    return kube::withClosedPorts(state, stored) != stored;
}

} // namespace qd::ingress
