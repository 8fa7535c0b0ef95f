// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/client/kube/open_context.h"
#include "console/client/session/kube_access.h"
#include "console/client/session/user_profiles.h"
#include "console/client/users/sign_in.h"
#include "console/client/users/users.h"
#include "shared/base/host_port.h"
#include "shared/formats/kube/yaml.h"
#include "shared/os/bundle.h"

#include <QCoreApplication>
#include <QDir>
#include <QUrl>

namespace qd::cli {
namespace {

/// The latest version that kubectl 1.20 knows.
const QString kCredentialApi = QStringLiteral("client.authentication.k8s.io/v1beta1");

QString base64Of(const QByteArray &pem)
{
    return QString::fromLatin1(pem.toBase64());
}

/// Makes kubectl run `qdctl profile credential`.
QJsonObject credentialPlugin(const QString &config, const QString &profile)
{
    const QString directory =
        QDir(config.isEmpty() ? session::configFolder() : config).absolutePath();
    const QJsonObject exec{
        {"apiVersion", kCredentialApi},
        {"command", os::ownProgram()},
        {"args", QJsonArray{"--config", directory, "--profile", profile, "profile", "credential"}}};
    return {{"exec", exec}};
}

void printKubeconfig(Invocation &run, const session::KubeAccess &access)
{
    const QString config = run.values().text("config");
    session::UserProfiles profiles(config);
    const auto profile = profiles.choose(run.values().text("profile"));
    if (!profile)
        return run.fail(profile.error());
    if (profile->usesSso() && run.values().has("embed"))
        return run.wrongUsage("--embed needs a paired profile; a session lasts only hours.");
    const QString address = formatHostPort(access.host, access.port);
    const QString server = run.values().text("server");
    if (server.isEmpty() && !profile->via.isEmpty())
        run.out().note(
            QStringLiteral("kubectl does not use the jump host. Forward a local port to %1 through "
                           "%2, and pass its URL as --server.")
                .arg(address, profile->via));
    const QJsonObject cluster{
        {"server", server.isEmpty() ? "https://" + address : server},
        {"tls-server-name", access.serverName},
        {"certificate-authority-data",
         base64Of(profile->namespaces.isEmpty() ? access.authorityPem : profile->authority)}};
    const bool isInKeychain =
        profiles.keys().location(profile->name) == session::KeyStore::Location::Keychain;
    const bool embeds = run.values().has("embed") || !(isInKeychain || profile->usesSso());
    const QJsonObject user =
        embeds ? QJsonObject{{"client-certificate-data", base64Of(access.certificatePem)},
                             {"client-key-data", base64Of(access.keyPem)}}
               : credentialPlugin(config, profile->name);
    const QJsonObject document =
        users::kubeconfigOf(profile->name, cluster, user, profile->namespaces.value(0));
    if (run.json())
        run.out().json(document);
    else
        run.out().bytes(kube::toYaml(document).toUtf8());
    run.finish();
}

void runKubeconfig(Invocation &run)
{
    if (run.values().has("server") && !run.values().text("server").startsWith(u"https://"))
        return run.wrongUsage("--server must be a URL such as https://127.0.0.1:6443.");
    run.out().makePrivate();
    if (const auto context = kubeclient::openContextOf(run.client());
        context && context->path.isEmpty()) {
        const QUrl server(context->server);
        return printKubeconfig(run, {server.host(), quint16(server.port()), "kubernetes"});
    }
    run.then(session::kubeAccess(run.client()), [&run](const session::KubeAccess &access) {
        printKubeconfig(run, access);
    });
}

Task<> printCredential(Invocation &run, users::Profiles profiles)
{
    auto profile = profiles->choose(run.values().text("profile"));
    if (profile && profile->needsSignIn()) {
        const users::SignIn request{
            *profile, {}, ssh::promptOnTerminal, std::bind_front(&Output::note, &run.out())};
        profile = co_await users::signIn(profiles, request);
    }
    QD_CO_TRY(profile);
    const auto unlock = [&](const auto &done) { profiles->keys().unlock(profile->name, done); };
    QD_CO_TRY(co_await fromCallback<void>(unlock));
    QD_CO_TRY_ASSIGN(key, profiles->keys().load(profile->name));
    QJsonObject status{
        {"clientCertificateData", QString::fromLatin1(profile->certificate)},
        {"clientKeyData", QString::fromLatin1(*key)}};
    if (!profile->namespaces.isEmpty())
        status = {{"token", QString::fromLatin1(*key)}};
    if (profile->usesSso())
        status.insert("expirationTimestamp", profile->sessionEnd.toUTC().toString(Qt::ISODate));
    run.out().jsonLine(
        {{"apiVersion", kCredentialApi}, {"kind", "ExecCredential"}, {"status", status}});
    co_return {};
}

void runCredential(Invocation &run)
{
    if (run.values().has("inherited")) {
        run.out().bytes(qgetenv("QD_HELM_CREDENTIAL"));
        return run.finish();
    }
    const auto profiles = std::make_shared<session::UserProfiles>(run.values().text("config"));
    run.keep(std::make_unique<users::Profiles>(profiles)); // outlives the keychain's callback
    printCredential(run, profiles).spawn(&run, [&run](const Result<void> &printed) {
        printed ? run.finish() : run.fail(printed.error());
    });
}

} // namespace

QD_COMMAND(640)
QList<Applet> kubeconfigApplets()
{
    Applet kubeconfig;
    kubeconfig.words = QStringList{"kubeconfig"};
    kubeconfig.summary = "Print a kubeconfig file with this profile's identity and role.";
    kubeconfig.details =
        "The output contains the profile's private key, so keep it private.\n"
        "With the keychain or single sign-on, kubectl gets the key from qdctl instead.\n"
        "Print the file again after the certificate has been renewed or the CA replaced.";
    kubeconfig.options = {
        {"server", "URL", "URL of the API server (default: the connected node)"},
        {"embed", {}, "include the private key even if it is in the keychain"}};
    kubeconfig.examples =
        QStringList{"qdctl kubeconfig", "qdctl kubeconfig --server https://127.0.0.1:6443"};
    kubeconfig.run = runKubeconfig;

    Applet credential;
    credential.words = QStringList{"profile", "credential"};
    credential.summary = "Print the profile's certificate and private key for kubectl.";
    credential.options = {{"inherited", {}, "print those that a client has passed to helm"}};
    credential.examples = QStringList{"qdctl profile credential"};
    credential.hidden = true;
    credential.needsCluster = false;
    credential.json = false;
    credential.run = runCredential;
    return {kubeconfig, credential};
}

} // namespace qd::cli
