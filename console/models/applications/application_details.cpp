// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/applications/application_details.h"

#include "console/client/app_methods/applications.h"
#include "console/client/app_orders/deployment.h"
#include "console/models/common/guarded_client.h"
#include "console/models/common/recorded_workflow.h"

#include <QJSEngine>
#include <QTcpSocket>
#include <QUrl>

namespace qd::models {
namespace {

constexpr int kDetailsPollMs = 5000;
constexpr int kTimelinePollMs = 15'000; ///< it reads all of the cluster's events
constexpr int kProbeTimeoutMs = 2000;

Task<QJsonObject> operate(session::Client *client, QString operation, QJsonObject request)
{
    if (operation == u"abort" || operation == u"dismiss") {
        const QStringList key = request.value("name").toString().split(u'/');
        const auto end = operation == u"abort" ? deploy::abortDeployment : deploy::forgetDeployment;
        const kubeclient::Client kube(kubeclient::sessionTransport(*client));
        QD_CO_TRY(co_await end(kube, key[0], key.value(1)));
        co_return QJsonObject();
    }
    const auto *const guard = qobject_cast<GuardedClient *>(client);
    const applications::Context context{*client, {}, guard ? &guard->inner() : nullptr};
    auto running = recorded(
        client, applicationCall(operation, request),
        applications::callByName(context, operation, request));
    co_return co_await running;
}

} // namespace

ApplicationDetails::ApplicationDetails(QObject *parent)
    : VisibleModel(parent)
{
    m_throttleMs = 700;
    m_poll.setSingleShot(true);
    connect(&m_poll, &QTimer::timeout, this, invalidator());
    connect(this, &ApplicationDetails::revealedChanged, this, invalidator());
}

void ApplicationDetails::follow(session::Client *client)
{
    m_scope = client ? std::make_unique<QObject>() : nullptr;
    m_records.follow(client, api::kApplications, [this] {
        if (std::exchange(m_record, m_records.rows.value(m_key)) != m_records.rows.value(m_key))
            invalidate();
    });
    m_isReading = m_revealed = false;
    m_info = {};
    m_error.clear();
    Q_EMIT revealedChanged();
    Q_EMIT changed();
}

void ApplicationDetails::refresh()
{
    if (!m_scope)
        return;
    if (std::exchange(m_isReading, true))
        return invalidate();
    QJsonObject request{{"name", m_key}};
    if (m_revealed)
        request["reveal"] = true;
    auto reading = operate(session()->client(), m_operation, request);
    std::move(reading).spawn(m_scope.get(), [this](const Result<QJsonObject> &result) {
        m_info = result.value_or(m_info);
        m_isReading = false;
        m_error = result ? QString() : result.error().text();
        const int pauseMs = m_operation == u"show" ? kDetailsPollMs : kTimelinePollMs;
        m_poll.start(m_info.value("deployment")["running"].toBool() ? m_throttleMs : pauseMs);
        Q_EMIT changed();
    });
}

void ApplicationRequests::setClient(session::Client *client)
{
    m_scope = client ? std::make_unique<QObject>() : nullptr;
    Q_EMIT abandoned();
}

void ApplicationRequests::send(
    const QString &operation, const QJsonObject &request, const QJSValue &onEnd)
{
    const auto finish = [this, onEnd](const Result<QJsonObject> &reply) {
        const QJSValue fields = qjsEngine(this)->toScriptValue(reply.value_or(QJsonObject()));
        onEnd.call({reply ? QString() : reply.error().text(), fields});
    };
    if (!m_scope)
        return finish(fail(code::unreachable, tr("Not connected")));
    operate(session()->client(), operation, request).spawn(m_scope.get(), finish);
}

void ApplicationRequests::probe(const QString &url, const QJSValue &onEnd)
{
    auto *const socket = new QTcpSocket(this);
    auto *const timer = new QTimer(socket);
    const auto finish = [socket, timer, onEnd] {
        timer->stop();
        socket->disconnect(timer);
        socket->deleteLater();
        onEnd.call({socket->state() == QTcpSocket::ConnectedState});
    };
    connect(timer, &QTimer::timeout, timer, finish);
    connect(socket, &QTcpSocket::connected, timer, finish);
    connect(socket, &QTcpSocket::errorOccurred, timer, finish);
    const QUrl target(url);
    timer->start(url.isEmpty() ? 0 : kProbeTimeoutMs);
    if (!url.isEmpty())
        socket->connectToHost(target.host(), target.port(target.scheme() == u"https" ? 443 : 80));
}

} // namespace qd::models
