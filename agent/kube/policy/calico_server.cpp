// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/calico_server.h"

#include "agent/kube/policy/host.h"
#include "agent/store/client/key_mirror.h"
#include "agent/store/client/operations.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/base/random.h"

#include <QFileInfo>

namespace qd::policy {
namespace {

constexpr http::Limits kCalicoSocketLimits{.bodyBytes = 1 << 20, .connections = 64};
constexpr qsizetype kMaxAuditedCommandLength = 200;
/// Docker's list of containers follows its events, so it may lack one that has just started.
constexpr int kContainerLookups = 10;
constexpr std::chrono::milliseconds kContainerLookupDelay{100};

bool usesHostNetwork(qint32 pid)
{
    const auto space = [](const QString &process) {
        return QFileInfo("/proc/" + process + "/ns/net").symLinkTarget().section(u'/', -1);
    };
    return space(QString::number(pid)) == space("self");
}

} // namespace

CalicoServer::CalicoServer(
    const control::FeatureContext &agent, Enforcer &enforcer, const QString &nodeName,
    CalicoSetup setup)
    : m_store(agent.store)
    , m_enforcer(enforcer)
    , m_setup(std::move(setup))
    , m_unavailable(agent.workloads.unavailable)
    , m_isWorker(agent.isWorker)
    , m_server(std::bind_front(&CalicoServer::handle, this), kCalicoSocketLimits)
{
    m_template.host = nodeName;
    m_template.machineId = agent.machineId;
    m_template.nodeIp = network::parseIpv4(agent.workloads.nodeIp).value_or(0);
    m_changes.setObserver(m_setup.audit);
    const auto listening = m_server.listenLocal(agent.workloads.runDirectory + "/calico.sock");
    if (!listening)
        qCWarning(lcNode).noquote() << listening.error().text();
}

void CalicoServer::handle(const http::Request &request, const http::Answer &plain)
{
    const auto body = kube::parseJsonObject(request.body.toByteArray());
    if (request.method != http::Method::Post || !body)
        return plain.send(http::text(400, "Expected a POST with a JSON object.\n"));
    CalicoCommand command = m_template;
    command.arguments = kube::stringsAt(*body, "arguments");
    command.input = kube::stringAt(*body, "input").toUtf8();
    command.random = SystemRandom::bytes(21);
    command.nodeAddresses = m_enforcer.nodeAddresses();

    const auto answer = std::make_shared<http::Answer>(plain);
    const auto audit = [this, answer, caller = http::callerName(request),
                        line = command.arguments.join(u' ').left(kMaxAuditedCommandLength)] {
        *answer = m_changes.track(*answer, {caller, "calico", "calicoctl", line});
    };
    const QString denial = http::isPrivileged(m_setup.access, request)
                               ? QString()
                               : http::denialMessage(request, "change network policy");
    run(command, denial, audit).spawn(this, [answer](const Result<QString> &output) {
        const int status = output ? 200 : output.error().code == code::denied ? 403 : 409;
        const QString text = output ? *output : output.error().text() + u'\n';
        answer->send({status, "Content-Type: text/plain; charset=utf-8\r\n", text.toUtf8()});
    });
}

std::optional<Container> CalicoServer::findContainer(const QString &word) const
{
    constexpr qsizetype kMinIdPrefix = 12;
    for (const containers::Runtime *runtime : m_setup.runtimes) {
        for (Container container : runtime->containers()) {
            if (container.name != word &&
                (word.size() < kMinIdPrefix || !container.id.startsWith(word)))
                continue;
            if (container.pid > 0 && usesHostNetwork(container.pid))
                container.address = QStringLiteral("host");
            return container;
        }
    }
    return std::nullopt;
}

Task<QString> CalicoServer::run(CalicoCommand command, QString denial, std::function<void()> audit)
{
    const QString name = containerNamedIn(command.arguments);
    if (!m_unavailable.isEmpty() && (!name.isEmpty() || command.arguments.value(0) == u"node"))
        co_return fail(code::unsupported, m_unavailable);
    for (int i = 0; !name.isEmpty() && i < kContainerLookups; ++i) {
        command.container = findContainer(name);
        if (command.container && command.container->pid > 0)
            break;
        co_await sleepFor(kContainerLookupDelay);
    }
    if (command.container) {
        QD_CO_TRY_ASSIGN(subnets, co_await inWorker(m_enforcer.worker(), readLocalSubnets));
        command.localSubnets = *subnets;
    }
    const auto listing = co_await store::quorumList(m_store, kCalicoRoot);
    if (!isOkOrKeyNotFound(listing))
        co_return fail(listing.error().during("Cannot read Calico's keys"));
    if (listing) {
        store::forEachNode(listing->node, [&command](const store::Node &node) {
            if (!node.dir)
                command.keys.insert(node.key, {node.value, node.modifiedIndex});
        });
    }
    QD_CO_TRY_ASSIGN(plan, planCalicoCommand(command));
    if (plan->writes.isEmpty())
        co_return plan->output;
    audit();
    if (!denial.isEmpty())
        co_return fail(code::denied, denial);
    for (const store::WriteRequest &request : plan->writes) {
        if (m_isWorker &&
            (request.key.startsWith(kProfileKeys) || request.key.startsWith(kPoolKeys)))
            co_return fail(
                code::denied, "A worker cannot create or change profiles and pools. Run this "
                              "command on a voter first.");
    }
    QD_CO_TRY(co_await carryOut(*plan));
    co_return plan->output;
}

Task<quint64> CalicoServer::write(store::WriteRequest request, QList<store::WriteRequest> *undo)
{
    const auto event = co_await store::write(m_store, request);
    if (!event)
        co_return fail(event.error().during("Cannot write " + request.key));
    if (undo && !request.dir) {
        auto reverse = event->prevNode ? store::putRequest(request.key, event->prevNode->value)
                                       : store::deleteRequest(request.key);
        if (request.kind == store::WriteRequest::Kind::Put)
            reverse.prevIndex = event->node.modifiedIndex;
        undo->prepend(reverse);
    }
    co_return event->node.modifiedIndex;
}

Task<> CalicoServer::carryOut(CalicoPlan plan)
{
    // An interface goes before the rules that filter it.
    Result<void> done =
        co_await inWorker(m_enforcer.worker(), removeInterfaces, plan.removedInterfaces);
    QList<store::WriteRequest> undo;
    quint64 index = 0;
    for (qsizetype i = 0; done && i < plan.writes.size(); ++i) {
        const auto written = co_await write(plan.writes.at(i), &undo);
        index = written.value_or(0);
        if (!written)
            done = fail(written.error());
    }
    if (done) {
        done = co_await m_enforcer.settle(index);
        if (plan.programs.isEmpty())
            co_return done ? done : fail(done.error().during("The change is stored"));
    }
    if (done)
        done = co_await inWorker(m_enforcer.worker(), runPrograms, plan.programs);
    if (done)
        co_return co_await m_enforcer.settle(index); // adds the route to a new interface
    const QStringList added = plan.addedInterface.split(u' ', Qt::SkipEmptyParts);
    ignore(co_await inWorker(m_enforcer.worker(), removeInterfaces, added));
    for (const store::WriteRequest &request : std::as_const(undo)) {
        const auto undone = co_await write(request, nullptr);
        if (!undone)
            co_return fail(done.error().during("The change is partly stored"));
    }
    co_return done;
}

} // namespace qd::policy
