// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/cells.h"
#include "agent/kube/kinds/definition.h"
#include "shared/formats/kube/labels.h"

namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kPodTemplateFields = R"(
@core
PodTemplate kind: 1 metadata ObjectMeta; 2 template PodTemplateSpec;
)";

QJsonArray podTemplateCells(const Object &object, const QString &, qint64)
{
    const QJsonObject pod = objectAt(object.json, "template");
    return {
        object.key.name, pluck(pod, "spec.containers", "name").join(u','),
        pluck(pod, "spec.containers", "image").join(u','),
        orNone(Selector::fromMap(stringMapAt(pod, "metadata.labels")).toString())};
}

[[maybe_unused]] const Kind kPodTemplate = define({
    .resource =
        {.kindName = "PodTemplate",
         .plural = "podtemplates",
         .traits = Resource::Namespaced | Resource::Generation},
    .fields = kPodTemplateFields,
    .validate = [](const Field &object,
                   const QJsonObject &) { admission::checkPodTemplate(object); },
    .columns = "Name,Containers,Images,Pod Labels",
    .cells = podTemplateCells,
});

} // namespace
} // namespace qd::kube::kinds
