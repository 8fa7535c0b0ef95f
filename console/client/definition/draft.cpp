// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/definition/draft.h"

#include "console/client/definition/domains.h"
#include "console/client/definition/record.h"
#include "console/client/definition/settings.h"
#include "console/client/definition/workloads.h"
#include "console/client/project/selection.h"

namespace qd::definition {

using namespace kube;

namespace {

/// Whether the deployment leaves this service of the project alone.
bool isHeld(const Draft &draft, const QString &service)
{
    if (service.isEmpty())
        return false;
    if (!draft.services.isEmpty())
        return !draft.services.contains(service);
    return draft.keepsInactive && draft.project->services.contains(service) &&
           applications::indexOfWorkload(draft.project->objects, service) < 0;
}

/// The deployed objects of the held services, with the claims that only they use.
Objects heldObjects(const Draft &draft)
{
    Objects held;
    QStringList claims;
    const Objects deployed = draft.last.number > 0 ? draft.stored.objects : Objects();
    for (const QJsonObject &object : deployed) {
        if (!isHeld(draft, project::serviceOf(object)))
            continue;
        held += object;
        for (const QJsonObject &volume : objectsAt(deploy::podOf(object), "spec.volumes"))
            claims +=
                "PersistentVolumeClaim/" + stringAt(volume, "persistentVolumeClaim.claimName");
    }
    for (const QJsonObject &object : deployed) {
        const QString name = deploy::nameOf(object);
        if (claims.contains(name) &&
            std::ranges::count(draft.project->objects, name, deploy::nameOf) == 0)
            held += object;
    }
    return held;
}

/// Returns the names of the held objects.
Result<QStringList> takeProject(Draft &draft)
{
    Objects held = heldObjects(draft);
    QStringList names;
    std::ranges::transform(held, std::back_inserter(names), deploy::nameOf);
    Objects objects; // in the project's order, in which dependencies come first
    for (const QJsonObject &object : std::as_const(draft.project->objects)) {
        const auto old = std::ranges::find(held, deploy::nameOf(object), deploy::nameOf);
        if (old != held.end())
            objects += held.takeAt(old - held.begin());
        else if (!isHeld(draft, project::serviceOf(object)))
            objects += object;
    }
    draft.definition.objects = objects + held;

    const auto isOfHeld = [&draft](const Domain &domain) {
        return isHeld(draft, domain.service.section(u':', 0, 0));
    };
    auto domains = declaredDomains(draft.project->model);
    QD_TRY(domains);
    domains->removeIf(isOfHeld);
    std::ranges::copy_if(draft.stored.source.domains, std::back_inserter(*domains), isOfHeld);
    draft.definition.source.domains = *domains;
    return names;
}

/// An earlier release has not recorded the variables of a shell or an env file, which Git lacks. So
/// only the values that the services got from them can be kept.
void keepUnrecordedValues(Draft &draft)
{
    const Objects &before = draft.stored.objects;
    const auto isUnset = [](const compose::Warning &each) {
        return each.message.contains(u"is not set; using an empty string");
    };
    if (!draft.stored.source.compose.name.isEmpty() || draft.stored.source.path.isEmpty() ||
        draft.definition.source.origin != origin::kGit ||
        std::ranges::none_of(draft.project->warnings, isUnset))
        return;
    QList<Override> &overrides = draft.definition.settings.overrides;
    for (const QJsonObject &workload : before) {
        for (const QJsonObject &row : applications::variablesOf(workload, before)) {
            const Override old{
                stringAt(row, "service"), field::kEnv, stringAt(row, "value"),
                stringAt(row, "name")};
            const auto now = valueIn(draft.definition.objects, old);
            if (!now || now == old.value ||
                std::ranges::count(overrides, old.id(), &Override::id) > 0)
                continue;
            overrides += old;
            draft.warnings += old.id() + " keeps its value, because the repository lacks variables";
        }
    }
}

} // namespace

Result<QStringList> settle(Draft &draft)
{
    QD_TRY_ASSIGN(held, draft.project ? takeProject(draft) : Result<QStringList>());
    draft.warnings += reconcile(draft.definition, draft.stored);
    if (draft.project) {
        keepUnrecordedValues(draft);
        inheritDeclaredOptions(draft.definition, draft.stored);
    }
    settleDomains(draft.definition);
    return held;
}

Result<Draft> rollbackTo(const QList<deploy::Revision> &history, qsizetype index)
{
    QD_TRY_ASSIGN(current, definitionIn(history));
    auto old = definitionIn(history.mid(index));
    QD_TRY(old);
    const auto scales = [](const Override &each) { return each.field == field::kReplicas; };
    QList<Override> &overrides = old->settings.overrides;
    overrides.removeIf(scales);
    if (old->source.kind == current->source.kind)
        std::ranges::copy_if(current->settings.overrides, std::back_inserter(overrides), scales);
    const deploy::Revision &revision = history.at(index);
    Draft draft{*old, *old, history.first()};
    draft.note = "Rollback to " + QString::number(revision.number);
    draft.images = revision.application.images;
    // The objects that ran, even if this release would render them differently.
    draft.adjust = [recorded = revision.application.objects](Objects &objects) {
        const Objects rendered = std::exchange(objects, recorded);
        for (QJsonObject &object : objects) {
            const auto now = std::ranges::find(rendered, deploy::nameOf(object), deploy::nameOf);
            if (now != rendered.end() && valueAt(*now, "spec.replicas").isDouble())
                setAt(object, "spec.replicas", valueAt(*now, "spec.replicas"));
        }
    };
    return draft;
}

} // namespace qd::definition
