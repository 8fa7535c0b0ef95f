// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_sources/kept_record.h"

#include "console/client/app_orders/client_target.h"
#include "console/client/app_sources/pipeline.h"
#include "console/client/app_transfers/unfinished_adoption.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/api/app_task.h"
#include "shared/protocol/application/earlier_choices.h"
#include "shared/protocol/application/record.h"
#include "shared/protocol/application/restrictions.h"
#include "shared/protocol/application/settings.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/planning/history.h"

namespace qd::definition {

using namespace kube;
using deploy::Change;
using kubeclient::Client;

namespace {

/// Empty if the project was not adopted.
Task<QJsonObject> adoptionRecord(Client client, deploy::Application app)
{
    const QString name = project::adoptionRecordName(app.name);
    const auto record = co_await client.get(resourceOf(Kind::ConfigMap), app.ns, name);
    if (!record &&
        (hasReason(record.error(), "NotFound") || hasReason(record.error(), "Forbidden")))
        co_return QJsonObject();
    co_return record;
}

/// By nameOf().
QStringList pulledWorkloads(const QJsonObject &record)
{
    return stringAt(record, project::kPulledPath).split(u' ', Qt::SkipEmptyParts);
}

/// The pins of images that were adopted from Docker. No node has those under their tags, so the
/// next `up` would start the old data on whatever the registry has by then.
Task<StringMap> adoptedImages(Client client, deploy::Application app, StringMap pins)
{
    QD_CO_TRY_ASSIGN(record, co_await adoptionRecord(client, app));
    if (record->isEmpty())
        co_return StringMap();
    pins.removeIf([pulled = pulledWorkloads(*record)](StringMap::iterator pin) {
        return pulled.contains(pin.key().section(u' ', 0, 0));
    });
    co_return pins;
}

} // namespace

Task<> notePull(Client client, deploy::Plan pulled)
{
    auto record = co_await adoptionRecord(client, pulled.application);
    QD_CO_TRY(record);
    if (record->isEmpty())
        co_return {};
    QStringList names = pulledWorkloads(*record);
    for (const Change &change : std::as_const(pulled.changes)) {
        if (!deploy::podOf(change.object).isEmpty())
            names += deploy::nameOf(change.object);
    }
    names.removeDuplicates();
    setAt(*record, project::kPulledPath, names.join(u' '));
    auto replacing = client.replace(*record);
    QD_CO_TRY(co_await replacing);
    co_return {};
}

Task<deploy::Revision> keptRevision(Client client, QString ns, QString name)
{
    deploy::ClientTarget cluster(client, ns);
    const deploy::Application application{ns, name};
    co_return co_await deploy::readKeptRecord(&cluster, application);
}

Task<Draft> withReturningServices(Client client, Draft draft)
{
    if (!draft.project || draft.stored.source.kind.isEmpty())
        co_return draft;
    QD_CO_TRY_ASSIGN(kept, co_await keptRevision(client, draft.stored.ns, draft.stored.name));
    draft.kept = kept->record;
    if (draft.kept.isEmpty())
        co_return draft;
    const auto isDeployed = [&draft](const QString &name) {
        return std::ranges::count(draft.last.application.objects, name, deploy::nameOf) > 0;
    };
    auto before = definitionIn({*kept});
    QD_CO_TRY(before);
    before->objects.removeIf([&](const auto &each) { return isDeployed(deploy::nameOf(each)); });
    before->settings.domains.clear();
    draft.warnings += reconcile(draft.definition, *before);
    for (const auto &[key, pin] : kept->application.images.asKeyValueRange()) {
        if (!isDeployed(key.section(u' ', 0, 0)) && !draft.images.contains(key))
            draft.images.insert(key, pin);
    }
    co_return draft;
}

Task<deploy::Plan>
planRemoval(Client client, deploy::Application app, deploy::Removal removal, bool isTemporary)
{
    auto plan = co_await deploy::planRemoval(client, app, removal);
    const bool isCompose = app.source == u"compose";
    if (!plan || !matchesWhole(app.source, "compose|form|manifests"))
        co_return plan;
    const bool returns = isTemporary && !removal.deletesVolumes;
    if (returns) // its tasks wait for the next deployment
        plan->changes.removeIf([&app](const Change &change) {
            return applications::isTaskState(change.object, app.name);
        });
    const bool keepsData = std::ranges::any_of(plan->changes, [](const Change &change) {
        return change.action == Change::Keep &&
               stringAt(change.object, "kind") == deploy::claimResource().kindName;
    });
    if (!returns && !keepsData && removal.externalClaims.isEmpty())
        co_return plan;
    const auto draft = co_await open(client, app.ns, app.name);
    if (!draft && draft.error().code == code::badInput) { // it must still be possible to remove it
        plan->warnings += "The settings are not kept: " + draft.error().text();
        co_return plan;
    }
    QD_CO_TRY(draft);
    const bool exists = plan->changes.removeIf([&app](const Change &change) {
        return deploy::nameOf(change.object) == "Secret/" + deploy::keptRecordName(app.name);
    }) > 0;
    Settings lasting = draft->definition.settings;
    lasting.variables.removeIf([](const Variable &each) { return each.setBy == setter::kShell; });
    QD_CO_TRY_ASSIGN(earlier, co_await keptRevision(client, app.ns, app.name));
    deploy::Application last = draft->last.application;
    last.images = earlier->application.images; // of the services that have not returned since
    last.images.removeIf([&draft](StringMap::iterator pin) {
        return draft->last.application.images.contains(pin.key());
    });
    QD_CO_TRY_ASSIGN(adopted, co_await adoptedImages(client, app, draft->last.application.images));
    last.images.insert(*adopted);
    const bool isNeeded = !restrictionsOf(draft->definition).isEmpty() ||
                          (isCompose && (!rowsOf(lasting).isEmpty() || !last.images.isEmpty()));
    // The next deployment must still find out what this one lacked.
    Objects live;
    std::ranges::transform(plan->changes, std::back_inserter(live), &Change::before);
    for (QJsonObject &object : last.objects)
        keepPublishedAddresses(object, applications::twinIn(live, object));
    Result<bool> isEarlier = isCompose && hasEarlierChoices(last.objects);
    if (*isEarlier)
        isEarlier = co_await deploy::isQuarterdeck(client);
    QD_CO_TRY(isEarlier);
    if (draft->last.number == 0 || (!exists && !isNeeded && !*isEarlier))
        co_return plan;
    plan->warnings += storeIn(last, draft->definition);
    QJsonObject secret = deploy::encodeRevision(last, 0);
    secret["metadata"] =
        QJsonObject{{"namespace", app.ns}, {"name", deploy::keptRecordName(app.name)}};
    setEntry(secret, "metadata.annotations", deploy::kOwnerAnnotation, draft->definition.key());
    plan->changes.prepend({Change::Create, secret, {}, secret});
    co_return plan;
}

} // namespace qd::definition
