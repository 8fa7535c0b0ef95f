// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/service/service.h"

#include "agent/cluster/control/collection_relay.h"
#include "agent/cluster/control/event_sink.h"
#include "agent/containers/service/attachment_stream.h"
#include "agent/containers/service/limit_support.h"
#include "agent/containers/service/lookup.h"
#include "agent/containers/service/request_checks.h"
#include "agent/containers/service/usage_feed.h"
#include "shared/base/string_utils.h"

namespace qd::containers {
namespace {

constexpr int kNameSuffixBytes = 3;

/// Rows reach every viewer and must fit into a frame; `inspect` has the whole command.
constexpr qsizetype kMaxRowCommandLength = 1024;

Container asRow(Container container, const control::NodeLookup &nodes)
{
    container.node = nodes.self();
    container.nodeName = nodes.selfName();
    if (container.command.size() > kMaxRowCommandLength)
        container.command = container.command.first(kMaxRowCommandLength) + u'…';
    return container;
}

bool endsTheProcess(const QString &verb)
{
    return verb == u"stop" || verb == u"restart" || verb == u"kill" || verb == u"remove";
}

template <class Request>
Request resolved(Request request, const Container &container)
{
    request.name = container.name;
    request.node = container.node;
    return request;
}

} // namespace

void Service::spawn(const rpc::CallPtr &call, Task<> handler)
{
    std::move(handler).spawn(&m_tasks, [call](const Result<void> &handled) {
        if (!handled)
            call->reply(fail(handled.error()));
    });
}

template <class Call>
void Service::serveForContainer(const auto &method, Task<> (Service::*handler)(Call, Target))
{
    rpc::serve(
        m_setup.methods, method, [this, handler, isChange = method.isChange()](const Call &call) {
            locate(call.raw(), call->name, call->node, isChange)
                .spawn(
                    &m_tasks, [this, handler, call](const Result<std::optional<Target>> &located) {
                        if (!located)
                            call.reply(fail(located.error()));
                        else if (const std::optional<Target> &target = *located)
                            spawn(call.raw(), (this->*handler)(call, *target));
                    });
        });
}

Service::Service(const control::FeatureContext &context, std::vector<Runtime *> runtimes)
    : Service(Setup{
          context.methods, control::NodeLookup(context), context.clock, context.events,
          context.workloads.unavailable, std::move(runtimes)})
{
}

Service::Service(const Setup &setup)
    : m_setup(setup)
    , m_containers(
          setup.methods, setup.nodes, api::kContainers, api::kNodeContainers, &Container::id,
          setup.unavailable)
    , m_exits(QDateTime::fromMSecsSinceEpoch(setup.clock.wallUs() / 1000, Qt::UTC))
{
    std::erase(m_setup.runtimes, nullptr);
    m_containers.serveListing(setup.methods, api::kContainerList);
    rpc::serve(setup.methods, api::kContainerRun, [this](const auto &call) {
        spawn(call.raw(), run(call));
    });
    serveForContainer(api::kContainerGet, &Service::get);
    serveForContainer(api::kContainerAct, &Service::act);
    serveForContainer(api::kContainerInspect, &Service::inspect);
    serveForContainer(api::kContainerLogs, &Service::logs);
    serveForContainer(api::kContainerAttach, &Service::claimOutput);
    serveForContainer(api::kContainerExec, &Service::exec);
    rpc::serveEach(setup.methods, api::kContainerUsage, std::bind_front(&Service::openUsage, this));
    for (const Runtime *runtime : m_setup.runtimes)
        connect(runtime, &Runtime::changed, &m_tasks, [this] { refresh(); });
    refresh();
}

QList<Container> Service::localContainers() const
{
    QList<Container> all;
    for (const Runtime *runtime : m_setup.runtimes) {
        for (const Container &container : runtime->containers())
            all.append(asRow(container, m_setup.nodes));
    }
    return all;
}

void Service::refresh()
{
    const QList<Container> all = localContainers();
    m_containers.assignLocal(all);
    for (const ClusterEvent &event : m_exits.observe(all, m_setup.clock.monotonicMs()))
        m_setup.events.record(event);
}

Result<Runtime *> Service::runtimeNamed(const QString &name) const
{
    if (!m_setup.unavailable.isEmpty())
        return fail(code::unsupported, m_setup.unavailable);
    const auto runtime = std::ranges::find(m_setup.runtimes, name, &Runtime::name);
    if (runtime != m_setup.runtimes.end())
        return *runtime;
    return fail(
        code::unsupported, QStringLiteral("The runtime \"%1\" is not available on %2.")
                               .arg(name, m_setup.nodes.selfName()));
}

Result<Service::Target> Service::findLocal(const QString &word) const
{
    if (!m_setup.unavailable.isEmpty())
        return fail(code::unsupported, m_setup.unavailable);
    auto container = findContainer(localContainers(), word);
    if (!container && container.error().code == code::notFound)
        container.error().message += QLatin1String(" on ") + m_setup.nodes.selfName();
    QD_TRY(container);
    return runtimeNamed(container->runtime).map([&container](Runtime *runtime) {
        return Target{runtime, *container};
    });
}

Task<QString> Service::nodeOf(QString word, bool isChange)
{
    if (const auto local = findLocal(word); local && local->container.id == word)
        co_return m_setup.nodes.self();
    QD_CO_TRY_ASSIGN(all, co_await m_containers.gather());
    const auto lacksContainers = [](const control::NodeFailure &failure) {
        return failure.error.code == code::unsupported;
    };
    if (std::ranges::count_if(all->failures, lacksContainers) == m_setup.nodes.members().size())
        co_return fail(code::unsupported, m_setup.unavailable);
    QD_CO_TRY_ASSIGN(found, findInCluster(all->rows, all->failures, word, isChange));
    co_return found->node;
}

Task<std::optional<Service::Target>>
Service::locate(rpc::CallPtr call, QString word, QString node, bool isChange)
{
    if (word.isEmpty())
        co_return fail(code::badInput, QStringLiteral("The container's name is missing."));
    // A call that was routed here, or that is addressed to this node, has found its node.
    if (node.isEmpty() && call->caller().origin.isEmpty() && call->node().isEmpty()) {
        QD_CO_TRY_ASSIGN(found, co_await nodeOf(word, isChange));
        node = *found;
    }
    if (call->isSettled() || !m_setup.nodes.runsHere(call, node))
        co_return std::nullopt;
    QD_CO_TRY_ASSIGN(target, findLocal(word));
    co_return *target;
}

Task<> Service::run(rpc::CallOf<api::kContainerRun> call)
{
    if (!m_setup.nodes.runsHere(call.raw(), call->node))
        co_return {};
    auto request = checkedRun(call.request());
    QD_CO_TRY(request);
    QD_CO_TRY_ASSIGN(runtime, runtimeNamed(request->runtime));
    if (request->name.isEmpty())
        request->name = generatedName(request->image, randomHex(kNameSuffixBytes));
    const QString name = request->name;
    if (m_reservedNames.contains(name) ||
        std::ranges::count(localContainers(), name, &Container::name) > 0)
        co_return fail(
            code::conflict,
            QStringLiteral("%1 already has a container \"%2\". Remove it or choose another name.")
                .arg(m_setup.nodes.selfName(), name));
    if (const auto allowed = checkStreamLimit(); request->attach && !allowed)
        co_return allowed;
    m_reservedNames.insert(name);
    request->node = m_setup.nodes.self();
    auto started = co_await (*runtime)->run(*request);
    m_reservedNames.remove(name);
    refresh();
    QD_CO_TRY(started);
    for (const QString &warning : limitWarnings(*request))
        m_setup.events.record(
            {.severity = ClusterEvent::Severity::Warning,
             .kind = "container.limitNotEnforced",
             .subject = name,
             .message = warning});
    if (started->output && !call.raw()->isSettled())
        keepOutput(started->container.id, std::move(started->output));
    call.reply(asRow(started->container, m_setup.nodes));
    co_return {};
}

void Service::keepOutput(const QString &id, std::unique_ptr<Attachment> output)
{
    output->setPaused(true);
    m_keptOutputs.emplace(id, std::move(output));
    QTimer::singleShot(kAttachTimeout, &m_tasks, [this, id] { m_keptOutputs.erase(id); });
}

Task<> Service::claimOutput(rpc::CallOf<api::kContainerAttach> call, Target target)
{
    auto kept = m_keptOutputs.extract(target.container.id);
    if (kept.empty())
        co_return fail(
            code::conflict, QStringLiteral("The output of %1 can be attached only once, right "
                                           "after its start. Read its log instead.")
                                .arg(target.container.name));
    if (auto stream = call.raw()->stream()) {
        kept.mapped()->setPaused(false);
        new AttachmentStream(std::move(kept.mapped()), std::move(stream), false, &m_streams);
    }
    co_return {};
}

Task<> Service::get(rpc::CallOf<api::kContainerGet> call, Target target)
{
    call.reply(target.container);
    co_return {};
}

Task<> Service::act(rpc::CallOf<api::kContainerAct> call, Target target)
{
    QD_CO_TRY(checkAction(call.request()));
    if (endsTheProcess(call->verb))
        m_exits.expectExit(target.container);
    const auto action = resolved(call.request(), target.container);
    const auto done = co_await target.runtime->act(target.container.id, action);
    refresh();
    call.reply(done);
    co_return {};
}

Task<> Service::inspect(rpc::CallOf<api::kContainerInspect> call, Target target)
{
    QD_CO_TRY_ASSIGN(json, co_await target.runtime->inspect(target.container.id));
    call.reply(api::ContainerDetails{target.container, *json});
    co_return {};
}

Task<> Service::logs(rpc::CallOf<api::kContainerLogs> call, Target target)
{
    const auto request = resolved(call.request(), target.container);
    auto attached = attach(call.raw(), target.runtime->logs(target.container.id, request), false);
    co_return co_await attached;
}

Task<> Service::exec(rpc::CallOf<api::kContainerExec> call, Target target)
{
    QD_CO_TRY(checkExec(call.request()));
    if (target.container.state != Container::State::Running) {
        const bool isPaused = target.container.state == Container::State::Paused;
        co_return fail(
            code::conflict, QStringLiteral("Cannot run a command in %1: the container is %2.")
                                .arg(target.container.name, isPaused ? "paused" : "not running"));
    }
    const auto request = resolved(call.request(), target.container);
    auto attached =
        attach(call.raw(), target.runtime->exec(target.container.id, request), request.input);
    co_return co_await attached;
}

Result<void> Service::checkStreamLimit() const
{
    if (m_streams.children().size() + m_openingStreams + std::ssize(m_keptOutputs) < kMaxStreams)
        return {};
    return fail(
        code::limit, QStringLiteral("%1 already serves %2 log and exec streams.")
                         .arg(m_setup.nodes.selfName(), QString::number(kMaxStreams)));
}

Task<> Service::attach(rpc::CallPtr call, Task<std::unique_ptr<Attachment>> open, bool acceptsInput)
{
    QD_CO_TRY(checkStreamLimit());
    ++m_openingStreams;
    auto attachment = co_await open;
    --m_openingStreams;
    QD_CO_TRY(attachment);
    if (auto stream = call->stream())
        new AttachmentStream(std::move(*attachment), std::move(stream), acceptsInput, &m_streams);
    co_return {};
}

void Service::openUsage(api::ContainerScope scope, const rpc::CollectionDone &done)
{
    const auto node = m_setup.nodes.find(scope.node);
    if (!node)
        return done(fail(node.error()));
    if (*node != m_setup.nodes.self()) {
        scope.node = *node;
        const auto relay = std::make_shared<control::CollectionRelay>(
            m_setup.nodes.links(), *node, api::kContainerUsage.name, api::toMap(scope),
            api::kContainerUsage.keyField);
        return relay->start([relay, done](const Result<void> &started) {
            done(started ? Result<rpc::CollectionPtr>(relay) : fail(started.error()));
        });
    }
    if (!m_setup.unavailable.isEmpty())
        return done(fail(code::unsupported, m_setup.unavailable));
    m_usageFeeds.removeIf([](const auto &entry) { return entry.value().expired(); });
    rpc::CollectionPtr feed = m_usageFeeds.value(scope.id).lock();
    if (!feed)
        feed = std::make_shared<UsageFeed>(m_setup.runtimes, scope.id, m_setup.clock);
    m_usageFeeds.insert(scope.id, feed);
    done(feed);
}

} // namespace qd::containers
