// SPDX-License-Identifier: GPL-3.0-or-later
// The operations that make an application follow Git.
#include "console/client/app_methods/tasks.h"
#include "console/client/ssh/key_pair.h"
#include "shared/base/git_url.h"
#include "shared/formats/kube/git_secrets.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"
#include "shared/options/cron.h"

namespace qd::applications {

using namespace kube;

namespace {

/// Stores `fresh` if the Secret is missing, or `replaces` is set. The follower's state owns
/// it, so it is in no revision, and goes with the application.
Task<QJsonObject>
ensureGitSecret(const Target *target, QString name, StringMap fresh, bool replaces)
{
    QD_CO_TRY_ASSIGN(state, co_await saveTaskState(target, kGitTask, StringMap()));
    const auto stored = co_await target->client.get(resourceOf(Kind::Secret), target->ns, name);
    if (stored ? !replaces : !hasReason(stored.error(), "NotFound"))
        co_return stored;
    const QJsonObject owner{
        {"apiVersion", "v1"},
        {"kind", "ConfigMap"},
        {"name", stringAt(*state, "metadata.name")},
        {"uid", stringAt(*state, "metadata.uid")}};
    QJsonObject secret{
        {"apiVersion", "v1"}, {"kind", "Secret"}, {"stringData", toJsonObject(fresh)}};
    secret["metadata"] = QJsonObject{{"name", name}, {"ownerReferences", QJsonArray{owner}}};
    const kubeclient::WriteOptions options{.ns = target->ns};
    auto writing =
        stored ? target->client.replace(secret, options) : target->client.create(secret, options);
    QD_CO_TRY_ASSIGN(written, co_await writing);
    co_return written->object;
}

/// Gives the public key.
Task<QString> ensureDeployKey(const Target *target, bool replaces)
{
    QD_CO_TRY_ASSIGN(pair, ssh::generateKeyPair(target->key()));
    const StringMap fresh{{"private", pair->privateKey}, {"public", pair->publicKey}};
    QD_CO_TRY_ASSIGN(
        secret, co_await ensureGitSecret(target, deployKeyName(target->name), fresh, replaces));
    co_return QString::fromUtf8(gitSecretValue(*secret, "public"));
}

Task<> removeWebhook(const Target *target)
{
    auto removal =
        target->client.remove(resourceOf(Kind::Secret), target->ns, webhookName(target->name));
    const auto removed = co_await removal;
    if (!removed && !hasReason(removed.error(), "NotFound"))
        co_return fail(removed.error());
    co_return {};
}

/// The URL of one of the application's domains, with HTTPS if any has it; empty if none is served.
QString webhookOrigin(const Target &target)
{
    QString plain;
    for (const QJsonObject &ingress : target.objectsOf(u"Ingress")) {
        const QString source = "ingress/" + target.ns + u'/' + stringAt(ingress, "metadata.name");
        for (const IngressRoute &route : target.grouping.routes) {
            if (route.source != source || route.state == IngressRoute::State::Rejected ||
                !isDnsSubdomain(route.host) || deploy::ownerOf(ingress) != target.key())
                continue;
            if (!route.tlsSecret.isEmpty())
                return ingressUrl(target.grouping.ingress, route.host, true);
            plain = ingressUrl(target.grouping.ingress, route.host, false);
        }
    }
    return plain;
}

} // namespace

Response follow(Target *target, FollowRequest request)
{
    QD_CO_TRY(co_await locate(target));
    QD_CO_TRY_ASSIGN(schedule, options::cronToCalendar(request.schedule));
    api::AppRepository source{
        .ns = target->ns,
        .name = target->name,
        .repository = request.repository,
        .ref = request.ref,
        .path = request.path,
        .schedule = *schedule,
        .secret = request.secret,
        .fingerprint = request.fingerprint};
    QD_CO_TRY(automationOf(source));
    QD_CO_TRY(require(target->group.source != u"helm", "A Helm release cannot follow Git"));
    if (sshServerOf(source.repository)) {
        QD_CO_TRY(co_await ensureDeployKey(target, false));
        const api::AppName name{target->ns, target->name};
        QD_CO_TRY_ASSIGN(before, co_await target->call(api::kAppRepository, name));
        if (source.fingerprint.isEmpty() && before->repository == source.repository)
            source.fingerprint = before->fingerprint;
    }
    if (const StringMap values = request.secrets; !values.isEmpty()) {
        QD_CO_TRY(require(source.secret.isEmpty(), "Give either secret or secrets"));
        source.secret = "quarterdeck." + target->name + ".git-values";
        QD_CO_TRY(co_await ensureGitSecret(target, source.secret, values, true));
    }
    StringMap untried{{"attempts", "0"}};
    if (target->group.revision == 0) // as after `compose down`
        untried.insert("commit", QString());
    QD_CO_TRY(co_await saveTaskState(target, kGitTask, untried));
    QD_CO_TRY(co_await target->call(api::kAppFollow, source));
    QJsonObject reply =
        messageOf(QObject::tr("%1 follows %2").arg(target->key(), source.repository));
    if (!request.wait)
        co_return reply;
    const auto runs = target->orWarn(co_await readTask(target, kGitTask)).runs;
    if (runs.isEmpty()) { // the task could not be read
        target->warnings += "The first result is unknown; see qdctl app show " + target->key();
        co_return reply;
    }
    const auto first = co_await awaitRun(target, kGitTask, runs.last().number);
    if (!first)
        co_return fail(
            first.error().during(stringAt(reply, "message") + ", but has not deployed it"));
    reply.insert("output", first->output);
    co_return reply;
}

Response unfollow(Target *target, NamedRequest)
{
    QD_CO_TRY(co_await locate(target));
    QD_CO_TRY(co_await removeWebhook(target));
    const api::AppRepository request{target->ns, target->name};
    QD_CO_TRY(co_await target->call(api::kAppFollow, request));
    co_return messageOf(QObject::tr("%1 no longer follows Git").arg(target->key()));
}

Response deployKey(Target *target, ReplaceRequest request)
{
    QD_CO_TRY(co_await locate(target));
    QD_CO_TRY_ASSIGN(key, co_await ensureDeployKey(target, request.replace));
    co_return QJsonObject{{"key", *key}};
}

Response webhook(Target *target, WebhookRequest request)
{
    QD_CO_TRY(co_await locate(target));
    if (!request.enabled) {
        QD_CO_TRY(co_await removeWebhook(target));
        co_return messageOf(QObject::tr("The webhook is off"));
    }
    const auto follower = co_await readTask(target, kGitTask);
    if (!follower)
        co_return fail(follower.error().during("A webhook needs qdctl app follow"));
    const QString origin = webhookOrigin(*target);
    QD_CO_TRY(require(
        !origin.isEmpty(),
        "A webhook arrives at a domain of the application, and the ingress serves none of " +
            target->key()));
    if (!origin.startsWith(u"https:"))
        target->warnings += "The domain has no HTTPS, so GitLab would send the secret unencrypted";
    const StringMap fresh{{"secret", randomHex(32)}};
    QD_CO_TRY_ASSIGN(
        secret,
        co_await ensureGitSecret(target, webhookName(target->name), fresh, request.replace));
    co_return QJsonObject{
        {"url", QString(origin + webhookPathOf(*secret))},
        {"secret", QString::fromUtf8(gitSecretValue(*secret, "secret"))}};
}

} // namespace qd::applications
