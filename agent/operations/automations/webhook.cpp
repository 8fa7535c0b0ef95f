// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/automations/webhook.h"

#include "agent/operations/automations/engine/keys.h"
#include "agent/operations/automations/engine/lifecycle.h"
#include "agent/store/client/operations.h"
#include "shared/formats/kube/git_secrets.h"
#include "shared/protocol/api/app_task.h"

#include <QMessageAuthenticationCode>
#include <openssl/crypto.h>

namespace qd::automations {
namespace {

Task<http::Response> refusePush()
{
    co_return http::text(403, "Expected a POST with the secret from qdctl app webhook\n");
}

Task<http::Response> queuePoll(store::StoreClient &store, QString follower, qint64 nowMs)
{
    const auto edit = [nowMs](const Result<QByteArray> &stored) -> Result<QByteArray> {
        if (!stored)
            return fail(code::conflict, "The application does not follow Git");
        Result<Record> record = kFormat.decode<Record>(*stored);
        QD_TRY(record);
        QD_TRY(notePush(*record, nowMs));
        return kFormat.encode(*record);
    };
    const auto queued = co_await store::editKey(store, kRecords + follower, edit);
    if (queued)
        co_return http::text(202, "Accepted\n");
    const QByteArray cause = queued.error().text().toUtf8() + '\n';
    co_return http::text(queued.error().code == code::conflict ? 409 : 503, cause);
}

/// Whether it has the signature of GitHub, Gitea or Forgejo, or GitLab's token.
bool isSignedWith(const http::Request &request, const QByteArray &secret)
{
    const auto has = [&request](const char *header, const QByteArray &expected) {
        const QByteArrayView given = request.field(header);
        return given.size() == expected.size() &&
               CRYPTO_memcmp(given.data(), expected.constData(), size_t(given.size())) == 0;
    };
    const QByteArray digest = QMessageAuthenticationCode::hash(
                                  request.body.toByteArray(), secret, QCryptographicHash::Sha256)
                                  .toHex();
    return !secret.isEmpty() &&
           (has("X-Hub-Signature-256", "sha256=" + digest) || has("X-Gitea-Signature", digest) ||
            has("X-Forgejo-Signature", digest) || has("X-Gitlab-Token", secret));
}

api::AppTaskName followerAt(QByteArrayView path)
{
    const QStringList names =
        QString::fromLatin1(path).mid(applications::kWebhookPrefix.size()).split(u'/');
    return {names.value(0), names.value(1), applications::kGitTask};
}

} // namespace

kube::ObjectPtr findWebhook(const kube::State &state, QByteArrayView path)
{
    using namespace applications;
    if (!QLatin1String(path).startsWith(kWebhookPrefix))
        return nullptr;
    const api::AppTaskName task = followerAt(path);
    const kube::ObjectPtr secret =
        state.find({kube::Kind::Secret, task.ns, webhookName(task.name)});
    return secret && QLatin1String(path) == webhookPathOf(secret->json) ? secret : nullptr;
}

Task<http::Response> serveWebhook(
    store::StoreClient &store, const kube::Context &kubernetes, const http::Request &request)
{
    using namespace applications;
    const kube::ObjectPtr secret = findWebhook(kubernetes.state(), request.path);
    if (!secret || request.method != http::Method::Post ||
        !isSignedWith(request, gitSecretValue(secret->json, "secret")))
        return refusePush();
    return queuePoll(store, automationNameOf(followerAt(request.path)), kubernetes.nowMs());
}

} // namespace qd::automations
