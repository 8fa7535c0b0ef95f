// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/automations/app_tasks.h"

#include "agent/cluster/access/service.h"
#include "agent/kube/core/application_records.h"
#include "agent/kube/server/engine/token.h"
#include "agent/operations/core/confined_caller.h"
#include "agent/operations/saved_objects/engine/manifests.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/confined_users.h"
#include "shared/formats/kube/labels.h"
#include "shared/protocol/application/record.h"

namespace qd::automations {
namespace {

constexpr qint64 kSignOnTaskMs = 365 * 86'400'000LL; ///< as the longest invitation

Result<QByteArray> tokenOf(const operations::Context &context, const QString &user)
{
    const kube::Key key{
        kube::Kind::ServiceAccount, user.section(u':', 2, 2), user.section(u':', 3)};
    const kube::ObjectPtr account = context.kubernetes.state().find(key);
    auto expiryMs =
        kube::parseTime(account ? kube::annotationOf(account->json, "quarterdeck/expires") : "");
    QD_TRY(require(expiryMs.has_value(), "Only invited users can follow Git or schedule tasks"));
    // A task must outlast a session of hours. The person cannot read this token.
    if (!kube::annotationOf(account->json, kube::confined::kPersonAnnotation).isEmpty())
        expiryMs = context.kubernetes.nowMs() + kSignOnTaskMs;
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

Result<Definition>
withRightsOf(const operations::Context &context, const rpc::Caller &author, Definition definition)
{
    const auto task = applications::taskOf(definition);
    QD_TRY(require(
        task && kube::isDnsLabel(task->ns) && kube::isDnsLabel(task->name), "Invalid name"));
    // Only a qdctl that does not know the task runs the script.
    definition.script = "throw new Error('Upgrade this node to run this task') /*\n";
    definition.replace = true;
    if (operations::isConfined(author)) {
        QD_TRY_ASSIGN(token, tokenOf(context, author.origin));
        definition.role = "viewer";
        definition.script += *token;
    }
    definition.script += "\n*/";
    return definition;
}

kube::ObjectPtr taskStateOf(const kube::State &state, const Definition &definition)
{
    const auto task = applications::taskOf(definition);
    if (!task)
        return nullptr;
    return state.find(
        {kube::Kind::ConfigMap, task->ns,
         applications::taskStateName({task->ns, task->name, task->task})});
}

bool continues(const kube::ObjectPtr &taskState, const QString &uid)
{
    return taskState &&
           (uid.isEmpty() || taskState->uid == uid ||
            kube::annotationOf(taskState->json, saved_objects::kOriginAnnotation) == uid);
}

bool isOrphaned(const kube::State &state, const Record &record)
{
    return applications::taskOf(record.definition) &&
           !continues(taskStateOf(state, record.definition), record.stateUid);
}

api::AppTask withRenames(const kube::State &state, api::AppTask task)
{
    if (task.services.isEmpty())
        return task;
    // A revision of an earlier release lacks the renames, which then follow from older ones.
    QList<deploy::Revision> history;
    for (const kube::ObjectPtr &secret : kube::revisionSecretsOf(state, task.ns, task.name)) {
        history += deploy::decodeRevision(secret->json).value_or(deploy::Revision());
        if (definition::isCompleteRecord(history.last().application))
            break;
    }
    if (history.isEmpty())
        return task;
    const kube::StringMap renames =
        definition::definitionIn(history).value_or(definition::Definition()).renames;
    for (QString &service : task.services)
        service = renames.value(service, service);
    return task;
}

} // namespace qd::automations
