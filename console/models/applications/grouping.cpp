// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/applications/grouping.h"

#include "shared/base/host_port.h"
#include "shared/formats/kube/labels.h"

namespace qd::models {
namespace {

using kube::objectsAt;
using kube::stringAt;

QString partPath(const QString &kind, const QString &ns, const QString &name)
{
    return kind.toLower() + (kind.endsWith(u's') ? "es/" : "s/") + ns + u'/' + name;
}

QJsonObject podTemplateOf(const QJsonObject &object)
{
    const bool isCron = stringAt(object, "kind") == u"CronJob";
    return kube::objectAt(object, isCron ? "spec.jobTemplate.spec.template" : "spec.template");
}

QString ingressUrl(const IngressSettings &ingress, const QString &host, bool isTls)
{
    const int port = isTls ? ingress.httpsPort : ingress.httpPort;
    return (isTls ? "https://" : "http://") +
           (port == (isTls ? 443 : 80) ? host : formatHostPort(host, quint16(port)));
}

} // namespace

void ApplicationGroup::addPart(
    const QString &name, const QString &path, Tone::Value state, const QString &note)
{
    if (parts.size() < kMaxParts || state > tone)
        parts[name] =
            QVariantMap{{"name", name}, {"note", note}, {"tone", int(state)}, {"path", path}};
    if (state > std::max(tone, Tone::Good))
        cause = name + ": " + note;
    tone = std::max(tone, state);
}

QStringList ApplicationGrouping::usersOf(const QJsonObject &object) const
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
void ApplicationGrouping::addReferences(
    const QString &key, const QString &ns, const QJsonValue &value)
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

void ApplicationGrouping::addRoutes(
    ApplicationGroup &group, const QString &source, const QString &path) const
{
    for (const IngressRoute &route : routes) {
        if (route.source != source)
            continue;
        if (source.startsWith(u"unit/") && !route.host.contains(u'*'))
            group.urls += ingressUrl(ingress, route.host, !route.tlsSecret.isEmpty()) + route.path;
        const auto certificate = certificates.find(route.tlsSecret);
        if (route.state != IngressRoute::State::Active && group.tone == Tone::Good)
            group.addPart(route.host, path, Tone::Warn, route.message);
        if (certificate != certificates.end() && certificate->state != TlsCertificate::State::Valid)
            group.addPart(route.host, path, Tone::Warn, "TLS: " + certificate->message);
    }
}

void ApplicationGrouping::addUrls(ApplicationGroup &group, const QJsonObject &object) const
{
    QStringList secured;
    for (const QJsonObject &tls : objectsAt(object, "spec.tls"))
        secured += kube::stringsAt(tls, "hosts");
    for (const QJsonObject &rule : objectsAt(object, "spec.rules")) {
        if (const QString host = stringAt(rule, "host"); kube::isDnsSubdomain(host))
            group.urls.prepend(ingressUrl(ingress, host, secured.contains(host)));
    }
    const QJsonObject balancer = objectsAt(object, "status.loadBalancer.ingress").value(0);
    const QString host = balancer["ip"].toString(balancer["hostname"].toString(nodeAddress));
    for (const QJsonObject &port : objectsAt(object, "spec.ports")) {
        const auto number = quint16(port[balancer.isEmpty() ? "nodePort" : "port"].toInt());
        if (number > 0 && !host.isEmpty() && stringAt(port, "protocol") != u"UDP")
            group.urls += (number == 443 ? "https://" : "http://") + formatHostPort(host, number);
    }
}

void ApplicationGrouping::addObject(const QJsonObject &object)
{
    using deploy::Status;
    const ObjectRow row = ObjectSummary::rowOf(object);
    const QString kind = stringAt(object, "kind");
    if (ObjectSummary::ownerKeyOf(object).startsWith(u"CronJob/"))
        return;
    Status status = deploy::statusOf(object);
    if (kind == u"Ingress" && objectsAt(object, "status.loadBalancer.ingress").isEmpty())
        status = {Status::Waiting, ObjectSummary::tr("No ingress has given it an address")};
    auto tone = Tone::Value(row.tone);
    if (status.state != Status::Done) {
        status = diagnoses.value(deploy::identityOf(object), status);
        tone = status.state >= Status::Failing ? Tone::Bad : std::max(tone, Tone::Busy);
    } else if (tone == Tone::Busy) {
        tone = Tone::Good;
    }
    const QString path = partPath(kind, row.ns, row.name);
    const QStringList users = m_users[path] = usersOf(object);
    for (const QString &key : users) {
        ApplicationGroup &group = groups[key];
        const bool isPlain = status.text == u"Applied";
        group.addPart(deploy::nameOf(object), path, tone, isPlain ? row.contents : status.text);
        if (users.size() == 1)
            group.objects += object;
        if (!kube::annotationOf(object, "meta.helm.sh/release-name").isEmpty())
            group.source = "helm";
        else if (group.source.isEmpty())
            group.source = kube::annotationOf(object, deploy::kSourceAnnotation);
        addUrls(group, object);
        addRoutes(group, kind.toLower() + u'/' + row.ns + u'/' + row.name, path);
        const QJsonObject pod = podTemplateOf(object);
        if (!pod.isEmpty())
            m_podLabels[row.ns].append({kube::stringMapAt(pod, "metadata.labels"), key});
        addReferences(key, row.ns, pod["spec"]);
        for (const QJsonObject &claim : objectsAt(object, "spec.volumeClaimTemplates")) {
            const QString pattern = stringAt(claim, "metadata.name") + u'-' + row.name + "-*";
            m_users[partPath("PersistentVolumeClaim", row.ns, pattern)] += key;
        }
    }
}

void ApplicationGrouping::addRevision(const deploy::Revision &revision)
{
    const deploy::Application &app = revision.application;
    ApplicationGroup &group = groups[app.ns + u'/' + app.name];
    group.source = app.source;
    if (app.source == u"helm") {
        const QString state = stringAt(revision.record, "metadata.labels.status");
        const auto tone = state.startsWith(u"pending") ? Tone::Busy : Tone::Neutral;
        group.summary = app.note.section(u':', 0, 0);
        group.addPart("Helm", {}, state == u"failed" ? Tone::Bad : tone, app.note);
    }
    for (const QJsonObject &object : app.objects) {
        const QString ns = kube::valueAt(object, "metadata.namespace").toString(app.ns);
        const QString kind = stringAt(object, "kind");
        const bool isWatched = kind == u"Service" || kind == u"Ingress" ||
                               (!podTemplateOf(object).isEmpty() && kind != u"ReplicaSet" &&
                                !stringAt(object, "apiVersion").contains(u'.'));
        if (isWatched && !kube::valueAt(object, "spec.ttlSecondsAfterFinished").isDouble() &&
            !m_users.contains(partPath(kind, ns, stringAt(object, "metadata.name"))))
            group.addPart(deploy::nameOf(object), {}, Tone::Warn, ObjectSummary::tr("Missing"));
    }
}

void ApplicationGrouping::addUnit(const Unit &unit, bool isStale)
{
    if (unit.name.contains(u"@."))
        return;
    ApplicationGroup &group = groups[u'/' + unit.name.section(u'.', 0, -2).section(u'@', 0, 0)];
    group.source = "units";
    group.summary = unit.description;
    const QString note = waitsForNode(unit) ? unit.reason : lastKnownIf(isStale, stateOf(unit));
    const Tone::Value tone = std::max(toneOf(unit), isStale ? Tone::Warn : Tone::Neutral);
    group.addPart(unit.name, unit.name, tone, note);
    addRoutes(group, "unit/" + unit.name, unit.name);
}

} // namespace qd::models
