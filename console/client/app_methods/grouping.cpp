// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_methods/grouping.h"

#include "shared/base/host_port.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/restricted_ports.h"
#include "shared/protocol/application/workloads.h"

namespace qd::applications {
namespace {

using kube::objectsAt;
using kube::stringAt;

QString partPath(const QString &kind, const QString &ns, const QString &name)
{
    return kind.toLower() + (kind.endsWith(u's') ? "es/" : "s/") + ns + u'/' + name;
}

QString portsOf(const QJsonObject &service)
{
    QStringList ports;
    for (const QJsonObject &port : objectsAt(service, "spec.ports")) {
        const int nodePort = port["nodePort"].toInt();
        ports += QString::number(port["port"].toInt()) +
                 (nodePort > 0 ? u':' + QString::number(nodePort) : QString()) + u'/' +
                 port["protocol"].toString("TCP");
    }
    return ports.join(", ");
}

} // namespace

Health healthOf(const QJsonObject &object, const deploy::Status &status)
{
    const QString kind = stringAt(object, "kind");
    const bool isDone = status.state == deploy::Status::Done;
    if (status.state >= deploy::Status::Failing)
        return Failing;
    if (!kube::valueAt(object, "spec.template").isObject() || isStopped(object))
        return isDone || kind == u"Job" ? Idle : Progressing;
    if (kube::boolAt(object, "spec.paused"))
        return Degraded;
    if (isDone)
        return readyOf(object) > 0 ? Healthy : Idle;
    const bool isRolling =
        !status.text.endsWith(u" ready") ||
        stringAt(kube::findCondition(object, "Progressing"), "reason") == u"ReplicaSetUpdated" ||
        kube::integerAt(
            object, kind == u"DaemonSet" ? "status.currentNumberScheduled" : "status.replicas") !=
            replicasOf(object);
    return isRolling ? Progressing : readyOf(object) > 0 ? Degraded : Failing;
}

ObjectState::State stateFor(Health health)
{
    using State = ObjectState::State;
    return std::array{
        State::Stopped, State::Running, State::Deploying, State::Degraded, State::Down}
        .at(health);
}

ObjectState Group::stateWith(ObjectState known) const
{
    if (known.id.isEmpty())
        return {.state = stateFor(tone), .cause = cause};
    if (known.state <= ObjectState::State::Running && !recordFault.isEmpty())
        return {.state = ObjectState::State::Degraded, .cause = recordFault};
    return known;
}

QString ingressUrl(const IngressSettings &ingress, const QString &host, bool isTls)
{
    const int port = isTls ? ingress.httpsPort : ingress.httpPort;
    return (isTls ? "https://" : "http://") +
           (port == (isTls ? 443 : 80) ? host : formatHostPort(host, quint16(port)));
}

void Group::addPart(const QString &name, const QString &path, Health state, const QString &note)
{
    if (parts.size() < kMaxParts || state > tone)
        parts[name] =
            QVariantMap{{"name", name}, {"note", note}, {"tone", int(state)}, {"path", path}};
    if (path.isEmpty() && state >= Degraded) // a part without an object
        recordFault = name + ": " + note;
    if (state > std::max(tone, Healthy))
        cause = name + ": " + note;
    tone = std::max(tone, state);
}

QStringList Grouping::usersOf(const QJsonObject &object) const
{
    if (const QString owner = deploy::ownerOf(object); !owner.isEmpty())
        return {owner};
    const QString kind = stringAt(object, "kind");
    const QString ns = stringAt(object, "metadata.namespace");
    const QString name = stringAt(object, "metadata.name");
    const auto labels = kube::stringMapAt(object, "metadata.labels");
    if (!podTemplateOf(object).isEmpty())
        return {ns + u'/' + labels.value(deploy::kInstanceLabel, labels.value("app", name))};
    QStringList users = m_users.value(partPath(kind, ns, name));
    if (name.section(u'-', -1) == QString::number(name.section(u'-', -1).toUInt())) // an ordinal
        users += m_users.value(partPath(kind, ns, name.section(u'-', 0, -2) + "-*"));
    if (const auto selector = kube::podSelectorOf(object); selector && kind == u"Service") {
        for (const auto &[podLabels, key] : m_podLabels.value(ns)) {
            if (selector->matches(podLabels))
                users += key;
        }
    }
    for (const QJsonObject &rule : objectsAt(object, "spec.rules")) {
        for (const QJsonObject &path : objectsAt(rule, "http.paths"))
            users += m_users.value(partPath("Service", ns, stringAt(path, "backend.service.name")));
    }
    users.removeDuplicates();
    return users;
}

// NOLINTNEXTLINE(misc-no-recursion): the JSON parser limits the depth
void Grouping::addReferences(const QString &key, const QString &ns, const QJsonValue &value)
{
    for (const auto &element : value.toArray())
        addReferences(key, ns, element);
    const QJsonObject fields = value.toObject();
    if (fields.contains(u"claimName"))
        m_users[partPath("PersistentVolumeClaim", ns, stringAt(fields, "claimName"))] += key;
    for (auto field = fields.begin(); field != fields.end(); ++field) {
        const QJsonValue child = *field;
        const QString name = child["secretName"].toString(child["name"].toString());
        for (const QString kind : {"ConfigMap", "Secret"}) { // as in secretRef and secretKeyRef
            if (!name.isEmpty() && field.key().startsWith(kind, Qt::CaseInsensitive))
                groups[key].addPart(kind + u'/' + name, partPath(kind, ns, name), {}, {});
        }
        addReferences(key, ns, child);
    }
}

void Grouping::addRoutes(Group &group, const QString &source, const QString &path) const
{
    for (const IngressRoute &route : routes) {
        if (route.source != source)
            continue;
        if (source.startsWith(u"unit/") && !route.host.contains(u'*'))
            group.urls += ingressUrl(ingress, route.host, !route.tlsSecret.isEmpty()) + route.path;
        const auto certificate = certificates.find(route.tlsSecret);
        if (route.state != IngressRoute::State::Active && group.tone == Healthy)
            group.addPart(route.host, path, Degraded, route.message);
        if (certificate != certificates.end() && certificate->state != TlsCertificate::State::Valid)
            group.addPart(route.host, path, Degraded, "TLS: " + certificate->message);
    }
}

void Grouping::addUrls(Group &group, const QJsonObject &object) const
{
    QStringList secured;
    for (const QJsonObject &tls : objectsAt(object, "spec.tls"))
        secured += kube::stringsAt(tls, "hosts");
    for (const QJsonObject &rule : objectsAt(object, "spec.rules")) {
        if (const QString host = stringAt(rule, "host"); kube::isDnsSubdomain(host))
            group.urls.prepend(ingressUrl(ingress, host, secured.contains(host)));
    }
    QStringList balancers;
    for (const QJsonObject &each : objectsAt(object, "status.loadBalancer.ingress"))
        balancers += each["ip"].toString(each["hostname"].toString(nodeAddress));
    const QStringList anyNode{nodeAddress, addressBook.value(0).address};
    const QString host =
        session::reachableHost(addressBook, balancers.isEmpty() ? anyNode : balancers);
    for (const QJsonObject &port : kube::unclosedPortsOf(object)) {
        const auto number = quint16(port[balancers.isEmpty() ? "nodePort" : "port"].toInt());
        if (number > 0 && !host.isEmpty() && stringAt(port, "protocol") != u"UDP")
            group.urls += (number == 443 ? "https://" : "http://") + formatHostPort(host, number);
    }
}

void Grouping::addObject(const QJsonObject &object)
{
    using deploy::Status;
    const QString ns = stringAt(object, "metadata.namespace");
    const QString name = stringAt(object, "metadata.name");
    const QString kind = stringAt(object, "kind");
    if (stringAt(objectsAt(object, "metadata.ownerReferences").value(0), "kind") == u"CronJob")
        return;
    if (!kube::annotationOf(object, "quarterdeck/address-of").isEmpty()) { // a helper of Compose
        m_users.insert(partPath(kind, ns, name), {});
        return;
    }
    Status status = deploy::statusOf(object);
    if (kind == u"Ingress" && objectsAt(object, "status.loadBalancer.ingress").isEmpty())
        status = {Status::Waiting, QObject::tr("No ingress has given it an address")};
    if (status.state != Status::Done)
        status = diagnoses.value(deploy::identityOf(object), status);
    const Health tone = healthOf(object, status);
    const QString path = partPath(kind, ns, name);
    const QStringList users = m_users[path] = usersOf(object);
    for (const QString &key : users) {
        Group &group = groups[key];
        const bool isPlain = status.text == u"Applied";
        group.addPart(deploy::nameOf(object), path, tone, isPlain ? portsOf(object) : status.text);
        (users.size() == 1 ? group.objects : group.shared) += object;
        group.isStopped = (group.isStopped || isStopped(object)) && group.tone == Idle;
        group.hasNewerImage |= !newerImageOf(object).isEmpty();
        if (!kube::annotationOf(object, "meta.helm.sh/release-name").isEmpty())
            group.source = "helm";
        else if (group.source.isEmpty())
            group.source = kube::annotationOf(object, deploy::kSourceAnnotation);
        addUrls(group, object);
        addRoutes(group, kind.toLower() + u'/' + ns + u'/' + name, path);
        const QJsonObject pod = podTemplateOf(object);
        if (!pod.isEmpty())
            m_podLabels[ns].append({kube::stringMapAt(pod, "metadata.labels"), key});
        addReferences(key, ns, pod["spec"]);
        for (const QJsonObject &claim : objectsAt(object, "spec.volumeClaimTemplates")) {
            const QString pattern = stringAt(claim, "metadata.name") + u'-' + name + "-*";
            m_users[partPath("PersistentVolumeClaim", ns, pattern)] += key;
        }
    }
}

void Grouping::addRevision(const deploy::Revision &revision)
{
    const deploy::Application &app = revision.application;
    Group &group = groups[app.ns + u'/' + app.name];
    group.source = app.source;
    group.revision = revision.number;
    if (app.source == u"helm") {
        const QString state = stringAt(revision.record, "metadata.labels.status");
        const auto tone = state.startsWith(u"pending") ? Progressing : Idle;
        group.summary = app.note.section(u':', 0, 0);
        group.addPart("Helm", {}, state == u"failed" ? Failing : tone, app.note);
    }
    for (const QJsonObject &object : app.objects) {
        const QString ns = kube::valueAt(object, "metadata.namespace").toString(app.ns);
        const QString kind = stringAt(object, "kind");
        const bool isWatched = kind == u"Service" || kind == u"Ingress" ||
                               (!podTemplateOf(object).isEmpty() && kind != u"ReplicaSet" &&
                                !stringAt(object, "apiVersion").contains(u'.'));
        if (isWatched && !kube::valueAt(object, "spec.ttlSecondsAfterFinished").isDouble() &&
            !m_users.contains(partPath(kind, ns, stringAt(object, "metadata.name"))))
            group.addPart(deploy::nameOf(object), {}, Degraded, QObject::tr("Missing"));
    }
}

} // namespace qd::applications
