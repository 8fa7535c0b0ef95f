// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/docker_socket.h"
#include "shared/formats/kube/compose_runtime.h"

namespace qd::compose {
namespace {

void convertDevice(Workload &w, const Value &entry)
{
    QStringList parts =
        entry.kind == Value::Kind::Text
            ? entry.text().split(u':')
            : QStringList{
                  entry["source"].text(), entry["target"].text(), entry["permissions"].text()};
    if (parts.size() == 2 && !parts[1].startsWith(u'/'))
        parts.insert(1, QString());
    const QString source = w.context.resolve("", parts[0]);
    if (!source.startsWith(u"/dev/"))
        return w.context.reject(entry, parts[0] + " is not supported; expected a device in /dev");
    const QString access = parts.value(2).isEmpty() ? "rwm" : parts[2];
    w.context.expect(
        entry, parts.size() <= 3 && matchesWhole(access, "[rwm]{1,3}"), "DEVICE[:TARGET][:rwm]");
    w.context.spend(entry, kFileCost * 16);
    const QString target = parts.value(1).isEmpty() ? source : w.context.resolve("", parts[1]);
    const QString name =
        kube::composepod::kDeviceVolumePrefix + QString::number(w.volumes.size()) + u'-' + access;
    w.volumes[name] = {{"name", name}, {"hostPath", QJsonObject{{"path", source}}}};
    w.mounts[target] = {{"name", name}, {"mountPath", target}};
}

void convertUlimit(Workload &w, const QString &name, const Value &limit)
{
    const auto read = [&](const char *key) {
        const Value &value = limit.kind == Value::Kind::Map ? limit[key] : limit;
        w.context.expect(
            value.otherwise(limit), value.accept(R"(-1|\d{1,18})"),
            "a number, -1, or soft and hard");
        return value.scalar.toLongLong();
    };
    const qint64 soft = read("soft");
    const qint64 hard = read("hard");
    if (!limit || !kube::composepod::ulimitNames().contains(name))
        return w.context.reject(limit, "Unknown or empty ulimit " + name);
    if (quint64(soft) > quint64(hard))
        w.context.reject(limit, "The soft limit exceeds the hard limit");
    kube::setEntry(w.options, "ulimits", name, QJsonObject{{"soft", soft}, {"hard", hard}});
}

bool usesLoopback(const Value &service)
{
    return service["network_mode"].scalar == u"host" ||
           std::ranges::any_of(service["ports"].items, [](const Value &port) {
               return port["host_ip"].scalar.startsWith(u"127.");
           });
}

/// The project's claim keeps pods on one node. For ports, the controllers add it to the pods: only
/// they know whether a service's data is already elsewhere.
void keepTogether(Workload &w)
{
    bool sharesNetwork = w.service["network_mode"].scalar.startsWith(u"service:");
    bool sharesLoopback = false;
    for (const auto &[key, other] : w.model["services"].map()) {
        sharesNetwork |= other["network_mode"].scalar == "service:" + w.key;
        sharesLoopback |= key != w.key && usesLoopback(other);
    }
    if (sharesNetwork) {
        addProjectClaim(w);
    } else if (
        !w.context.isPortable && sharesLoopback && usesLoopback(w.service) && !w.service["scale"] &&
        !w.service["deploy"]["replicas"] && !w.service["x-quarterdeck-node"] &&
        !w.service["deploy"]["placement"]) {
        w.volumes.erase(addProjectClaim(w));
        w.options["projectNode"] = true;
    }
}

} // namespace

void convertNodeAccess(Workload &w)
{
    keepTogether(w);
    if (w.context.isPortable)
        return; // the audit warns of these settings
    describeForDockerView(w);
    for (const Value &entry : w.service["devices"].list())
        convertDevice(w, entry);
    for (const Value &group : w.service["group_add"].list()) {
        if (w.context.spend(group, kFileCost) && group.accept(R"(\d{1,9})"))
            append(w.pod, "securityContext.supplementalGroups", group.text().toInt());
        else if (group.accept(R"([\w.-]{1,64})"))
            append(w.options, kube::composepod::kGroupNames, group.text());
    }
    for (const auto &[name, limit] : w.service["ulimits"].map())
        convertUlimit(w, name, limit);
    const Value &pids =
        w.service["deploy"]["resources"]["limits"]["pids"].otherwise(w.service["pids_limit"]);
    if (pids && !pids.accept("-1"))
        w.options["pidsLimit"] = w.context.number(pids, 0);
    w.context.flag(w.service["attach"]); // `up` never attaches
    // These drivers keep the output on the node, as its journal does.
    if (const Value &log = w.service["logging"];
        !log["driver"] || log["driver"].accept("json-file|local|journald"))
        log.isHandled = true;
    else
        log.readAs = Value::Kind::Null;
}

} // namespace qd::compose
