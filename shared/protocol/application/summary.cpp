// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/summary.h"

#include "shared/base/invalid.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/kube/restricted_ports.h"
#include "shared/os/paths.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/deployment/steps.h"

#include <QDir>

namespace qd::definition {

using namespace applications;
using namespace kube;
using deploy::Change;

namespace {

QList<SummaryLine> variableLines(const Change &change, const Objects &before, const Objects &after)
{
    auto old = variablesOf(change.before, before);
    QStringList added;
    QStringList changed;
    QStringList emptied;
    for (const QJsonObject &row : variablesOf(change.object, after)) {
        const QString name = stringAt(row, "name");
        if (!old.contains(name))
            added += name;
        else if (old.take(name).value("value") != row["value"])
            (stringAt(row, "value").isEmpty() ? emptied : changed) += name;
    }
    QList<SummaryLine> lines;
    const auto add = [&](const QStringList &names, const QString &text, bool isLoss) {
        if (!names.isEmpty())
            lines += SummaryLine{serviceNameOf(change.object), text.arg(names.join(", ")), isLoss};
    };
    add(added, QObject::tr("sets %1"), false);
    add(changed, changed.size() == 1 ? QObject::tr("%1 changes") : QObject::tr("%1 change"), false);
    add(emptied, QObject::tr("empties %1"), true);
    add(old.keys(), QObject::tr("unsets %1"), true);
    return lines;
}

/// The pod, without what other lines describe.
QJsonObject otherSettingsOf(const QJsonObject &workload)
{
    QJsonObject spec = objectAt(podTemplateOf(workload), "spec");
    QJsonArray containers = arrayAt(spec, "containers");
    QJsonObject first = containers.takeAt(0).toObject();
    for (const char *field : {"image", "imagePullPolicy", "env", "envFrom"})
        removeAt(first, field);
    spec["containers"] = containers << first;
    return spec;
}

QList<SummaryLine> serviceLines(const Change &change, const Objects &before, const Objects &after)
{
    const QString name = serviceNameOf(change.object);
    const QString image = stringAt(mainContainerOf(change.object), "image");
    if (change.action == Change::Create)
        return {{name, QObject::tr("new service, with the image %1").arg(image)}};
    if (change.action == Change::Delete)
        return {{name, QObject::tr("the service is removed"), true}};
    QList<SummaryLine> lines = variableLines(change, before, after);
    if (const QString old = stringAt(mainContainerOf(change.before), "image"); old != image)
        lines.prepend({name, QObject::tr("image %1, was %2").arg(image, old)});
    const qint64 had = replicasOf(change.before);
    if (change.action == Change::Update && !change.after.isEmpty() &&
        otherSettingsOf(change.before) != otherSettingsOf(change.after))
        lines += SummaryLine{name, QObject::tr("its command, mounts or other settings change")};
    // Any other line implies it.
    if (lines.isEmpty() && deploy::restartsPods(change))
        lines += SummaryLine{name, QObject::tr("its containers are replaced")};
    const QString scaling =
        had == 1 ? QObject::tr("%1 replica becomes %2") : QObject::tr("%1 replicas become %2");
    if (const qint64 replicas = integerAt(change.object, "spec.replicas", had); replicas != had)
        lines += SummaryLine{name, scaling.arg(had).arg(replicas)};
    for (; lines.size() > 1; lines.removeAt(1)) {
        lines[0].change += "; " + lines[1].change;
        lines[0].isLoss |= lines[1].isLoss;
    }
    return lines;
}

/// Whether a mount exposes the node's keys, disks or control sockets, or lets the container change
/// what the node runs. A socket works through a read-only mount too.
bool exposesNode(const QString &path, bool isWritable)
{
    constexpr const char *kAlways =
        R"(/|/(etc|root|proc|dev|var|var/lib|(var/)?run)|.*/\.ssh(/.*)?|)"
        R"(/(etc|var/lib|(var/)?run)/quarterdeck(/.*)?|(/var)?/run/(dbus|systemd)(/.*)?|)"
        R"(.*/(docker|containerd|podman)\.sock|/dev/(mem|[sv]d[a-z]|nvme|mmcblk|mapper|disk).*)";
    constexpr const char *kIfWritable =
        "/(boot|(usr/)?(local/)?(s?bin|lib)|var/spool/cron)(/.*)?|/(sys|usr|usr/local|home|opt)|"
        "/var/(spool|lib/docker)|/etc/(cron|systemd|sudoers|ssh|passwd|shadow).*";
    return matchesWhole(path, kAlways) || (isWritable && matchesWhole(path, kIfWritable));
}

/// The settings by which the pod can become root on its node.
QStringList rootAccessOf(const QJsonObject &pod)
{
    QStringList causes;
    QStringList written;
    if (boolAt(pod, "spec.hostPID"))
        causes += "pid: host";
    for (const QJsonObject &container : deploy::containersOf(pod)) {
        if (boolAt(container, "securityContext.privileged"))
            causes += "privileged";
        for (const QString &name : stringsAt(container, "securityContext.capabilities.add")) {
            if (matchesWhole(name, "(CAP_)?(ALL|SYS_(ADMIN|MODULE|RAWIO)|DAC_READ_SEARCH)"))
                causes += name;
        }
        for (const QJsonObject &mount : objectsAt(container, "volumeMounts")) {
            if (!boolAt(mount, "readOnly"))
                written += stringAt(mount, "name");
        }
    }
    for (const QJsonObject &volume : objectsAt(pod, "spec.volumes")) {
        const QString path = os::cleanLinuxPath(stringAt(volume, "hostPath.path"));
        if (exposesNode(path, written.contains(stringAt(volume, "name"))))
            causes += path;
    }
    causes.removeDuplicates();
    return causes;
}

QStringList hostsIn(const Objects &objects)
{
    QStringList hosts;
    for (const QJsonObject &object : objects) {
        for (const QJsonObject &rule : objectsAt(object, "spec.rules")) {
            if (stringAt(object, "kind") == u"Ingress")
                hosts += rule["host"].toString("*");
        }
    }
    hosts.removeDuplicates();
    return hosts;
}

/// Adds what restricts each route or Service of the object.
void addRestrictions(QMap<QString, QStringList> &all, const QJsonObject &object)
{
    QStringList kinds = kube::restrictionsOf(object);
    if (!arrayAt(object, "spec.loadBalancerSourceRanges").isEmpty())
        kinds += "an allow list";
    if (matchesWhole(stringAt(object, "spec.type"), "LoadBalancer|NodePort"))
        all[deploy::nameOf(object)] += kinds;
    for (const QJsonObject &rule : objectsAt(object, "spec.rules")) {
        for (const QJsonObject &path : objectsAt(rule, "http.paths"))
            all[rule["host"].toString("*") + stringAt(path, "path")] += kinds;
    }
}

QList<Bypass> bypassesAfter(const QList<Change> &changes)
{
    Objects after;
    QString owner; // a new manifest may lack its namespace, which is that of its owner
    for (const Change &change : changes) {
        if (change.action != Change::Delete)
            after += change.after.isEmpty() ? change.object : change.after;
        if (owner.isEmpty())
            owner = deploy::ownerOf(change.object);
    }
    return bypassesIn(after, owner.section(u'/', 0, 0));
}

QStringList reopenedPorts(const QList<Change> &changes)
{
    Objects before;
    QSet<std::pair<QString, int>> open;
    for (const Change &change : changes) {
        before += change.before;
        for (const QJsonObject &port : objectsAt(change.object, "spec.ports")) {
            if (change.action != Change::Delete && isolation::isPublished(change.object))
                open.insert({deploy::nameOf(change.object), port["port"].toInt()});
        }
    }
    for (const Bypass &bypass : bypassesAfter(changes))
        open.remove({deploy::nameOf(bypass.object), bypass.port});

    QStringList warnings;
    for (const Bypass &bypass : bypassesIn(before)) {
        if (open.contains({deploy::nameOf(bypass.object), bypass.port}))
            warnings += QStringLiteral("Port %1 is no longer closed by the restrictions of %2")
                            .arg(QString::number(bypass.port), bypass.host);
    }
    return warnings;
}

} // namespace

Result<QStringList> checkBypasses(const QList<Change> &changes)
{
    QStringList warnings;
    for (const Bypass &bypass : bypassesAfter(changes)) {
        const QString text =
            bypass.canClose()
                ? "Port %1 is closed, because it would avoid the restrictions of %2"
                : "Port %1 of " + deploy::nameOf(bypass.object) +
                      " is on its node's own address, where it avoids the restrictions of %2. "
                      "Stop publishing it there";
        warnings += QString(text + ". To keep it open, give that domain the option open-ports=%1")
                        .arg(QString::number(bypass.port), bypass.host);
        QD_TRY(require(bypass.canClose(), warnings.last()));
    }
    return warnings;
}

QStringList lostRestrictions(const QList<Change> &changes)
{
    QMap<QString, QStringList> before;
    QMap<QString, QStringList> after;
    for (const Change &change : changes) {
        addRestrictions(before, change.before);
        if (change.action != Change::Delete)
            addRestrictions(after, change.after.isEmpty() ? change.object : change.after);
    }
    QStringList warnings;
    for (const auto &[subject, kinds] : before.asKeyValueRange()) {
        // The root of its host gets the requests of a removed route.
        const QStringList left =
            after.value(subject, after.value(subject.section(u'/', 0, 0) + u'/', kinds));
        for (const QString &kind : std::as_const(kinds)) {
            if (!left.contains(kind))
                warnings += subject + " is no longer restricted by " + kind;
        }
    }
    return warnings + reopenedPorts(changes);
}

QList<SummaryLine> summarize(const QList<Change> &changes)
{
    Objects before;
    Objects after;
    Objects updated;
    for (const Change &change : changes) {
        before += change.before;
        if (change.action != Change::Delete)
            after += change.object;
        if (change.action < Change::Unchanged) // a host may move to a new Ingress
            updated += change.object;
    }
    const bool admitsAll = std::ranges::any_of(after, [](const QJsonObject &object) {
        return annotationOf(object, isolation::kClient) == isolation::kEveryClient;
    });
    QList<SummaryLine> lines;
    for (const Change &change : changes) {
        if (!podTemplateOf(change.object).isEmpty())
            lines += serviceLines(change, before, after);
        const QString causes = rootAccessOf(deploy::podOf(change.object)).join(", ");
        const QString text = QObject::tr("gets root access to its node, through %1");
        if (!causes.isEmpty() && change.action < Change::Unchanged)
            lines += {serviceNameOf(change.object), text.arg(causes), true};
        if (!isolation::isMarked(change.object) || valueAt(change.object, "spec.ingress").isArray())
            continue;
        if (change.action == Change::Create && !admitsAll)
            lines += {QObject::tr("Network"), QObject::tr("isolated from other applications")};
        else if (change.action == Change::Delete)
            lines += {QObject::tr("Network"), QObject::tr("no longer isolated"), true};
    }
    QStringList gone = hostsIn(before);
    const QStringList changed = hostsIn(updated);
    for (const QString &host : hostsIn(after)) {
        if (!gone.removeOne(host))
            lines += SummaryLine{host, QObject::tr("new domain")};
        else if (changed.contains(host))
            lines += SummaryLine{host, QObject::tr("its route changes")};
    }
    for (const QString &host : std::as_const(gone))
        lines += SummaryLine{host, QObject::tr("the domain is removed"), true};
    return lines;
}

} // namespace qd::definition
