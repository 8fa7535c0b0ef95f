// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/automations/follower.h"

#include "agent/cluster/access/service.h"
#include "agent/kube/server/engine/token.h"
#include "agent/operations/core/confined_caller.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/application.h"
#include "shared/formats/kube/labels.h"

namespace qd::automations {
namespace {

Result<QByteArray> tokenOf(const operations::Context &context, const QString &user)
{
    const kube::Key key{
        kube::Kind::ServiceAccount, user.section(u':', 2, 2), user.section(u':', 3)};
    const kube::ObjectPtr account = context.kubernetes.state().find(key);
    const auto expiryMs =
        kube::parseTime(account ? kube::annotationOf(account->json, "quarterdeck/expires") : "");
    QD_TRY(require(expiryMs.has_value(), "Only invited users can follow Git"));
    QD_TRY_ASSIGN(ca, context.access->installedCa());
    QD_TRY_ASSIGN(keys, kube::server::tokenKeysOf(ca->keyPem()));
    return kube::server::signToken(
        {key.ns,
         key.name,
         account->uid,
         {kube::server::kApiAudience},
         context.kubernetes.nowMs() / 1000,
         *expiryMs / 1000},
        *keys);
}

} // namespace

QString followerName(const QString &ns, const QString &application)
{
    return "git-" + application.left(19) + u'-' +
           sha256Hex(QString(ns + u'/' + application).toUtf8()).left(16);
}

Result<Definition> followerOf(
    const operations::Context &context, const rpc::Caller &author, const api::AppRepository &wish)
{
    QD_TRY(require(kube::isDnsLabel(wish.ns) && kube::isDnsLabel(wish.name), "Invalid name"));
    QD_TRY(require(matchesWhole(wish.repository, "[^?#]+"), "The Git URL must not have ? or #"));
    Definition definition{
        .name = followerName(wish.ns, wish.name),
        .script = "throw new Error('Upgrade this node to follow Git') /*\n",
        .file = applications::kFollowerFile,
        .arguments = {wish.ns, wish.name, wish.path},
        .schedule = wish.schedule.isEmpty() ? "*:0/5" : wish.schedule,
        .git = wish.repository,
        .gitRef = wish.ref,
        .replace = true};
    if (!wish.secret.isEmpty())
        definition.secrets += wish.ns + u'/' + wish.secret;
    if (operations::isConfined(author)) {
        QD_TRY_ASSIGN(token, tokenOf(context, author.origin));
        definition.role = "viewer";
        definition.script += *token;
    }
    definition.script += "\n*/";
    return definition;
}

bool isOrphaned(const kube::State &state, const Definition &definition)
{
    const QStringList &words = definition.arguments;
    return definition.file == applications::kFollowerFile &&
           !state.find(
               {kube::Kind::ConfigMap, words.value(0), applications::gitStateName(words.value(1))});
}

} // namespace qd::automations
