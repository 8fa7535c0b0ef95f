// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/drill_pod.h"

#include "shared/formats/kube/compose_options.h"

namespace qd::backup {
namespace {

/// The default set, and those that concern only the container's own processes.
bool isHarmlessCapability(const QString &name)
{
    return matchesWhole(
        name.toUpper(),
        "(CAP_)?(AUDIT_WRITE|CHOWN|DAC_OVERRIDE|FOWNER|FSETID|KILL|MKNOD|NET_BIND_SERVICE|NET_RAW|"
        "SETFCAP|SETGID|SETPCAP|SETUID|SYS_CHROOT|IPC_LOCK|SYS_NICE|SYS_PTRACE|SYS_RESOURCE)");
}

/// Whether the volume's files come from the namespace or from an image.
bool isOwnVolume(const QJsonObject &volume)
{
    return std::ranges::any_of(
        QStringList{
            "configMap", "downwardAPI", "emptyDir", "image", "persistentVolumeClaim", "projected",
            "secret"},
        [&volume](const QString &source) { return volume.contains(source); });
}

/// An empty directory cannot stand in for a file, a device or a part of the system.
bool needsRealPath(const QJsonObject &volume)
{
    const QString type = kube::stringAt(volume, "hostPath.type");
    return kube::composepod::isSystemPath(kube::stringAt(volume, "hostPath.path")) ||
           !(type.isEmpty() || type.startsWith(u"Directory"));
}

class PodConfiner {
public:
    ConfinedPod run(QJsonObject spec)
    {
        for (const char *field : {"hostNetwork", "hostPID", "hostIPC"}) {
            if (spec.take(QLatin1String(field)).toBool())
                m_removed.append(field);
        }
        for (const char *field :
             {"affinity", "ephemeralContainers", "nodeName", "nodeSelector", "preemptionPolicy",
              "priority", "priorityClassName", "resourceClaims", "resources",
              "topologySpreadConstraints"})
            spec.remove(QLatin1String(field));
        spec.insert(u"terminationGracePeriodSeconds", 1); // its data is about to be deleted
        editList(spec, "volumes", &PodConfiner::confineVolume);
        editList(spec, "initContainers", &PodConfiner::confineContainer);
        editList(spec, "containers", &PodConfiner::confineContainer);
        m_removed.removeDuplicates();
        return {spec, m_removed};
    }

private:
    /// `edit` returns whether the element stays.
    void editList(QJsonObject &parent, const char *field, bool (PodConfiner::*edit)(QJsonObject &))
    {
        QJsonArray kept;
        for (QJsonObject element : kube::objectsAt(parent, field)) {
            if ((this->*edit)(element))
                kept.append(element);
        }
        kube::setAt(parent, field, kept.isEmpty() ? QJsonValue::Undefined : QJsonValue(kept));
    }

    bool confineVolume(QJsonObject &volume)
    {
        if (isOwnVolume(volume))
            return true;
        const QString name = kube::stringAt(volume, "name");
        const QString path = kube::stringAt(volume, "hostPath.path");
        if (!volume.contains(u"ephemeral")) // it starts empty in the original too
            m_removed.append(path.isEmpty() ? "the volume " + name : "the node's " + path);
        if (needsRealPath(volume)) {
            m_droppedVolumes.append(name);
            return false;
        }
        volume = {{"name", name}, {"emptyDir", QJsonObject()}};
        return true;
    }

    bool confineMount(QJsonObject &mount)
    {
        mount.remove(u"mountPropagation");
        return !m_droppedVolumes.contains(kube::stringAt(mount, "name"));
    }

    bool confinePort(QJsonObject &port)
    {
        port.remove(u"hostPort");
        port.remove(u"hostIP");
        return true;
    }

    bool confineContainer(QJsonObject &container)
    {
        editList(container, "volumeMounts", &PodConfiner::confineMount);
        editList(container, "ports", &PodConfiner::confinePort);
        for (const char *path : {"volumeDevices", "lifecycle.preStop"})
            kube::removeAt(container, path);
        // The node makes these requests, so the pod's isolation would not stop them.
        for (const std::string handler :
             {"startupProbe", "readinessProbe", "livenessProbe", "lifecycle.postStart"}) {
            kube::removeAt(container, handler + ".httpGet.host");
            kube::removeAt(container, handler + ".tcpSocket.host");
        }
        // Without requests, the kubelet and the kernel choose the copy first when memory is short.
        // A request that is absent would default to the limit.
        QJsonObject limits = kube::objectAt(container, "resources.limits");
        QJsonObject requests;
        for (const QString &name : limits.keys()) {
            if (name.contains(u'/')) { // a device
                limits.remove(name);
                m_removed.append(name);
            } else {
                requests.insert(name, name.startsWith(u"hugepages-") ? limits.value(name) : "0");
            }
        }
        container.insert(u"resources", QJsonObject{{"limits", limits}, {"requests", requests}});
        if (kube::boolAt(container, "securityContext.privileged")) {
            kube::removeAt(container, "securityContext.privileged");
            m_removed.append("privileged mode");
        }
        const char *const added = "securityContext.capabilities.add";
        QJsonArray capabilities;
        for (const QString &name : kube::stringsAt(container, added)) {
            if (isHarmlessCapability(name))
                capabilities.append(name);
            else
                m_removed.append("the capability " + name);
        }
        if (kube::valueAt(container, added).isArray())
            kube::setAt(container, added, capabilities);
        return true;
    }

    QStringList m_removed;
    QStringList m_droppedVolumes;
};

} // namespace

ConfinedPod confinePod(QJsonObject spec)
{
    return PodConfiner().run(std::move(spec));
}

} // namespace qd::backup
