// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/workload.h"
#include "shared/formats/kube/compose_runtime.h"

namespace qd::compose {
namespace {

/// Docker waits for `pre_stop` without a limit, but a drain must end.
constexpr qint64 kMaxPreStopSeconds = 300;

QJsonObject hookOf(Workload &w, const Value &hook)
{
    Context &context = w.context;
    const QStringList command = hook["command"].texts();
    if (command.isEmpty())
        context.reject(hook, "A hook needs a command");
    if (context.flag(hook["privileged"]) && !context.flag(w.service["privileged"]))
        context.reject(
            hook["privileged"],
            "A hook has the service's capabilities; use \"user: root\", or the service's cap_add");
    const Value &directory = hook["working_dir"];
    context.expect(directory, directory.accept("(/.*)?"), "an absolute path");

    QJsonArray environment;
    for (const auto &[name, value] : hook["environment"].map()) {
        if (value || context.variables.contains(name))
            environment += name + u'=' + (value ? value.text() : context.variables[name]);
    }
    return {
        {"command", QJsonArray::fromStringList(command)},
        {"user", hook["user"].text()},
        {"directory", directory.text()},
        {"environment", environment}};
}

} // namespace

// A lifecycle handler has one command and no user, and viewers can read it. So it only refers to
// the hooks, which are in a Secret.
void convertHooks(Workload &w)
{
    using namespace kube::composepod;
    QJsonObject hooks;
    for (const auto &[key, field] :
         {std::pair{"post_start", "postStart"}, {"pre_stop", "preStop"}}) {
        const Value &list = w.service[key];
        if (list.list().empty() || !w.context.requiresNodes(list, key))
            continue;
        for (const Value &hook : list.list())
            append(hooks, field, hookOf(w, hook));
        append(w.container, std::string("lifecycle.") + field + ".exec.command", kHooksCommand);
    }
    if (hooks.isEmpty())
        return;

    const QJsonObject data{
        {kHooksVariable, QString::fromLatin1(kube::toCompactJson(hooks).toBase64())}};
    const QJsonObject secret{{"name", w.addSecret("hooks", data)}};
    append(w.container, "envFrom", QJsonObject{{"secretRef", secret}});
    if (hooks.contains(u"preStop")) {
        const qint64 graceSeconds = kube::integerAt(w.pod, "terminationGracePeriodSeconds");
        w.options[kStopSeconds] = graceSeconds;
        w.pod["terminationGracePeriodSeconds"] = graceSeconds + kMaxPreStopSeconds;
    }
}

} // namespace qd::compose
