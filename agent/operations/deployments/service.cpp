// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/deployments/service.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/peers.h"
#include "agent/containers/images/image_service.h"
#include "agent/fleet/service.h"
#include "agent/kube/core/cluster_switches.h"
#include "agent/kube/core/local_pods.h"
#include "agent/kube/server/engine/forwarding.h"
#include "agent/operations/deployments/agent_target.h"
#include "shared/async/async.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/status.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/health/problems.h"

namespace qd::deployments {
namespace {

using deploy::Deployment;
using kube::server::CallPtr;

const QString kOrderRoot = QStringLiteral("/_qd/_secrets/deployments/orders/");
constexpr qsizetype kMaxValueBytes = 1 << 20;
constexpr api::RecordFormat kFormat{"a deployment", 1, 4 * kMaxValueBytes};
constexpr qint64 kKeptSeconds = 30 * 86'400;
constexpr qint64 kReportedMs = 86'400'000;
constexpr qsizetype kMaxRecordsPerNamespace = 200;
constexpr qsizetype kMaxRunningPerNamespace = 20;
constexpr qint64 kResumeGraceMs = 120'000;
constexpr int kProbeMs = 2'000;
constexpr int kMaxWaitMs = 1'000;

struct Record {
    deploy::Execution run;
    Author author;
    std::optional<QString> namespaceUid = {}; ///< at its end
    QD_FIELDS(run, author, namespaceUid)
};

class NodeService : public operations::Feature {
public:
    explicit NodeService(const operations::Context &context)
        : m_context(context)
    {
        rpc::serveTask(
            context.agent.methods, api::kNodeDeploymentPull, this, &NodeService::pull, this);
        rpc::serveTask(
            context.agent.methods, api::kNodeDeploymentLog, this, &NodeService::readLog, this);
    }

protected:
    operations::Context m_context;

private:
    Task<api::PinReply> pull(api::PinRequest request)
    {
        if (request.image.isEmpty() || !m_context.images)
            co_return api::PinReply();
        const auto pins = co_await m_context.images->resolve(request);
        if (!pins && pins.error().code == code::unsupported) // that would mean an older agent
            co_return fail(code::badInput, pins.error().text());
        co_return pins;
    }

    Task<api::LogTail> readLog(api::LogTailRequest request)
    {
        if (!m_context.pods)
            co_return fail(code::unsupported, "This node runs no containers");
        const kube::LogOptions options{
            .previous = request.previous, .tailLines = deploy::kLogLines};
        api::LogTail tail;
        QD_CO_TRY_ASSIGN(
            log, co_await m_context.pods->logs(request.uid, request.container, options));
        auto reading = fromCallback<std::optional<int>>([&](const auto &done) {
            connect(log->get(), &containers::Attachment::output, [&tail](const QByteArray &bytes) {
                tail.text = (tail.text + bytes).right(deploy::kMaxLogBytes);
            });
            connect(
                log->get(), &containers::Attachment::finished,
                [done](const Result<std::optional<int>> &end) { done(end); });
        });
        QD_CO_TRY(co_await reading);
        co_return tail;
    }
};

/// What a voter adds: the requests of users, and on the leader, the steps.
class VoterService final : public NodeService {
public:
    VoterService(const operations::Context &context, Authors authors)
        : NodeService(context)
        , m_authors(std::move(authors))
    {
    }

    QList<HealthProblem> problems() const override
    {
        QList<HealthProblem> found;
        const auto add = [&](const QString &key, const QString &cause) {
            if (m_context.runtime.isLeader())
                found += health::problemOf(
                    "deployment.failed", health::Severity::Warning, {key, key}, cause);
        };
        for (const auto &[key, error] : m_records.errors().asKeyValueRange())
            add(key, error.text());
        for (const auto &[key, record] : m_records.all().asKeyValueRange()) {
            const Deployment &each = record.run.deployment;
            if (!each.isRunning() && !each.hasSucceeded() && each.options.rollsBack &&
                each.revision > 0 && m_context.kubernetes.nowMs() - each.finishedMs < kReportedMs &&
                !isOrphan(record) && !uidOf(each.ns).isEmpty())
                add(key, each.summary());
        }
        return found;
    }

    /// GET reads, POST starts, PATCH aborts and DELETE forgets. Each responds with the records.
    Task<http::Response> serve(CallPtr call, QByteArray certificate)
    {
        const QString ns = call->route.ns;
        const QString key = ns + u'/' + call->route.name;
        QD_CO_TRY(co_await m_records.sync());
        const bool reads = call->method == http::Method::Get;
        QD_CO_TRY(permit(*call, reads ? "list" : "create", reads ? "pods" : "secrets"));
        if (!reads) {
            if (!kube::isDnsLabel(ns) || !kube::isDnsSubdomain(call->route.name))
                co_return fail(kube::badRequestError("Invalid name of an application"));
            QD_CO_TRY(co_await change(call, key, certificate));
            QD_CO_TRY(co_await m_records.sync());
        } else if (const QByteArray *waitMs = call->query.find("waitMs")) {
            const std::function<bool()> hasEnded = [this, &key] {
                return !m_records.all().value(key).run.deployment.isRunning();
            };
            auto ending = waitUntil<operations::RecordMirror>(
                &m_records, &operations::RecordMirror::changed, hasEnded,
                QDeadlineTimer(std::clamp(waitMs->toInt(), 0, kMaxWaitMs)));
            ignore(co_await ending); // the response shows that it is still running
        }
        QJsonArray items;
        for (const auto &[name, record] : m_records.all().asKeyValueRange()) {
            Deployment each = record.run.deployment;
            const bool isAsked =
                call->route.name.isEmpty() ? ns.isEmpty() || each.ns == ns : name == key;
            if (!isAsked || isOrphan(record))
                continue;
            if (!permit(*call, "get", "pods/log"))
                each.log.clear();
            items.append(api::toMap(each).toJsonObject());
        }
        const bool isSeamless =
            kube::isSwitchedOn(m_context.kubernetes.state(), "seamless-updates");
        const bool isolates = kube::isSwitchedOn(m_context.kubernetes.state(), "network-isolation");
        co_return kube::server::jsonResponse(
            200, QJsonObject{
                     {"items", items}, {"seamlessUpdates", isSeamless}, {"isolation", isolates}});
    }

private:
    Result<void>
    permit(const kube::server::Call &call, const char *verb, const char *resource) const
    {
        const kube::rbac::Action action{verb, {}, resource, {}, call.route.ns};
        if (!kube::server::isAllowed(m_context.kubernetes.state(), call.user, action))
            return fail(kube::rbac::refusalOf(call.user.name, action));
        return {};
    }

    QString uidOf(const QString &ns) const
    {
        const auto home = m_context.kubernetes.state().find({kube::Kind::Namespace, {}, ns});
        return home ? home->uid : QString();
    }

    /// A later namespace of the same name may have other users.
    bool isOrphan(const Record &record) const
    {
        return record.namespaceUid && *record.namespaceUid != uidOf(record.run.deployment.ns);
    }

    Task<> change(CallPtr call, QString key, QByteArray certificate)
    {
        const QString id = m_records.all().value(key).run.deployment.id;
        if (call->method == http::Method::Post) {
            QD_CO_TRY(co_await begin(call, key, certificate));
        } else if (call->method == http::Method::Delete) {
            QD_CO_TRY(co_await m_records.remove(key));
        } else if (call->method == http::Method::Patch) {
            auto marking = m_records.edit(
                [&call](Record &record) -> Result<void> {
                    record.run.abortedBy = call->user.name;
                    return record.run.deployment.isRunning() ? Result<void>()
                                                             : fail(code::notFound, {});
                },
                key);
            const auto marked = co_await marking;
            co_return !marked && marked.error().code == code::notFound ? Result<void>() : marked;
        } else {
            co_return fail(kube::server::methodNotAllowedError());
        }
        if (!id.isEmpty())
            ignore(co_await dropOrder(id)); // otherwise it expires
        co_return {};
    }

    /// Fails with code::unsupported if the client has to run it.
    Task<> checkSupport(CallPtr call, deploy::Plan plan)
    {
        qsizetype stored = 0;
        qsizetype running = 0;
        for (const Record &record : m_records.all()) {
            const Deployment &each = record.run.deployment;
            stored += int(each.ns == call->route.ns && each.name != call->route.name);
            running += int(each.ns == call->route.ns && each.isRunning());
        }
        const auto isAggregated = [this](const deploy::Change &each) {
            const QString path = "apis/" + kube::stringAt(each.object, "apiVersion");
            return bool(
                kube::server::apiServiceFor(m_context.kubernetes.state(), path.split(u'/')));
        };
        if (stored >= kMaxRecordsPerNamespace || running >= kMaxRunningPerNamespace ||
            !m_context.fleet.podHold().isEmpty() ||
            std::ranges::any_of(plan.changes, isAggregated) || !permit(*call, "create", "pods") ||
            !permit(*call, "get", "serviceaccounts"))
            co_return fail(code::unsupported, "The cluster cannot run this deployment");
        const control::NodeLookup nodes(m_context.agent);
        const QStringList voters = control::votingPeersOf(nodes);
        for (const QString &voter : voters) { // any may become the leader
            auto probe = control::callPeer(nodes, voter, api::kNodeDeploymentPull, {}, kProbeMs);
            if (const auto reply = co_await probe;
                !reply && reply.error().code == code::unsupported)
                co_return fail(code::unsupported, "A voter is too old to run deployments");
        }
        co_return {};
    }

    Task<> begin(CallPtr call, QString key, QByteArray certificate)
    {
        QD_CO_TRY_ASSIGN(json, kube::parseJsonObject(call->body));
        QD_CO_TRY_ASSIGN(order, deploy::Order::decode(*json, call->route.ns, call->route.name));
        const kube::Key nextRevision = kube::keyOf(
            kube::Kind::Secret,
            deploy::encodeRevision(
                {call->route.ns, call->route.name}, order->plan.baseRevision + 1));
        const auto isReplaceable = [&](const Deployment &last) -> Result<void> {
            // A request that arrives late must not displace the record of a newer deployment.
            if (!order->options.onlyPrepares && m_context.kubernetes.state().find(nextRevision))
                return fail(code::conflict, key + " was deployed after this plan; plan again");
            if (last.isExclusive() || (last.isRunning() && order->options.onlyPrepares))
                return fail(
                    code::conflict,
                    last.author + " is deploying " + key + "; wait for that, or abort it");
            return {};
        };
        QD_CO_TRY(isReplaceable(m_records.all().value(key).run.deployment));
        QD_CO_TRY_ASSIGN(author, m_authors.of(*call, certificate));
        QD_CO_TRY(co_await checkSupport(call, order->plan));
        const QByteArray packed = qCompress(call->body).toBase64();
        if (packed.size() > kMaxValueBytes)
            co_return fail(code::limit, "The plan is too large to store");
        const QString id = randomHex(8);
        const auto request = store::putRequest(kOrderRoot + id, packed, kKeptSeconds);
        QD_CO_TRY(co_await operations::commit(m_context.agent.store, request));
        auto recording = m_records.edit(
            [&](Record &record) -> Result<void> {
                QD_TRY(isReplaceable(record.run.deployment));
                const auto pulled = isOrphan(record) ? kube::StringMap() : record.run.pulled;
                record = {
                    deploy::Execution::begin(*order, id, m_context.kubernetes.nowMs()), *author};
                record.run.pulled = pulled;
                record.run.deployment.author = call->user.name;
                record.run.deployment.isInCluster = true;
                return {};
            },
            key);
        co_return co_await recording;
    }

    Task<> dropOrder(const QString &id)
    {
        return operations::commit(m_context.agent.store, store::deleteRequest(kOrderRoot + id));
    }

    Task<deploy::Order> orderOf(Deployment each)
    {
        QD_CO_TRY_ASSIGN(
            stored, co_await store::quorumGet(m_context.agent.store, kOrderRoot + each.id));
        QD_CO_TRY_ASSIGN(
            json, kube::parseJsonObject(qUncompress(QByteArray::fromBase64(stored->node.value))));
        co_return deploy::Order::decode(*json, each.ns, each.name);
    }

    /// An abort or a replacement changes the action's key, which cancels it.
    void decide(operations::Step &step)
    {
        for (const auto &[key, record] : m_records.all().asKeyValueRange()) {
            const QString suffix = record.run.abortedBy.isEmpty() ? "" : ", aborted";
            if (record.run.deployment.isRunning())
                step.sustain(key + u' ' + record.run.deployment.id + suffix, work(key, record));
        }
    }

    Task<> confirm(QString key, const quint64 *index)
    {
        QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
        if (m_records.indexOf(key) != *index)
            co_return fail(deploy::kInterrupted, "The deployment has moved on");
        co_return {};
    }

    /// Stores the state after each step, unless someone else has.
    Task<> work(QString key, Record record)
    {
        quint64 index = m_records.indexOf(key);
        Deployment &now = record.run.deployment;
        const auto order = co_await orderOf(now);
        if (isKeyNotFound(order)) {
            now.phase = deploy::phase::kFailed;
            now.code = deploy::kInterrupted;
            now.cause = "Its plan has expired";
            now.finishedMs = m_context.kubernetes.nowMs();
            co_return co_await m_records.put(key, record, index, kKeptSeconds);
        }
        QD_CO_TRY(order);
        // The time without a leader must not make a healthy revision time out.
        const qint64 graceMs = std::min(order->options.timeoutSeconds * 1000LL, kResumeGraceMs);
        record.run.deadlineMs =
            std::max(record.run.deadlineMs, m_context.kubernetes.nowMs() + graceMs);
        AgentTarget target(
            {m_context, m_authors, record.author, order->plan,
             std::bind_front(&VoterService::confirm, this, key, &index)});
        for (;;) {
            QD_CO_TRY_ASSIGN(next, co_await deploy::advance(&target, *order, record.run, true));
            record.run = *next;
            if (!now.isRunning()) // its write cancels this action
                co_return co_await shielded(&m_tasks, finish(key, record, index));
            const auto request = store::ifUnchanged(
                store::putRequest(m_records.keyOf(key), kFormat.encode(record)), index);
            QD_CO_TRY_ASSIGN(written, co_await store::write(m_context.agent.store, request));
            index = written->node.modifiedIndex;
        }
    }

    Task<> finish(QString key, Record record, quint64 index)
    {
        const Deployment &end = record.run.deployment;
        record.run.deployment.finishedMs = m_context.kubernetes.nowMs();
        record.author = {};
        record.namespaceUid = uidOf(end.ns);
        QD_CO_TRY(co_await m_records.put(key, record, index, kKeptSeconds));
        if (!end.options.onlyPrepares || !end.hasSucceeded())
            m_context.agent.events.record(
                {.severity = end.hasSucceeded() ? ClusterEvent::Severity::Info
                                                : ClusterEvent::Severity::Warning,
                 .kind = "deployment." + end.phase.left(1).toLower() + end.phase.mid(1),
                 .subject = key,
                 .message = "Deployment of " + key + " by " + end.author + ": " + end.summary()});
        co_return co_await dropOrder(end.id);
    }

    Authors m_authors;
    operations::Records<Record> m_records{m_context.agent.store, kRecordRoot, kFormat};
    QObject m_tasks;
    operations::Controller m_controller{
        m_context.runtime,
        {.name = "deployments",
         .scope = operations::Scope::LeaderWithPods,
         .records = {&m_records},
         .step = std::bind_front(&VoterService::decide, this)}};
};

} // namespace

operations::FeaturePtr start(
    const operations::Context &context, kube::server::Authenticator *authenticator,
    Handler *handler, const Audit &audit)
{
    if (!handler)
        return std::make_unique<NodeService>(context);
    auto service =
        std::make_unique<VoterService>(context, Authors{context.kubernetes, authenticator, audit});
    *handler = std::bind_front(&VoterService::serve, service.get());
    return service;
}

} // namespace qd::deployments
