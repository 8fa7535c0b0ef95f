// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/storage_spec.h"

#include "shared/formats/kube/quantity.h"

namespace qd::kube::admission {
namespace {

void checkInlineCsiVolume(const Field &source)
{
    if (const Field driver = source["driver"]; driver.require()) {
        driver.expectMaxLength(63);
        driver.with(driver.text().toLower()).expectDnsSubdomain();
    }
    if (const Field secret = source["nodePublishSecretRef"];
        secret.isPresent() && secret["name"].require())
        secret["name"].expectDnsSubdomain();
}

void checkEphemeralTemplate(const Field &claim)
{
    if (!claim.require())
        return;
    checkLabelsAndAnnotations(claim["metadata"]);
    for (const auto &[name, field] : claim["metadata"].entries()) {
        if (name != u"labels" && name != u"annotations")
            field.expectAbsent("cannot be set");
    }
    checkClaimRequest(claim["spec"]);
}

} // namespace

void checkStorageSpec(const Field &spec, const Field &size)
{
    const Field modes = spec["accessModes"];
    if (modes.isEmpty())
        modes.missing("at least 1 access mode is required");
    for (const Field &mode : modes.elements()) {
        mode.expectOneOf({"ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod"});
        if (mode.text() == u"ReadWriteOncePod" && modes.value().toArray().size() > 1)
            modes.forbidden("may not use ReadWriteOncePod with other access modes");
    }
    if (size.require() && milliOf(size.value()) <= 0)
        size.invalid("must be greater than zero");
    spec["volumeMode"].expectOneOf({"Block", "Filesystem"});
    spec["storageClassName"].expectDnsSubdomain();
    if (const Field name = spec["volumeAttributesClassName"]; !name.isEmpty())
        name.expectDnsSubdomain();
    spec.expectSupported(
        {{"volumeMode",
          UnsupportedField::Verdict::Refuse,
          "volumes are directories",
          {"Filesystem"}}});
}

void checkClaimRequest(const Field &spec)
{
    checkStorageSpec(spec, spec["resources.requests.storage"]);
    checkLabelSelector(spec["selector"]);
    const Field source = spec["dataSource"];
    const Field reference = spec["dataSourceRef"];
    for (const Field &each : {source, reference}) {
        if (each.isPresent() && each["name"].require() && each["kind"].require() &&
            each["apiGroup"].isEmpty() && each["kind"].text() != u"PersistentVolumeClaim")
            each.invalid("must be 'PersistentVolumeClaim' when referencing the default apiGroup");
    }
    reference["namespace"].expectAbsent("the source must be in the claim's namespace");
    if (source.isPresent() && reference.isPresent() && source.value() != reference.value())
        source.invalid("must match dataSourceRef");
}

void checkPodStorage(const Field &spec)
{
    QSet<QString> propagating;
    for (const Field &volume : spec["volumes"].elements()) {
        const QJsonObject json = volume.value().toObject();
        if (json.contains(u"csi"))
            checkInlineCsiVolume(volume["csi"]);
        if (json.contains(u"ephemeral"))
            checkEphemeralTemplate(volume["ephemeral.volumeClaimTemplate"]);
        if (json.contains(u"hostPath") || json.contains(u"emptyDir") || json.contains(u"csi"))
            propagating.insert(stringAt(json, "name"));
    }
    for (const char *list : {"containers", "initContainers"}) {
        for (const Field &container : spec[list].elements()) {
            for (const Field &mount : container["volumeMounts"].elements()) {
                if (const Field mode = mount["mountPropagation"];
                    mode.text() == u"Bidirectional" &&
                    !(propagating.contains(mount["name"].text()) && mount["subPath"].isEmpty() &&
                      mount["subPathExpr"].isEmpty()))
                    mode.warn("mounts propagate only in hostPath, emptyDir and CSI volumes, "
                              "without a subPath");
            }
        }
    }
}

} // namespace qd::kube::admission
