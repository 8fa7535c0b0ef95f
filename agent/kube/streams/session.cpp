// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/streams/session.h"

#include "shared/base/log.h"

#include <QPointer>

namespace qd::kube::streams {
namespace {

constexpr int kHeartbeatMs = 5'000;

} // namespace

Session::Session(http::Answer answer, Opener opener, QObject *parent)
    : QObject(parent)
    , m_answer(std::move(answer))
    , m_opener(std::move(opener))
{
    // While input is paused, the client's pings are not read, and neither is its disconnection.
    // Heartbeats keep a live client from timing out, and make the write to a dead one fail.
    m_heartbeat.setInterval(kHeartbeatMs);
    connect(&m_heartbeat, &QTimer::timeout, this, [this] {
        m_client->heartbeat();
        flush();
    });
}

Session::~Session()
{
    while (!m_endpoints.empty())
        remove(m_endpoints.begin()->first);
    m_answer.abort();
}

void Session::start(Upgrade upgrade)
{
    m_client = std::move(upgrade.multiplexer);
    m_answer.upgrade(upgrade.responseFields, [this](const QByteArray &bytes) { receive(bytes); });
    const auto released = [self = QPointer(this)](void *) {
        if (self)
            QMetaObject::invokeMethod(self, &Session::disconnected, Qt::QueuedConnection);
    };
    m_answer.hold(std::shared_ptr<void>(nullptr, released));
    if (isConnected())
        receive({});
}

void Session::receive(const QByteArray &bytes)
{
    const auto events = m_client->receive(bytes);
    if (!events) {
        qCInfo(lcHttp).noquote() << "closing a pod stream:" << events.error().text();
        return hangUp();
    }
    for (const StreamEvent &event : *events)
        handle(event);
    if (m_client->isClosedByPeer())
        hangUp();
    else
        flush();
}

void Session::hangUp()
{
    m_answer.part(m_client->takeOutput());
    m_answer.end();
}

void Session::flush()
{
    if (m_answer.part(m_client->takeOutput()) || m_isOutputPaused)
        return;
    pauseOutput(true);
    m_answer.whenRoom([this] { pauseOutput(false); });
}

void Session::pauseOutput(bool paused)
{
    m_isOutputPaused = paused;
    for (const auto &entry : m_endpoints) {
        if (entry.second.attachment)
            entry.second.attachment->setPaused(paused);
    }
}

Session::Endpoint *Session::find(quint32 endpoint)
{
    const auto found = m_endpoints.find(endpoint);
    return found == m_endpoints.end() ? nullptr : &found->second;
}

void Session::open(quint32 endpoint, const api::PodStream &target)
{
    m_endpoints.try_emplace(endpoint);
    const TaskHandle opening =
        attach(endpoint, target).spawn(this, [this, endpoint](const Result<void> &attached) {
            if (!attached)
                end(endpoint, fail(attached.error()));
        });
    if (Endpoint *const state = find(endpoint))
        state->opening = opening;
}

Task<> Session::attach(quint32 endpoint, api::PodStream target)
{
    using containers::Attachment;
    auto opened = co_await m_opener(target);
    QD_CO_TRY(opened);
    Attachment *const attachment = opened->release();
    attachment->setParent(this);
    connect(
        attachment, &Attachment::output, this,
        [this, endpoint](const QByteArray &bytes, bool isStandardError) {
            output(endpoint, bytes, isStandardError);
            flush();
        });
    connect(attachment, &Attachment::inputWritten, this, [this, endpoint](qint64 bytes) {
        if (Endpoint *const state = find(endpoint))
            addUnwritten(*state, -bytes);
    });
    connect(
        attachment, &Attachment::finished, this,
        [this, endpoint](const Result<std::optional<int>> &exitCode) { end(endpoint, exitCode); });

    Endpoint &state = m_endpoints.at(endpoint); // remove() would have cancelled this task
    state.attachment = attachment;
    if (m_isOutputPaused)
        attachment->setPaused(true);
    if (state.size)
        attachment->resize(state.size->width(), state.size->height());
    if (!state.earlyInput.isEmpty())
        attachment->write(std::exchange(state.earlyInput, {}));
    if (state.isInputClosed)
        attachment->closeInput();
    co_return {};
}

void Session::end(quint32 endpoint, const Result<std::optional<int>> &exitCode)
{
    remove(endpoint);
    finished(endpoint, exitCode);
    flush();
}

void Session::write(quint32 endpoint, const QByteArray &bytes)
{
    Endpoint *const state = find(endpoint);
    if (!state || state->isInputClosed)
        return;
    addUnwritten(*state, bytes.size());
    if (state->attachment)
        state->attachment->write(bytes);
    else
        state->earlyInput += bytes;
}

void Session::closeInput(quint32 endpoint)
{
    Endpoint *const state = find(endpoint);
    if (state && !std::exchange(state->isInputClosed, true) && state->attachment)
        state->attachment->closeInput();
}

void Session::resize(quint32 endpoint, QSize size)
{
    Endpoint *const state = find(endpoint);
    if (state && state->attachment)
        state->attachment->resize(size.width(), size.height());
    else if (state)
        state->size = size;
}

void Session::remove(quint32 endpoint)
{
    Endpoint *const state = find(endpoint);
    if (!state)
        return;
    addUnwritten(*state, -state->unwrittenBytes);
    state->opening.cancel();
    if (state->attachment) {
        state->attachment->disconnect(this);
        state->attachment->deleteLater(); // it may be emitting a signal
    }
    m_endpoints.erase(endpoint);
}

void Session::addUnwritten(Endpoint &endpoint, qint64 bytes)
{
    const bool wasBlocked = endpoint.unwrittenBytes > kMaxUnwrittenBytes;
    endpoint.unwrittenBytes += bytes;
    if (wasBlocked == (endpoint.unwrittenBytes > kMaxUnwrittenBytes))
        return;
    m_blockedEndpoints += wasBlocked ? -1 : 1;
    m_answer.pauseInput(m_blockedEndpoints > 0);
    if (m_blockedEndpoints > 0)
        m_heartbeat.start();
    else
        m_heartbeat.stop();
}

} // namespace qd::kube::streams
