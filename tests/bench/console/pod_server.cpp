// SPDX-License-Identifier: GPL-3.0-or-later
#include "pod_server.h"

#include "shared/formats/kube/json.h"

#include <QElapsedTimer>
#include <QTcpServer>
#include <QTcpSocket>
#include <QTimer>
#include <QUrlQuery>

namespace qd::bench {
namespace {

constexpr int kNamespaces = 20;
constexpr int kNodes = 1000;

/// A running pod of a Deployment with 50 replicas, about 1.4 KB.
QByteArray generatedPod(int i, qint64 version)
{
    const quint64 noise = quint64(i + 1) * 0x9e3779b97f4a7c15U;
    return QByteArray(
        QString::asprintf(
            R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"app-%04d-5d8f7c9b6-%05d",)"
            R"("generateName":"app-%04d-5d8f7c9b6-",)"
            R"("namespace":"team-%02d","resourceVersion":"%lld",)"
            R"("uid":"%08x-0000-4000-8000-%012x","creationTimestamp":"2026-01-05T10:%02d:00Z",)"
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
            i / 50, i, i / 50, i / 50 % kNamespaces, version, uint(noise), i, i % 60, i / 50,
            i / 50, i % kNodes, i >> 16, (i >> 8) & 255, i & 255, i % 60, int(version % 7), noise,
            ~noise, i % 60)
            .toLatin1());
}

QJsonObject ownedFields(const QString &names)
{
    QJsonObject fields{{".", QJsonObject()}};
    for (const QString &name : names.split(u' '))
        fields.insert("f:" + name, QJsonObject());
    return fields;
}

/// The entries of the controller manager and the kubelet, as a member of a pod's metadata.
QByteArray podManagedFields()
{
    QJsonObject container =
        ownedFields("image imagePullPolicy name terminationMessagePath terminationMessagePolicy");
    container["f:ports"] = QJsonObject{
        {R"(k:{"containerPort":8080,"protocol":"TCP"})", ownedFields("containerPort protocol")}};
    container["f:resources"] = QJsonObject{{"f:requests", ownedFields("cpu memory")}};
    QJsonObject spec = ownedFields("dnsPolicy enableServiceLinks restartPolicy schedulerName "
                                   "securityContext terminationGracePeriodSeconds");
    spec["f:containers"] = QJsonObject{{R"(k:{"name":"app"})", container}};
    QJsonObject metadata = ownedFields("generateName ownerReferences");
    metadata["f:labels"] = ownedFields("app pod-template-hash");
    QJsonObject conditions;
    for (const char *type :
         {"ContainersReady", "Initialized", "PodReadyToStartContainers", "Ready"})
        conditions[QString(R"(k:{"type":"%1"})").arg(type)] =
            ownedFields("lastProbeTime lastTransitionTime status type");
    QJsonObject status =
        ownedFields("containerStatuses hostIP hostIPs phase podIP podIPs startTime");
    status["f:conditions"] = conditions;
    const auto entry = [](const char *manager, const QJsonObject &fields) {
        return kube::toCompactJson(
            {{"manager", manager},
             {"operation", "Update"},
             {"apiVersion", "v1"},
             {"time", "2026-01-05T11:00:00Z"},
             {"fieldsType", "FieldsV1"},
             {"fieldsV1", fields}});
    };
    return R"("managedFields":[)" +
           entry("kube-controller-manager", {{"f:metadata", metadata}, {"f:spec", spec}}) + ',' +
           entry("kubelet", {{"f:status", status}}) + "],";
}

struct Served {
    QByteArray managedFields;
    QList<int> order; ///< of the pods, by namespace and name
    QByteArrayList rows;
    QByteArrayList nodes;

    QByteArray pod(int i, qint64 version) const
    {
        QByteArray text = generatedPod(i, version);
        return text.insert(text.indexOf(R"("labels")"), managedFields);
    }
    QByteArray row(int i, qint64 version) const
    {
        const QByteArray text = pod(i, version);
        const QString cells = QString::asprintf(
            R"("app-%04d-5d8f7c9b6-%05d","1/1","Running","%d","357d","10.%d.%d.%d","node-%d",)"
            R"("\u003cnone\u003e","\u003cnone\u003e")",
            i / 50, i, int(version % 7), i >> 16, (i >> 8) & 255, i & 255, i % kNodes);
        return R"({"cells":[)" + cells.toLatin1() +
               R"(],"object":{"kind":"PartialObjectMetadata","apiVersion":"meta.k8s.io/v1",)" +
               text.left(text.indexOf(R"(,"spec":)")).mid(text.indexOf(R"("metadata")")) + "}}";
    }
};

void streamPodChanges(QTcpSocket *socket, const Served &served, bool asTable)
{
    QElapsedTimer clock;
    clock.start();
    auto *const timer = new QTimer(socket);
    timer->callOnTimeout([socket, served, asTable, clock, done = qint64(0)]() mutable {
        QByteArray events;
        for (; done < clock.elapsed(); ++done) {
            const int i = int(done * 7919 % served.rows.size());
            events += R"({"type":"MODIFIED","object":)";
            events += asTable ? R"({"kind":"Table","rows":[)" + served.row(i, done + 2) + "]}"
                              : served.pod(i, done + 2);
            events += "}\n";
        }
        if (!events.isEmpty())
            socket->write(QByteArray::number(events.size(), 16) + "\r\n" + events + "\r\n");
    });
    timer->start(10);
}

void servePodRequest(QTcpSocket *socket, const Served &served)
{
    if (!socket->peek(socket->bytesAvailable()).contains("\r\n\r\n"))
        return;
    const QByteArray head = socket->readAll();
    const bool asTable = head.contains("as=Table");
    const QUrl url(QString::fromLatin1(head.split(' ').value(1)));
    const QUrlQuery query(url);
    const bool isPods = url.path() == u"/api/v1/pods";
    const QByteArrayList &rows = isPods ? served.rows : served.nodes;
    const qsizetype count = isPods || url.path().endsWith("/nodes") ? rows.size() : 0;
    if (query.hasQueryItem("watch")) {
        socket->write("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
        if (isPods)
            streamPodChanges(socket, served, asTable);
        return;
    }
    const qsizetype from = query.queryItemValue("continue").toInt();
    const qsizetype to = qMin(count, from + query.queryItemValue("limit").toInt());
    QByteArrayList items = rows.mid(from, to - from);
    for (qsizetype i = from; isPods && !asTable && i < to; ++i)
        items[i - from] = served.pod(served.order[i], 1);
    const QByteArray tableStart =
        R"("},"columnDefinitions":[{"name":")" +
        QByteArray("Name,Ready,Status,Restarts,Age,IP,Node,Nominated Node,Readiness Gates")
            .replace(",", R"("},{"name":")") +
        R"("}],"rows":[)";
    const QByteArray body = R"({"metadata":{"resourceVersion":"1","continue":")" +
                            (to < count ? QByteArray::number(to) : QByteArray()) +
                            (asTable ? tableStart : R"("},"items":[)") + items.join(',') + "]}";
    socket->write(
        "HTTP/1.1 200 OK\r\nContent-Length: " + QByteArray::number(body.size()) + "\r\n\r\n");
    socket->write(body);
}

} // namespace

PodServer::PodServer(int pods, bool hasManagedFields)
{
    Served texts{hasManagedFields ? podManagedFields() : QByteArray(), QList<int>(pods), {}, {}};
    std::iota(texts.order.begin(), texts.order.end(), 0);
    std::ranges::stable_sort(texts.order, {}, [](int i) { return i / 50 % kNamespaces; });
    for (const int i : std::as_const(texts.order))
        texts.rows.append(texts.row(i, 1));
    for (int i = 0; i < kNodes; ++i)
        texts.nodes.append(
            QString(R"({"cells":["node-%1","Ready"],"object":{"metadata":{%2"name":"node-%1"}}})")
                .arg(i)
                .arg(QString::fromLatin1(texts.managedFields))
                .toLatin1());
    printf(
        "Table rows of %lld bytes, %s managedFields\n", texts.rows.value(0).size(),
        hasManagedFields ? "with" : "without");
    fflush(stdout);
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
