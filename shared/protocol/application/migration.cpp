// SPDX-License-Identifier: GPL-3.0-or-later
// Releases 0.2 and 0.3 stored the rendered objects, and some of the Deploy dialog's fields.
#include "shared/formats/kube/isolation.h"
#include "shared/formats/routes/options.h"
#include "shared/protocol/application/domains.h"
#include "shared/protocol/application/form.h"
#include "shared/protocol/application/input_fields.h"
#include "shared/protocol/application/logins.h"
#include "shared/protocol/application/record.h"
#include "shared/protocol/application/settings.h"
#include "shared/protocol/application/workloads.h"

namespace qd::definition {

using namespace kube;

namespace {

/// A domain among the fields counts only if it has an Ingress: some clients dropped that alone.
/// `stale` is from a definition that such a client has carried along. Its restricted domains were
/// hidden from that client, so they always count.
void recoverDomains(Definition &definition, const deploy::Application &app, const Settings &stale)
{
    QList<Domain> domains = domainsIn(app.input).mid(0, kMaxDomains);
    for (const Domain &old : stale.domains.mid(0, kMaxDomains)) {
        if (const auto same = std::ranges::find(domains, old.host, &Domain::host);
            same != domains.end())
            same->options = old.options;
        else if (routes::isRestricted(old.options))
            domains += old;
    }
    for (const Domain &domain : std::as_const(domains)) {
        for (const QJsonObject &object : app.objects) {
            if (deploy::nameOf(object).startsWith("Ingress/" + app.name + "-https") &&
                objectsAt(object, "spec.rules").value(0).value("host") == domain.host)
                definition.routes[domain.host] = stringAt(object, "metadata.name");
        }
        if (definition.routes.contains(domain.host) || routes::isRestricted(domain.options))
            definition.settings.domains += domain;
    }
}

Objects withoutSettings(Objects objects, const Definition &definition)
{
    QStringList names;
    for (const QString &route : definition.routes)
        names << "Service/" + route << "Ingress/" + route << "Secret/" + route + "-users";
    if (!definition.settings.logins.isEmpty())
        names += "Secret/" + deploy::loginSecretName({definition.ns, definition.name});
    objects.removeIf([&names](const auto &each) { return names.contains(deploy::nameOf(each)); });
    if (definition.source.kind != u"manifests")
        objects.removeIf(isolation::isMarked);
    return objects;
}

/// `app env` and `app update` edited the objects. This makes settings of the differences from
/// `original`, and fails unless those yield the same pods.
Result<Definition> withRecoveredOverrides(const Definition &definition, const Objects &original)
{
    Definition recovered = definition;
    recovered.objects = original;
    for (const QJsonObject &workload : definition.objects) {
        if (applications::podTemplateOf(workload).isEmpty())
            continue;
        const QString service = applications::serviceNameOf(workload);
        const QJsonObject old = original.value(applications::indexOfWorkload(original, service));
        auto rows = applications::variablesOf(old, original);
        rows.insert(applications::variablesOf(workload, definition.objects));
        QList<Override> candidates{{service, field::kImage}};
        for (const auto &[name, row] : rows.asKeyValueRange())
            candidates += Override{service, field::kEnv, {}, name, boolAt(row, "secret")};
        for (Override &change : candidates) {
            change.value = valueIn(definition.objects, change);
            if (change.value != valueIn(original, change))
                QD_TRY(setValue(recovered, change));
        }
    }
    QD_TRY_ASSIGN(rendered, render(recovered));
    for (const QJsonObject &object : definition.objects) {
        const auto twin =
            std::ranges::find(rendered->objects, deploy::nameOf(object), deploy::nameOf);
        if (twin == rendered->objects.end() || deploy::podOf(*twin) != deploy::podOf(object) ||
            twin->value("data") != object["data"])
            return fail(code::conflict, "Settings cannot express " + deploy::nameOf(object));
    }
    return recovered;
}

} // namespace

const deploy::Application &originalOf(const QList<deploy::Revision> &history)
{
    int wanted = history.first().number;
    for (const deploy::Revision &each : history) {
        const QString &note = each.application.note;
        if (each.number != wanted)
            continue;
        if (matchesWhole(note, "(Automatic r|R)ollback to [0-9]+"))
            wanted = note.section(u' ', -1).toInt();
        else if (matchesWhole(note, "Variables of .*|Update"))
            --wanted;
        else
            return each.application;
    }
    return history.first().application;
}

Result<Definition> migrate(const QList<deploy::Revision> &history)
{
    const deploy::Application &app = history.first().application;
    Definition definition{app.ns, app.name, {app.source}};
    Source &source = definition.source;
    source.path = stringAt(app.input, "file");
    source.text = app.input[app.source].toString();
    if (!source.path.isEmpty() || !source.text.isEmpty())
        source.origin = source.path.isEmpty() ? origin::kText : origin::kDisk;
    if (app.source == u"form") {
        QD_TRY_ASSIGN(form, fromJson<Form>(app.input));
        source.form = *form;
    } else if (app.source == u"compose") {
        source.compose.paths = stringsAt(app.input, "files");
        source.compose.envFiles = stringsAt(app.input, "envFiles");
        source.compose.profiles = profilesIn(app.input);
        QD_TRY_ASSIGN(typed, parseVariables(stringAt(app.input, "variables"), "variables"));
        for (const auto &[name, value] : typed->asKeyValueRange()) {
            if (!value.isEmpty()) // an empty field meant the default
                definition.settings.variables += Variable{name, value};
        }
    }
    definition.settings.logins = loginsIn(app.input);
    QD_TRY_ASSIGN(stale, fromJson<Settings>(objectAt(app.input, "definition.settings")));
    definition.settings.connections = stale->connections;
    recoverDomains(definition, app, *stale);
    definition.objects = withoutSettings(app.objects, definition);
    settleDomains(definition);
    const Objects original = withoutSettings(originalOf(history).objects, definition);
    if (app.source == u"form" || original == definition.objects)
        return definition;
    return withRecoveredOverrides(definition, original).value_or(definition);
}

} // namespace qd::definition
