// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/workload.h"
#include "shared/base/hidden_words.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/labels.h"

namespace qd::compose {
namespace {

using kube::composepod::escaped;

/// Another Kubernetes leaves a probe's words unexpanded.
bool mayHide(Workload &w, const Value &text)
{
    if (w.context.options.isPortable && w.context.options.host && text.isSecret())
        w.context.warn(text, "Viewers can read this value: only Quarterdeck's nodes can hide it");
    return !w.context.options.isPortable;
}

/// Returns the name of the variable that holds the text.
QString hide(Workload &w, const Value &word)
{
    QString name = kHiddenWordPrefix + QString::number(w.hiddenWords.size());
    w.hiddenWords[name] = QString::fromLatin1(word.text().toUtf8().toBase64());
    return name;
}

QString shellScript(Workload &w, const Value &script)
{
    const bool hides = !script.text().isEmpty() && mayHide(w, script);
    return hides ? QString("eval \"$" + hide(w, script) + u'"') : script.text();
}

/// Viewers may read workloads, and any word may be a password, so the node fills them all in.
QJsonArray commandWords(Workload &w, const std::vector<Value> &command)
{
    QJsonArray words;
    for (const Value &word : command) {
        if (mayHide(w, word) && w.context.spend(word, kFileCost))
            words += QString("$(" + hide(w, word) + u')');
        else
            words += escaped(QStringList(word.text())).first();
    }
    return words;
}

void convertProcess(Workload &w)
{
    const Value &service = w.service;
    if (service["provider"] && !service["image"] && !service["build"])
        w.context.reject(service["provider"], "A service from a provider plug-in is not supported");
    const QString image =
        service["build"] && w.context.options.transfers ? convertBuild(w) : service["image"].text();
    if (image.isEmpty())
        w.context.reject(
            service, w.key + " has no \"image\"; name one, or use \"build\" with qdctl compose up");
    w.context.expect(
        service["image"], service["image"].accept(R"(|\w[\w.:/@-]*(?<=\w))"), "an image");
    w.container = {{"name", w.name}, {"image", image}};
    const Value &pull = service["pull_policy"];
    pull.accept("always|never|missing|if_not_present");
    w.container["imagePullPolicy"] =
        Variables{{"always", "Always"}, {"never", "Never"}}.value(pull.scalar, "IfNotPresent");
    const QStringList entrypoint = service["entrypoint"].texts();
    const bool isCleared = service["entrypoint"] && entrypoint.value(0).isEmpty();
    if (!entrypoint.isEmpty() && !isCleared)
        w.container["command"] = commandWords(w, service["entrypoint"].list());
    if (const auto &command = service["command"].list(); !command.empty())
        w.container[isCleared ? "command" : "args"] = commandWords(w, command);
    else if (isCleared)
        w.context.reject(service["entrypoint"], "An empty entrypoint needs a command");
    if (service["working_dir"])
        w.container["workingDir"] = service["working_dir"].text();
    if (service["stop_signal"].accept(R"([\w+-]{1,16})"))
        w.options["stopSignal"] = service["stop_signal"].text();
    w.pod["terminationGracePeriodSeconds"] = w.context.seconds(service["stop_grace_period"], 10);
}

void addVariableSecret(Workload &w, const QString &suffix, const QJsonObject &data)
{
    if (!data.isEmpty())
        append(
            w.container, "envFrom",
            QJsonObject{{"secretRef", QJsonObject{{"name", w.addSecret(suffix, data)}}}});
}

/// Variables go into a Secret, because viewers may read workloads.
void convertEnvironment(Workload &w)
{
    QJsonObject data;
    QJsonObject renamed; // a name such as Logging:Level cannot be a Secret's key
    for (const auto &[name, value] : w.service["environment"].map()) {
        if (!value || !matchesWhole(name, "[ -<>-~]{1,253}"))
            continue;
        const QString encoded = QString::fromLatin1(value.text().toUtf8().toBase64());
        if (matchesWhole(name, R"(\w[\w.-]*)")) {
            data[name] = encoded;
            continue;
        }
        const QString key = QString::number(renamed.size());
        renamed[key] = encoded;
        QJsonObject variable{{"name", name}};
        kube::setAt(variable, "valueFrom.secretKeyRef.name", QString(w.name + "-other-env"));
        kube::setAt(variable, "valueFrom.secretKeyRef.key", key);
        append(w.container, "env", variable);
    }
    addVariableSecret(w, "env", data);
    if (!renamed.isEmpty())
        w.addSecret("other-env", renamed);
}

void convertLabels(Workload &w, const Value &labels)
{
    for (const auto &[name, value] : labels.map()) {
        if (w.context.isPortable && name.startsWith(u"traefik."))
            w.context.warn(labels, "Traefik does not read the labels of pods; use an Ingress");
        if (!kube::isQualifiedName(name))
            continue;
        w.annotations[name] = value.text();
        const bool isSecret = value.isSecret() || matchesWhole(name, R"((?i)traefik.*auth\.users)");
        if (matchesWhole(name, "quarterdeck/backup-(before|after)"))
            w.annotations[name] = shellScript(w, value);
        else if (isSecret && !name.contains(u'/')) // no program reads it from the pod
            w.annotations[name] = mayHide(w, value) ? "(hidden)" : value.text();
        else if (isSecret)
            w.context.warn(value, "Viewers can read the variable in the annotation " + name);
    }
}

void convertSecurity(Workload &w)
{
    static const std::pair<const char *, const char *> switches[] = {
        {"privileged", "securityContext.privileged"},
        {"read_only", "securityContext.readOnlyRootFilesystem"},
        {"stdin_open", "stdin"},
        {"tty", "tty"}};
    const Value &service = w.service;
    for (const auto &[key, path] : switches) {
        if (w.context.flag(service[key]))
            kube::setAt(w.container, path, true);
    }
    if (service["user"].accept(R"(\d{1,9}(:\d{1,9})?)")) {
        const QStringList ids = service["user"].text().split(u':');
        kube::setAt(w.container, "securityContext.runAsUser", ids[0].toInt());
        if (ids.size() > 1)
            kube::setAt(w.container, "securityContext.runAsGroup", ids[1].toInt());
    } else if (service["user"]) {
        w.annotations["quarterdeck/user"] = service["user"].text();
    }
    for (const QString &name : service["cap_add"].texts())
        append(w.container, "securityContext.capabilities.add", name.toUpper().remove("CAP_"));
    for (const QString &name : service["cap_drop"].texts())
        append(w.container, "securityContext.capabilities.drop", name.toUpper().remove("CAP_"));
    for (const Value &option : service["security_opt"].list())
        convertSecurityOption(w, option);
    for (const auto &[name, value] : service["sysctls"].map())
        append(
            w.pod, "securityContext.sysctls", QJsonObject{{"name", name}, {"value", value.text()}});
    if (service["ipc"].accept("host"))
        w.pod["hostIPC"] = true;
    if (service["pid"].accept("host"))
        w.pod["hostPID"] = true;
    else if (w.context.flag(service["init"]))
        w.pod["shareProcessNamespace"] = true;
}

/// The older form of `cpus`; 0 without a quota.
qint64 quotaMillicores(Workload &w)
{
    constexpr qint64 kDefaultPeriodUs = 100'000;
    const Value &quota = w.service["cpu_quota"];
    const qint64 quotaUs = quota.accept("-1") ? 0 : w.context.number(quota, 0);
    const qint64 periodUs = w.context.number(w.service["cpu_period"], 0);
    return quotaUs * 1000 / (periodUs > 0 ? periodUs : kDefaultPeriodUs);
}

void convertLimits(Workload &w)
{
    const auto set = [&w](const char *resource, const char *unit, qint64 limit, qint64 request) {
        if (limit > 0)
            kube::setEntry(
                w.container, "resources.limits", resource, QString::number(limit) + unit);
        // Without a request, Kubernetes would reserve the whole limit.
        if (limit > 0 || request > 0)
            kube::setEntry(
                w.container, "resources.requests", resource, QString::number(request) + unit);
    };
    const Value &limits = w.service["deploy"]["resources"]["limits"];
    const Value &reserved = w.service["deploy"]["resources"]["reservations"];
    const Value &cpus = limits["cpus"].otherwise(w.service["cpus"]);
    set("cpu", "m", cpus ? w.context.millicores(cpus) : quotaMillicores(w),
        w.context.millicores(reserved["cpus"]));
    set("memory", "", w.context.bytes(limits["memory"].otherwise(w.service["mem_limit"])),
        w.context.bytes(reserved["memory"].otherwise(w.service["mem_reservation"])));
}

void convertHealthCheck(Workload &w)
{
    const Value &check = w.service["healthcheck"];
    QStringList test = check["test"].texts();
    if (w.context.flag(check["disable"]) || test.value(0) == u"NONE") {
        check.isHandled = true;
        return;
    }
    QJsonObject timing;
    for (const char *key : {"interval", "timeout", "start_interval"}) {
        if (check[key])
            timing[key] = w.context.seconds(check[key], 0);
    }
    if (check["retries"])
        timing["retries"] = w.context.number(check["retries"], 0);
    w.context.seconds(check["start_period"], 0);
    const std::vector<Value> &words = check["test"].list();
    const bool isScript = test.size() == 2 && test[0] == u"CMD-SHELL";
    if (isScript)
        test[1] = shellScript(w, words[1]);
    QJsonObject probes = kube::composepod::probesFor(test, timing);
    if (!probes.isEmpty() && !isScript) {
        QJsonArray command = test[0] == u"CMD" ? QJsonArray() : QJsonArray{"/bin/sh", "-c"};
        for (const auto &word : commandWords(w, {words.begin() + 1, words.end()}))
            command += word;
        kube::setAt(probes, "readinessProbe.exec.command", command);
        kube::setAt(probes, "startupProbe.exec.command", command);
    }
    w.context.expect(check["test"], !probes.isEmpty(), "CMD or CMD-SHELL, and a command");
    for (const QString &field : probes.keys())
        w.container[field] = probes[field];
    // A worker that runs a web server's image would never pass that image's check.
    const bool isImplied =
        !w.context.isPortable && !w.service["command"] && !w.service["entrypoint"];
    if (!check["test"] && (isImplied || check || w.survey.checked.contains(w.key)))
        w.options["healthcheck"] = timing;
}

} // namespace

void convertContainer(Workload &workload)
{
    workload.pod = {{"enableServiceLinks", false}, {"automountServiceAccountToken", false}};
    convertProcess(workload);
    convertLabels(workload, workload.service["labels"]);
    convertEnvironment(workload);
    convertSecurity(workload);
    convertLimits(workload);
    convertHealthCheck(workload);
    addVariableSecret(workload, "words", workload.hiddenWords);
}

} // namespace qd::compose
