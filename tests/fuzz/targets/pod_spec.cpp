// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/launch_plan.h"
#include "agent/kube/kubelet/engine/pod_machine.h"
#include "agent/kube/kubelet/engine/seccomp_profile.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

using namespace kube;
using namespace kube::kubelet;

/// The input is a pod that has not been validated, the node's resolv.conf, and a seccomp profile.
Finding checkPodSpec(const QByteArray &input)
{
    const State state;
    const PodInputs inputs{state, parseJsonObject(input).value_or(QJsonObject()), {}, {}};
    const NodeFacts node{"node", input};
    Finding finding;
    const auto isOutside = [](const QString &path) {
        return path.startsWith('/') || ('/' + path + '/').contains("/../");
    };
    for (const QJsonObject &volume : objectsAt(inputs.pod, "spec.volumes")) {
        const auto files = projectVolume(inputs, volume);
        finding.way += files ? 'v' : 'x';
        if (files && std::ranges::any_of(files->keys(), isOutside))
            finding.complaint = "a projected file is outside its volume";
    }
    for (const QJsonObject &container : allContainers(inputs.pod)) {
        const auto plan = planContainer(inputs, container, {}, node);
        finding.way += plan ? "c" : plan.error().code.toUtf8();
        if (plan && std::ranges::any_of(plan->mounts, isOutside, &VolumeMount::subPath))
            finding.complaint = "a subPath is outside its volume";
    }
    const auto sandbox = planPodSandbox(inputs.pod, node);
    if (sandbox.extraHosts.count('\n') != arrayAt(inputs.pod, "spec.hostAliases").size())
        finding.complaint = "a host alias has added a line";
    const auto filter = resolveSeccompProfile(input, {"x86_64", {6, 1}, {"CAP_KILL"}});
    finding.way += filter ? 's' : '-';
    if (filter && parseJsonObject(filter->toUtf8()).value().contains(u"listenerPath"))
        finding.complaint = "a seccomp filter names a socket of the node";
    PodMachine(inputs.pod).step({.nowMs = 1});
    return finding;
}

QByteArrayList podSpecSeeds()
{
    return {
        "search a b\nnameserver 192.0.2.1\noptions ndots:2\n",
        R"json({"defaultAction":"SCMP_ACT_ERRNO","listenerPath":"/s",
            "archMap":[{"architecture":"SCMP_ARCH_X86_64","subArchitectures":["SCMP_ARCH_X86"]}],
            "syscalls":[{"name":"kill","includes":{"caps":["CAP_KILL"],"minKernel":"4.8"},
                         "excludes":{"arches":["arm"]}}]})json",
        R"json({"metadata":{"name":"p","labels":{"a":"b"}},"spec":{"dnsPolicy":"Default",
            "hostAliases":[{"ip":"192.0.2.2","hostnames":["a\nb"]}],"activeDeadlineSeconds":5,
            "volumes":[{"name":"v","downwardAPI":{"items":[
                {"path":"a/./b","fieldRef":{"fieldPath":"metadata.labels"}}]}}],
            "containers":[{"name":"c","command":["$(A)$$"],"env":[{"name":"A","value":"./x"},
                {"name":"B","valueFrom":{"resourceFieldRef":{"resource":"limits.cpu"}}}],
                "resources":{"limits":{"cpu":"1"}},
                "volumeMounts":[{"name":"v","mountPath":"/v","subPathExpr":"a$(A)/y"},
                                {"name":"v","mountPath":"/w","subPath":"a/.b"}]}]}})json"};
}

} // namespace

Target podSpecTarget()
{
    return {"pod-spec", podSpecSeeds, checkPodSpec};
}

} // namespace qd::fuzz
