// SPDX-License-Identifier: GPL-3.0-or-later
#include "pod_server.h"

#include <QElapsedTimer>
#include <QTcpServer>
#include <QTcpSocket>
#include <QTimer>
#include <QUrlQuery>

namespace qd::bench {
namespace {

/// A running pod of a Deployment with 50 replicas, about 1.4 KB.
QByteArray generatedPod(int i, qint64 version)
{
    const quint64 noise = quint64(i + 1) * 0x9e3779b97f4a7c15U;
    return QByteArray(
        QString::asprintf(
            R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"app-%04d-5d8f7c9b6-%05d",)"
            R"("generateName":"app-%04d-5d8f7c9b6-",)"
            R"("namespace":"default","resourceVersion":"%lld",)"
            R"("uid":"%016llx-0000-%014x","creationTimestamp":"2026-01-05T10:%02d:00Z",)"
            R"("labels":{"app":"app-%04d","pod-template-hash":"5d8f7c9b6"},"ownerReferences":[{)"
            R"("apiVersion":"apps/v1","kind":"ReplicaSet",)"
            R"("name":"app-%04d-5d8f7c9b6","controller":true}]},)"
            R"("spec":{"nodeName":"node-%d","restartPolicy":"Always","dnsPolicy":"ClusterFirst",)"
            R"("terminationGracePeriodSeconds":30,"serviceAccountName":"default","containers":[{)"
            R"("name":"app","image":"registry.example/app:1.4.2","imagePullPolicy":"IfNotPresent",)"
            R"("ports":[{"containerPort":8080,"protocol":"TCP"}],)"
            R"("resources":{"requests":{"cpu":"100m",)"
            R"("memory":"64Mi"}}}]},"status":{"phase":"Running","podIP":"10.%d.%d.%d",)"
            R"("qosClass":"Burstable","startTime":"2026-01-05T11:00:00Z","conditions":[)"
            R"({"type":"PodScheduled","status":"True",)"
            R"("lastTransitionTime":"2026-01-05T11:00:00Z"},)"
            R"({"type":"Ready","status":"True","lastTransitionTime":"2026-01-05T11:%02d:00Z"}],)"
            R"("containerStatuses":[{"name":"app","ready":true,"restartCount":%d,)"
            R"("image":"registry.example/app:1.4.2","containerID":"native://%016llx%016llx",)"
            R"("state":{"running":{"startedAt":"2026-01-05T11:%02d:00Z"}}}]}})",
            i / 50, i, i / 50, version, noise, i, i % 60, i / 50, i / 50, i % 1000, i >> 16,
            (i >> 8) & 255, i & 255, i % 60, int(version % 7), noise, ~noise, i % 60)
            .toLatin1());
}

void streamPodChanges(QTcpSocket *socket, int pods)
{
    QElapsedTimer clock;
    clock.start();
    auto *const timer = new QTimer(socket);
    timer->callOnTimeout([socket, pods, clock, done = qint64(0)]() mutable {
        QByteArray events;
        for (; done < clock.elapsed(); ++done) {
            events += R"({"type":"MODIFIED","object":)" +
                      generatedPod(int(done * 7919 % pods), done + 2) + "}\n";
        }
        if (!events.isEmpty())
            socket->write(QByteArray::number(events.size(), 16) + "\r\n" + events + "\r\n");
    });
    timer->start(10);
}

void servePodRequest(QTcpSocket *socket, const QByteArrayList &pods)
{
    if (!socket->peek(socket->bytesAvailable()).contains("\r\n\r\n"))
        return;
    const QUrl url(QString::fromLatin1(socket->readAll().split(' ').value(1)));
    const QUrlQuery query(url);
    const qsizetype count = url.path().endsWith("/pods") ? pods.size() : 0;
    if (query.hasQueryItem("watch")) {
        socket->write("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
        if (count > 0)
            streamPodChanges(socket, int(count));
        return;
    }
    const qsizetype from = query.queryItemValue("continue").toInt();
    const qsizetype to = qMin(count, from + query.queryItemValue("limit").toInt());
    const QByteArray body = R"({"metadata":{"resourceVersion":"1","continue":")" +
                            (to < count ? QByteArray::number(to) : QByteArray()) +
                            R"("},"items":[)" + pods.mid(from, to - from).join(',') + "]}";
    socket->write(
        "HTTP/1.1 200 OK\r\nContent-Length: " + QByteArray::number(body.size()) + "\r\n\r\n" +
        body);
}

} // namespace

PodServer::PodServer(int pods)
{
    QByteArrayList texts;
    for (int i = 0; i < pods; ++i)
        texts.append(generatedPod(i, 1));
    auto *const server = new QTcpServer;
    server->listen(QHostAddress::LocalHost);
    m_port = server->serverPort();
    QObject::connect(server, &QTcpServer::newConnection, server, [server, texts] {
        while (QTcpSocket *const socket = server->nextPendingConnection()) {
            QObject::connect(socket, &QTcpSocket::disconnected, socket, &QObject::deleteLater);
            QObject::connect(socket, &QTcpSocket::readyRead, socket, [socket, texts] {
                servePodRequest(socket, texts);
            });
        }
    });
    server->moveToThread(&m_thread);
    QObject::connect(&m_thread, &QThread::finished, server, &QObject::deleteLater);
    m_thread.start();
}

PodServer::~PodServer()
{
    m_thread.quit();
    m_thread.wait();
}

QByteArray PodServer::kubeconfig() const
{
    return R"({"contexts":[{"name":"bench","context":{"cluster":"bench"}}],)"
           R"("clusters":[{"name":"bench","cluster":{"server":"http://127.0.0.1:)" +
           QByteArray::number(m_port) + R"("}}]})";
}

} // namespace qd::bench
