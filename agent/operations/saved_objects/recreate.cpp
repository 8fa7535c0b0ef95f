// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/saved_objects/recreate.h"

#include "agent/kube/core/system_namespace.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/upgrade/migration.h"

namespace qd::saved_objects {

using namespace kube;

namespace {

struct Recreation {
    Context context;
    QString ns;
    Outcome outcome = {};
    QHash<QString, ObjectPtr> successors = {}; ///< by the saved UID

    /// A Service keeps its address and its node ports as far as they are still free.
    Task<Written> create(Kind kind, QJsonObject manifest)
    {
        const WriteOptions options{.version = stringAt(manifest, "apiVersion").section(u'/', -1)};
        auto written = co_await context.api.create(kind, manifest, options);
        for (int attempt = 0; attempt < 2; ++attempt) {
            if (written || kind != Kind::Service || !hasReason(written.error(), "Invalid"))
                break;
            const bool keepsPorts = attempt == 0;
            manifest = withoutAllocations(manifest, keepsPorts);
            written = co_await context.api.create(kind, manifest, options);
            if (written)
                outcome.notes += describe(written->object->key) + " has a new cluster IP" +
                                 (keepsPorts ? "" : " and new node ports");
        }
        co_return written;
    }

    /// A controller creates the account `default` as soon as its namespace exists.
    Task<ObjectPtr> completeAccount(ObjectPtr account, QJsonObject manifest)
    {
        const Mutation complete = [manifest](QJsonObject &json) {
            for (const char *path :
                 {"imagePullSecrets", "secrets", "automountServiceAccountToken", "metadata.labels",
                  "metadata.annotations"})
                setIfAbsent(json, path, valueAt(manifest, path));
            return Result<void>();
        };
        co_return co_await context.api.mutate(account->key, account->uid, complete);
    }

    Task<> restore(ObjectPtr saved)
    {
        const QJsonObject current =
            upgrade::migrated(upgradeHistoryOf(context.state()), saved->json);
        const QJsonObject manifest = manifestOf(*makeObject(saved->key.kind, current, 0), ns);
        const Key key = keyOf(saved->key.kind, manifest);
        if (key != saved->key && isRevision(*saved)) { // a rollback would change the original
            outcome.notes += describe(key) + " is skipped: it is a revision of " + saved->key.ns;
            co_return {};
        }
        ObjectPtr live = context.state().find(key);
        if (!live) {
            const auto created = co_await create(key.kind, manifest);
            live = created ? created->object : context.state().find(key);
            if (!live)
                co_return fail(created.error());
        }
        if (live->deleting)
            co_return fail(code::conflict, "It is still being deleted");
        if (key.kind == Kind::ServiceAccount && key.name == u"default" && live->uid != saved->uid) {
            QD_CO_TRY_ASSIGN(completed, co_await completeAccount(live, manifest));
            live = *completed;
        }
        successors.insert(saved->uid, live);
        if (annotationOf(live->json, kOriginAnnotation) == saved->uid) {
            outcome.restored += describe(key);
        } else {
            outcome.keptUids += saved->uid;
            outcome.notes += describe(key) + " exists, and is kept as it is";
        }
        co_return {};
    }

    /// A reference to an owner that is gone would have the object garbage-collected.
    Task<> restoreOwners(ObjectPtr saved)
    {
        const ObjectPtr live = successors.value(saved->uid);
        QJsonArray references;
        for (QJsonObject reference : objectsAt(saved->json, "metadata.ownerReferences")) {
            if (const ObjectPtr owner = successors.value(stringAt(reference, "uid"))) {
                setAt(reference, "uid", owner->uid);
                references.append(reference);
            }
        }
        if (!live || references.isEmpty() || outcome.keptUids.contains(saved->uid))
            co_return {};
        const Mutation adopt = [references](QJsonObject &json) {
            setIfAbsent(json, "metadata.ownerReferences", references);
            return Result<void>();
        };
        const auto adopted = co_await context.api.mutate(live->key, live->uid, adopt);
        if (!adopted && !hasReason(adopted.error(), "NotFound"))
            co_return fail(adopted.error());
        co_return {};
    }
};

} // namespace

Task<Outcome> recreate(Context context, Objects objects, QString ns)
{
    QD_CO_TRY(co_await context.cache.sync());
    std::map<Phase, Objects> phases;
    for (const ObjectPtr &object : objects) {
        if (isRestorable(*object))
            phases[phaseOf(object->key.kind)].push_back(object);
    }
    Recreation run{context, ns};
    for (const auto &phase : phases) {
        Result<void> first;
        for (const ObjectPtr &object : phase.second) {
            const auto restored = co_await run.restore(object);
            if (first && !restored)
                first = fail(restored.error().during("Cannot restore " + describe(object->key)));
        }
        QD_CO_TRY(first);
    }
    for (const ObjectPtr &object : objects)
        QD_CO_TRY(co_await run.restoreOwners(object));
    co_return run.outcome;
}

} // namespace qd::saved_objects
