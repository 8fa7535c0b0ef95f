// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/definition.h"

namespace qd::kube::kinds {
namespace {

std::map<Kind, Definition> &definitions()
{
    static std::map<Kind, Definition> all;
    return all;
}

} // namespace

Kind define(Definition definition)
{
    const Kind kind = definition.resource.kind = addResource(definition.resource);
    schema::addMessages(definition.fields, definition.defaults);
    definitions().emplace(kind, std::move(definition));
    return kind;
}

const Definition *definitionOf(Kind kind)
{
    const auto found = definitions().find(kind);
    return found == definitions().end() ? nullptr : &found->second;
}

QString defaultClassOf(const State &state, Kind kind, const QString &annotation)
{
    QString name;
    QString newest;
    for (const auto &[key, object] : state.all(kind)) {
        const QString created = stringAt(object->json, "metadata.creationTimestamp");
        if (annotationOf(object->json, annotation) == u"true" && created > newest) {
            name = key.name;
            newest = created;
        }
    }
    return name;
}

} // namespace qd::kube::kinds
