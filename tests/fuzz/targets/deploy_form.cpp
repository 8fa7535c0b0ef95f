// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_orders/catalogue.h"
#include "console/client/app_orders/deploy.h"
#include "shared/formats/kube/json.h"
#include "shared/protocol/deployment/steps.h"
#include "tests/fuzz/target.h"
#include "tests/support/form_definition.h"

namespace qd::fuzz {
namespace {

/// Any order ends, also if one of its steps fails.
Finding runOrder(const deploy::Order &order, qsizetype failing)
{
    auto run = deploy::Execution::begin(order, "id", 1);
    for (qsizetype count = 0; run.deployment.isRunning(); ++count) {
        if (count > 20 + 8 * order.plan.changes.size() + order.script.size())
            return {"the deployment does not end", {}};
        deploy::conclude(
            order, run, count == failing ? fail(deploy::kUnhealthy, {}) : Result<bool>(true), 1);
    }
    return {{}, run.deployment.phase.toUtf8()};
}

/// A definition that can be rendered gives the same objects once it is stored.
Finding storeDefinitionAgain(const deploy::Revision &revision)
{
    const auto read = definition::definitionIn({revision});
    if (!read)
        return {{}, read.error().code.toUtf8()};
    definition::Draft draft{*read, *read};
    const auto app = test::applicationOf(draft);
    if (!app || app->source != u"compose")
        return {{}, "not rendered"};
    const auto again = test::definitionOf(*app).and_then(
        [](const auto &read) { return definition::render(read); });
    return {
        again && again->objects == app->objects ? "" : "storing changes a definition", "rendered"};
}

/// The input is read as a deployment's order or a catalogue; or else as a stored revision, and its
/// `input` as the form.
Finding readDeployForm(const QByteArray &input)
{
    const QJsonObject json = kube::parseJsonObject(input).value_or(QJsonObject());
    if (const auto order = deploy::Order::decode(json, "shop", "web"))
        return runOrder(*order, input.size() % 10);
    if (const auto templates = deploy::parseCatalogue(input)) {
        const auto fields = deploy::templateInput(templates->value(0));
        const bool isUsable = !fields || definition::parseVariables(
                                             kube::stringAt(*fields, "variables"), "variables");
        return {
            isUsable ? "" : "a template has invalid variables", fields ? "template" : "refused"};
    }
    QJsonObject secret;
    kube::setAt(secret, "data.release", QString::fromLatin1(qCompress(input).mid(4).toBase64()));
    const auto revision = deploy::decodeRevision(secret);
    if (!revision)
        return {{}, revision.error().code.toUtf8()};
    if (!revision->application.source.isEmpty())
        return storeDefinitionAgain(*revision);
    const auto made = test::formApplication(revision->application.input);
    if (!made)
        return {{}, made.error().text().left(12).toUtf8()};
    const deploy::Application &app = *made;
    const bool isRouted = definition::domainsIn(app.input).isEmpty() ||
                          deploy::nameOf(app.objects.last()).startsWith(u"Ingress/web-https");
    return {isRouted ? "" : "the domain has no Ingress", QByteArray::number(app.objects.size())};
}

QByteArrayList deployFormSeeds()
{
    definition::Draft draft{{"shop", "web", {"compose"}}};
    draft.definition.objects = test::formApplication({{"image", "a"}, {"ports", "80"}})->objects;
    draft.definition.settings.overrides += definition::Override{"web", "env", "1", "A"};
    draft.definition.restrictions += definition::Restrictions{"b.test", {{"password", "a:b"}}};
    draft.definition.settings.domains += definition::Domain{"a.test", {}, {{"timeout", "1"}}};
    // NOLINTBEGIN(bugprone-suspicious-missing-comma): long seeds take several lines
    QByteArrayList seeds{
        R"({"baseRevision":1,"application":{"objects":[{}]},"options":{"restoreFrom":"b"},)"
        R"("changes":[{"action":1,"object":{"spec":{"template":{"spec":{}}}}},{"action":4}]})",
        R"({"version":2,"base":0,"action":"stop","data":{"kind":"backup","claims":["a"]},)"
        R"("script":[{"kind":16,"change":{"action":1}},)"
        R"({"kind":18,"change":{"action":0},"awaited":[{"action":4}],"optional":true}]})",
        R"({"version":1,"input":{"image":"a","ports":"80:81,53/udp","domain":"a.test",)"
        R"("variables":"A=1\nB=2","secrets":"C=3","volume":"/d","service":"web:81"}})",
        R"({"version":1,"input":{"image":"a","ports":"80","domains":[{"domain":"b.test"}],)"
        R"("health":"/","cpu":"1","memory":"1Gi","volumes":[{"name":"a","volume":"/a"}],)"
        R"("logins":[{"registry":"r","user":"u","password":"p"}]}})",
        R"({"version":"3","templates":[{"type":1,"title":"A","image":"a","ports":["80/tcp"],)"
        R"("volumes":[{"container":"/d"}],"env":[{"name":"A","default":"1"},)"
        R"({"name":"B","select":[{"value":"x","default":true}]}]}]})"};
    // NOLINTEND(bugprone-suspicious-missing-comma)
    return seeds << kube::toCompactJson(deploy::toJson(*test::applicationOf(draft)));
}

} // namespace

Target deployFormTarget()
{
    return {"deploy-form", deployFormSeeds, readDeployForm};
}

} // namespace qd::fuzz
