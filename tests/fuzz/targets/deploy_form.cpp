// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/deploy/catalogue.h"
#include "console/client/deploy/logins.h"
#include "console/client/deploy/revisions.h"
#include "console/client/deploy/sources.h"
#include "shared/formats/kube/json.h"
#include "shared/protocol/deployment/steps.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

/// Any order ends, also if one of its steps fails.
Finding runOrder(const deploy::Order &order, qsizetype failing)
{
    auto run = deploy::Execution::begin(order, "id", 1);
    for (qsizetype count = 0; run.deployment.isRunning(); ++count) {
        if (count > 20 + 8 * order.plan.changes.size())
            return {"the deployment does not end", {}};
        deploy::conclude(
            order, run, count == failing ? fail(deploy::kUnhealthy, {}) : Result<bool>(true), 1);
    }
    return {{}, run.deployment.phase.toUtf8()};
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
        const bool isUsable = !fields || deploy::parseVariables(*fields, "variables");
        return {
            isUsable ? "" : "a template has invalid variables", fields ? "template" : "refused"};
    }
    QJsonObject secret;
    kube::setAt(secret, "data.release", QString::fromLatin1(qCompress(input).mid(4).toBase64()));
    const auto revision = deploy::decodeRevision(secret);
    if (!revision)
        return {{}, revision.error().code.toUtf8()};
    deploy::Application app{"shop", "web", "form", {}, revision->application.input};
    const auto made =
        deploy::addFormObjects(app).and_then([&] { return deploy::addLogins(app); }).and_then([&] {
            return deploy::addDomain(app);
        });
    if (!made)
        return {{}, made.error().text().left(12).toUtf8()};
    const bool isRouted = deploy::nameOf(app.objects.last()).startsWith(u"Ingress/web-https");
    return {isRouted ? "" : "the domain has no Ingress", QByteArray::number(app.objects.size())};
}

QByteArrayList deployFormSeeds()
{
    return {
        R"({"baseRevision":1,"application":{"objects":[{}]},"options":{"restoreFrom":"b"},)"
        R"("changes":[{"action":1,"object":{"spec":{"template":{"spec":{}}}}},{"action":4}]})",
        R"({"version":1,"input":{"image":"a","ports":"80:81,53/udp","domain":"a.test",)"
        R"("variables":"A=1\nB=2","secrets":"C=3","volume":"/d","service":"web:81"}})",
        R"({"version":1,"input":{"image":"a","ports":"80","domains":[{"domain":"b.test"}],)"
        R"("health":"/","cpu":"1","memory":"1Gi","volumes":[{"name":"a","volume":"/a"}],)"
        R"("logins":[{"registry":"r","user":"u","password":"p"}]}})",
        R"({"version":"3","templates":[{"type":1,"title":"A","image":"a","ports":["80/tcp"],)"
        R"("volumes":[{"container":"/d"}],"env":[{"name":"A","default":"1"},)"
        R"({"name":"B","select":[{"value":"x","default":true}]}]}]})"};
}

} // namespace

Target deployFormTarget()
{
    return {"deploy-form", deployFormSeeds, readDeployForm};
}

} // namespace qd::fuzz
