// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/field.h"
#include "agent/kube/admission/storage_spec.h"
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
    qint64 graceSeconds = 0;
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
    reference.strict()["apiVersion"].expectOneOf({"v1"});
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
    const QString name = reference["resource"].text();
    if (reference["resource"].require() &&
        !matchesWhole(name, R"((limits|requests)\.hugepages-\w+)"))
        reference["resource"].expectOneOf(
            {"limits.cpu", "limits.ephemeral-storage", "limits.memory", "requests.cpu",
             "requests.ephemeral-storage", "requests.memory"});
    if (milliOf(reference["divisor"].value()) < 0)
        reference["divisor"].invalid("must not be negative");
    else if (const Field divisor = reference.strict()["divisor"]; milliOf(divisor.value()) > 0)
        divisor.expectOneOf(
            name.endsWith(u".cpu")
                ? QStringList{"1m", "1"}
                : QStringLiteral("1 1k 1M 1G 1T 1P 1E 1Ki 1Mi 1Gi 1Ti 1Pi 1Ei").split(u' '));
}

void checkFilePath(const Field &path)
{
    if (path.require())
        path.expectRelativePath();
    if (path.text().startsWith(".."))
        path.invalid("must not start with '..'");
}

void checkVolumeFiles(const Field &source, std::string_view type)
{
    source["defaultMode"].expectBetween(0, 0777);
    for (const Field &item : source["items"].elements()) {
        checkFilePath(item["path"]);
        item["mode"].expectBetween(0, 0777);
        checkFieldReference(item["fieldRef"], false);
        checkResourceReference(item["resourceFieldRef"]);
        if (type == "downwardAPI")
            checkChoice(item.strict(), {"fieldRef", "resourceFieldRef"}, "source");
        else
            item.strict()["key"].require();
        if (item["resourceFieldRef"].isPresent())
            item.strict()["resourceFieldRef.containerName"].require();
    }
}

void checkProjections(const Field &projected)
{
    QSet<QString> paths;
    for (const Field &source : projected["sources"].elements()) {
        if (source.value().toObject().size() > 1)
            source.forbidden("may not specify more than 1 volume type per source");
        for (const std::string_view type : {"configMap", "secret", "downwardAPI"}) {
            if (type != "downwardAPI" && source[type].isPresent())
                source[type]["name"].require();
            for (const Field &item : source[type]["items"].elements())
                item["path"].expectUnique(paths);
        }
        if (const Field token = source["serviceAccountToken"]; token.isPresent()) {
            token["expirationSeconds"].expectBetween(600, qint64(1) << 32);
            checkFilePath(token["path"]);
        }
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
        checkHostPathType(hostPath["type"]);
    }
    if (const Field nfs = volume["nfs"]; nfs.isPresent()) {
        nfs["server"].require();
        nfs["path"].expectAbsolutePath();
    }
    if (volume["configMap"].isPresent())
        volume["configMap.name"].require();
    if (volume["persistentVolumeClaim"].isPresent())
        volume["persistentVolumeClaim.claimName"].require();
    if (volume["secret"].isPresent())
        volume["secret.secretName"].require();
    for (const char *type : {"configMap", "secret", "downwardAPI"}) {
        checkVolumeFiles(volume[type], type);
        for (const Field &source : volume["projected.sources"].elements())
            checkVolumeFiles(source[type], type);
    }
    checkProjections(volume.strict()["projected"]);
    volume["projected.defaultMode"].expectBetween(0, 0777);
    const Field sizeLimit = volume["emptyDir.sizeLimit"];
    if (milliOf(sizeLimit.value()) < 0)
        sizeLimit.invalid("must not be negative");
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
            reference.strict()["name"].expectDnsSubdomain();
            if (const Field key = reference.strict()["key"];
                !key.isEmpty() && !isConfigKey(key.text()))
                key.invalid("must consist of alphanumeric characters, '-', '_' or '.'");
        }
    }
    for (const Field &source : container["envFrom"].elements()) {
        checkChoice(source, {"configMapRef", "secretRef"}, "source");
        checkVariableName(source["prefix"]);
        for (const Field &reference : {source["configMapRef"], source["secretRef"]}) {
            if (reference.isPresent() && reference["name"].require())
                reference.strict()["name"].expectDnsSubdomain();
        }
    }
}

/// Extended resources and huge pages come in whole units, and cannot be overcommitted.
void checkIndivisibleResource(const QString &name, const Field &amount, const Field &limits)
{
    const bool isPages = name.startsWith(u"hugepages-");
    if (!isPages && !isExtendedResource(name))
        return;
    amount.with(name).expectQualifiedName();
    const qint64 unit = isPages ? milliOf(name.section(u'-', 1)) : 1000;
    if (unit <= 0 || milliOf(amount.value()) % unit != 0)
        amount.invalid(isPages ? "must be a multiple of the page size" : "must be an integer");
    const QJsonValue limit = limits.value()[name];
    if (!limit.isString())
        limits.missing("Limit must be set for non overcommitable resources");
    else if (milliOf(amount.value()) != milliOf(limit))
        amount.invalid("must be equal to " + name + " limit of " + limit.toString());
}

void checkResources(const Field &resources)
{
    for (const char *list : {"limits", "requests"}) {
        for (const auto &[name, quantity] : resources[list].entries()) {
            checkIndivisibleResource(name, quantity.strict(), resources.strict()["limits"]);
            if (!isContainerResource(name))
                quantity.invalid("must be a standard resource type or fully qualified");
            if (milliOf(quantity.value()) < 0)
                quantity.invalid("must be greater than or equal to 0");
        }
    }
    for (const auto &[name, limit] : resources["limits"].entries()) {
        if (name.startsWith(u"hugepages-") && milliOf(limit.value()) > 0)
            limit.warn("no node offers huge pages, so the pod cannot be scheduled");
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

void checkHandler(const Field &handler, qint64 graceSeconds)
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
    if (const Field sleep = handler.strict()["sleep.seconds"]; sleep.number() > graceSeconds)
        sleep.invalid(
            QStringLiteral("must be non-negative and less than terminationGracePeriodSeconds (%1)")
                .arg(graceSeconds));
    handler.strict()["grpc.port"].expectPort();
}

void checkProbes(const Field &container, bool mayHaveThem, qint64 graceSeconds)
{
    for (const std::string_view name :
         {"livenessProbe", "readinessProbe", "startupProbe", "lifecycle"}) {
        const Field probe = container[name];
        if (!probe.isPresent())
            continue;
        if (!mayHaveThem)
            probe.forbidden("may not be set for init containers without restartPolicy=Always");
        if (name == "lifecycle") {
            checkHandler(probe["postStart"], graceSeconds);
            checkHandler(probe["preStop"], graceSeconds);
            continue;
        }
        checkHandler(probe, graceSeconds);
        for (const char *count :
             {"initialDelaySeconds", "timeoutSeconds", "periodSeconds", "successThreshold",
              "failureThreshold"})
            probe[count].expectAtLeast(0);
        probe["terminationGracePeriodSeconds"].expectAtLeast(1);
        if (name == "readinessProbe")
            probe.strict()["terminationGracePeriodSeconds"].expectAbsent(
                "must not be set for readinessProbes");
        else if (probe["successThreshold"].number() != 1)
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
    const Field strict = context.strict();
    strict["fsGroupChangePolicy"].expectOneOf({"Always", "OnRootMismatch"});
    strict["supplementalGroupsPolicy"].expectOneOf({"Merge", "Strict"});
    strict["procMount"].expectOneOf({"Default", "Unmasked"});
    strict["appArmorProfile.type"].expectOneOf({"Localhost", "RuntimeDefault", "Unconfined"});
    QSet<QString> sysctls;
    for (const Field &sysctl : strict["sysctls"].elements()) {
        const Field name = sysctl["name"];
        if (name.text().size() > 253 ||
            !matchesWhole(name.text(), "[a-z0-9]++(([./]|[-_]++)[a-z0-9]++)*+"))
            name.invalid("must be the name of a kernel parameter, with at most 253 characters");
        name.expectUnique(sysctls);
    }
}

void checkMountOptions(const Field &mount, bool isPrivileged)
{
    if (mount["subPath"].isPresent())
        mount["subPathExpr"].expectAbsent("subPathExpr and subPath are mutually exclusive");
    const Field propagation = mount["mountPropagation"];
    propagation.expectOneOf({"Bidirectional", "HostToContainer", "None"});
    if (propagation.text() == u"Bidirectional" && !isPrivileged)
        propagation.forbidden(
            "Bidirectional mount propagation is available only to privileged containers");
    const Field recursive = mount["recursiveReadOnly"];
    recursive.expectOneOf({"Disabled", "Enabled", "IfPossible"});
    if (recursive.text() != u"Disabled" &&
        (!mount["readOnly"].value().toBool() || propagation.value().toString("None") != u"None"))
        recursive.expectAbsent("may only be specified with readOnly and without mountPropagation");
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
    checkProbes(
        container, !isInit || container["restartPolicy"].text() == "Always", names.graceSeconds);
    checkSecurityContext(container["securityContext"]);
    QSet<QString> mountPaths;
    for (const Field &mount : container["volumeMounts"].elements()) {
        if (mount["name"].require() && !names.volumes.contains(mount["name"].text()))
            mount["name"].notFound();
        mount["mountPath"].require();
        mount["mountPath"].expectUnique(mountPaths);
        mount["subPath"].expectRelativePath();
        mount["subPathExpr"].expectRelativePath();
        checkMountOptions(mount.strict(), container["securityContext.privileged"].value().toBool());
    }
    container.strict()["restartPolicy"].expectOneOf({"Always", "Never", "OnFailure"});
    QSet<QString> resized;
    for (const Field &policy : container.strict()["resizePolicy"].elements()) {
        policy["resourceName"].expectOneOf({"cpu", "memory"});
        policy["resourceName"].expectUnique(resized);
        policy["restartPolicy"].expectOneOf({"NotRequired", "RestartContainer"});
    }
}

void checkEphemeralContainers(const Field &list, PodNames &names)
{
    const QString why = "cannot be set for an Ephemeral Container";
    const QSet<QString> targets = names.containers;
    for (const Field &container : list.elements()) {
        checkContainer(container, false, names);
        if (const Field target = container["targetContainerName"];
            !target.isEmpty() && !targets.contains(target.text()))
            target.notFound();
        for (const char *name :
             {"ports", "resources", "resizePolicy", "restartPolicy", "restartPolicyRules",
              "lifecycle", "livenessProbe", "readinessProbe", "startupProbe"}) {
            if (!container[name].isEmpty())
                container[name].forbidden(why);
        }
        for (const Field &mount : container["volumeMounts"].elements()) {
            mount["subPath"].expectAbsent(why);
            mount["subPathExpr"].expectAbsent(why);
        }
    }
}

void checkResolverLimits(const Field &config)
{
    config["nameservers"].expectMaxItems(3);
    config["searches"].expectMaxItems(32);
    for (const Field &search : config["searches"].elements()) {
        const QString domain = search.text().replace(u'_', u'a');
        if (search.require() && domain != u"." &&
            !isDnsSubdomain(domain.chopped(domain.endsWith(u'.') ? 1 : 0)))
            search.expectDnsSubdomain();
    }
    for (const Field &option : config["options"].elements())
        option["name"].require();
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
    checkResolverLimits(spec.strict()["dnsConfig"]);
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
        for (const Field &hostname : alias["hostnames"].elements()) {
            hostname.strict().require();
            hostname.expectDnsSubdomain();
        }
    }
}

QJsonObject withoutMutableFields(QJsonObject spec, bool isGated)
{
    if (isGated) {
        removeAt(spec, "nodeSelector");
        setAt(spec, "affinity.nodeAffinity", QJsonObject());
    }
    for (const char *list : {"containers", "initContainers"}) {
        QJsonArray containers;
        for (QJsonObject container : objectsAt(spec, list)) {
            removeAt(container, "image");
            containers.append(container);
        }
        setAt(spec, list, containers);
    }
    for (const char *name :
         {"activeDeadlineSeconds", "tolerations", "schedulingGates", "ephemeralContainers"})
        removeAt(spec, name);
    return spec;
}

/// A deadline can only be shortened, and a toleration only be added or given another duration.
void checkMutableFields(const Field &spec, const QJsonObject &previous)
{
    if (const Field deadline = spec["activeDeadlineSeconds"];
        previous.contains(u"activeDeadlineSeconds") && deadline.require() &&
        deadline.number() > integerAt(previous, "activeDeadlineSeconds"))
        deadline.invalid("must be less than or equal to previous value");
    const auto tolerationsOf = [](const QJsonObject &each) {
        QSet<QByteArray> all;
        for (QJsonObject toleration : objectsAt(each, "tolerations")) {
            removeAt(toleration, "tolerationSeconds");
            all.insert(toCompactJson(toleration));
        }
        return all;
    };
    if (!tolerationsOf(spec.value().toObject()).contains(tolerationsOf(previous)))
        spec["tolerations"].forbidden(
            "existing toleration can not be modified except its tolerationSeconds");
}

} // namespace

void checkHostPathType(const Field &type)
{
    type.expectOneOf(
        {"", "BlockDevice", "CharDevice", "Directory", "DirectoryOrCreate", "File", "FileOrCreate",
         "Socket"});
}

void checkPodAnnotations(const Field &annotations)
{
    for (const auto &[key, annotation] : annotations.entries()) {
        const bool isAppArmor = key.startsWith("container.apparmor.security.beta.kubernetes.io/");
        const bool isSeccomp = key.contains("seccomp.security.alpha.kubernetes.io/");
        if (isAppArmor && annotation.text() != "unconfined")
            annotation.forbidden(
                "not supported: omit it to get the node's default AppArmor profile");
        else if (isSeccomp)
            annotation.warn("ignored: use securityContext.seccompProfile");
        if (key == u"controller.kubernetes.io/pod-deletion-cost" &&
            QString::number(annotation.text().toInt()) != annotation.text())
            annotation.strict().invalid("must be a 32bit integer");
    }
}

void checkPodSpec(const Field &spec, const QList<QJsonObject> &claimTemplates)
{
    checkPodStorage(spec);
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
    names.graceSeconds = std::max<qint64>(0, spec["terminationGracePeriodSeconds"].number());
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
    const Field strict = spec.strict();
    checkEphemeralContainers(strict["ephemeralContainers"], names);
    for (const Field &gate : strict["readinessGates"].elements())
        gate["conditionType"].expectQualifiedName();
    if (spec["hostPID"].value().toBool() && spec["shareProcessNamespace"].value().toBool())
        strict["shareProcessNamespace"].invalid(
            "ShareProcessNamespace and HostPID cannot both be enabled");
    for (const char *shared : {"hostNetwork", "hostPID", "hostIPC"}) {
        if (spec["hostUsers"].value() == false && spec[shared].value().toBool())
            spec[shared].forbidden("when `hostUsers` is false");
    }
    strict["os.name"].expectOneOf({"linux", "windows"});
    spec["restartPolicy"].expectOneOf({"Always", "OnFailure", "Never"});
    spec["terminationGracePeriodSeconds"].expectBetween(0, kMaxUserId);
    spec["activeDeadlineSeconds"].expectBetween(1, kMaxUserId);
    spec["serviceAccountName"].expectDnsSubdomain();
    checkSecurityContext(spec["securityContext"]);
    checkPlacement(spec);
    checkNameResolution(spec);
    static const UnsupportedFields byKubelet = unsupportedByKubelet();
    spec.expectSupported(byKubelet);
}

void checkPodUpdate(const Field &spec, const QJsonObject &previous)
{
    QSet<QString> gates;
    for (const QJsonObject &gate : objectsAt(previous, "schedulingGates"))
        gates.insert(stringAt(gate, "name"));
    checkMutableFields(spec.strict(), previous);
    const bool isGated = !gates.isEmpty();
    if (isGated)
        checkNarrowedPlacement(spec, previous);
    for (const char *list : {"containers", "initContainers"}) {
        if (spec[list].value().toArray().size() != arrayAt(previous, list).size())
            return spec[list].forbidden("pod updates may not add or remove containers");
    }
    if (withoutMutableFields(spec.value().toObject(), isGated) !=
        withoutMutableFields(previous, isGated))
        spec.forbidden("pod updates may not change fields other than `spec.containers[*].image`,"
                       "`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,"
                       "`spec.tolerations`,`spec.schedulingGates` (only deletions)");
    for (const Field &gate : spec["schedulingGates"].elements()) {
        if (!gates.contains(gate["name"].text()))
            gate["name"].forbidden("only deletion is allowed");
    }
}

} // namespace qd::kube::admission
