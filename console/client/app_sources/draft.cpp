// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_sources/draft.h"

#include "console/client/app_transfers/selection.h"
#include "shared/protocol/application/domains.h"
#include "shared/protocol/application/point.h"
#include "shared/protocol/application/restrictions.h"
#include "shared/protocol/application/settings.h"
#include "shared/protocol/application/workloads.h"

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
    if (draft.isImport)
        draft.warnings +=
            mergeRestrictions(draft.definition, Definition(draft.definition), draft.stored);
    draft.warnings += settleSettings(draft.definition, draft.stored, draft.project.has_value());
    if (draft.project)
        keepUnrecordedValues(draft);
    return held;
}

Result<Draft> rollbackTo(const QList<deploy::Revision> &history, qsizetype index)
{
    QD_TRY_ASSIGN(today, versionIn(history));
    QD_TRY_ASSIGN(point, versionIn(history.mid(index)));
    QD_TRY_ASSIGN(next, toVersion(*point, *today));
    const deploy::Revision &revision = history.at(index);
    Draft draft{next->definition, next->definition, history.first()};
    draft.note = deploy::kGoBackNote + QString::number(revision.number);
    draft.isRollback = true;
    draft.images = revision.application.images;
    draft.adjust = [recorded = next->objects](Objects &objects) { objects = recorded; };
    draft.warnings = next->notes;
    return draft;
}

} // namespace qd::definition
