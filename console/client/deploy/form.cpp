// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/deploy/sources.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"

#include <QProcess>
#include <QRegularExpression>

namespace qd::deploy {
namespace {

using kube::setAt;
using kube::stringAt;
using Map = QJsonObject;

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

Result<kube::StringMap> parseVariables(const Application &app, const char *name)
{
    static const QRegularExpression assignment(R"(^[\s\x{feff}]*([A-Za-z_][\w.-]*)=(.*?)\r?$)");
    kube::StringMap values;
    const QStringList lines = stringAt(app.input, name).split(u'\n');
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

} // namespace

Result<void> addFormObjects(Application &app)
{
    QD_TRY(require(kube::toCompactJson(app.input).size() <= kMaxFormBytes, "The form is too long"));
    QD_TRY(require(!field(app, "image").isEmpty(), "Enter an image, such as nginx:1.27"));
    QD_TRY_ASSIGN(variables, parseVariables(app, "variables"));
    QD_TRY_ASSIGN(secrets, parseVariables(app, "secrets"));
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
    const QString path = field(app, "volume");
    // Never omitted: the server's default for rollingUpdate would prevent a change to Recreate.
    const Map rolling{{"rollingUpdate", Map{{"maxSurge", "25%"}, {"maxUnavailable", 0}}}};
    spec["strategy"] = path.isEmpty() ? rolling : Map();
    setAt(spec, "strategy.type", path.isEmpty() ? "RollingUpdate" : "Recreate");
    if (!path.isEmpty()) {
        QD_TRY(require(path.startsWith(u'/'), "The volume needs an absolute path, such as /data"));
        QD_TRY(require(replicas <= 1, "An application with a volume can have only one replica"));
        Map claim{{"accessModes", QJsonArray{"ReadWriteOnce"}}};
        setAt(claim, "resources.requests.storage", field(app, "size", "1Gi"));
        add(app, "PersistentVolumeClaim", app.name, claim);
        if (const QString copies = field(app, "copies"); !copies.isEmpty()) {
            QD_TRY(require(copies == u"1" || copies == u"2", "A volume has 1 or 2 copies"));
            kube::setEntry(
                app.objects.last(), "metadata.annotations", "quarterdeck/replicated",
                copies == u"2" ? "true" : "false");
        }
        const Map volume{{"name", "data"}, {"persistentVolumeClaim", Map{{"claimName", app.name}}}};
        setAt(spec, "template.spec.volumes", QJsonArray{volume});
        container["volumeMounts"] = QJsonArray{Map{{"name", "data"}, {"mountPath", path}}};
    }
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
    QD_TRY_ASSIGN(variables, parseVariables(app, "variables"));
    QD_TRY_ASSIGN(secrets, parseVariables(app, "secrets"));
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

Result<QStringList> addDomain(Application &app)
{
    const QString domain = field(app, "domain").toLower();
    QD_TRY(require(kube::isDnsSubdomain(domain), "Invalid domain; expected shop.example.com"));
    static const QRegularExpression separator("[_.]");
    const QStringList wanted = field(app, "service").toLower().replace(separator, "-").split(u':');
    QMap<QString, std::pair<Map, int>> targets; // the selector and port, by SERVICE:PORT
    QStringList warnings;
    for (Map &object : app.objects) {
        const Map labels = kube::objectAt(object, "spec.selector");
        const QString service = labels["app.kubernetes.io/component"].toString(app.name);
        const bool isPublished = stringAt(object, "spec.type") == u"LoadBalancer";
        QList<int> ports;
        QJsonArray kept;
        for (const Map &entry : kube::objectsAt(object, "spec.ports")) {
            const int port = stringAt(entry, "protocol") == u"UDP" ? 0 : entry["port"].toInt();
            ports += port > 0 ? entry["targetPort"].toInt() : 0;
            if (isPublished && (port == 80 || port == 443))
                warnings += QStringLiteral("Port %1 is left to the domain's ingress").arg(port);
            else
                kept += entry;
        }
        for (const int port : wanted.size() > 1 ? QList<int>{wanted[1].toUShort()} : ports) {
            if ((wanted[0].isEmpty() || wanted[0] == service) && port > 0 &&
                stringAt(object, "kind") == u"Service" &&
                (targets.isEmpty() || app.source != u"form"))
                targets[service + u':' + QString::number(port)] = {labels, port};
        }
        if (isPublished && kept.isEmpty())
            object = Map();
        else if (isPublished)
            setAt(object, "spec.ports", kept);
    }
    app.objects.removeAll(Map());
    QD_TRY(require(!targets.isEmpty(), "The domain needs an existing service and its TCP port"));
    if (targets.size() > 1)
        return invalid("Choose the service for the domain: " + targets.keys().join(", "));
    const auto [selector, port] = targets.first();
    const QString name = app.name + "-https";
    add(app, "Service", name, {{"selector", selector}, {"ports", QJsonArray{Map{{"port", port}}}}});
    Map route{{"path", "/"}, {"pathType", "Prefix"}};
    setAt(route, "backend.service", Map{{"name", name}, {"port", Map{{"number", port}}}});
    const Map rule{{"host", domain}, {"http", Map{{"paths", QJsonArray{route}}}}};
    const Map tls{{"hosts", QJsonArray{domain}}, {"secretName", name}};
    add(app, "Ingress", name, {{"rules", QJsonArray{rule}}, {"tls", QJsonArray{tls}}});
    return warnings;
}

} // namespace qd::deploy
