// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/compose_pod.h"

#include <QRegularExpression>

/// Docker's behaviour for which Kubernetes has no field. docs/reference/compose.md has the formats.
namespace qd::kube::composepod {

/// On a pod: a JSON object. Every author of a pod can set it, so it must grant no privilege.
inline constexpr const char *kOptions = "quarterdeck/compose";
inline constexpr qsizetype kMaxOptionsLength = 4096;
/// On a Service: its cluster IP leads to all ports, and has the names of this headless Service.
inline constexpr const char *kAddressOf = "quarterdeck/address-of";
/// "true" on a Service: its ports keep the client's address, and are also served at localhost.
inline constexpr const char *kPublished = "quarterdeck/published";
/// The name of a hostPath volume that is a device: this, a number, a dash and some of "rwm". Unlike
/// an annotation, a volume is immutable and subject to pod security.
inline constexpr const char *kDeviceVolumePrefix = "0-device-";
/// A ConfigMap that does not exist. A pod that must use another's network refers to it, so that it
/// does not start on a node that would ignore that.
inline constexpr const char *kSharedNetworkGuard = "network-mode-needs-a-newer-quarterdeck-node";

inline QJsonObject optionsOf(const QJsonObject &pod)
{
    const QString text = annotationOf(pod, kOptions);
    if (text.isEmpty() || text.size() > kMaxOptionsLength)
        return {};
    return parseJsonObject(text.toUtf8()).value_or(QJsonObject());
}

/// In the order of their numbers on x86 and ARM.
inline QStringList ulimitNames()
{
    return QStringLiteral("cpu fsize data stack core rss nproc nofile memlock as locks sigpending "
                          "msgqueue nice rtprio rttime")
        .split(u' ');
}

/// Kubernetes expands $(NAME) and $$ in commands and variables.
inline QJsonArray escaped(QStringList words)
{
    static const QRegularExpression special(R"(\$(?=[$(]))");
    return QJsonArray::fromStringList(words.replaceInStrings(special, "$$"));
}

/// A container's probes for a health check; empty without a command. `timing` is in seconds.
inline QJsonObject probesFor(QStringList test, const QJsonObject &timing)
{
    if (test.size() < 2 || !matchesWhole(test[0], "CMD|CMD-SHELL"))
        return {};
    if (test.takeFirst() == u"CMD-SHELL")
        test = QStringList{"/bin/sh", "-c"} + test;
    const QJsonObject readiness{
        {"exec", QJsonObject{{"command", escaped(test)}}},
        {"periodSeconds", timing["interval"].toInt(30)},
        {"timeoutSeconds", timing["timeout"].toInt(30)},
        {"failureThreshold", timing["retries"].toInt(3)}};
    // Docker never restarts an unhealthy container, so the start period lasts until a success.
    QJsonObject startup = readiness;
    startup["periodSeconds"] = timing["start_interval"].toInt(2);
    startup["failureThreshold"] = std::numeric_limits<int>::max();
    return {{"readinessProbe", readiness}, {"startupProbe", startup}};
}

} // namespace qd::kube::composepod
