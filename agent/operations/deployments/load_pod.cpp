// SPDX-License-Identifier: GPL-3.0-or-later
// The server runs as the service does, with its entry script, variables and configuration files.
// But the copy may still be discarded, so nothing else must see its effects: it has no network, and
// can write to no other volume. An archive or a replica gets the changes after the switch.
#include "agent/operations/deployments/load_pod.h"

#include "shared/formats/kube/compose_addresses.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/deployment/record.h"

namespace qd::deployments {
namespace {

using kube::stringAt;

constexpr const char *kCopyVolumeScript = R"sh(
mkdir -p /scratch/volume /scratch/run && chmod 777 /scratch/run &&
    cp -a /source/. /scratch/volume || { echo 'Error: the volume cannot be copied'; exit 1; }
)sh";

/// Its name is deploy::kLoadDirectory, and its arguments start the server.
constexpr const char *kServeCopyScript = R"sh(
run=$0
fail() { echo "Error: $1"; exit 1; }
trap 'fail "its pod was stopped"' INT TERM
"$@" >$run/server.log 2>&1 &
server=$! idle=0
until [ -e $run/confirmed ]; do
    kill -0 $server 2>/dev/null || {
        tail -n 8 $run/server.log
        fail 'the server does not run on a copy, apart from the cluster; try --in-place'
    }
    [ ! -e $run/abandoned ] || fail 'the client has abandoned the load'
    [ ! -e $run/alive ] || { rm $run/alive; idle=0; }
    [ $((idle += 1)) -le 100 ] || fail 'the client has been gone for 20 s'
    sleep 0.2
done
kill -TERM $server
wait $server || { tail -n 8 $run/server.log; fail 'the server has not shut down cleanly'; }
)sh";

/// The server's command line, in which Kubernetes still expands the variables.
QJsonArray serverWordsOf(const QJsonObject &container, const api::ImageTraits &image)
{
    QJsonArray words = kube::arrayAt(container, "command");
    QJsonArray arguments = kube::arrayAt(container, "args");
    if (words.isEmpty() && arguments.isEmpty())
        arguments = kube::composepod::escaped(image.command);
    if (words.isEmpty())
        words = kube::composepod::escaped(image.entrypoint);
    for (const auto &each : std::as_const(arguments))
        words += each;
    return words;
}

/// By name, with those of a StatefulSet's first replica.
QMap<QString, QJsonObject> volumesByNameOf(const QJsonObject &workload)
{
    QMap<QString, QJsonObject> volumes;
    for (const QJsonObject &each : kube::objectsAt(deploy::podOf(workload), "spec.volumes"))
        volumes[stringAt(each, "name")] = each;
    for (const QJsonObject &each : kube::objectsAt(workload, "spec.volumeClaimTemplates")) {
        const QString name = stringAt(each, "metadata.name");
        const QString claim = name + u'-' + applications::serviceNameOf(workload) + "-0";
        volumes[name] = {
            {"name", name}, {"persistentVolumeClaim", QJsonObject{{"claimName", claim}}}};
    }
    return volumes;
}

QJsonObject inScratch(QJsonObject mount, const QString &directory, const QString &path = {})
{
    mount["name"] = kScratchVolume;
    mount["subPath"] = path.isEmpty() ? directory : QString(directory + u'/' + path);
    return mount;
}

/// Adds the volumes that the mounts need to `podVolumes`.
QJsonArray mountsOnCopy(const UpgradeSide &database, QJsonArray &podVolumes)
{
    const QMap<QString, QJsonObject> volumes = volumesByNameOf(database.workload);
    const QJsonObject container = applications::mainContainerOf(database.workload);
    QJsonArray mounts{inScratch({{"mountPath", deploy::kLoadDirectory}}, "run")};
    bool hasData = false;
    for (QJsonObject mount : kube::objectsAt(container, "volumeMounts")) {
        QJsonObject volume = volumes.value(stringAt(mount, "name"));
        const QString claim = stringAt(volume, "persistentVolumeClaim.claimName");
        if (claim == database.data.claim) {
            mounts += inScratch(mount, kUpgradedDirectory, stringAt(mount, "subPath"));
            hasData = true;
            continue;
        }
        if (!volume.contains(u"emptyDir") && !kube::boolAt(mount, "readOnly")) {
            // Sockets and logs go to the container's own files.
            if (matchesWhole(stringAt(mount, "mountPath"), "/(run|var/run|var/log|tmp)(/.*)?") &&
                (!claim.isEmpty() || volume.contains(u"hostPath")))
                continue;
            mount["readOnly"] = true;
        }
        mounts += mount;
        if (!podVolumes.contains(volume))
            podVolumes += volume;
    }
    if (!hasData) // it is in a volume of the image
        mounts += inScratch(
            {{"mountPath", database.server.directory}}, kUpgradedDirectory, database.data.path);
    return mounts;
}

/// Without those that keep a pod from starting on an older node. No such node is left.
QJsonArray loadVariableSourcesOf(const QJsonObject &container)
{
    QJsonArray sources;
    for (const QJsonObject &each : kube::objectsAt(container, "envFrom")) {
        if (stringAt(each, "configMapRef.name") != QLatin1String(kube::composepod::kSettingsGuard))
            sources += each;
    }
    return sources;
}

/// The service's options of Docker, without a network.
QString isolatedOptionsOf(const QJsonObject &model)
{
    QJsonObject options = kube::composepod::optionsOf(model);
    for (const auto &key : kube::composepod::kGuardedOptions)
        options.remove(key);
    options.remove(u"healthcheck");
    options.remove(QLatin1String(kube::composepod::kLendsVolumes));
    options["noNetwork"] = true;
    return QString::fromUtf8(kube::toCompactJson(options));
}

} // namespace

QJsonObject loadPodOf(const QString &name, const UpgradeSide &database)
{
    const QJsonObject model = deploy::podOf(database.workload);
    const QJsonObject service = applications::mainContainerOf(database.workload);
    QJsonObject pod = copyPodOf(name, database, database);
    QJsonArray volumes = kube::arrayAt(pod, "spec.volumes");

    QJsonObject server{
        {"name", deploy::kLoadContainer},
        {"imagePullPolicy", "IfNotPresent"},
        {"command",
         kube::composepod::escaped({"sh", "-c", kServeCopyScript, deploy::kLoadDirectory})},
        {"envFrom", loadVariableSourcesOf(service)},
        {"args", serverWordsOf(service, database.traits)},
        {"volumeMounts", mountsOnCopy(database, volumes)}};
    for (const char *field : {"image", "env", "workingDir", "resources", "securityContext"})
        kube::setAt(server, field, kube::valueAt(service, field));

    const QJsonObject copier =
        copyingContainerOf("prepare", database, {"sh", "-c", kCopyVolumeScript});
    kube::setAt(pod, "spec.initContainers", QJsonArray{copier});
    kube::setAt(pod, "spec.containers", QJsonArray{server});
    kube::setAt(pod, "spec.volumes", volumes);
    for (const char *field : {"spec.hostname", "spec.hostUsers"})
        kube::setAt(pod, field, kube::valueAt(model, field));
    kube::setEntry(
        pod, "metadata.annotations", kube::composepod::kOptions, isolatedOptionsOf(model));
    for (const char *key : {"quarterdeck/user", kube::composepod::kSeccompProfile}) {
        if (const QString value = kube::annotationOf(model, key); !value.isEmpty())
            kube::setEntry(pod, "metadata.annotations", key, value);
    }
    return pod;
}

} // namespace qd::deployments
