// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/automations/service.h"

#include "agent/cluster/access/service.h"
#include "agent/host/trash/engine/items.h"
#include "agent/operations/automations/app_tasks.h"
#include "agent/operations/automations/dispatcher.h"
#include "agent/operations/core/confined_caller.h"
#include "agent/operations/trash/engine/records.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/automation_source.h"
#include "shared/protocol/model/etcd_error.h"

namespace qd::automations {
namespace {

/// A row's state also depends on the time.
constexpr int kRefreshMs = 5'000;
constexpr qsizetype kMaxTasks = 10; ///< of a confined user

Result<void> requireRole(const rpc::Caller &caller, const Definition &definition)
{
    if (caller.role >= identityOf(definition).role)
        return {};
    return fail(
        code::denied, QStringLiteral("Only an %1 can manage an automation with the role %1")
                          .arg(definition.role));
}

Task<Definition> storedDefinition(Catalog *catalog, rpc::Caller caller, QString name)
{
    QD_CO_TRY(co_await catalog->records.sync());
    QD_CO_TRY_ASSIGN(record, catalog->find(name));
    QD_CO_TRY(requireRole(caller, record->definition));
    if (applications::taskOf(record->definition)) // it may hold its author's token
        co_return fail(code::denied, name + " has no script; change it with qdctl app");
    QD_CO_TRY_ASSIGN(payload, co_await readPayload(catalog->store, name, record->revision));
    Definition definition = record->definition;
    definition.script = payload->script;
    co_return definition;
}

constexpr qint64 kRemovedTaskCheckMs = 3'600'000;

/// A TTL would end with a step of the leader's clock, which the trash outlasts.
bool hasLeftTrash(store::StoreClient &store, const RemovedTask &task)
{
    return isKeyNotFound(store.getLocal({trash::kObjectRoot + u'/' + task.stateUid}));
}

/// Serves the methods and rows.
class Service final : public operations::Feature {
public:
    explicit Service(const operations::Context &context);

    QList<HealthProblem> problems() const override;
    QList<operations::Sample> samples() const override;

private:
    using Change = std::function<Result<void>(Record &)>;

    void serveMethods();
    void refresh(operations::Step &step);
    void refreshRuns(const QString &name);
    Automation rowNamed(const QString &name) const;
    QList<Automation> rows() const;
    Task<> change(const rpc::Caller &caller, const QString &name, const Change &apply);
    Task<Automation> create(rpc::Caller caller, Definition request);
    Task<Payload> payloadFor(Definition definition, QString oldRevision);
    Task<> pause(rpc::Caller caller, QString name, bool paused);
    Task<> remove(rpc::Caller caller, QString name);
    Task<AutomationRun> runNow(rpc::Caller caller, QString name);
    Task<> createTask(rpc::Caller caller, Definition task);
    Task<> schedule(rpc::Caller caller, api::AppTask wish);
    Task<api::Items<api::AppTaskStatus>> tasks(api::AppTaskName wanted);
    Task<> follow(rpc::Caller caller, api::AppRepository wish);
    Task<api::AppRepository> followed(api::AppName application);
    void followApplications(operations::Step &step);
    Task<> removeOrphan(QString name);
    Task<> bringBack(QString key, RemovedTask task);
    Task<> forget(QString key, RemovedTask task);
    Task<api::AutomationVerdict> renew(api::AutomationLease lease);
    qint64 nowMs() const { return m_context.kubernetes.nowMs(); }

    operations::Context m_context;
    rpc::Collection<Automation> m_rows{&Automation::name};
    rpc::Collection<AutomationRun> m_runs{&AutomationRun::id};
    QSet<QString> m_changed;            ///< since the last refresh
    QHash<QString, QString> m_messages; ///< of m_rows, by name
    Catalog m_catalog{m_context.agent.store};
    Dispatcher m_dispatcher{m_context, m_catalog};
    operations::Records<RemovedTask> m_removed{m_context.agent.store, kRemovedTasks, kFormat};
    operations::Controller m_publisher;
    operations::Controller m_follower;
    QObject m_tasks;
};

Service::Service(const operations::Context &context)
    : m_context(context)
    , m_publisher(
          context.runtime, {.name = "automation rows",
                            .scope = operations::Scope::EveryNode,
                            .records = {&m_catalog.records, &m_catalog.history},
                            .step = std::bind_front(&Service::refresh, this)})
    , m_follower(
          context.runtime, {.name = "tasks of applications",
                            .scope = operations::Scope::Leader,
                            .records = {&m_catalog.records, &m_removed},
                            .isRelevant =
                                [](const kube::Change &change) {
                                    return change.kind() == kube::Kind::ConfigMap &&
                                           change.object().key.name.startsWith(u"quarterdeck.");
                                },
                            .step = std::bind_front(&Service::followApplications, this)})
{
    serveMethods();
    const auto note = [this](const QSet<QString> &names) {
        for (const QString &name : names)
            m_changed.insert(name.section(u'/', 0, 0));
    };
    connect(&m_catalog.records, &operations::RecordMirror::namesChanged, this, note);
    connect(&m_catalog.history, &operations::RecordMirror::namesChanged, this, note);
}

void Service::serveMethods()
{
    rpc::Methods &methods = m_context.agent.methods;
    rpc::serve(methods, api::kAutomations, m_rows);
    rpc::serve(methods, api::kAutomationRuns, m_runs);
    rpc::serve(methods, api::kAutomationCreate, [this](const auto &call) {
        create(call.caller(), call.request()).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAutomationGet, [this](const auto &call) {
        storedDefinition(&m_catalog, call.caller(), call->name).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAutomationList, [this](const auto &call) {
        m_catalog.records.sync().spawn(&m_tasks, [this, call](const Result<void> &synced) {
            call.reply(synced.map([this] { return api::Items<Automation>{rows()}; }));
        });
    });
    rpc::serve(methods, api::kAutomationHistory, [this](const auto &call) {
        m_catalog.records.sync().spawn(&m_tasks, [this, call](const Result<void> &synced) {
            call.reply(
                synced.and_then([&] { return m_catalog.find(call->name); }).map([&](auto &&) {
                    return api::Items<AutomationRun>{m_catalog.runs(call->name)};
                }));
        });
    });
    rpc::serve(methods, api::kAutomationRun, [this](const auto &call) {
        runNow(call.caller(), call->name).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAutomationPause, [this](const auto &call) {
        pause(call.caller(), call->name, true).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAutomationResume, [this](const auto &call) {
        pause(call.caller(), call->name, false).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAutomationRemove, [this](const auto &call) {
        remove(call.caller(), call->name).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAppFollow, [this](const auto &call) {
        follow(call.caller(), call.request()).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAppSchedule, [this](const auto &call) {
        schedule(call.caller(), call.request()).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAppTrigger, [this](const auto &call) {
        runNow(call.caller(), applications::automationNameOf(call.request())).spawn(&m_tasks, call);
    });
    rpc::serveTask(methods, api::kAppTasks, this, &Service::tasks, &m_tasks);
    rpc::serveTask(methods, api::kAppRepository, this, &Service::followed, &m_tasks);
    rpc::serveTask(methods, api::kAutomationRenew, this, &Service::renew, &m_tasks);
    rpc::serve(methods, api::kAutomationFinish, [this](const auto &call) {
        if (!isAutomationName(call->name) || call->token.isEmpty() ||
            !QStringList{kSucceeded, kFailed, kInterrupted, kCancelled}.contains(call->state))
            return call.reply(invalid("Invalid name, token or state of a run"));
        m_dispatcher.finish(call.request()).spawn(&m_tasks, call);
    });
}

Automation Service::rowNamed(const QString &name) const
{
    const auto record = m_catalog.find(name);
    return record ? rowOf(*record, nowMs())
                  : Automation{.name = name, .state = kFailed, .message = record.error().text()};
}

QList<Automation> Service::rows() const
{
    QList<Automation> all;
    for (const QString &name : m_catalog.names())
        all.append(rowNamed(name));
    return all;
}

/// Encodes only what has changed. Time alone changes a row only through its problem.
void Service::refresh(operations::Step &step)
{
    for (const auto &[name, record] : m_catalog.records.all().asKeyValueRange()) {
        step.repeatIn(kRefreshMs);
        if (problemsOf(record, step.wallMs).value(0).cause != m_messages.value(name))
            m_changed.insert(name);
    }
    for (const QString &name : std::exchange(m_changed, {})) {
        refreshRuns(name);
        if (m_catalog.records.indexOf(name) != 0) {
            const Automation row = rowNamed(name);
            m_rows.set(row);
            m_messages[name] = row.message;
        } else {
            m_rows.remove(name);
            m_messages.remove(name);
        }
    }
}

void Service::refreshRuns(const QString &name)
{
    QStringList gone = m_runs.keys();
    gone.removeIf([prefix = name + u'/'](const QString &id) { return !id.startsWith(prefix); });
    if (m_catalog.records.indexOf(name) != 0) {
        for (const AutomationRun &run : m_catalog.runs(name)) {
            m_runs.set(run);
            gone.removeOne(run.id);
        }
    }
    for (const QString &id : std::as_const(gone))
        m_runs.remove(id);
}

Task<> Service::change(const rpc::Caller &caller, const QString &name, const Change &apply)
{
    return m_catalog.edit(name, [caller, apply](Record &record) {
        return requireRole(caller, record.definition).and_then([&] { return apply(record); });
    });
}

Task<Automation> Service::create(rpc::Caller caller, Definition request)
{
    QD_CO_TRY_ASSIGN(definition, normalized(request, nowMs()));
    const QString &name = definition->name;
    QD_CO_TRY(requireRole(caller, *definition));
    QD_CO_TRY(co_await m_catalog.records.sync());
    const bool exists = m_catalog.records.indexOf(name) != 0;
    if (exists && !request.replace)
        co_return fail(code::conflict, "The automation " + name + " exists; use --replace");
    if (!exists && m_catalog.names().size() >= kMaxAutomations)
        co_return fail(code::limit, "A cluster can have at most 100 automations");
    QD_CO_TRY_ASSIGN(old, m_catalog.records.get(name));
    QD_CO_TRY(requireRole(caller, old->definition));

    const QString revision = randomHex(8);
    QD_CO_TRY_ASSIGN(payload, co_await payloadFor(*definition, old->revision));
    const auto upload =
        store::putRequest(kPayloads + name + u'/' + revision, kFormat.encode(*payload));
    QD_CO_TRY(co_await store::write(m_catalog.store, upload));
    Record record;
    const Change install = [&](Record &stored) -> Result<void> {
        if (stored.revision != old->revision && stored.revision != revision)
            return fail(code::conflict, "Another client has just replaced " + name);
        define(stored, *definition, nowMs());
        stored.revision = revision;
        stored.creator = caller.text();
        const kube::ObjectPtr taskState = taskStateOf(m_context.kubernetes.state(), *definition);
        stored.stateUid = taskState ? taskState->uid : QString();
        record = stored;
        return {};
    };
    if (exists) {
        QD_CO_TRY(co_await change(caller, name, install));
        if (!definition->always) // otherwise the next run takes them over
            QD_CO_TRY(co_await m_catalog.clearAlerts(name));
        const auto removal = store::deleteRequest(kPayloads + name + u'/' + old->revision);
        ignore(co_await store::write(m_catalog.store, removal)); // or with the automation
    } else {
        QD_CO_TRY(install(record));
        QD_CO_TRY(co_await m_catalog.history.remove(name));
        QD_CO_TRY(co_await m_catalog.records.put(name, record, 0));
    }
    co_return rowOf(record, nowMs());
}

Task<Payload> Service::payloadFor(Definition definition, QString oldRevision)
{
    Result<Payload> payload;
    if (!oldRevision.isEmpty())
        payload = co_await readPayload(m_catalog.store, definition.name, oldRevision);
    QD_CO_TRY(payload);
    QD_CO_TRY_ASSIGN(key, payload->key.isEmpty() ? security::makeKey() : payload->key.toLatin1());
    auto certify = m_context.access->certify(identityOf(definition), *key, {});
    QD_CO_TRY_ASSIGN(certificate, co_await certify);
    co_return Payload{definition.script, *key, *certificate};
}

Task<> Service::pause(rpc::Caller caller, QString name, bool paused)
{
    const Change apply = [this, paused](Record &record) {
        setPaused(record, paused, nowMs());
        return Result<void>();
    };
    QD_CO_TRY(co_await change(caller, name, apply));
    if (paused)
        QD_CO_TRY(co_await m_catalog.clearAlerts(name));
    co_return {};
}

Task<> Service::remove(rpc::Caller caller, QString name)
{
    QD_CO_TRY(co_await m_catalog.records.sync());
    const auto record = m_catalog.find(name);
    // An admin can also remove one whose record cannot be read.
    if (!record && (record.error().code == code::notFound || caller.role < security::Role::Admin))
        co_return fail(record.error());
    QD_CO_TRY(requireRole(caller, record.value_or(Record()).definition));
    QD_CO_TRY(co_await m_context.access->revokeNamed(kIdentityPrefix + name));
    co_return co_await m_catalog.remove(name);
}

Task<AutomationRun> Service::runNow(rpc::Caller caller, QString name)
{
    AutomationRun run;
    const Change request = [this, &run](Record &record) {
        return requestRun(record, nowMs()).map([&run](const auto &queued) { run = queued; });
    };
    QD_CO_TRY(co_await change(caller, name, request));
    co_return run;
}

Task<> Service::createTask(rpc::Caller caller, Definition task)
{
    QD_CO_TRY(co_await m_catalog.records.sync());
    const auto others = std::ranges::count_if(m_catalog.records.all(), [&](const Record &each) {
        return each.creator == caller.text() && each.definition.name != task.name;
    });
    if (operations::isConfined(caller) && others >= kMaxTasks)
        co_return fail(
            code::limit, "You can have at most 10 tasks, including those that follow Git");
    QD_CO_TRY_ASSIGN(definition, withRightsOf(m_context, caller, task));
    QD_CO_TRY(co_await create(caller, *definition));
    co_return {};
}

Task<> Service::schedule(rpc::Caller caller, api::AppTask wish)
{
    const QString name = applications::automationNameOf({wish.ns, wish.name, wish.task});
    if (wish.schedule.isEmpty())
        co_return co_await remove(caller, name);
    QD_CO_TRY_ASSIGN(definition, applications::automationOf(wish));
    co_return co_await createTask(caller, *definition);
}

Task<api::Items<api::AppTaskStatus>> Service::tasks(api::AppTaskName wanted)
{
    QD_CO_TRY(co_await m_catalog.records.sync());
    api::Items<api::AppTaskStatus> found;
    for (const auto &[name, record] : m_catalog.records.all().asKeyValueRange()) {
        auto task = applications::taskOf(record.definition);
        if (!task || task->ns != wanted.ns || task->name != wanted.name)
            continue;
        task = withRenames(m_context.kubernetes.state(), *task);
        if (wanted.task.isEmpty())
            found.items.append({*task, rowNamed(name), {}});
        else if (wanted.task == task->task)
            found.items.append({*task, rowNamed(name), m_catalog.runs(name)});
    }
    co_return found;
}

Task<> Service::follow(rpc::Caller caller, api::AppRepository wish)
{
    const QString name =
        applications::automationNameOf({wish.ns, wish.name, applications::kGitTask});
    if (wish.repository.isEmpty()) {
        QD_CO_TRY(co_await m_catalog.records.sync());
        QD_CO_TRY(
            require(m_catalog.records.indexOf(name) != 0, wish.name + " does not follow Git"));
        co_return co_await remove(caller, name);
    }
    QD_CO_TRY_ASSIGN(definition, applications::automationOf(wish));
    QD_CO_TRY(co_await createTask(caller, *definition));
    QD_CO_TRY(co_await runNow(caller, name));
    co_return {};
}

Task<api::AppRepository> Service::followed(api::AppName application)
{
    const QString name =
        applications::automationNameOf({application.ns, application.name, applications::kGitTask});
    QD_CO_TRY(co_await m_catalog.records.sync());
    QD_CO_TRY_ASSIGN(record, m_catalog.records.get(name));
    if (record->definition.git.isEmpty())
        co_return api::AppRepository{application.ns, application.name};
    api::AppRepository found = applications::repositoryOf(record->definition);
    found.error = record->paused ? "The automation " + name + " is paused" : rowNamed(name).message;
    co_return found;
}

/// Tasks go to the trash with their application, and return with it.
void Service::followApplications(operations::Step &step)
{
    const kube::State &state = m_context.kubernetes.state();
    QSet<QString> busy; // a task has one action at a time
    for (const auto &[name, record] : m_catalog.records.all().asKeyValueRange()) {
        const kube::ObjectPtr taskState = taskStateOf(state, record.definition);
        if (isOrphaned(state, record))
            step.act(name, removeOrphan(name));
        else if (taskState && taskState->uid != record.stateUid)
            step.act(name, m_catalog.edit(name, [uid = taskState->uid](Record &stored) {
                stored.stateUid = uid;
                return Result<void>();
            }));
        else
            continue;
        busy += name;
    }
    for (const auto &[key, task] : m_removed.all().asKeyValueRange()) {
        const QString &name = task.definition.name;
        if (!busy.contains(name) && continues(taskStateOf(state, task.definition), task.stateUid)) {
            step.act(name, bringBack(key, task));
            busy += name;
        } else if (!busy.contains(name) && hasLeftTrash(m_context.agent.store, task)) {
            step.act(key, forget(key, task));
        }
        step.repeatIn(kRemovedTaskCheckMs);
    }
}

/// A restore creates the task's state before it deletes the trash's record of it.
Task<> Service::forget(QString key, RemovedTask task)
{
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    if (continues(taskStateOf(m_context.kubernetes.state(), task.definition), task.stateUid))
        co_return {};
    co_return co_await m_removed.remove(key);
}

Task<> Service::removeOrphan(QString name)
{
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    QD_CO_TRY_ASSIGN(record, m_catalog.records.get(name));
    if (!isOrphaned(m_context.kubernetes.state(), *record))
        co_return {};
    const QString key = name + u'.' + record->stateUid;
    if (!record->stateUid.isEmpty() && m_removed.indexOf(key) == 0) {
        QD_CO_TRY_ASSIGN(payload, co_await readPayload(m_catalog.store, name, record->revision));
        RemovedTask removed{record->definition, record->creator, record->paused, record->stateUid};
        removed.definition.script = payload->script;
        QD_CO_TRY(co_await m_removed.put(key, removed));
    }
    const rpc::Caller cluster{{}, security::Role::Admin};
    co_return co_await remove(cluster, name);
}

Task<> Service::bringBack(QString key, RemovedTask task)
{
    const rpc::Caller author{.role = security::Role::Admin, .origin = task.creator};
    QD_CO_TRY(co_await m_catalog.records.sync());
    const QString name = task.definition.name;
    const auto present = m_catalog.find(name);
    if (!present || isOrphaned(m_context.kubernetes.state(), *present)) {
        task.definition.replace = true;
        QD_CO_TRY(co_await create(author, task.definition));
        if (task.paused)
            QD_CO_TRY(co_await pause(author, name, true));
    }
    co_return co_await m_removed.remove(key);
}

Task<api::AutomationVerdict> Service::renew(api::AutomationLease lease)
{
    QD_CO_TRY(require(
        isAutomationName(lease.name) && !lease.token.isEmpty(), "Invalid name or token of a run"));
    const auto renewed = co_await m_catalog.renew(lease.name, lease.token);
    if (!renewed && !isLostRace(renewed.error()))
        co_return fail(renewed.error());
    const auto record = m_catalog.find(lease.name);
    co_return api::AutomationVerdict{
        !renewed || !record || record->token != lease.token || record->isCancelling};
}

QList<HealthProblem> Service::problems() const
{
    QList<HealthProblem> found;
    if (!m_context.runtime.isLeader())
        return found;
    for (const Record &record : m_catalog.records.all())
        found += problemsOf(record, nowMs());
    for (const auto &[name, error] : m_catalog.records.errors().asKeyValueRange())
        found += health::failedCheck("automation " + name, error.text());
    return found;
}

QList<operations::Sample> Service::samples() const
{
    QList<operations::Sample> all;
    for (const Automation &row : m_context.runtime.isLeader() ? rows() : QList<Automation>())
        all.append(
            {"quarterdeck_automation_failing",
             "Whether an automation's last run failed or was missed.",
             double(!row.message.isEmpty()),
             {{"name", row.name}}});
    return all;
}

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    return context.agent.isWorker ? nullptr : std::make_unique<Service>(context);
}

} // namespace qd::automations
