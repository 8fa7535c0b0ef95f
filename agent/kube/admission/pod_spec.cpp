// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/field.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/quantity.h"

#include <limits>

namespace qd::kube::admission {
namespace {

constexpr qint64 kMaxUserId = std::numeric_limits<qint32>::max();
/// runc cannot start a container in less.
constexpr qint64 kMinMemoryLimit = 6 << 20;

/// What must be unique, or must exist, across the containers of a pod.
struct PodNames {
    QSet<QString> volumes;
    QSet<QString> containers;
    QSet<QString> hostPorts;
    bool hostNetwork = false;
};

/// Exactly one of `choices` must be present.
void checkChoice(const Field &field, std::initializer_list<const char *> choices, const char *what)
{
    const auto count = std::count_if(
        choices.begin(), choices.end(), [&](const char *name) { return field[name].isPresent(); });
    if (count == 0)
        field.missing(QStringLiteral("must specify a ") + what);
    else if (count > 1)
        field.forbidden(QStringLiteral("may not specify more than 1 ") + what);
}

void checkFieldReference(const Field &reference, bool forEnvironment)
{
    if (!reference.isPresent())
        return;
    const Field path = reference["fieldPath"];
    QStringList paths{"metadata.name", "metadata.namespace", "metadata.uid"};
    if (forEnvironment)
        paths += {"spec.nodeName", "spec.serviceAccountName",
                  "status.hostIP", "status.hostIPs",
                  "status.podIP",  "status.podIPs"};
    else
        paths += {"metadata.labels", "metadata.annotations"};
    if (path.require() &&
        !matchesWhole(path.text(), R"(metadata\.(labels|annotations)\['[^']+'\])"))
        path.expectOneOf(paths);
}

void checkResourceReference(const Field &reference)
{
    if (!reference.isPresent())
        return;
    if (reference["resource"].require())
        reference["resource"].expectOneOf(
            {"limits.cpu", "limits.ephemeral-storage", "limits.memory", "requests.cpu",
             "requests.ephemeral-storage", "requests.memory"});
    if (milliOf(reference["divisor"].value()) < 0)
        reference["divisor"].invalid("must not be negative");
}

void checkVolumeFiles(const Field &source)
{
    source["defaultMode"].expectBetween(0, 0777);
    for (const Field &item : source["items"].elements()) {
        if (item["path"].require())
            item["path"].expectRelativePath();
        if (item["path"].text().startsWith(".."))
            item["path"].invalid("must not start with '..'");
        item["mode"].expectBetween(0, 0777);
        checkFieldReference(item["fieldRef"], false);
        checkResourceReference(item["resourceFieldRef"]);
    }
}

void checkVolume(const Field &volume, PodNames &names)
{
    volume["name"].require();
    volume["name"].expectDnsLabel();
    volume["name"].expectUnique(names.volumes);
    if (volume.value().toObject().size() > 2)
        volume.forbidden("may not specify more than 1 volume type");
    if (const Field hostPath = volume["hostPath"]; hostPath.isPresent()) {
        hostPath["path"].expectAbsolutePath();
        hostPath["type"].expectOneOf(
            {"", "BlockDevice", "CharDevice", "Directory", "DirectoryOrCreate", "File",
             "FileOrCreate", "Socket"});
    }
    if (volume["configMap"].isPresent())
        volume["configMap.name"].require();
    if (volume["persistentVolumeClaim"].isPresent())
        volume["persistentVolumeClaim.claimName"].require();
    if (volume["secret"].isPresent())
        volume["secret.secretName"].require();
    for (const char *type : {"configMap", "secret", "downwardAPI"}) {
        checkVolumeFiles(volume[type]);
        for (const Field &source : volume["projected.sources"].elements())
            checkVolumeFiles(source[type]);
    }
    volume["projected.defaultMode"].expectBetween(0, 0777);
    const Field sizeLimit = volume["emptyDir.sizeLimit"];
    if (milliOf(sizeLimit.value()) < 0)
        sizeLimit.invalid("must not be negative");
    else if (sizeLimit.isPresent() && volume["emptyDir.medium"].text() != "Memory")
        sizeLimit.warn("ignored: only the medium Memory can be limited");
}

void checkContainerPorts(const Field &ports, PodNames &names)
{
    QSet<QString> portNames;
    for (const Field &port : ports.elements()) {
        if (!port["name"].isEmpty())
            port["name"].expectPortOrName();
        port["name"].expectUnique(portNames);
        if (port["containerPort"].number() == 0)
            port["containerPort"].missing();
        else
            port["containerPort"].expectPort();
        port["protocol"].expectOneOf({"SCTP", "TCP", "UDP"});
        port["hostIP"].expectIp();
        const Field hostPort = port["hostPort"];
        if (hostPort.number() == 0)
            continue;
        hostPort.expectPort();
        if (names.hostNetwork && hostPort.value() != port["containerPort"].value())
            hostPort.invalid("must match `containerPort` when `hostNetwork` is true");
        const QString binding = port["protocol"].text() + port["hostIP"].text() + '/' +
                                QString::number(hostPort.number());
        if (names.hostPorts.contains(binding))
            hostPort.invalid("is used twice in the pod");
        names.hostPorts.insert(binding);
    }
}

void checkVariableName(const Field &name)
{
    const QString text = name.text();
    if (std::any_of(
            text.begin(), text.end(), [](QChar c) { return c < ' ' || c > '~' || c == '='; }))
        name.invalid("a valid environment variable name must consist only of printable ASCII "
                     "characters other than '='");
}

void checkEnvironment(const Field &container)
{
    for (const Field &variable : container["env"].elements()) {
        variable["name"].require();
        checkVariableName(variable["name"]);
        const Field from = variable["valueFrom"];
        if (!from.isPresent())
            continue;
        if (!variable["value"].isEmpty())
            from.forbidden("may not be specified when `value` is not empty");
        checkChoice(
            from, {"fieldRef", "resourceFieldRef", "configMapKeyRef", "secretKeyRef", "fileKeyRef"},
            "source");
        checkFieldReference(from["fieldRef"], true);
        checkResourceReference(from["resourceFieldRef"]);
        for (const Field &reference : {from["configMapKeyRef"], from["secretKeyRef"]}) {
            if (reference.isPresent() && reference["name"].require())
                reference["key"].require();
        }
    }
    for (const Field &source : container["envFrom"].elements()) {
        checkChoice(source, {"configMapRef", "secretRef"}, "source");
        checkVariableName(source["prefix"]);
        for (const Field &reference : {source["configMapRef"], source["secretRef"]}) {
            if (reference.isPresent())
                reference["name"].require();
        }
    }
}

void checkResources(const Field &resources)
{
    static const QStringList standard{"cpu", "memory", "ephemeral-storage"};
    for (const char *list : {"limits", "requests"}) {
        for (const auto &[name, quantity] : resources[list].entries()) {
            if (!standard.contains(name) && !name.contains('/') && !name.startsWith("hugepages-"))
                quantity.invalid("must be a standard resource type or fully qualified");
            if (milliOf(quantity.value()) < 0)
                quantity.invalid("must be greater than or equal to 0");
        }
    }
    const Field memory = resources["limits.memory"];
    if (const qint64 bytes = unitsOf(memory.value()); bytes > 0 && bytes < kMinMemoryLimit)
        memory.invalid("must be at least " + formatBytes(kMinMemoryLimit));
    for (const auto &[name, request] : resources["requests"].entries()) {
        const QJsonValue limit = resources["limits"].value()[name];
        if (limit.isString() && milliOf(request.value()) > milliOf(limit))
            request.invalid(QStringLiteral("must be less than or equal to %1 limit of %2")
                                .arg(name, limit.toString()));
    }
}

void checkHandler(const Field &handler)
{
    if (!handler.isPresent())
        return;
    checkChoice(handler, {"exec", "httpGet", "tcpSocket", "grpc", "sleep"}, "handler type");
    if (handler["exec"].isPresent())
        handler["exec.command"].require();
    for (const Field &action : {handler["httpGet"], handler["tcpSocket"]}) {
        if (action.isPresent() && action["port"].require())
            action["port"].expectPortOrName();
    }
    handler["httpGet.scheme"].expectOneOf({"HTTP", "HTTPS"});
    for (const Field &header : handler["httpGet.httpHeaders"].elements()) {
        if (!matchesWhole(header["name"].text(), R"([-A-Za-z0-9]+)"))
            header["name"].invalid(
                "a valid HTTP header must consist of alphanumeric characters or '-'");
    }
    handler["sleep.seconds"].expectAtLeast(0);
}

void checkProbes(const Field &container, bool mayHaveThem)
{
    for (const std::string_view name :
         {"livenessProbe", "readinessProbe", "startupProbe", "lifecycle"}) {
        const Field probe = container[name];
        if (!probe.isPresent())
            continue;
        if (!mayHaveThem)
            probe.forbidden("may not be set for init containers without restartPolicy=Always");
        if (name == "lifecycle") {
            checkHandler(probe["postStart"]);
            checkHandler(probe["preStop"]);
            continue;
        }
        checkHandler(probe);
        for (const char *count :
             {"initialDelaySeconds", "timeoutSeconds", "periodSeconds", "successThreshold",
              "failureThreshold"})
            probe[count].expectAtLeast(0);
        probe["terminationGracePeriodSeconds"].expectAtLeast(1);
        if (name != "readinessProbe" && probe["successThreshold"].number() != 1)
            probe["successThreshold"].invalid("must be 1");
    }
}

void checkSecurityContext(const Field &context)
{
    if (context.isEmpty())
        return;
    for (const char *id : {"runAsUser", "runAsGroup", "fsGroup"})
        context[id].expectBetween(0, kMaxUserId);
    for (const Field &group : context["supplementalGroups"].elements())
        group.expectBetween(0, kMaxUserId);
    context["seccompProfile.type"].expectOneOf({"Localhost", "RuntimeDefault", "Unconfined"});
    if (context["privileged"].value() == true &&
        context["allowPrivilegeEscalation"].value() == false)
        context.invalid("cannot set `allowPrivilegeEscalation` to false and `privileged` to true");
}

void checkContainer(const Field &container, bool isInit, PodNames &names)
{
    container["name"].require();
    container["name"].expectDnsLabel();
    container["name"].expectUnique(names.containers);
    if (const Field image = container["image"];
        image.require() && image.text() != image.text().trimmed())
        image.invalid("must not have leading or trailing whitespace");
    container["imagePullPolicy"].expectOneOf({"Always", "IfNotPresent", "Never"});
    container["terminationMessagePolicy"].expectOneOf({"FallbackToLogsOnError", "File"});
    checkContainerPorts(container["ports"], names);
    checkEnvironment(container);
    checkResources(container["resources"]);
    checkProbes(container, !isInit || container["restartPolicy"].text() == "Always");
    checkSecurityContext(container["securityContext"]);
    QSet<QString> mountPaths;
    for (const Field &mount : container["volumeMounts"].elements()) {
        if (mount["name"].require() && !names.volumes.contains(mount["name"].text()))
            mount["name"].notFound();
        mount["mountPath"].require();
        mount["mountPath"].expectUnique(mountPaths);
        mount["subPath"].expectRelativePath();
        mount["subPathExpr"].expectRelativePath();
    }
}

void checkPlacement(const Field &spec)
{
    spec["nodeName"].expectDnsSubdomain();
    spec["nodeSelector"].expectLabels();
    for (const Field &toleration : spec["tolerations"].elements()) {
        const Field op = toleration["operator"];
        op.expectOneOf({"Equal", "Exists"});
        toleration["effect"].expectOneOf({"NoExecute", "NoSchedule", "PreferNoSchedule"});
        if (toleration["key"].isEmpty() && op.text() != "Exists")
            op.invalid("operator must be Exists when `key` is empty");
        if (op.text() == "Exists" && !toleration["value"].isEmpty())
            op.invalid("value must be empty when `operator` is 'Exists'");
    }
    const Field required =
        spec["affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution"];
    if (required.isPresent())
        required["nodeSelectorTerms"].require();
    for (const Field &term : required["nodeSelectorTerms"].elements()) {
        if (const auto selector = Selector::fromLabelSelector(term.value().toObject()); !selector)
            term["matchExpressions"].invalid(selector.error().message);
    }
}

void checkNameResolution(const Field &spec)
{
    spec["hostname"].expectDnsLabel();
    spec["subdomain"].expectDnsLabel();
    spec["dnsPolicy"].expectOneOf({"ClusterFirst", "ClusterFirstWithHostNet", "Default", "None"});
    if (spec["dnsPolicy"].text() == "None")
        spec["dnsConfig.nameservers"].require();
    for (const Field &server : spec["dnsConfig.nameservers"].elements())
        server.expectIp();
    std::vector<Field> words = spec["dnsConfig.searches"].elements();
    for (const Field &option : spec["dnsConfig.options"].elements())
        words.insert(words.end(), {option["name"], option["value"]});
    for (const Field &field : words) {
        if (!matchesWhole(field.text(), R"([-\w.]*)"))
            field.invalid("must consist of alphanumeric characters, '-', '_' or '.'");
    }
    for (const Field &alias : spec["hostAliases"].elements()) {
        if (alias["ip"].require())
            alias["ip"].expectIp();
        for (const Field &hostname : alias["hostnames"].elements())
            hostname.expectDnsSubdomain();
    }
}

QJsonObject withoutMutableFields(QJsonObject spec)
{
    for (const char *list : {"containers", "initContainers"}) {
        QJsonArray containers;
        for (QJsonObject container : objectsAt(spec, list)) {
            removeAt(container, "image");
            containers.append(container);
        }
        setAt(spec, list, containers);
    }
    for (const char *name : {"activeDeadlineSeconds", "tolerations", "schedulingGates"})
        removeAt(spec, name);
    return spec;
}

} // namespace

void checkPodAnnotations(const Field &annotations)
{
    for (const auto &[key, annotation] : annotations.entries()) {
        const bool isAppArmor = key.startsWith("container.apparmor.security.beta.kubernetes.io/");
        const bool isSeccomp = key.contains("seccomp.security.alpha.kubernetes.io/");
        if (isAppArmor && annotation.text() != "unconfined")
            annotation.forbidden("not supported: containers get no AppArmor profile");
        else if (isSeccomp)
            annotation.warn("ignored: use securityContext.seccompProfile");
    }
}

void checkPodSpec(const Field &spec, const QList<QJsonObject> &claimTemplates)
{
    constexpr qsizetype kMaxTokenSources = 32;
    qsizetype tokens = 0;
    for (const Field &volume : spec["volumes"].elements()) {
        for (const Field &source : volume["projected.sources"].elements())
            tokens += source["serviceAccountToken"].isPresent() ? 1 : 0;
    }
    if (tokens > kMaxTokenSources)
        spec["volumes"].forbidden(
            QStringLiteral("may not project more than %1 tokens").arg(kMaxTokenSources));
    PodNames names;
    names.hostNetwork = spec["hostNetwork"].value().toBool();
    for (const Field &volume : spec["volumes"].elements())
        checkVolume(volume, names);
    for (const QJsonObject &claim : claimTemplates)
        names.volumes.insert(stringAt(claim, "metadata.name"));
    spec["containers"].require();
    for (const Field &container : spec["containers"].elements())
        checkContainer(container, false, names);
    for (const Field &container : spec["initContainers"].elements()) {
        names.hostPorts.clear();
        checkContainer(container, true, names);
    }
    spec["restartPolicy"].expectOneOf({"Always", "OnFailure", "Never"});
    spec["terminationGracePeriodSeconds"].expectBetween(0, kMaxUserId);
    spec["activeDeadlineSeconds"].expectBetween(1, kMaxUserId);
    spec["serviceAccountName"].expectDnsSubdomain();
    checkSecurityContext(spec["securityContext"]);
    checkPlacement(spec);
    checkNameResolution(spec);
    static const UnsupportedFields byKubelet = unsupportedByKubelet();
    static const UnsupportedFields byScheduler = unsupportedByScheduler();
    spec.expectSupported(byKubelet);
    spec.expectSupported(byScheduler);
}

void checkPodUpdate(const Field &spec, const QJsonObject &previous)
{
    if (withoutMutableFields(spec.value().toObject()) != withoutMutableFields(previous))
        spec.forbidden("pod updates may not change fields other than `spec.containers[*].image`,"
                       "`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,"
                       "`spec.tolerations`,`spec.schedulingGates` (only deletions)");
    for (const Field &gate : spec["schedulingGates"].elements()) {
        if (!arrayAt(previous, "schedulingGates").contains(gate.value()))
            gate.forbidden("only deletion is allowed");
    }
}

} // namespace qd::kube::admission
