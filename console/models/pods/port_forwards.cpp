// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/pods/port_forwards.h"

#include "console/client/kube/exec.h"
#include "shared/formats/kube/pod.h"

#include <QTcpServer>
#include <QTcpSocket>

namespace qd::models {
namespace {

/// `port` is a number, or the name of a container's port. 0 if the pod has no such port.
quint16 portInPod(const QJsonObject &pod, const QJsonValue &port)
{
    for (const QJsonObject &container : kube::objectsAt(pod, "spec.containers")) {
        for (const QJsonObject &declared : kube::objectsAt(container, "ports")) {
            if (port.isString() && declared.value("name") == port)
                return quint16(declared.value("containerPort").toInt());
        }
    }
    return quint16(port.toInt());
}

} // namespace

struct PortForwards::Forward {
    QTcpServer server; ///< owns the connections
    std::unique_ptr<kubeclient::Informer> pods;
    QString key;
    int remotePort = 0;
    QString ns;
    QString target;    ///< "service/web:80"
    QString chosenPod; ///< the pod that the user named, which need not be ready
    QString pod;       ///< where the next connection goes; empty: nowhere
    QJsonValue port;
    quint16 podPort = 0;
    QString error;
};

PortForwards::PortForwards(QObject *parent)
    : QObject(parent)
{
}

PortForwards::~PortForwards() = default;

void PortForwards::setModel(PodsModel *model)
{
    m_model = model;
    if (!model)
        return;
    connect(model, &PodsModel::connectionChanged, this, [this] {
        m_forwards.clear();
        Q_EMIT changed();
    });
}

QString PortForwards::start(const QString &key, int remotePort, int localPort)
{
    const QJsonObject object = m_model ? m_model->find(key) : QJsonObject();
    if (object.isEmpty() || !m_model->client())
        return tr("The object no longer exists.");
    if (remotePort < 1 || remotePort > 65'535 || localPort < 0 || localPort > 65'535)
        return tr("Invalid port; expected a number from 1 to 65535.");
    auto owned = std::make_unique<Forward>();
    Forward &forward = *owned;
    const QStringList parts = key.split(u'/');
    forward.key = key;
    forward.remotePort = remotePort;
    forward.ns = parts[1];
    forward.target = QStringLiteral("%1/%2:%3").arg(parts[0].toLower(), parts[2]).arg(remotePort);
    forward.port = remotePort;
    if (parts[0] == QLatin1String("Service")) {
        const QList<QJsonObject> ports = kube::objectsAt(object, "spec.ports");
        const auto port = std::ranges::find_if(ports, [remotePort](const QJsonObject &each) {
            return each["port"].toInt() == remotePort && each["protocol"].toString("TCP") == "TCP";
        });
        if (port == ports.end())
            return tr("The service has no TCP port %1.").arg(remotePort);
        forward.port = port->contains("targetPort") ? port->value("targetPort") : forward.port;
    } else if (parts[0] == QLatin1String("Pod")) {
        forward.chosenPod = forward.pod = parts[2];
    }
    const auto selector =
        kube::podSelectorOf(forward.chosenPod.isEmpty() ? object : m_model->workloadOf(object));
    if (!forward.server.listen(QHostAddress::LocalHost, quint16(localPort)))
        return tr("Cannot listen on 127.0.0.1:%1: %2")
            .arg(localPort)
            .arg(forward.server.errorString());
    forward.pods = std::make_unique<kubeclient::Informer>(
        *m_model->client(), kube::resourceOf(kube::Kind::Pod),
        selector ? kubeclient::Query{forward.ns, selector->toString()}
                 : kubeclient::Query{forward.ns, {}, "metadata.name=" + parts[2]});
    const auto choose = [this, &forward] { choosePod(forward); };
    connect(forward.pods.get(), &kubeclient::Informer::changed, this, choose);
    connect(forward.pods.get(), &kubeclient::Informer::stateChanged, this, choose);
    connect(
        &forward.server, &QTcpServer::newConnection, this, [this, &forward] { accept(forward); });
    m_forwards[forward.server.serverPort()] = std::move(owned);
    Q_EMIT changed();
    Q_EMIT started();
    return {};
}

void PortForwards::stop(int localPort)
{
    m_forwards.erase(localPort);
    Q_EMIT changed();
}

void PortForwards::choosePod(Forward &forward)
{
    const auto &pods = forward.pods->objects();
    const auto isUsable = [&forward](const QJsonObject &pod) {
        const bool isChosen = kube::stringAt(pod, "metadata.name") == forward.chosenPod;
        return kube::stringAt(pod, "status.phase") == QLatin1String("Running") &&
               kube::stringAt(pod, "metadata.deletionTimestamp").isEmpty() &&
               (isChosen || kube::isPodReady(pod)) && portInPod(pod, forward.port) != 0;
    };
    QJsonObject pod = pods.value(forward.ns + u'/' + forward.pod);
    if (!isUsable(pod)) {
        const QList<QJsonObject> all = pods.values();
        const auto other = std::find_if(all.begin(), all.end(), isUsable);
        pod = other == all.end() ? QJsonObject() : *other;
        forward.error.clear();
    }
    forward.pod = kube::stringAt(pod, "metadata.name");
    forward.podPort = pod.isEmpty() ? 0 : portInPod(pod, forward.port);
    accept(forward);
    Q_EMIT changed();
}

/// While there is no pod, connections wait in the listener's queue.
void PortForwards::accept(Forward &forward)
{
    while (forward.podPort != 0 && forward.server.hasPendingConnections()) {
        if (!std::exchange(forward.error, {}).isEmpty())
            Q_EMIT changed();
        kubeclient::forwardConnection(
            *m_model->client(), forward.ns, forward.pod, forward.podPort,
            forward.server.nextPendingConnection(), [this, &forward](const Error &error) {
                forward.error = error.text();
                Q_EMIT changed();
            });
    }
}

QVariantList PortForwards::rows() const
{
    QVariantList rows;
    for (const auto &[localPort, forward] : m_forwards) {
        const QString error =
            forward->error.isEmpty() ? forward->pods->error().text() : forward->error;
        const bool hasPod = forward->podPort != 0;
        const QString state =
            hasPod ? tr("pod %1").arg(forward->pod) : tr("waiting for a ready pod");
        rows.append(QVariantMap{
            {"key", forward->key},
            {"remotePort", forward->remotePort},
            {"localPort", localPort},
            {"text", QStringLiteral("127.0.0.1:%1 → %2").arg(localPort).arg(forward->target)},
            {"state", error.isEmpty() ? state : error},
            {"tone", int(!error.isEmpty() ? Tone::Warn
                         : hasPod         ? Tone::Good
                                          : Tone::Busy)}});
    }
    return rows;
}

} // namespace qd::models
