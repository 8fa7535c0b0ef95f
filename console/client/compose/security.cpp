// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/workload.h"
#include "shared/formats/kube/compose_runtime.h"

namespace qd::compose {
namespace {

constexpr qsizetype kMaxSeccompProfileBytes = 64 << 10;

void addSeccompProfile(Workload &w, const Value &option, const QString &file)
{
    Context &context = w.context;
    const auto profile =
        kube::parseJsonObject(context.read(option, context.resolve(context.directory, file)));
    if (!profile)
        return context.reject(option, profile.error().during("Cannot read " + file).text());
    if (!kube::stringAt(*profile, "defaultAction").startsWith(u"SCMP_ACT_"))
        return context.reject(option, file + " is no seccomp profile: it has no defaultAction");
    if (jsonText(*profile).size() > kMaxSeccompProfileBytes)
        return context.reject(option, file + " exceeds 64 KiB without its white space");
    w.annotations[kube::composepod::kSeccompProfile] = jsonText(*profile);
    kube::setAt(w.container, "securityContext.seccompProfile.type", "Unconfined");
}

} // namespace

void convertSecurityOption(Workload &w, const Value &option)
{
    const QString value = option.scalar.section(QRegularExpression("[:=]"), 1);
    if (option.accept("label[:=]disable|no-new-privileges[:=]false|apparmor[:=]docker-default|"
                      "seccomp[:=]builtin"))
        return;
    if (option.accept("apparmor[:=].{1,255}")) {
        w.options["appArmor"] = value;
    } else if (option.accept("label[:=](user|role|type|level):.+")) {
        kube::setEntry(
            w.container, "securityContext.seLinuxOptions", value.section(u':', 0, 0),
            value.section(u':', 1));
    } else if (option.accept("no-new-privileges([:=]true)?")) {
        if (!w.context.flag(w.service["privileged"]))
            kube::setAt(w.container, "securityContext.allowPrivilegeEscalation", false);
        else if (w.context.supports(option, "no-new-privileges with privileged"))
            w.options[kube::composepod::kNoNewPrivileges] = true;
    } else if (option.accept("seccomp[:=]unconfined")) {
        kube::setAt(w.container, "securityContext.seccompProfile.type", "Unconfined");
    } else if (
        option.accept("seccomp[:=].+") && w.context.requiresNodes(option, "A seccomp profile")) {
        addSeccompProfile(w, option, value);
    }
}

} // namespace qd::compose
