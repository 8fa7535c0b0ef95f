// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/deploy/sources.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/quantity.h"

#include <QProcess>
#include <QRegularExpression>

namespace qd::deploy {
namespace {

using kube::setAt;
using kube::stringAt;
using Map = QJsonObject;

const QString kMountPathAnnotation = QStringLiteral("quarterdeck/mount-path");

QString field(const Application &app, const char *name, const QString &fallback = {})
{
    const QString text = stringAt(app.input, name).trimmed();
    return text.isEmpty() ? fallback : text;
}

void add(Application &app, const QString &kind, const QString &name, const Map &content)
{
    const kube::StringMap groups{{"Deployment", "apps/v1"}, {"Ingress", "networking.k8s.io/v1"}};
    Map object{{"apiVersion", groups.value(kind, "v1")}, {"kind", kind}};
    setAt(object, "metadata.name", name);
    setAt(object, kind == u"Secret" ? "data" : "spec", content);
    app.objects.append(object);
}

Result<void> addPorts(Application &app, const Map &labels, Map &container)
{
    static const QRegularExpression syntax(R"(^(?:([1-9]\d{0,4}):)?([1-9]\d{0,4})(/udp|/tcp)?$)");
    std::map<QString, QJsonArray> byType;
    for (const QString &word : QProcess::splitCommand(field(app, "ports").replace(u',', u' '))) {
        const auto match = syntax.match(word);
        const int published = match.captured(1).toInt();
        const int port = match.captured(2).toInt();
        if (!match.hasMatch() || std::max(port, published) > 65'535)
            return invalid("Invalid port \"" + word + "\"; expected 80, 8080:80 or 53/udp");
        const QString protocol = word.endsWith(u"udp") ? "UDP" : "TCP";
        const QString name = protocol.toLower() + u'-' + match.captured(2);
        Map entry{{"name", name}, {"protocol", protocol}, {"port", port}, {"targetPort", port}};
        byType["ClusterIP"] += entry;
        entry["port"] = published;
        if (published > 0)
            byType["LoadBalancer"] += entry;
        const Map probe{{"tcpSocket", Map{{"port", port}}}, {"periodSeconds", 2}};
        if (protocol == u"TCP")
            kube::setIfAbsent(container, "readinessProbe", probe);
    }
    for (const auto &[type, ports] : byType) {
        const QString name = app.name + (type == u"ClusterIP" ? "" : "-published");
        add(app, "Service", name, {{"type", type}, {"selector", labels}, {"ports", ports}});
    }
    return {};
}

Result<void> addHealthAndLimits(const Application &app, Map &container)
{
    if (const QString path = field(app, "health"); !path.isEmpty()) {
        const QJsonValue port = kube::valueAt(container, "readinessProbe.tcpSocket.port");
        QD_TRY(require(matchesWhole(path, R"(/\S*)"), "Invalid health path; expected /healthz"));
        QD_TRY(require(port.isDouble(), "The health path needs a TCP port"));
        const Map get{{"path", path}, {"port", port}};
        container["readinessProbe"] =
            Map{{"httpGet", get}, {"periodSeconds", 2}, {"timeoutSeconds", 5}};
    }
    if (const QString cpu = field(app, "cpu"); !cpu.isEmpty()) {
        QD_TRY(require(kube::milliOf(cpu) >= 10, "Invalid CPU limit; expected 0.5 or 2"));
        setAt(container, "resources.limits.cpu", cpu);
        setAt(container, "resources.requests.cpu", "10m"); // the default would reserve the limit
    }
    if (const QString memory = field(app, "memory"); !memory.isEmpty()) {
        const bool isUsable = kube::unitsOf(memory) >= 4 << 20; // "512m" is half a byte
        QD_TRY(require(isUsable, "Invalid memory limit; expected 512Mi or 2Gi"));
        setAt(container, "resources.limits.memory", memory);
    }
    return {};
}

/// A claim's name never depends on its position or path, so an edit cannot exchange data.
Result<void> addVolumes(Application &app, Map &spec, Map &container)
{
    QList<Map> rows = kube::objectsAt(app.input, "volumes");
    for (Map &row : rows) {
        const QString name = stringAt(row, "name").trimmed();
        QD_TRY(
            require(kube::isDnsLabel(name), "Each further volume needs a name of a-z, 0-9 and -"));
        row["suffix"] = QString(u'-' + name);
    }
    if (!field(app, "volume").isEmpty())
        rows.prepend(app.input);
    // Never omitted: the server's default for rollingUpdate would prevent a change to Recreate.
    const Map rolling{{"rollingUpdate", Map{{"maxSurge", "25%"}, {"maxUnavailable", 0}}}};
    spec["strategy"] = rows.isEmpty() ? rolling : Map();
    setAt(spec, "strategy.type", rows.isEmpty() ? "RollingUpdate" : "Recreate");
    if (rows.isEmpty())
        return {};
    QD_TRY(require(
        spec["replicas"].toInt() <= 1, "An application with a volume can have only one replica"));
    QJsonArray volumes;
    QJsonArray mounts;
    for (const Map &row : std::as_const(rows)) {
        const Application fields{.input = row};
        const QString path = field(fields, "volume");
        const QString claimName = app.name + field(fields, "suffix");
        const QString name = "data" + field(fields, "suffix");
        QD_TRY(require(path.startsWith(u'/'), "The volume needs an absolute path, such as /data"));
        Map claim{{"accessModes", QJsonArray{"ReadWriteOnce"}}};
        setAt(claim, "resources.requests.storage", field(fields, "size", "1Gi"));
        add(app, "PersistentVolumeClaim", claimName, claim);
        Map annotations{{kMountPathAnnotation, path}};
        if (const QString copies = field(fields, "copies"); !copies.isEmpty()) {
            QD_TRY(require(copies == u"1" || copies == u"2", "A volume has 1 or 2 copies"));
            annotations["quarterdeck/replicated"] = copies == u"2" ? "true" : "false";
        }
        setAt(app.objects.last(), "metadata.annotations", annotations);
        volumes += Map{{"name", name}, {"persistentVolumeClaim", Map{{"claimName", claimName}}}};
        mounts += Map{{"name", name}, {"mountPath", path}};
    }
    setAt(spec, "template.spec.volumes", volumes);
    container["volumeMounts"] = mounts;
    return {};
}

Result<void> addDomainRoute(Application &app, const QList<Map> &backends, const Domain &domain)
{
    QD_TRY(require(kube::isDnsSubdomain(domain.host), "Invalid domain; expected shop.example.com"));
    static const QRegularExpression separator("[_.]");
    QStringList wanted = domain.service.toLower().replace(separator, "-").split(u':');
    if (domain.service.toUShort() > 0)
        wanted.prepend(QString());
    QMap<QString, std::pair<Map, int>> targets; // the selector and port, by SERVICE:PORT
    for (const Map &object : backends) {
        const Map labels = kube::objectAt(object, "spec.selector");
        const QString service = labels["app.kubernetes.io/component"].toString(app.name);
        QList<int> ports;
        for (const Map &entry : kube::objectsAt(object, "spec.ports"))
            ports += stringAt(entry, "protocol") == u"UDP" ? 0 : entry["targetPort"].toInt();
        for (const int port : wanted.size() > 1 ? QList<int>{wanted[1].toUShort()} : ports) {
            if ((wanted[0].isEmpty() || wanted[0] == service) && port > 0 &&
                stringAt(object, "kind") == u"Service" &&
                (targets.isEmpty() || app.source != u"form"))
                targets[service + u':' + QString::number(port)] = {labels, port};
        }
    }
    QD_TRY(require(!targets.isEmpty(), "The domain needs an existing service and its TCP port"));
    if (targets.size() > 1)
        return invalid("Choose the service for the domain: " + targets.keys().join(", "));
    const auto [selector, port] = targets.first();
    const QString &name = domain.objectName;
    add(app, "Service", name, {{"selector", selector}, {"ports", QJsonArray{Map{{"port", port}}}}});
    Map route{{"path", "/"}, {"pathType", "Prefix"}};
    setAt(route, "backend.service", Map{{"name", name}, {"port", Map{{"number", port}}}});
    const Map rule{{"host", domain.host}, {"http", Map{{"paths", QJsonArray{route}}}}};
    const Map tls{{"hosts", QJsonArray{domain.host}}, {"secretName", name}};
    add(app, "Ingress", name, {{"rules", QJsonArray{rule}}, {"tls", QJsonArray{tls}}});
    return {};
}

} // namespace

Result<kube::StringMap> parseVariables(const QJsonObject &input, const char *name)
{
    static const QRegularExpression assignment(R"(^[\s\x{feff}]*([A-Za-z_][\w.-]*)=(.*?)\r?$)");
    kube::StringMap values;
    const QStringList lines = stringAt(input, name).split(u'\n');
    for (qsizetype index = 0; index < lines.size(); ++index) {
        if (lines[index].trimmed().isEmpty() || lines[index].startsWith(u'#'))
            continue;
        const auto match = assignment.match(lines[index]);
        const QString place = QStringLiteral("Line %1 of the %2: ").arg(index + 1).arg(name);
        QD_TRY(require(match.hasMatch(), place + "expected NAME=VALUE"));
        QD_TRY(require(!values.contains(match.captured(1)), place + "the name is set twice"));
        values.insert(match.captured(1), match.captured(2));
    }
    return values;
}

Result<void> addFormObjects(Application &app)
{
    QD_TRY(require(kube::toCompactJson(app.input).size() <= kMaxFormBytes, "The form is too long"));
    QD_TRY(require(!field(app, "image").isEmpty(), "Enter an image, such as nginx:1.27"));
    QD_TRY_ASSIGN(variables, parseVariables(app.input, "variables"));
    QD_TRY_ASSIGN(secrets, parseVariables(app.input, "secrets"));
    bool isNumber = false;
    const int replicas = field(app, "replicas", "1").toUShort(&isNumber);
    QD_TRY(require(isNumber, "Invalid replicas; expected a number from 0 to 65535"));
    const Map labels{{kInstanceLabel, app.name}};
    Map spec{{"replicas", replicas}, {"selector", Map{{"matchLabels", labels}}}};
    Map container{{"name", app.name}, {"image", field(app, "image")}};
    QD_TRY(addPorts(app, labels, container));
    if (const QString command = field(app, "command"); !command.isEmpty())
        container["command"] = QJsonArray::fromStringList(QProcess::splitCommand(command));
    QJsonArray environment;
    for (const auto &[name, value] : variables->asKeyValueRange()) // "$$" prevents expansion
        environment += Map{{"name", name}, {"value", QString(value).replace("$", "$$")}};
    if (!environment.isEmpty())
        container["env"] = environment;
    Map data;
    for (const auto &[name, value] : secrets->asKeyValueRange()) {
        QD_TRY(require(!variables->contains(name), name + " is both a variable and a secret"));
        data[name] = QString::fromLatin1(value.toUtf8().toBase64());
    }
    if (!data.isEmpty()) {
        add(app, "Secret", app.name, data);
        container["envFrom"] = QJsonArray{Map{{"secretRef", Map{{"name", app.name}}}}};
        // A change replaces the pods. It is short, to be of little use for guessing a password.
        const QString checksum = sha256Hex(kube::toCompactJson(data)).left(6);
        setAt(spec, "template.metadata.annotations.quarterdeck/checksum", checksum);
    }
    QD_TRY(addVolumes(app, spec, container));
    QD_TRY(addHealthAndLimits(app, container));
    setAt(spec, "template.metadata.labels", labels);
    setAt(spec, "template.spec.containers", QJsonArray{container});
    add(app, "Deployment", app.name, spec);
    return {};
}

Result<QStringList> reuseSecrets(Application &app, const QList<QJsonObject> &kept)
{
    const auto secret = std::ranges::find(kept, QString("Secret/" + app.name), nameOf);
    if (secret == kept.end())
        return QStringList();
    QD_TRY_ASSIGN(variables, parseVariables(app.input, "variables"));
    QD_TRY_ASSIGN(secrets, parseVariables(app.input, "secrets"));
    QStringList lines = stringAt(app.input, "secrets").split(u'\n', Qt::SkipEmptyParts);
    QStringList reused;
    const kube::StringMap data = kube::stringMapAt(*secret, "data");
    for (const auto &[name, encoded] : data.asKeyValueRange()) {
        const QString value = QString::fromUtf8(QByteArray::fromBase64(encoded.toLatin1()));
        if (variables->contains(name) || secrets->contains(name) || value.contains(u'\n'))
            continue;
        lines += name + u'=' + value;
        reused += name;
    }
    app.input["secrets"] = lines.join(u'\n');
    return reused;
}

void restoreVolumeFields(QJsonObject &input, const QJsonObject &claim)
{
    const QString name = stringAt(claim, "metadata.name").mid(stringAt(input, "name").size() + 1);
    Map further{{"name", name}};
    Map &row = name.isEmpty() ? input : further;
    row["volume"] = kube::annotationOf(claim, kMountPathAnnotation);
    row["size"] = stringAt(claim, "spec.resources.requests.storage");
    const kube::StringMap copies{{"true", "2"}, {"false", "1"}};
    row["copies"] = copies[kube::annotationOf(claim, "quarterdeck/replicated")];
    if (!name.isEmpty())
        input["volumes"] = kube::arrayAt(input, "volumes") + further;
}

QList<Domain> domainsOf(const Application &app)
{
    QList<Domain> domains;
    for (const Map &row : QList<Map>{app.input} + kube::objectsAt(app.input, "domains")) {
        const QString text = stringAt(row, "domain").toLower().replace(u',', u' ').simplified();
        const QStringList hosts = text.split(u' ', Qt::SkipEmptyParts);
        const bool isList = hosts.filter(".") == hosts; // otherwise the space is a mistake
        for (const QString &host : isList ? hosts : QStringList{text}) {
            QString name = app.name + "-https";
            if (!domains.isEmpty())
                name += u'-' + sha256Hex(host.toUtf8()).left(6);
            domains += Domain{host, stringAt(row, "service").trimmed(), name};
        }
    }
    return domains;
}

Result<QStringList> addDomain(Application &app)
{
    const QList<Domain> domains = domainsOf(app);
    if (domains.isEmpty() || domains.size() > kMaxDomains)
        return invalid(QStringLiteral("Expected 1 to %1 domains").arg(kMaxDomains));
    const QList<Map> backends = app.objects;
    for (const Domain &domain : domains) {
        if (std::ranges::count(domains, domain.host, &Domain::host) > 1)
            return invalid("The domain " + domain.host + " is listed twice");
        QD_TRY(addDomainRoute(app, backends, domain));
    }
    QStringList warnings;
    for (Map &object : app.objects) {
        if (stringAt(object, "spec.type") != u"LoadBalancer")
            continue;
        QJsonArray kept;
        for (const Map &entry : kube::objectsAt(object, "spec.ports")) {
            const int port = stringAt(entry, "protocol") == u"UDP" ? 0 : entry["port"].toInt();
            if (port == 80 || port == 443)
                warnings += QStringLiteral("Port %1 is left to the domain's ingress").arg(port);
            else
                kept += entry;
        }
        setAt(object, "spec.ports", kept);
        if (kept.isEmpty())
            object = Map();
    }
    app.objects.removeAll(Map());
    return warnings;
}

} // namespace qd::deploy
