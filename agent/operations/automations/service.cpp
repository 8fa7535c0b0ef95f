// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/automations/service.h"

#include "agent/cluster/access/service.h"
#include "agent/fleet/service.h"
#include "agent/operations/automations/dispatcher.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/model/etcd_error.h"

namespace qd::automations {
namespace {

/// A row's state also depends on the time.
constexpr int kRefreshMs = 5'000;

Result<void> requireRole(const rpc::Caller &caller, const Definition &definition)
{
    if (caller.role >= identityOf(definition).role)
        return {};
    return fail(
        code::denied, QStringLiteral("Only an %1 can manage an automation with the role %1")
                          .arg(definition.role));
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
    void refresh();
    void refreshRuns(const QString &name);
    Automation rowOfEntry(const QString &name, const Ledger::Entry &entry) const;
    QList<Automation> rows() const;
    Task<> change(const rpc::Caller &caller, const QString &name, const Change &apply);
    Task<Automation> create(rpc::Caller caller, Definition request);
    Task<Payload> payloadFor(Definition definition, QString oldRevision);
    Task<> pause(rpc::Caller caller, QString name, bool paused);
    Task<> remove(rpc::Caller caller, QString name);
    Task<api::AutomationVerdict> renew(api::AutomationLease lease);
    qint64 nowMs() const { return m_context.kubernetes.nowMs(); }

    operations::Context m_context;
    rpc::Collection<Automation> m_rows{&Automation::name};
    rpc::Collection<AutomationRun> m_runs{&AutomationRun::id};
    QSet<QString> m_changed;            ///< since the last refresh
    QHash<QString, QString> m_messages; ///< of m_rows, by name
    SingleShotTimer m_refresh{[this] { refresh(); }};
    Ledger m_ledger{m_context.agent.store, [this](const QSet<QString> &names) {
                        m_changed += names;
                        m_refresh.start(0);
                        m_dispatcher.wake();
                    }};
    Dispatcher m_dispatcher{m_context, m_ledger};
    QObject m_tasks;
};

Service::Service(const operations::Context &context)
    : m_context(context)
{
    serveMethods();
    m_ledger.start();
}

void Service::serveMethods()
{
    rpc::Methods &methods = m_context.agent.methods;
    rpc::serve(methods, api::kAutomations, m_rows);
    rpc::serve(methods, api::kAutomationRuns, m_runs);
    rpc::serve(methods, api::kAutomationCreate, [this](const auto &call) {
        create(call.caller(), call.request()).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAutomationList, [this](const auto &call) {
        m_ledger.sync().spawn(&m_tasks, [this, call](const Result<void> &synced) {
            call.reply(synced.map([this] { return api::Items<Automation>{rows()}; }));
        });
    });
    rpc::serve(methods, api::kAutomationHistory, [this](const auto &call) {
        m_ledger.sync().spawn(&m_tasks, [this, call](const Result<void> &synced) {
            call.reply(synced.and_then([&] { return m_ledger.find(call->name); }).map([&](auto &&) {
                return api::Items<AutomationRun>{m_ledger.runs(call->name)};
            }));
        });
    });
    rpc::serve(methods, api::kAutomationRun, [this](const auto &call) {
        const auto run = std::make_shared<AutomationRun>();
        const auto request = [this, run](Record &record) {
            return requestRun(record, nowMs()).map([&run](const auto &queued) { *run = queued; });
        };
        change(call.caller(), call->name, request)
            .spawn(&m_tasks, [call, run](const Result<void> &done) {
                call.reply(done.map([&run] { return *run; }));
            });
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
    rpc::serve(methods, api::kAutomationRenew, [this](const auto &call) {
        renew(call.request()).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kAutomationFinish, [this](const auto &call) {
        if (!isAutomationName(call->name) || call->token.isEmpty() ||
            !QStringList{kSucceeded, kFailed, kInterrupted, kCancelled}.contains(call->state))
            return call.reply(invalid("Invalid name, token or state of a run"));
        m_dispatcher.finish(call.request()).spawn(&m_tasks, call);
    });
}

Automation Service::rowOfEntry(const QString &name, const Ledger::Entry &entry) const
{
    if (entry.record)
        return rowOf(*entry.record, nowMs());
    return {.name = name, .state = kFailed, .message = entry.record.error().text()};
}

QList<Automation> Service::rows() const
{
    QList<Automation> all;
    for (const auto &[name, entry] : m_ledger.entries().asKeyValueRange())
        all.append(rowOfEntry(name, entry));
    return all;
}

/// Encodes only what has changed. Time alone changes a row only through its problem.
void Service::refresh()
{
    const QSet<QString> changed = std::exchange(m_changed, {});
    for (const QString &name : changed) {
        refreshRuns(name);
        if (!m_ledger.entries().contains(name)) {
            m_rows.remove(name);
            m_messages.remove(name);
        }
    }
    for (const auto &[name, entry] : m_ledger.entries().asKeyValueRange()) {
        const bool isOutdated =
            entry.record && problemsOf(*entry.record, nowMs()).value(0).cause != m_messages[name];
        if (isOutdated || changed.contains(name)) {
            const Automation row = rowOfEntry(name, entry);
            m_rows.set(row);
            m_messages[name] = row.message;
        }
    }
    if (m_rows.size() > 0)
        m_refresh.start(kRefreshMs);
}

void Service::refreshRuns(const QString &name)
{
    QStringList gone = m_runs.keys();
    gone.removeIf([prefix = name + u'/'](const QString &id) { return !id.startsWith(prefix); });
    if (m_ledger.entries().contains(name)) {
        for (const AutomationRun &run : m_ledger.runs(name)) {
            m_runs.set(run);
            gone.removeOne(run.id);
        }
    }
    for (const QString &id : std::as_const(gone))
        m_runs.remove(id);
}

Task<> Service::change(const rpc::Caller &caller, const QString &name, const Change &apply)
{
    return m_ledger.edit(name, [caller, apply](Record &record) {
        return requireRole(caller, record.definition).and_then([&] { return apply(record); });
    });
}

// NOLINTBEGIN(performance-unnecessary-value-param): coroutines
Task<Automation> Service::create(rpc::Caller caller, Definition request)
{
    QD_CO_TRY_ASSIGN(definition, normalized(request, nowMs()));
    const QString &name = definition->name;
    QD_CO_TRY(requireRole(caller, *definition));
    QD_CO_TRY(co_await m_ledger.sync());
    const bool exists = m_ledger.entries().contains(name);
    if (exists && !request.replace)
        co_return fail(code::conflict, "The automation " + name + " exists; use --replace");
    if (!exists && m_ledger.entries().size() >= kMaxAutomations)
        co_return fail(code::limit, "A cluster can have at most 100 automations");
    QD_CO_TRY_ASSIGN(old, exists ? m_ledger.find(name) : Record());
    QD_CO_TRY(requireRole(caller, old->definition));

    const QString revision = randomHex(8);
    QD_CO_TRY_ASSIGN(payload, co_await payloadFor(*definition, old->revision));
    QD_CO_TRY(co_await m_ledger.savePayload(name, revision, *payload));
    Record record;
    const Change install = [&](Record &stored) -> Result<void> {
        if (stored.revision != old->revision && stored.revision != revision)
            return fail(code::conflict, "Another client has just replaced " + name);
        define(stored, *definition, nowMs());
        stored.revision = revision;
        stored.creator = caller.text();
        record = stored;
        return {};
    };
    if (exists) {
        QD_CO_TRY(co_await change(caller, name, install));
        if (!definition->always) // otherwise the next run takes them over
            QD_CO_TRY(co_await m_ledger.clearAlerts(name));
        ignore(co_await m_ledger.removePayload(name, old->revision)); // or with the automation
    } else {
        QD_CO_TRY(install(record));
        QD_CO_TRY(co_await m_ledger.clearHistory(name));
        QD_CO_TRY(co_await m_ledger.save(record, 0));
    }
    co_return rowOf(record, nowMs());
}

Task<Payload> Service::payloadFor(Definition definition, QString oldRevision)
{
    Result<Payload> payload;
    if (!oldRevision.isEmpty())
        payload = co_await m_ledger.payload(definition.name, oldRevision);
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
        QD_CO_TRY(co_await m_ledger.clearAlerts(name));
    co_return {};
}

Task<> Service::remove(rpc::Caller caller, QString name)
{
    QD_CO_TRY(co_await m_ledger.sync());
    const auto record = m_ledger.find(name);
    // An admin can also remove one whose record cannot be read.
    if (!record && (record.error().code == code::notFound || caller.role < security::Role::Admin))
        co_return fail(record.error());
    QD_CO_TRY(requireRole(caller, record.value_or(Record()).definition));
    QD_CO_TRY(co_await m_context.access->revokeNamed(kIdentityPrefix + name));
    co_return co_await m_ledger.remove(name);
}

Task<api::AutomationVerdict> Service::renew(api::AutomationLease lease)
{
    QD_CO_TRY(require(
        isAutomationName(lease.name) && !lease.token.isEmpty(), "Invalid name or token of a run"));
    const auto renewed = co_await m_ledger.renew(lease.name, lease.token);
    if (!renewed && !isLostRace(renewed.error()))
        co_return fail(renewed.error());
    const auto record = m_ledger.find(lease.name);
    co_return api::AutomationVerdict{
        !renewed || !record || record->token != lease.token || record->isCancelling};
}
// NOLINTEND(performance-unnecessary-value-param)

QList<HealthProblem> Service::problems() const
{
    QList<HealthProblem> found;
    if (!m_context.runtime.isLeader())
        return found;
    for (const auto &[name, entry] : m_ledger.entries().asKeyValueRange()) {
        if (entry.record)
            found += problemsOf(*entry.record, nowMs());
        else
            found.append(health::failedCheck("automation " + name, entry.record.error().text()));
    }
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
