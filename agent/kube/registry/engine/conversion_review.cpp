// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/engine/conversion_review.h"

#include "agent/kube/admission/validation.h"

namespace qd::kube::registry {

QJsonObject conversionRequest(const kinds::CustomVersion &target, const QJsonArray &objects)
{
    const bool speaksV1 =
        arrayAt(target.definition->json, "spec.conversion.webhook.conversionReviewVersions")
            .contains("v1");
    return {
        {"apiVersion", speaksV1 ? "apiextensions.k8s.io/v1" : "apiextensions.k8s.io/v1beta1"},
        {"kind", "ConversionReview"},
        {"request", QJsonObject{{"desiredAPIVersion", target.apiVersion()}, {"objects", objects}}}};
}

Result<QList<QJsonObject>> convertedObjects(
    const kinds::CustomVersion &target, const QJsonArray &objects, const QJsonObject &response)
{
    if (stringAt(response, "result.status") != u"Success")
        return fail(
            code::badInput,
            valueAt(response, "result.message").toString("it did not report success"));
    QList<QJsonObject> converted = objectsAt(response, "convertedObjects");
    if (converted.size() != objects.size())
        return fail(
            code::badInput, QStringLiteral("returned %1 objects, expected %2")
                                .arg(converted.size())
                                .arg(objects.size()));
    const schema::TypeInfo type = target.type();
    for (qsizetype i = 0; i < converted.size(); ++i) {
        QJsonObject expected = objects[i].toObject();
        expected.insert(u"apiVersion", type.apiVersion);
        for (const char *path :
             {"apiVersion", "kind", "metadata.name", "metadata.namespace", "metadata.uid"}) {
            if (stringAt(converted[i], path) != stringAt(expected, path))
                return fail(
                    code::badInput, QStringLiteral("returned an object with the wrong ") + path);
        }
        QD_TRY_ASSIGN(conformed, schema::conform(type, withMetadataOf(expected, converted[i])));
        converted[i] = conformed->object;
        schema::applyDefaults(type, converted[i]);
        if (const auto errors = admission::validateMetadata(type.kind, converted[i]).errors;
            !errors.isEmpty())
            return fail(code::badInput, errors.first().field + ": " + errors.first().message);
    }
    return converted;
}

QJsonObject withMetadataOf(const QJsonObject &original, QJsonObject converted)
{
    QJsonObject metadata = objectAt(original, "metadata");
    for (const char *name : {"labels", "annotations"})
        setAt(metadata, name, valueAt(objectAt(converted, "metadata"), name));
    converted.insert(u"metadata", metadata);
    return converted;
}

} // namespace qd::kube::registry
