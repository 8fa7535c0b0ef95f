// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/support.h"

namespace qd::kube::admission {
namespace {

constexpr const char *kUnsupportedVolumes[] = {
    "volumes[].awsElasticBlockStore",
    "volumes[].azureDisk",
    "volumes[].azureFile",
    "volumes[].cephfs",
    "volumes[].cinder",
    "volumes[].fc",
    "volumes[].flexVolume",
    "volumes[].flocker",
    "volumes[].gcePersistentDisk",
    "volumes[].gitRepo",
    "volumes[].glusterfs",
    "volumes[].image",
    "volumes[].iscsi",
    "volumes[].photonPersistentDisk",
    "volumes[].portworxVolume",
    "volumes[].quobyte",
    "volumes[].rbd",
    "volumes[].scaleIO",
    "volumes[].storageos",
    "volumes[].vsphereVolume",
    "container.volumeDevices"};

UnsupportedFields refusedByKubelet()
{
    constexpr auto refuse = UnsupportedField::Verdict::Refuse;
    const char *const noAppArmor = "omit it to get the node's default AppArmor profile";
    const char *const builtInSeccomp = "only the built-in seccomp filter is available";
    UnsupportedFields rules{
        {"os.name", refuse, "only Linux is supported", {"linux"}},
        {"resources.limits", refuse, "set limits on each container"},
        {"securityContext.supplementalGroupsPolicy",
         refuse,
         "the image's groups are always added",
         {"Merge"}},
        {"securityContext.appArmorProfile.type", refuse, noAppArmor, {"Unconfined"}},
        {"container.securityContext.appArmorProfile.type", refuse, noAppArmor, {"Unconfined"}},
        {"securityContext.seccompProfile.type",
         refuse,
         builtInSeccomp,
         {"RuntimeDefault", "Unconfined"}},
        {"container.securityContext.seccompProfile.type",
         refuse,
         builtInSeccomp,
         {"RuntimeDefault", "Unconfined"}},
        {"container.env[].valueFrom.fileKeyRef", refuse, "variables cannot come from files"},
    };
    for (const char *path : kUnsupportedVolumes)
        rules.push_back(
            {path, refuse,
             "use a claim, emptyDir, hostPath, nfs, configMap, secret, downwardAPI or projected"});
    return rules;
}

} // namespace

UnsupportedFields unsupportedByKubelet()
{
    constexpr auto warn = UnsupportedField::Verdict::Warn;
    const char *const noCertificates = "no certificates are mounted";
    const char *const noClaims = "devices are not allocated";
    const char *const linuxOnly = "only Linux is supported";
    UnsupportedFields rules{
        {"volumes[].projected.sources[].clusterTrustBundle", warn, noCertificates},
        {"volumes[].projected.sources[].podCertificate", warn, noCertificates},
        {"volumes[].emptyDir.medium", warn, "huge pages are not supported", {"Memory"}},
        {"hostnameOverride", warn, "use hostname and subdomain"},
        {"resourceClaims", warn, noClaims},
        {"resources.requests", warn, "set requests on each container"},
        {"securityContext.windowsOptions", warn, linuxOnly},
        {"container.securityContext.windowsOptions", warn, linuxOnly},
        {"container.securityContext.procMount",
         warn,
         "only privileged containers see all of /proc",
         {"Default"}},
        {"container.resources.claims", warn, noClaims},
        {"container.resizePolicy", warn, "containers cannot be resized"},
        {"container.restartPolicyRules", warn, "the pod's restartPolicy applies"},
        {"containers[].restartPolicy", warn, "the pod's restartPolicy applies"},
        {"initContainers[].restartPolicy", warn, "the pod's restartPolicy applies", {"Always"}},
        {"container.lifecycle.stopSignal", warn, "the image's StopSignal applies"},
    };
    const UnsupportedFields refused = refusedByKubelet();
    rules.insert(rules.end(), refused.begin(), refused.end());
    return rules;
}

} // namespace qd::kube::admission
