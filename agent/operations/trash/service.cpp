// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/trash/service.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/peers.h"
#include "agent/containers/native/layout.h"
#include "agent/containers/service/syntax.h"
#include "agent/host/trash/node_trash.h"
#include "agent/operations/core/confined_caller.h"
#include "agent/operations/trash/engine/applications.h"
#include "agent/operations/trash/engine/restore_plan.h"
#include "agent/operations/trash/redundancy_lists.h"
#include "agent/operations/trash/restore_steps.h"
#include "agent/operations/volumes/assignment.h"
#include "shared/async/async.h"
#include "shared/base/invalid.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/displaced_data.h"
#include "shared/protocol/api/methods/node_deployments.h"
#include "shared/protocol/deployment/plan.h"
#include "shared/protocol/health/problems.h"

namespace qd::trash {

using namespace kube;

namespace {

constexpr int kRefreshMs = 200;
constexpr int kRetryMs = 1'000;
constexpr qint64 kStepDeadlineMs = 1'800'000;
/// How long a call waits for its restore, which continues afterwards.
constexpr std::chrono::minutes kMaxRestoreWait{5};
/// Keeps a reply within one frame.
constexpr qsizetype kMaxReplyBytes = 900 << 10;

api::Items<TrashEntry> replyOf(const QList<TrashEntry> &rows)
{
    api::Items<TrashEntry> reply;
    qsizetype bytes = 0;
    for (const TrashEntry &row : rows) {
        bytes += codec::toCbor(row).toCborValue().toCbor().size();
        if (bytes > kMaxReplyBytes) {
            reply.items.last().message =
                QStringLiteral("%1 older entries follow").arg(rows.size() - reply.items.size());
            break;
        }
        reply.items.append(row);
    }
    return reply;
}

/// Empty without names.
QString listOf(const QString &start, const QStringList &names)
{
    constexpr qsizetype maxNames = 5;
    const QString more = QStringLiteral(" and %1 more").arg(names.size() - maxNames);
    return names.isEmpty() ? QString()
                           : start + names.mid(0, maxNames).join(u", ") +
                                 (names.size() > maxNames ? more : QString());
}

class NodeService : public operations::Feature {
public:
    explicit NodeService(const operations::Context &context)
        : m_context(context)
    {
        rpc::serveTask(context.agent.methods, api::kNodeTrashTake, this, &NodeService::take, this);
        rpc::serve(context.agent.methods, api::kNodeTrashPurge, [this](const auto &call) {
            m_context.trash.purge(call->id, "the trash was emptied").spawn(this, call);
        });
    }

    QList<HealthProblem> problems() const override
    {
        const auto self =
            health::Subject::ofNode(m_context.agent.machineId, m_context.agent.nodeName);
        const NodeTrash &trash = m_context.trash;
        const std::pair<health::RuleId, QString> causes[] = {
            {health::RuleId("trash.failed"), health::joinFacts({trash.error(), voterError()})},
            {health::RuleId("trash.threatened"),
             listOf("Its disk is nearly full. Next: ", trash.threatenedNames())},
            {health::RuleId("trash.displaced"), listOf("It has deleted ", trash.lostNames())}};
        QList<HealthProblem> found;
        for (const auto &[rule, cause] : causes) {
            if (!cause.isEmpty())
                found += health::problemOf(rule, health::Severity::Warning, self, cause);
        }
        return found;
    }

protected:
    virtual QString voterError() const { return {}; }

    operations::Context m_context;

private:
    Task<> take(api::TrashItemRequest request)
    {
        const QString &state = m_context.agent.workloads.stateDirectory;
        QD_CO_TRY(containers::checkName(request.copy, "name"));
        QString target = nativeruntime::Layout{state}.volume(request.copy);
        if (!request.volume.isEmpty()) {
            QD_CO_TRY_ASSIGN(paths, volumes::CopyPaths::of(state, request.volume, request.copy));
            target = paths->installed;
        }
        co_return co_await m_context.trash.take(request.id, target);
    }
};

/// What a voter adds: the operators' methods, and on the leader, restores and the limits.
class VoterService : public NodeService {
public:
    explicit VoterService(const operations::Context &context)
        : NodeService(context)

    {
        rpc::Methods &methods = context.agent.methods;
        rpc::serve(methods, api::kTrash, m_rows);
        rpc::serveTask(methods, api::kTrashList, this, &VoterService::list, this);
        rpc::serve(methods, api::kTrashRestore, [this](const auto &call) {
            restore(call.caller(), call.request()).spawn(this, call);
        });
        rpc::serveTask(methods, api::kTrashEmpty, this, &VoterService::empty, this);
        rpc::serveTask(methods, api::kAppDisplaced, this, &VoterService::listDisplaced, this);
        rpc::serve(methods, api::kAppDeleted, [this](const auto &call) {
            listApplications(call.caller(), call->ns).spawn(this, call);
        });
        rpc::serve(methods, api::kAppUndelete, [this](const auto &call) {
            undelete(call.caller(), call.request()).spawn(this, call);
        });
        for (const operations::RecordMirror *records : m_catalog.all())
            connect(
                records, &operations::RecordMirror::changed, &m_refresh,
                &SingleShotTimer::schedule);
        connect(&context.kubernetes.cache, &Cache::changed, this, [this](const Change &change) {
            if (m_catalog.objects.all().contains(change.object().uid) ||
                change.kind() == kinds::kVolume || (change.kind() == Kind::Node && !change.after))
                m_refresh.schedule();
        });
    }

    QList<HealthProblem> problems() const override
    {
        QList<HealthProblem> found = NodeService::problems();
        if (!m_context.runtime.isLeader())
            return found;
        for (const Item &item : unnoticedLosses(state(), m_catalog.contents()))
            found += health::problemOf(
                "volume.emptied", health::Severity::Error, {item.id, item.name},
                "Its pod has restarted since the claim was deleted. The data is in the trash");
        for (const auto &[id, each] : m_catalog.restores.all().asKeyValueRange()) {
            if (!each.message.isEmpty() && (each.isRunning() || each.hasBegun))
                found += health::problemOf(
                    "trash.restore", health::Severity::Warning, {id, each.name}, each.message);
        }
        return found;
    }

private:
    const State &state() const { return m_context.kubernetes.state(); }
    QString voterError() const override
    {
        for (const operations::RecordMirror *records : m_catalog.all()) {
            if (const auto &errors = records->errors(); !errors.isEmpty())
                return errors.first().during(records->keyOf(errors.firstKey())).text();
        }
        return m_controller.error();
    }

    /// With the restores that have not finished, although nothing of them is in the trash.
    QList<Entry> entries() const
    {
        QList<Entry> all = entriesOf(state(), m_catalog.contents());
        for (const auto &[id, each] : m_catalog.restores.all().asKeyValueRange()) {
            if (each.hasBegun && each.step != Restore::Done && !each.items.isEmpty() &&
                std::ranges::count(all, id, &Entry::id) == 0)
                all.append(
                    {id, "claim", each.name, each.items.first().item.deletedMs, {}, each.items});
        }
        return all;
    }

    QList<TrashEntry> rowsOf(const QList<Entry> &all) const
    {
        const NodeNames nodes = m_catalog.nodeNames();
        QList<TrashEntry> rows;
        for (const Entry &entry : all) {
            TrashEntry &row = rows.emplace_back(rowOf(state(), entry, nodes));
            const auto restore = m_catalog.restores.all().constFind(entry.id);
            if (restore == m_catalog.restores.all().cend() || restore->step == Restore::Done)
                continue;
            if (restore->isRunning() || restore->hasBegun)
                row.state = restore->isRunning() ? "restoring" : "failed";
            row.message = restore->message;
        }
        return rows;
    }

    /// The IDs of those that a running restore needs. Its own ID does not show that: it may be of a
    /// part of an entry or of several, and it brings back what its objects use.
    QSet<QString> neededByRestores(const QList<Entry> &candidates) const
    {
        QSet<QString> parts; // the UIDs of objects, and the IDs of items
        const Contents contents = m_catalog.contents();
        for (const Restore &each : contents.restores) {
            if (!each.isRunning())
                continue;
            for (const Deleted &record : objectsToRestore(state(), contents, each))
                parts += record.uid;
            for (const NodeItem &source : each.items)
                parts += source.item.id;
        }
        const auto isPart = [&parts](const QString &id) { return parts.contains(id); };
        const auto idOf = [](const NodeItem &source) { return source.item.id; };
        QSet<QString> needed;
        for (const Entry &entry : candidates) {
            if (std::ranges::any_of(entry.objects, isPart, &Deleted::uid) ||
                std::ranges::any_of(entry.items, isPart, idOf))
                needed += entry.id;
        }
        return needed;
    }

    bool isRestoring(const QString &id) const
    {
        return m_catalog.restores.all().contains(id) &&
               m_catalog.restores.all().value(id).isRunning();
    }

    void refresh()
    {
        const qint64 startMs = m_context.agent.clock.monotonicMs();
        const QList<Entry> all = entries();
        m_rows.assign(rowsOf(all));
        m_isFull = !surplusEntries(all).isEmpty();
        m_controller.wake();
        // A large trash that keeps changing takes at most a twentieth of the event loop.
        const qint64 spentMs = m_context.agent.clock.monotonicMs() - startMs;
        m_refresh.setInterval(std::clamp(20 * int(spentMs), kRefreshMs, 10 * kRetryMs));
    }

    /// One action, because restores and purges may concern the same objects.
    void decide(operations::Step &step)
    {
        if (!m_isFull && std::ranges::none_of(m_catalog.restores.all(), &Restore::isRunning))
            return;
        step.act({}, work(), kStepDeadlineMs);
        step.repeatIn(kRetryMs); // a restore stores why it waits
    }

    Task<> work()
    {
        const QStringList ids = m_catalog.restores.all().keys();
        for (const QString &id : ids)
            QD_CO_TRY(co_await advanceRestore(m_context, &m_catalog, id));
        if (!m_isFull)
            co_return {};
        const QList<Entry> surplus = surplusEntries(entries());
        const QSet<QString> needed = neededByRestores(surplus);
        for (const Entry &entry : surplus) {
            if (needed.contains(entry.id) || isRestoring(entry.id))
                continue;
            QD_CO_TRY(co_await forgetObjects(&m_catalog, uidsOf(entry)));
            m_context.agent.events.record(
                {.severity = ClusterEvent::Severity::Warning,
                 .kind = "trash.purged",
                 .subject = entry.name,
                 .message =
                     "The objects of " + entry.name + " have left the trash, which is full"});
        }
        co_return {};
    }

    static QStringList uidsOf(const Entry &entry)
    {
        QStringList uids;
        for (const Deleted &record : entry.objects)
            uids += record.uid;
        return uids;
    }

    Task<QList<Entry>> currentEntries()
    {
        QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
        if (!std::ranges::all_of(m_catalog.all(), &operations::RecordMirror::isFollowing))
            co_return fail(code::noLeader, "This voter has not yet been able to read the trash");
        co_return entries();
    }

    Task<api::Items<TrashEntry>> list()
    {
        QD_CO_TRY_ASSIGN(all, co_await currentEntries());
        co_return replyOf(rowsOf(*all));
    }

    /// Without the copies that a restore has displaced together with those of other claims.
    Task<api::Items<api::DisplacedCopy>> listDisplaced(api::AppVolumes request)
    {
        QD_CO_TRY_ASSIGN(all, co_await currentEntries());
        api::Items<api::DisplacedCopy> own;
        QSet<QString> foreign;
        const auto add = [&](const Key &claim, api::DisplacedCopy copy) {
            copy.claim = claim.name;
            if (claim.ns == request.ns && request.claims.contains(claim.name))
                own.items += copy;
            else if (!copy.id.isEmpty())
                foreign += copy.id;
        };
        const NodeNames nodes = m_catalog.nodeNames();
        for (const Entry &entry : *all) {
            if (entry.kind != u"copy")
                continue;
            const auto &[machineId, item] = entry.items.first();
            const QString id = item.replacement.isEmpty() ? item.id : item.replacement;
            const qint64 endMs = item.deletedMs + kRetentionSeconds * 1000;
            add(claimNamed(item.name), {id, {}, nodes[machineId], "trash", item.deletedMs, endMs});
        }
        for (const auto &[key, volume] : state().all(kinds::kVolume)) {
            for (const kinds::OldCopy &old : kinds::VolumePlace::of(volume->json).old) {
                const QString place =
                    old.fate == kinds::OldCopy::Fate::Fenced ? "fenced" : "waiting";
                add(kinds::claimKeyOf(*volume), {old.replacement, {}, old.copy.node, place});
            }
        }
        own.items.removeIf([&](const auto &copy) { return foreign.contains(copy.id); });
        co_return own;
    }

    bool isIn(const QString &ns, const Deleted &record) const
    {
        return record.key.ns == ns && record.namespaceUid.isEmpty() &&
               !operations::predatesNamespace(state(), ns, record.deletedMs);
    }

    /// Whether it was entirely in the present namespace of this name.
    bool isWithin(const QString &ns, const Entry &entry) const
    {
        return std::ranges::all_of(entry.objects, std::bind_front(&VoterService::isIn, this, ns));
    }

    /// As `qdctl app list` names it.
    QString listedNameOf(const Deleted &workload) const
    {
        const auto object = m_catalog.load(workload.uid);
        const QString &name = workload.key.name;
        return workload.key.ns + u'/' + (object ? (*object)->labels.value("app", name) : name);
    }

    /// Of all namespaces if `ns` is empty.
    Task<QList<Entry>> applicationsIn(rpc::Caller caller, QString ns)
    {
        QD_CO_TRY_ASSIGN(all, co_await currentEntries());
        const WorkloadNamer namer = std::bind_front(&VoterService::listedNameOf, this);
        QList<Entry> found;
        for (const Entry &entry : *all)
            found += applicationsOf(entry, namer);
        found.removeIf([&](const Entry &entry) {
            return (!ns.isEmpty() && !entry.name.startsWith(ns + u'/')) ||
                   (operations::isConfined(caller) && !isWithin(ns, entry));
        });
        co_return found;
    }

    Task<api::Items<TrashEntry>> listApplications(rpc::Caller caller, QString ns)
    {
        QD_CO_TRY_ASSIGN(all, co_await applicationsIn(caller, ns));
        co_return replyOf(rowsOf(*all));
    }

    /// A confined user gets back only what they could create, or with `replace`, overwrite.
    Result<void> checkConfined(
        const rpc::Caller &caller, const api::AppUndelete &request, const Entry &entry) const
    {
        for (const Deleted &record :
             objectsToRestore(state(), m_catalog.contents(), {.objects = uidsOf(entry)})) {
            const Resource &type = resourceOf(record.key.kind);
            const auto may = [&](const QString &verb) {
                return rbac::allows(
                    state(), {caller.origin, {}}, {verb, type.group, type.plural, {}, request.ns});
            };
            if (!isIn(request.ns, record) || type.group.startsWith(u"rbac.") || !may("create") ||
                (request.replace && !may("delete")))
                return fail(code::denied, "Only an admin can restore its " + type.kindName);
        }
        return {};
    }

    Task<api::TrashRestored> undelete(rpc::Caller caller, api::AppUndelete request)
    {
        QD_CO_TRY_ASSIGN(all, co_await applicationsIn(caller, request.ns));
        const auto entry = std::ranges::find(*all, request.name, &Entry::id);
        const bool isAdmin = caller.role == security::Role::Admin;
        if (entry == all->end() || (!isAdmin && !isWithin(request.ns, *entry)))
            co_return fail(
                code::notFound, "It is not an application within " + request.ns +
                                    "; an admin can use qdctl trash restore");
        if (operations::isConfined(caller))
            QD_CO_TRY(checkConfined(caller, request, *entry));
        if (const ObjectPtr ns = state().find({Kind::Namespace, {}, request.ns});
            ns && ns->deleting)
            co_return fail(
                code::conflict, "The namespace " + request.ns +
                                    " is still being deleted; qdctl trash restore waits for that");
        const api::TrashRestore options{entry->id, request.replace};
        co_return co_await restoreEntry(caller, *entry, options);
    }

    /// A claim that is deleted but in use may have no record: it can outlast one, or predate them.
    Task<Entry> entryToRestore(QString name)
    {
        QD_CO_TRY_ASSIGN(all, co_await currentEntries());
        const auto found = findEntry(*all, name);
        const ObjectPtr claim = state().find(claimNamed(name));
        if (!claim || !claim->deleting || (found && uidsOf(*found).contains(claim->uid)))
            co_return found;
        const auto record =
            recordDeletion(state(), *claim, claim->json, m_context.kubernetes.nowMs());
        if (record)
            QD_CO_TRY(co_await store::write(m_catalog.store, *record));
        co_return Entry{
            .id = entryIdOf(claim->uid), .name = name, .objects = {Deleted{{.uid = claim->uid}}}};
    }

    Task<api::TrashRestored> restore(rpc::Caller caller, api::TrashRestore request)
    {
        QD_CO_TRY_ASSIGN(entry, co_await entryToRestore(request.name));
        co_return co_await restoreEntry(caller, *entry, request);
    }

    /// Fails with code::unsupported if the application's record needs no change.
    Task<api::TrashRestored>
    sendBack(const rpc::Caller &caller, const QString &application, api::UndeleteOrder order) const
    {
        order.ns = application.section(u'/', 0, 0);
        order.name = application.section(u'/', 1);
        order.caller = caller.text();
        order.role = security::roleName(caller.role);
        const control::NodeLookup nodes(m_context.agent);
        return control::callPeer(
            nodes, nodes.self(), api::kNodeDeploymentUndelete, order, control::kNoDeadline);
    }

    /// An application that is deployed takes neither objects nor data from the trash alone. It goes
    /// to that point of its history, so that its record, objects and data stay in step.
    Task<api::TrashRestored>
    restoreEntry(rpc::Caller caller, Entry entry, api::TrashRestore request)
    {
        if (request.replace && !request.partial && !entry.undoes.isEmpty()) {
            api::UndeleteOrder order{.displaced = entry.undoes};
            for (const NodeItem &each : std::as_const(entry.items))
                order.claims += claimNamed(each.item.name).name;
            const ObjectPtr claim = state().find(claimNamed(entry.items.first().item.name));
            const auto returned =
                co_await sendBack(caller, claim ? deploy::ownerOf(claim->json) : QString(), order);
            if (returned || returned.error().code != code::unsupported)
                co_return returned;
        }

        api::TrashRestored outcome{entry.name};
        const WorkloadNamer namer = std::bind_front(&VoterService::listedNameOf, this);
        const QList<Entry> parts = request.replace ? applicationsOf(entry, namer) : QList<Entry>();
        for (const Entry &part : parts) {
            const auto revision =
                lastRevisionOf(state(), m_catalog.contents(), part.objects, part.name);
            if (!revision)
                continue;
            const api::UndeleteOrder order{.revision = revision->uid};
            const auto returned = co_await sendBack(caller, part.name, order);
            if (!returned && returned.error().code == code::unsupported)
                continue;
            QD_CO_TRY(returned);
            outcome.restored += returned->restored;
            outcome.notes += returned->notes;
            if (entry.kind == u"application")
                co_return outcome;
            entry.objects.removeIf(
                [&](const Deleted &each) { return each.application == part.name; });
        }
        QD_CO_TRY_ASSIGN(rest, co_await restoreObjects(entry, request));
        co_return api::TrashRestored{
            rest->name, outcome.restored + rest->restored, outcome.notes + rest->notes};
    }

    Task<api::TrashRestored> restoreObjects(Entry entry, api::TrashRestore request)
    {
        const QString id = entry.id;
        const Restore earlier = m_catalog.restores.all().value(id);
        const quint64 index = m_catalog.restores.indexOf(id);
        if (!earlier.isRunning() || !earlier.hasBegun) {
            const Restore wanted{
                .name = entry.name,
                .replace = request.replace,
                .partial = request.partial,
                .namespaceUid = entry.namespaceUid,
                .objects = uidsOf(entry),
                .items = entry.objects.isEmpty() ? entry.items : QList<NodeItem>(),
                .replacement = volumes::newCopyId(),
                .undoes = entry.undoes};
            QD_CO_TRY(co_await m_catalog.restores.put(id, wanted, index, kRetentionSeconds));
        } else if (request.replace && !earlier.replace) {
            co_return fail(code::conflict, entry.name + " is being restored without --replace");
        }
        const std::function<bool()> hasEnded = [this, id, index] {
            return m_catalog.restores.indexOf(id) > index && !isRestoring(id);
        };
        const QDeadlineTimer deadline(kMaxRestoreWait);
        const auto ended = co_await waitUntil<operations::RecordMirror>(
            &m_catalog.restores, &operations::RecordMirror::changed, hasEnded, deadline);
        const Restore outcome = m_catalog.restores.all().value(id);
        if (!ended)
            co_return fail(code::deadline, "The restore continues. It waits: " + outcome.message);
        if (outcome.step == Restore::Failed)
            co_return fail(code::conflict, outcome.message);
        co_return api::TrashRestored{outcome.name, outcome.restored, outcome.notes};
    }

    /// The data goes first: it is of no use without its Secrets.
    Task<> purge(Entry entry)
    {
        for (const NodeItem &each : std::as_const(entry.items)) {
            const QCborMap request = api::toMap(api::TrashItemRequest{each.item.id});
            QD_CO_TRY(co_await control::callPeer(
                &m_context.agent.links, each.machineId, api::kNodeTrashPurge.name, request,
                control::kNoDeadline));
            QD_CO_TRY(co_await m_catalog.items.remove(Catalog::nameOf(each)));
        }
        if (m_catalog.restores.all().contains(entry.id))
            QD_CO_TRY(co_await m_catalog.restores.remove(entry.id));
        co_return co_await forgetObjects(&m_catalog, uidsOf(entry));
    }

    Task<api::Items<TrashEntry>> empty(api::TrashEmpty request)
    {
        QD_CO_TRY(require(request.all == request.name.isEmpty(), "Name one entry, or pass --all"));
        QD_CO_TRY_ASSIGN(all, co_await currentEntries());
        QList<Entry> chosen = *all;
        if (!request.all) {
            QD_CO_TRY_ASSIGN(entry, findEntry(*all, request.name));
            chosen = QList<Entry>{*entry};
        }
        const QList<TrashEntry> rows = rowsOf(chosen);
        // Naming an entry is the way to give up its restore.
        const QSet<QString> needed = request.all ? neededByRestores(chosen) : QSet<QString>();
        Result<api::Items<TrashEntry>> outcome = replyOf(rows);
        for (qsizetype i = 0; i < rows.size(); ++i) {
            Result<void> purged = fail(code::conflict, "Its state is " + rows[i].state);
            if (needed.contains(chosen[i].id))
                purged = fail(code::conflict, "A running restore needs it");
            else if (rows[i].state != u"deleting")
                purged = co_await purge(chosen[i]);
            if (!purged)
                outcome = fail(purged.error().during(rows[i].name + " stays in the trash"));
        }
        co_return outcome;
    }

    Catalog m_catalog{m_context.agent.store, m_context.agent.membership};
    RedundancyLists m_redundancy{m_context, m_catalog};
    rpc::Collection<TrashEntry> m_rows{&TrashEntry::id};
    bool m_isFull = false;
    SingleShotTimer m_refresh{[this] { refresh(); }, kRefreshMs};
    operations::Controller m_controller{
        m_context.runtime,
        {.name = "trash",
         .records = m_catalog.all(),
         .kinds = {kinds::kVolume},
         .delayMs = kRefreshMs,
         .reportsFailures = false,
         .step = std::bind_front(&VoterService::decide, this)}};
};

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    if (context.agent.isWorker)
        return std::make_unique<NodeService>(context);
    return std::make_unique<VoterService>(context);
}

} // namespace qd::trash
