// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/settings.h"

#include "shared/base/invalid.h"
#include "shared/formats/kube/handover.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/routes/options.h"
#include "shared/protocol/application/domains.h"
#include "shared/protocol/application/form.h"
#include "shared/protocol/application/logins.h"
#include "shared/protocol/application/renames.h"
#include "shared/protocol/application/restrictions.h"
#include "shared/protocol/application/workloads.h"

namespace qd::definition {

using namespace applications;
using namespace kube;

namespace {

QJsonObject workloadIn(const Objects &objects, const Override &change)
{
    return objects.value(indexOfWorkload(objects, change.service));
}

/// All are of one service. Does nothing while that is not deployed.
Result<void>
applyOverrides(Objects &objects, const Definition &definition, const QList<Override> &changes)
{
    const QString service = changes.first().service;
    const qsizetype index = indexOfWorkload(objects, service);
    if (index < 0)
        return {};
    QJsonObject &workload = objects[index];
    // Any operator of the namespace can rewrite the settings, and an admin may deploy them.
    QD_TRY(require(
        valueAt(workload, "metadata.namespace").toString(definition.ns) == definition.ns,
        service + " is in another namespace; change it in the source"));

    QList<Override> variables;
    for (const Override &change : changes) {
        const QString value = change.value.value_or(QString());
        if (change.field == field::kEnv)
            variables += change;
        else if (change.field == field::kImage)
            setImage(workload, value);
        else if (change.field == field::kReplicas)
            setAt(workload, "spec.replicas", value.toInt());
        else if (change.field == field::kHostname)
            setAt(workload, templatePathOf(workload) + ".spec.hostname", value);
        else if (change.field == field::kUpdateOrder)
            setEntry(workload, "metadata.annotations", kUpdateOrderAnnotation, value);
        else
            return invalid("Unknown setting " + change.id() + "; update this client");
    }
    return variables.isEmpty() ? Result<void>()
                               : setVariables(objects, index, definition.source.kind, variables);
}

Result<Objects> withOverrides(const Definition &definition)
{
    Objects objects = definition.objects;
    QStringList services; // in the order of their first variables, which is that of their Secrets
    QHash<QString, QList<Override>> byService;
    for (const Override &change : definition.settings.overrides) {
        byService[change.service] += change;
        if (change.field == field::kEnv)
            services += change.service;
    }
    for (const QString &service : services + byService.keys()) {
        if (byService.contains(service))
            QD_TRY(applyOverrides(objects, definition, byService.take(service)));
    }
    return objects;
}

/// As valueIn(), but it decodes each service's variables only once.
struct ValueIndex {
    const Objects &objects;
    QHash<QString, QMap<QString, QJsonObject>> variables = {};

    std::optional<QString> valueOf(const Override &change)
    {
        if (change.field != field::kEnv)
            return valueIn(objects, change);
        if (!variables.contains(change.service))
            variables.insert(change.service, variablesOf(workloadIn(objects, change), objects));
        const QJsonObject row = variables[change.service].value(change.name);
        return row.isEmpty() ? std::nullopt : std::optional(stringAt(row, "value"));
    }
};

/// Empty if the override still applies.
QString whySuperseded(
    const Override &change, const Definition &now, const Definition &before, bool hasChanged)
{
    const QJsonObject workload = workloadIn(now.objects, change);
    if (workload.isEmpty())
        return now.source.compose.services.contains(change.service) ? "" : "the service is gone";
    if (now.source.kind != before.source.kind)
        return "the source is of another kind";
    if (change.field == field::kReplicas) {
        const qint64 replicas = change.value.value_or(QString()).toLongLong();
        if (matchesWhole(stringAt(workload, "kind"), ".*Job|DaemonSet"))
            return "the service has no replicas";
        if (replicas > std::max(replicasOf(workload), 1LL) &&
            !singleWriterOf(workload, now.objects).isEmpty())
            return "the replicas would all write to one volume";
    }
    const bool wasDeployed = !workloadIn(before.objects, change).isEmpty();
    return wasDeployed && hasChanged ? "the source changes that value" : "";
}

Domain declaredIn(const Source &source, const QString &host)
{
    const auto found = std::ranges::find(source.domains, host, &Domain::host);
    return found == source.domains.end() ? Domain() : *found;
}

/// A changed domain of the source keeps the restrictions that were set outside it, unless it has
/// changed those. Otherwise, a new timeout would open the site. Empty if there are none.
std::optional<Domain> withRestrictions(const Domain &set, const Source &now, const Source &before)
{
    const Domain declared = declaredIn(now, set.host);
    const StringMap earlier = declaredIn(before, set.host).options;
    Domain kept = declared;
    for (const auto &[name, value] : set.options.asKeyValueRange()) {
        if (routes::isRestriction(name) && declared.options.value(name) == earlier.value(name))
            kept.options.insert(name, value);
    }
    return declared.host.isEmpty() || kept == declared ? std::nullopt : std::optional(kept);
}

QString whySuperseded(const Domain &domain, const Definition &now, const Definition &before)
{
    if (declaredIn(now.source, domain.host) != declaredIn(before.source, domain.host))
        return "the source changes that domain";
    const QString ingress = "Ingress/" + before.routes.value(domain.host);
    if (std::ranges::count(now.objects, ingress, deploy::nameOf) > 0)
        return "the source has its Ingress";
    // With the same kind of source, a missing service is more likely a mistake: render() fails.
    return now.source.kind != before.source.kind && !isRoutable(now, domain)
               ? "the new source lacks its service"
               : "";
}

QJsonObject markedPolicy(const Definition &definition, const QString &suffix, StringMap pods)
{
    pods.insert(
        {{deploy::kInstanceLabel, definition.name}, {isolation::kMarker, isolation::kVersion}});
    QJsonObject policy{{"apiVersion", "networking.k8s.io/v1"}, {"kind", "NetworkPolicy"}};
    setAt(policy, "metadata.name", QString(definition.name + u'.' + suffix));
    setAt(policy, "metadata.namespace", definition.ns);
    setAt(policy, "spec.podSelector.matchLabels", toJsonObject(pods));
    return policy;
}

Objects isolationPolicies(const Definition &definition)
{
    Objects policies(1, markedPolicy(definition, "isolation", {}));
    for (const Connection &connection : definition.settings.connections) {
        QJsonArray peers;
        for (const StringMap &labels : connection.pods) {
            QJsonObject peer;
            setEntry(
                peer, "namespaceSelector.matchLabels", "kubernetes.io/metadata.name",
                connection.client.section(u'/', 0, 0));
            if (!labels.isEmpty())
                setAt(peer, "podSelector.matchLabels", toJsonObject(labels));
            peers += peer;
        }
        if (peers.isEmpty()) // a rule without peers would admit everyone
            continue;
        StringMap own;
        if (!connection.service.isEmpty())
            own.insert("app.kubernetes.io/component", connection.service);
        QJsonObject policy =
            markedPolicy(definition, "client-" + sha256Hex(connection.id().toUtf8()).left(8), own);
        setEntry(policy, "metadata.annotations", isolation::kClient, connection.client);
        const bool admitsAll = connection.client == isolation::kEveryClient;
        const QJsonObject rule = admitsAll ? QJsonObject() : QJsonObject{{"from", peers}};
        setAt(policy, "spec.ingress", QJsonArray() << rule);
        policies += policy;
    }
    return policies;
}

} // namespace

std::optional<QString> valueIn(const Objects &objects, const Override &change)
{
    const QJsonObject workload = workloadIn(objects, change);
    QJsonValue value;
    if (change.field == field::kEnv)
        value = variablesOf(workload, objects).value(change.name).value("value");
    else if (change.field == field::kImage)
        value = mainContainerOf(workload).value("image");
    else if (change.field == field::kReplicas)
        value = valueAt(workload, "spec.replicas");
    else if (change.field == field::kUpdateOrder)
        value = objectAt(workload, "metadata.annotations").value(kUpdateOrderAnnotation);
    else
        value = valueAt(podTemplateOf(workload), "spec.hostname");
    return value.isUndefined() ? std::nullopt : std::optional(value.toVariant().toString());
}

Result<void> setValue(Definition &definition, Override change)
{
    auto current = withOverrides(definition);
    QD_TRY(current);
    const QJsonObject workload = workloadIn(*current, change);
    QD_TRY(require(!workload.isEmpty(), "The last revision lacks " + change.service));
    const auto isSecretIn = [&change](const Objects &objects) {
        const auto variables = variablesOf(workloadIn(objects, change), objects);
        return boolAt(variables.value(change.name), "secret");
    };
    const bool isVariable = change.field == field::kEnv;
    if (isVariable) {
        QD_TRY(require(
            change.value || valueIn(*current, change),
            "The application does not set " + change.name));
        change.isSecret |= isSecretIn(*current); // what was a secret stays one
    }
    QD_TRY(applyOverrides(*current, definition, QList<Override>(1, change)));
    if (definition.source.kind == u"form") {
        QD_TRY(fillIn(definition.source.form, change));
        if (isVariable) // in the order that the next edit of the form will give them
            current = convertForm(definition.name, definition.source.form);
        QD_TRY(current);
        definition.objects = *current;
        return {};
    }
    QList<Override> &overrides = definition.settings.overrides;
    const auto old = std::ranges::find(overrides, change.id(), &Override::id);
    const qsizetype at = old - overrides.begin();
    if (old != overrides.end())
        overrides.removeAt(at);
    const bool hides = change.value && change.isSecret && !isSecretIn(definition.objects);
    if (hides || change.value != valueIn(definition.objects, change))
        overrides.insert(at, change);
    return {};
}

Result<void> setSecrets(Definition &definition, const QList<Override> &secrets)
{
    if (definition.source.kind == u"form" && !secrets.isEmpty()) {
        QD_TRY(fillInSecrets(definition.source.form, secrets));
        QD_TRY_ASSIGN(objects, convertForm(definition.name, definition.source.form));
        definition.objects = *objects;
        return {};
    }
    const QHash<QString, Override> given = overridesById({.overrides = secrets});
    QList<Override> &overrides = definition.settings.overrides;
    overrides.removeIf([&given](const Override &each) { return given.contains(each.id()); });
    ValueIndex source{definition.objects};
    std::ranges::copy_if(secrets, std::back_inserter(overrides), [&source](const Override &each) {
        return each.value != source.valueOf(each);
    });
    return {};
}

QHash<QString, Override> overridesById(const Settings &settings)
{
    QHash<QString, Override> found;
    for (const Override &each : settings.overrides)
        found.insert(each.id(), each);
    return found;
}

QList<SettingRow> rowsOf(const Settings &settings)
{
    StringMap rows;
    for (const Variable &each : settings.variables)
        rows["variable." + each.name] = "(" + each.setBy + ")";
    for (const Override &each : settings.overrides)
        rows[each.id()] =
            each.value && each.field == field::kEnv ? "(set)" : each.value.value_or("(unset)");
    for (const Domain &each : settings.domains) {
        QStringList words{each.service};
        for (const auto &[name, value] : each.options.asKeyValueRange())
            words += name + u'=' + (routes::isConfidential(name) ? "(set)" : value.simplified());
        rows["domain." + each.host] = words.join(u' ').trimmed();
    }
    for (const Login &each : settings.logins)
        rows["login." + each.registry] = each.user;
    for (const Connection &each : settings.connections)
        rows[each.id()] = "(connected)";
    QList<SettingRow> list;
    for (const auto &[id, value] : rows.asKeyValueRange())
        list += SettingRow{id, value};
    return list;
}

Result<void> removeSetting(Settings &settings, const QString &id)
{
    const qsizetype removed =
        settings.variables.removeIf(
            [&](const auto &each) { return "variable." + each.name == id; }) +
        settings.connections.removeIf([&](const auto &each) { return each.id() == id; }) +
        settings.overrides.removeIf([&](const auto &each) { return each.id() == id; }) +
        settings.domains.removeIf([&](const auto &each) { return "domain." + each.host == id; }) +
        settings.logins.removeIf([&](const auto &each) { return "login." + each.registry == id; });
    QStringList ids;
    for (const SettingRow &row : rowsOf(settings))
        ids += row.id;
    return require(
        removed > 0,
        "Unknown setting \"" + id + "\". Available: " + (ids.isEmpty() ? "none" : ids.join(", ")));
}

void inheritDeclaredOptions(Definition &definition, const Definition &before)
{
    for (Domain &domain : definition.settings.domains) {
        const Domain declared = declaredIn(definition.source, domain.host);
        const auto old = std::ranges::find(before.settings.domains, domain.host, &Domain::host);
        if (domain.service.isEmpty())
            domain.service = declared.service;
        for (const auto &[name, value] : declared.options.asKeyValueRange()) {
            const QString earlier = declaredIn(before.source, domain.host).options.value(name);
            const bool wasRemoved = old != before.settings.domains.end() &&
                                    !old->options.contains(name) && value == earlier;
            if (!wasRemoved && domain.options.value(name, earlier) == earlier)
                domain.options.insert(name, value);
        }
    }
}

QStringList reconcile(Definition &definition, const Definition &before)
{
    QStringList warnings;
    const auto drops = [&warnings](const QString &id, const QString &cause) {
        if (!cause.isEmpty())
            warnings += "The setting " + id + " ends: " + cause;
        return !cause.isEmpty();
    };
    Settings settings = definition.settings;
    // What this same change has set is newer than its source, and stays.
    const QHash<QString, Override> earlier = overridesById(before.settings);
    ValueIndex values{definition.objects};
    ValueIndex oldValues{before.objects};
    settings.overrides.removeIf([&](const Override &each) {
        const bool hasChanged = values.valueOf(each) != oldValues.valueOf(each);
        return earlier.value(each.id()) == each &&
               drops(each.id(), whySuperseded(each, definition, before, hasChanged));
    });
    for (const Domain &each : std::exchange(settings.domains, {})) {
        if (!before.settings.domains.contains(each) ||
            !drops("domain." + each.host, whySuperseded(each, definition, before))) {
            settings.domains += each;
        } else if (const auto kept = withRestrictions(each, definition.source, before.source)) {
            settings.domains += *kept;
            warnings.last() += ". Its restrictions stay";
        }
    }
    const QString secret = "Secret/" + deploy::loginSecretName({definition.ns, definition.name});
    if (std::ranges::count(definition.objects, secret, deploy::nameOf) > 0) {
        for (const Login &each : std::exchange(settings.logins, {}))
            drops("login." + each.registry, "the source has its Secret");
    }
    if (definition.source.kind != u"compose") {
        for (const Variable &each : std::exchange(settings.variables, {}))
            drops("variable." + each.name, "the source is of another kind");
    }
    definition.settings = settings;
    warnings.removeDuplicates();
    return warnings;
}

QStringList settleSettings(Definition &definition, Definition before, bool hasNewSource)
{
    QStringList warnings;
    // A service of an inactive profile is absent, but has not left the source.
    before.renames = renamesAfter(before.renames, before.objects, definition.objects);
    StringMap renames = renamedServices(before.objects, definition.objects);
    for (const QString &service : std::as_const(definition.source.compose.services)) {
        renames.remove(service);
        before.renames.remove(service);
    }
    for (const auto &[former, present] : renames.asKeyValueRange())
        warnings += present + " takes over the settings, domains and tasks of " + former;
    definition.renames = before.renames;
    renameServices(definition, renames);
    renameServices(before, renames);

    warnings += reconcile(definition, before);
    if (hasNewSource)
        inheritDeclaredOptions(definition, before);
    warnings += keepRestrictions(definition, before);
    settleDomains(definition);
    return warnings;
}

Result<Rendered> render(const Definition &definition)
{
    QD_TRY_ASSIGN(objects, withOverrides(definition));
    deploy::Application app{definition.ns, definition.name, definition.source.kind, *objects};
    app.input["logins"] = api::Wire<QList<Login>>::encode(definition.settings.logins).toJsonValue();
    QD_TRY(deploy::addLogins(app));
    QD_TRY_ASSIGN(warnings, addDomains(app.objects, definition));
    return Rendered{app.objects, *warnings};
}

void isolate(Objects &rendered, const Definition &definition)
{
    rendered = isolationPolicies(definition) + rendered;
}

} // namespace qd::definition
