// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/upgrade/upgrade_check.h"

#include "console/client/kube/discovery.h"
#include "console/client/session/calls.h"
#include "shared/base/release.h"
#include "shared/formats/kube/json.h"
#include "shared/protocol/api/app_task.h"
#include "shared/protocol/api/methods/automation_source.h"
#include "shared/protocol/api/methods/backup.h"
#include "shared/protocol/api/methods/images.h"
#include "shared/protocol/api/methods/store.h"
#include "shared/protocol/api/methods/units.h"
#include "shared/protocol/api/methods/versions.h"
#include "shared/protocol/model/etcd_error.h"
#include "shared/protocol/upgrade/check.h"
#include "shared/protocol/upgrade/scripts.h"

namespace qd::upgrade {
namespace {

template <class Request, class Reply>
Task<Reply> ask(session::Client &client, api::Method<Request, Reply> method, Request request = {})
{
    return fromFuture(session::call(client, method, request));
}

Task<QSet<QString>> readAccepted(session::Client &client)
{
    QSet<QString> ids;
    api::StoreGet request{.key = kAcceptedDirectory, .recursive = true, .quorum = true};
    const auto contents = co_await ask(client, api::kStoreGet, request);
    if (isKeyNotFound(contents))
        co_return ids;
    QD_CO_TRY(contents);
    for (const StoreEntry &entry : contents->children)
        ids += entry.key.mid(kAcceptedDirectory.size() + 1);
    co_return ids;
}

Task<> addScriptFacts(session::Client &client, Facts *facts)
{
    QD_CO_TRY_ASSIGN(automations, co_await ask(client, api::kAutomationList));
    for (const Automation &automation : std::as_const(automations->items)) {
        const api::Name name{automation.name};
        const auto definition = co_await ask(client, api::kAutomationGet, name);
        // An admin is denied only an application's task, which has no script of a user's.
        if (!definition && definition.error().code == code::denied)
            continue;
        QD_CO_TRY(definition);
        facts->scriptAdditions.insert(automation.name, qtAdditionsIn(definition->script));
        facts->unconsentedCalls.insert(automation.name, unconsentedCallsIn(definition->script));
    }
    co_return {};
}

/// Empty unless a node has the built-in unit engine of an earlier release.
Task<QMap<QString, QString>> readUnitFiles(session::Client &client)
{
    QMap<QString, QString> files;
    QD_CO_TRY_ASSIGN(nodes, co_await ask(client, api::kNodeVersions));
    const auto hasOldEngine = [](const api::NodeVersions &node) {
        return !node.unitEngine.startsWith(u"systemd") &&
               releaseOf(node.unitEngine) < thisRelease();
    };
    if (std::ranges::none_of(nodes->items, hasOldEngine))
        co_return files;

    QHash<QString, QString> texts; // by hash, because instances share their template's
    QD_CO_TRY_ASSIGN(units, co_await ask(client, api::kUnitList));
    for (const Unit &unit : std::as_const(units->items)) {
        if (!texts.contains(unit.hash)) {
            const api::Name name{unit.name};
            QD_CO_TRY_ASSIGN(source, co_await ask(client, api::kUnitCat, name));
            texts.insert(unit.hash, source->text);
        }
        files.insert(unit.name, texts.value(unit.hash));
    }
    co_return files;
}

/// It asks the store, because the first request to the Kubernetes API would start Kubernetes.
Task<QJsonObject> readSystemNamespace(session::Client &client)
{
    const api::StoreGet request{.key = "/registry/namespaces/kube-system", .quorum = true};
    const auto stored = co_await ask(client, api::kStoreGet, request);
    if (isKeyNotFound(stored))
        co_return QJsonObject();
    QD_CO_TRY(stored);
    co_return kube::parseJsonObject(stored->entry.value);
}

Task<QList<QJsonObject>> readObjects(kubeclient::Client client)
{
    QD_CO_TRY_ASSIGN(served, co_await kubeclient::discover(client));
    QList<QJsonObject> objects;
    for (const QString name : kCheckedKinds) {
        const kubeclient::ServedKind *const kind = served->find(name);
        if (!kind)
            co_return fail(code::notFound, "The cluster does not list the kind " + name);
        const kubeclient::Query query{
            .labelSelector = name == u"Secret" ? "owner=quarterdeck" : QString()};
        QD_CO_TRY_ASSIGN(listing, co_await client.list(kind->type, query));
        objects += listing->items;
    }
    co_return objects;
}

Task<> addBlockedUpdates(session::Client &client, Facts *facts)
{
    QD_CO_TRY_ASSIGN(backups, co_await ask(client, api::kBackupList));
    const QStringList keys = inconsistentApplications(facts->objects, backups->items);
    for (const QString &key : keys) {
        const api::AppTaskName name{
            key.section(u'/', 0, 0), key.section(u'/', 1), applications::kUpdateTask};
        QD_CO_TRY_ASSIGN(tasks, co_await ask(client, api::kAppTasks, name));
        if (!tasks->items.isEmpty() && tasks->items.first().settings.backup)
            facts->blockedUpdates += key;
    }
    co_return {};
}

Task<Facts> readFacts(session::Client &client)
{
    QD_CO_TRY_ASSIGN(system, co_await readSystemNamespace(client));
    Facts facts{.system = *system};
    if (!needsCheck(facts.system))
        co_return facts;

    QD_CO_TRY_ASSIGN(accepted, co_await readAccepted(client));
    facts.accepted = *accepted;
    QD_CO_TRY(co_await addScriptFacts(client, &facts));
    QD_CO_TRY_ASSIGN(unitFiles, co_await readUnitFiles(client));
    facts.unitFiles = *unitFiles;
    if (!system->isEmpty()) {
        const kubeclient::Client kubernetes(kubeclient::sessionTransport(client));
        QD_CO_TRY_ASSIGN(objects, co_await readObjects(kubernetes));
        facts.objects = *objects;
        QD_CO_TRY(co_await addBlockedUpdates(client, &facts));
        QD_CO_TRY_ASSIGN(images, co_await ask(client, api::kImageList));
        facts.images.emplace();
        for (const Image &each : std::as_const(images->items))
            *facts.images += each.digest;
    }
    co_return facts;
}

} // namespace

Task<Findings> checkCluster(session::Client &client)
{
    const auto facts = co_await readFacts(client);
    if (!facts)
        co_return fail(facts.error().during("Cannot check the upgrade"));
    co_return check(*facts);
}

Task<> accept(session::Client &client, Finding finding)
{
    const api::StoreWrite request{.key = kAcceptedDirectory + u'/' + finding.id()};
    QD_CO_TRY(co_await ask(client, api::kStoreSet, request));
    co_return {};
}

} // namespace qd::upgrade
