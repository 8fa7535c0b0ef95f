// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/static_manifest.h"

#include "agent/kube/admission/validation.h"
#include "agent/kube/core/static_pod.h"
#include "agent/kube/kubelet/engine/pod_inputs.h"
#include "agent/kube/schema/schema.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/yaml.h"
#include "shared/os/text_file.h"

namespace qd::kube::kubelet {
namespace {

/// The store accepts no other length.
constexpr qsizetype kStoredUidLength = 36;
constexpr char kManifestAnnotation[] = "quarterdeck/manifest";

Result<QJsonObject> readOnePod(const QByteArray &bytes)
{
    QD_TRY_ASSIGN(documents, decodeText(bytes).and_then(parseYamlDocuments));
    if (documents->size() != 1)
        return fail(
            code::badInput,
            QStringLiteral("expected one Pod, found %1 documents").arg(documents->size()));
    const QJsonObject &document = documents->first();
    if (stringAt(document, "apiVersion") != u"v1" || stringAt(document, "kind") != u"Pod")
        return fail(code::badInput, "expected apiVersion: v1 and kind: Pod");
    QD_TRY_ASSIGN(conformed, schema::conform(Kind::Pod, document));
    if (!conformed->unknownFields.isEmpty())
        return fail(code::badInput, "unknown field " + conformed->unknownFields.join(", "));
    if (stringAt(document, "metadata.name").isEmpty())
        return fail(code::badInput, "metadata.name is missing");
    return conformed->object;
}

} // namespace

Result<StaticManifest>
parseStaticManifest(const QString &fileName, const QByteArray &bytes, const QString &nodeName)
{
    auto read = readOnePod(bytes);
    QD_TRY(read);
    QJsonObject &pod = *read;
    if (const QString bound = stringAt(pod, "spec.nodeName"); !bound.isEmpty() && bound != nodeName)
        return fail(code::badInput, "spec.nodeName must be empty or " + nodeName);
    // The rest of the metadata and the status belong to a server, as in `kubectl get -o yaml`.
    const QString ns = stringAt(pod, "metadata.namespace");
    QJsonObject metadata{
        {"name", stringAt(pod, "metadata.name") + u'-' + nodeName},
        {"namespace", ns.isEmpty() ? "default" : ns}};
    setAt(metadata, "labels", valueAt(pod, "metadata.labels"));
    setAt(metadata, "annotations", valueAt(pod, "metadata.annotations"));
    setEntry(metadata, "annotations", kManifestAnnotation, fileName);
    setEntry(metadata, "annotations", "kubernetes.io/config.source", "file");
    setAt(pod, "metadata", metadata);
    removeAt(pod, "status");
    setAt(pod, "spec.nodeName", nodeName);
    // Before the defaults, so that a release with other defaults does not restart the pod.
    const QString hash = sha256Hex(toCompactJson(pod)).left(32);
    setAt(pod, "metadata.uid", (kStaticUidPrefix + hash).left(kStoredUidLength));
    for (const char *name : {"kubernetes.io/config.hash", "kubernetes.io/config.mirror"})
        setEntry(pod, "metadata.annotations", name, hash);
    const QJsonObject neverEvicted{{"operator", "Exists"}, {"effect", "NoExecute"}};
    setAt(pod, "spec.tolerations", arrayAt(pod, "spec.tolerations") << neverEvicted);
    schema::applyDefaults(Kind::Pod, pod);
    const admission::Findings findings = admission::validate(Kind::Pod, pod, {});
    if (!findings.errors.isEmpty())
        return fail(invalidError(keyOf(Kind::Pod, pod), findings.errors));
    if (!referencedObjects(pod).isEmpty())
        return fail(
            code::badInput, "a static pod cannot refer to a ConfigMap or Secret, or to a claim");
    QStringList warnings = findings.warnings;
    if (!arrayAt(pod, "spec.ephemeralContainers").isEmpty())
        warnings += "spec.ephemeralContainers: ignored: a static pod cannot have them";
    removeAt(pod, "spec.ephemeralContainers");
    for (const QJsonObject &volume : objectsAt(pod, "spec.volumes")) {
        if (!tokenSpecsOfVolume(volume).isEmpty())
            warnings += QStringLiteral("volume \"%1\": a static pod gets no service account token")
                            .arg(stringAt(volume, "name"));
    }
    return StaticManifest{pod, warnings};
}

QString manifestFileOf(const QJsonObject &pod)
{
    return annotationOf(pod, kManifestAnnotation);
}

} // namespace qd::kube::kubelet
