// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_orders/deploy.h"
#include "console/client/app_orders/sources.h"
#include "console/client/kube/open_context.h"
#include "console/client/session/kube_access.h"
#include "shared/base/host_port.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"
#include "shared/formats/kube/yaml.h"
#include "shared/os/process_io.h"
#include "shared/os/system.h"
#include "shared/protocol/application/logins.h"

#include <QCoreApplication>
#include <QProcessEnvironment>
#include <QUrl>

namespace qd::deploy {
namespace {

using kube::stringAt;

Task<QByteArray> helmOutput(os::Command command)
{
    QD_CO_TRY(require(!os::findProgram("helm").isEmpty(), "Cannot find helm in PATH; install it"));
    QD_CO_TRY_ASSIGN(ran, co_await os::run(command));
    QD_CO_TRY(require(ran->exitCode == 0, "helm: " + QString::fromUtf8(ran->errors).trimmed()));
    co_return ran->output;
}

/// helm's dry run fails on an object whose kind the chart itself defines, so this needs no server.
Task<Application> renderWithDefinitions(session::Client &session, Application release)
{
    const QString version = "--version=" + stringAt(release.input, "version");
    const QString chart = stringAt(release.input, "chart");
    const kubeclient::Client client(kubeclient::sessionTransport(session));
    const kubeclient::Request request{"GET", "/version"};
    QD_CO_TRY_ASSIGN(server, co_await client.send(request));
    const QStringList show{"show", "chart", version, "--", chart};
    QD_CO_TRY_ASSIGN(shown, co_await runLocalHelm(show));
    QD_CO_TRY_ASSIGN(metadata, parseManifests(*shown));
    const QStringList render{
        "template",
        "--include-crds",
        "--kube-version=" + stringAt(server->object, "gitVersion"),
        "-f",
        "-",
        version,
        "--",
        release.name,
        chart};
    QD_CO_TRY_ASSIGN(text, co_await runHelm(session, release, render));
    QD_CO_TRY_ASSIGN(objects, parseManifests(*text));
    QString hooks;
    for (const QJsonObject &object : *objects) {
        if (!kube::annotationOf(object, "helm.sh/hook").isEmpty())
            hooks += "---\n" + kube::toYaml(object);
        else if (object.contains("kind")) // helm also prints what it pulls
            release.objects += object;
    }
    release.input = {
        {"version", metadata->value(metadata->size() - 1).value("version")}, {"hooks", hooks}};
    co_return release;
}

/// Names the Secret where most charts expect it, unless the values already name one.
Result<void> addLoginToValues(Application &release)
{
    Application checked = release;
    QD_TRY(addLogins(checked));
    const QString text = stringAt(release.input, "values");
    QD_TRY_ASSIGN(documents, kube::parseYamlDocuments(text.toUtf8()));
    QJsonObject values = documents->value(0);
    if (text.contains(loginSecretName(release)) || documents->size() > 1)
        return {};
    const QJsonObject name{{"name", loginSecretName(release)}};
    values["imagePullSecrets"] = kube::arrayAt(values, "imagePullSecrets") + name;
    release.input["values"] = kube::toYaml(values);
    return {};
}

/// The user of helm's kubeconfig. Outside Linux, that is a file on the disk, which outlives a
/// killed client. So there, the key is in helm's environment, from which a credential plug-in
/// prints it.
QJsonObject helmUser(os::Command &command, const session::KubeAccess &access)
{
    if (os::kCanRunNodes)
        return {
            {"client-key-data", QString::fromLatin1(access.keyPem.toBase64())},
            {"client-certificate-data", QString::fromLatin1(access.certificatePem.toBase64())}};
    const QString version = "client.authentication.k8s.io/v1beta1";
    const QJsonObject status{
        {"clientKeyData", QString::fromLatin1(access.keyPem)},
        {"clientCertificateData", QString::fromLatin1(access.certificatePem)}};
    const QJsonObject credential{
        {"apiVersion", version}, {"kind", "ExecCredential"}, {"status", status}};
    *command.environment +=
        "QD_HELM_CREDENTIAL=" + QString::fromUtf8(kube::toCompactJson(credential));
    const QJsonObject plugin{
        {"apiVersion", version},
        {"command", QCoreApplication::applicationDirPath() + "/qdctl"},
        {"args", QJsonArray{"profile", "credential", "--inherited"}}};
    return {{"exec", plugin}};
}

} // namespace

Task<QByteArray> runLocalHelm(QStringList arguments)
{
    arguments.prepend("helm");
    return helmOutput({arguments, 120'000});
}

Task<> prepareHelm(kubeclient::Client client, Application release)
{
    // helm's --create-namespace fails for a confined user even if the namespace exists.
    QJsonObject home{{"apiVersion", "v1"}, {"kind", "Namespace"}};
    kube::setAt(home, "metadata.name", release.ns);
    const auto stored = co_await client.getStored(home, release.ns);
    if (!stored && kube::hasReason(stored.error(), "NotFound"))
        QD_CO_TRY(co_await client.create(home));
    const kube::Resource &type = kube::resourceOf(kube::Kind::Secret);
    const QString name = loginSecretName(release);
    const auto old = co_await client.get(type, release.ns, name);
    if (!old && !kube::hasReason(old.error(), "NotFound"))
        co_return fail(old.error());
    const bool isOwn = old && kube::annotationOf(*old, kSourceAnnotation) == u"helm";
    release.objects.clear();
    QD_CO_TRY(addLogins(release));
    if (isOwn && release.objects.isEmpty())
        QD_CO_TRY(co_await client.remove(type, release.ns, name));
    for (QJsonObject &secret : release.objects) {
        QD_CO_TRY(require(!old || isOwn, nameOf(secret) + " already exists for another purpose"));
        const QString owner = release.ns + u'/' + release.name;
        kube::setEntry(secret, "metadata.annotations", kOwnerAnnotation, owner);
        kube::setEntry(secret, "metadata.annotations", kSourceAnnotation, "helm");
        const kubeclient::WriteOptions options{release.ns, false, true};
        QD_CO_TRY(co_await client.apply(secret, options));
    }
    co_return {};
}

Task<QByteArray> runHelm(session::Client &session, Application release, QStringList arguments)
{
    QD_CO_TRY(require(kube::isDnsSubdomain(release.name), "Invalid name; use a-z, 0-9 and -"));
    os::Command command{{"helm", "--namespace=" + release.ns}, 15 * 60'000};
    command.input = stringAt(release.input, "values").toUtf8();
    command.environment = QProcessEnvironment::systemEnvironment().toStringList();
    command.environment->removeIf([](const QString &variable) { // they would redirect it
        return variable.startsWith(u"HELM_KUBE") || variable.startsWith(u"HELM_DRIVER");
    });
    if (const auto context = kubeclient::openContextOf(session)) {
        if (context->path.isEmpty()) // helm would use the credentials of ~/.kube/config
            co_return invalid("For charts, open the file that qdctl kubeconfig prints.");
        command.arguments << "--kubeconfig=" + context->path << "--kube-context=" + context->name
                          << "--kube-apiserver=" + context->server; // it may have failed over
    } else {
        QD_CO_TRY_ASSIGN(access, co_await fromFuture(session::kubeAccess(session)));
        QD_CO_TRY(require(!access->tunnel, "helm cannot use this profile's jump host"));
        const QByteArray config =
            "current-context: c\ncontexts: [{name: c, context: {cluster: c, user: c}}]\n"
            "clusters: [{name: c, cluster: {server: 'https://" +
            formatHostPort(access->host, access->port).toUtf8().replace('\'', "''") +
            "', certificate-authority-data: " + access->authorityPem.toBase64() +
            "}}]\nusers: [{name: c, user: " + kube::toCompactJson(helmUser(command, *access)) +
            "}]\n";
        const auto file = os::passSecretFile(command, config);
        if (!file)
            co_return fail(file.error().during("Cannot pass the credentials to helm"));
        command.arguments << "--kubeconfig=" + *file
                          << "--kube-tls-server-name=" + access->serverName;
    }
    command.arguments += arguments;
    co_return co_await helmOutput(command);
}

QStringList helmUpgrade(const Application &release)
{
    const QString chart = stringAt(release.input, "chart");
    const QString origin =
        chart.contains("://") ? QUrl(chart).toString(QUrl::RemoveUserInfo) : chart;
    return QString("upgrade --install --reset-values -f - -o json").split(u' ')
           << "--description=" + kChartNote + origin
           << "--version=" + stringAt(release.input, "version") << "--" << release.name << chart;
}

Task<Plan> planHelm(session::Client &session, Application release)
{
    QD_CO_TRY(require(!stringAt(release.input, "chart").isEmpty(), "Enter a chart"));
    QStringList arguments = helmUpgrade(release);
    arguments.insert(1, "--dry-run=server");
    const bool hasLogins = !kube::arrayAt(release.input, "logins").isEmpty();
    if (hasLogins)
        QD_CO_TRY(addLoginToValues(release));
    const auto output = co_await runHelm(session, release, arguments);
    auto rendered = output.and_then([](const QByteArray &text) {
        return kube::parseJsonObject(text.mid(text.indexOf('{'))).and_then(decodeRelease);
    });
    const kubeclient::Client client(kubeclient::sessionTransport(session));
    QD_CO_TRY_ASSIGN(history, co_await revisions(client, release));
    // Only an installation creates the definitions.
    if (!output && history->isEmpty() && output.error().text().contains("no matches for kind")) {
        QD_CO_TRY_ASSIGN(local, co_await renderWithDefinitions(session, release));
        if (stringAt(local->objects.value(0), "kind") == u"CustomResourceDefinition")
            rendered = local;
    }
    QD_CO_TRY(rendered);
    const auto usesLogin = [name = loginSecretName(release).toUtf8()](const QJsonObject &object) {
        return kube::toCompactJson(object).contains(name);
    };
    if (hasLogins && std::ranges::none_of(rendered->objects, usesLogin))
        co_return invalid(
            "To use the login, set the chart's value for pull secrets to " +
            loginSecretName(release));
    release.input["version"] = rendered->input.value("version");
    Plan result{release, compare(history->value(0).application.objects, rendered->objects)};
    QD_CO_TRY_ASSIGN(kept, co_await keptSecrets(client, release));
    result.warnings += replacedSecretWarnings(*kept, rendered->objects);
    result.baseRevision = history->value(0).number;
    if (!output)
        result.warnings += "The objects are not validated, because the chart defines new kinds";
    QD_CO_TRY_ASSIGN(hooks, parseManifests(stringAt(rendered->input, "hooks").toUtf8()));
    for (const QJsonObject &hook : *hooks)
        result.warnings += "The chart also has the hook " + stringAt(hook, "metadata.name");
    co_return result;
}

} // namespace qd::deploy
