// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/docker_view/view.h"

#include "agent/containers/service/attachment_stream.h"
#include "agent/kube/docker_view/grants.h"
#include "agent/kube/streams/attachments.h"
#include "shared/net/rpc/serve.h"

#include <QPointer>
#include <numeric>

namespace qd::kube::dockerview {
namespace {

constexpr int kForwardDeadlineMs = 30'000;
/// The connection to the voter takes 128 calls, and the worker needs some of them itself.
constexpr int kMaxForwarded = 104;
constexpr int kMaxForwardedOfNamespace = 80;
/// A namespace gets a burst of events about refused calls, and then one a minute.
constexpr qint64 kRefusalIntervalMs = 60'000;
constexpr qint64 kRefusalBurst = 5;

QByteArray responseFields(const char *type)
{
    return QByteArray("Content-Type: ") + type + "\r\nApi-Version: " + kApiVersion +
           "\r\nOstype: linux\r\nServer: Docker/" + kEngineVersion + " (linux)\r\n";
}

/// Copies a body into a response, at the client's pace. It deletes itself.
class Relay final : public QObject {
public:
    Relay(http::Answer answer, QObject *parent)
        : QObject(parent)
        , m_answer(std::move(answer))
    {
        m_answer.hold(std::shared_ptr<void>(nullptr, [self = QPointer(this)](void *) {
            if (self)
                self->deleteLater();
        }));
    }
    ~Relay() override
    {
        if (m_body)
            m_body->disconnect(this);
        m_answer.abort();
    }

    Task<> run(Call::Operation operation, Task<AttachmentPtr> opening)
    {
        auto opened = co_await opening;
        QD_CO_TRY(opened);
        if (operation == Call::Restart) {
            m_answer.send({204, {}, {}});
            co_return {};
        }
        m_body = std::move(*opened);
        connect(m_body.get(), &containers::Attachment::output, this, &Relay::copy);
        connect(m_body.get(), &containers::Attachment::finished, this, [this](const auto &end) {
            end ? m_answer.end() : m_answer.abort();
        });
        const char *logType = "application/vnd.docker.multiplexed-stream";
        m_answer.begin(200, responseFields(operation == Call::Logs ? logType : "application/json"));
        co_return {};
    }

private:
    void copy(const QByteArray &bytes)
    {
        if (m_answer.part(bytes))
            return;
        m_body->setPaused(true);
        m_answer.whenRoom([this] { m_body->setPaused(false); });
    }

    http::Answer m_answer;
    AttachmentPtr m_body;
};

} // namespace

View::View(
    const Context &context, const control::FeatureContext &agent, streams::PodReader &pods,
    images::ImageService &images, VoterLink voter)
    : m_context(context)
    , m_voter(std::move(voter))
{
    rpc::serve(agent.methods, api::kPodImagePorts, [&images](const auto &call) {
        call.reply(exposedPortsOf(images, call->digest).map([](const QStringList &ports) {
            return api::ImagePorts{ports};
        }));
    });
    if (m_voter)
        return;

    m_responses.emplace(context, agent, pods, images);
    rpc::serve(agent.methods, api::kWorkerDockerCall, [this](const auto &call) {
        const Viewer viewer{{Kind::Pod, call->ns, call->pod}, call->uid};
        const TaskHandle opening = serveWorker(call.raw(), viewer, call->method, call->target)
                                       .spawn(&m_open, [call](const Result<void> &opened) {
                                           if (!opened)
                                               call.reply(fail(opened.error()));
                                       });
        call.raw()->onCancel([opening] { opening.cancel(); });
    });
    rpc::serve(agent.methods, api::kAppDockerView, [this](const auto &call) {
        changeGrant(m_context, call.request()).spawn(&m_open, call);
    });
}

void View::serve(const Viewer &viewer, const http::Request &request, const http::Answer &answer)
{
    const QByteArray method = request.methodName.toByteArray();
    const QByteArray target = request.path.toByteArray() + '?' + request.query.toByteArray();
    const auto call = parseCall(method, target);
    if (!call)
        return refuse(viewer, answer, call.error());
    if (call->operation == Call::Ping)
        return answer.send({200, responseFields("text/plain; charset=utf-8"), "OK"});

    auto *const relay = new Relay(answer, &m_open);
    if (m_voter) {
        ++m_forwarded[viewer.key.ns];
        connect(relay, &QObject::destroyed, this, [this, ns = viewer.key.ns] {
            if (--m_forwarded[ns] == 0)
                m_forwarded.remove(ns);
        });
    }
    relay
        ->run(
            call->operation,
            m_voter ? forward(viewer, method, target) : m_responses->open(viewer, *call))
        .spawn(relay, [this, viewer, answer](const Result<void> &started) {
            if (!started)
                refuse(viewer, answer, started.error());
        });
}

Task<AttachmentPtr> View::forward(Viewer viewer, QByteArray method, QByteArray target)
{
    const auto connection = m_voter();
    if (!connection)
        co_return fail(code::unreachable, "this worker is not connected to a voter");
    if (m_forwarded.value(viewer.key.ns) > kMaxForwardedOfNamespace ||
        std::reduce(m_forwarded.cbegin(), m_forwarded.cend()) > kMaxForwarded)
        co_return fail(
            code::limit, "too many open calls for a worker; run this service on a voter");

    const api::DockerCall request{viewer.key.ns, viewer.key.name, viewer.uid, method, target};
    std::shared_ptr<rpc::Stream> stream;
    auto opening = fromCallback<QCborMap>([&](const auto &done) {
        stream = connection->open(
            api::kWorkerDockerCall.name, api::toMap(request), kForwardDeadlineMs, done);
    });
    QD_CO_TRY(co_await opening);
    co_return streams::attachRemote(stream, "of a voter");
}

Task<> View::serveWorker(rpc::CallPtr call, Viewer viewer, QByteArray method, QByteArray target)
{
    QD_CO_TRY_ASSIGN(scope, scopeOf(m_context.state(), viewer));
    const ObjectPtr node = m_context.state().find({Kind::Node, {}, scope->pod->nodeName});
    if (!node ||
        stringAt(node->json, "status.nodeInfo.machineID") != call->caller().identity.nodeId)
        co_return fail(code::denied, "the pod does not run on this worker");
    QD_CO_TRY_ASSIGN(parsed, parseCall(method, target));
    auto body = co_await m_responses->open(viewer, *parsed);
    QD_CO_TRY(body);
    if (const auto stream = call->stream())
        new containers::AttachmentStream(std::move(*body), stream, false, &m_open);
    co_return {};
}

void View::refuse(const Viewer &viewer, const http::Answer &answer, const Error &error)
{
    static const QHash<QString, int> statuses{
        {code::badInput, 400}, {code::denied, 403}, {code::notFound, 404}, {code::limit, 429}};
    answer.send(
        {statuses.value(error.code, 503), responseFields("application/json"),
         toCompactJson({{"message", error.text()}}) + '\n'});

    const ObjectPtr pod = m_context.state().find(viewer.key);
    const qint64 nowMs = m_context.clock.monotonicMs();
    m_refusalDueMs.removeIf([nowMs](const auto &each) { return each.value() <= nowMs; });
    const qint64 dueMs = m_refusalDueMs.value(viewer.key.ns, nowMs) + kRefusalIntervalMs;
    if (error.code != code::denied || !pod || dueMs > nowMs + kRefusalBurst * kRefusalIntervalMs)
        return;
    m_refusalDueMs[viewer.key.ns] = dueMs;
    m_context.events.record(*pod, "kubelet", EventType::Warning, "DockerCallRefused", error.text());
}

} // namespace qd::kube::dockerview
