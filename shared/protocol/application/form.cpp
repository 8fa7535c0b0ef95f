// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/form.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/quantity.h"
#include "shared/formats/routes/options.h"
#include "shared/protocol/deployment/plan.h"

#include <QProcess>
#include <QRegularExpression>
#include <QSet>

namespace qd::definition {
namespace {

using kube::setAt;
using kube::stringAt;
using Map = QJsonObject;

const QString kMountPathAnnotation = QStringLiteral("quarterdeck/mount-path");

QString typed(const QString &text, const QString &fallback = {})
{
    return text.trimmed().isEmpty() ? fallback : text.trimmed();
}

struct FormApplication {
    QString name;
    Form form;
    Objects objects;
};

void add(FormApplication &app, const QString &kind, const QString &name, const Map &content)
{
    app.objects += objectOf(kind, name, content);
}

Result<void> addPorts(FormApplication &app, const Map &labels, Map &container)
{
    static const QRegularExpression syntax(R"(^(?:([1-9]\d{0,4}):)?([1-9]\d{0,4})(/udp|/tcp)?$)");
    std::map<QString, QJsonArray> byType;
    QStringList words = QProcess::splitCommand(typed(app.form.ports).replace(u',', u' '));
    QStringList allowed;
    if (const qsizetype from = words.indexOf(u"from"); from >= 0) {
        QD_TRY_ASSIGN(ranges, routes::parseRanges(words.mid(from + 1).join(u',')));
        allowed = *ranges;
        words.resize(from);
    }
    for (const QString &word : std::as_const(words)) {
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
        Map spec{{"type", type}, {"selector", labels}, {"ports", ports}};
        if (type != u"ClusterIP" && !allowed.isEmpty())
            spec["loadBalancerSourceRanges"] = QJsonArray::fromStringList(allowed);
        add(app, "Service", name, spec);
    }
    return require(
        allowed.isEmpty() || byType.contains("LoadBalancer"),
        "An address list needs a published port; for a domain, use its option allow-list");
}

Result<void> addHealthAndLimits(const FormApplication &app, Map &container)
{
    if (const QString path = typed(app.form.health); !path.isEmpty()) {
        const QJsonValue port = kube::valueAt(container, "readinessProbe.tcpSocket.port");
        QD_TRY(require(matchesWhole(path, R"(/\S*)"), "Invalid health path; expected /healthz"));
        QD_TRY(require(port.isDouble(), "The health path needs a TCP port"));
        const Map get{{"path", path}, {"port", port}};
        container["readinessProbe"] =
            Map{{"httpGet", get}, {"periodSeconds", 2}, {"timeoutSeconds", 5}};
    }
    if (const QString cpu = typed(app.form.cpu); !cpu.isEmpty()) {
        QD_TRY(require(kube::milliOf(cpu) >= 10, "Invalid CPU limit; expected 0.5 or 2"));
        setAt(container, "resources.limits.cpu", cpu);
        setAt(container, "resources.requests.cpu", "10m"); // the default would reserve the limit
    }
    if (const QString memory = typed(app.form.memory); !memory.isEmpty()) {
        const bool isUsable = kube::unitsOf(memory) >= 4 << 20; // "512m" is half a byte
        QD_TRY(require(isUsable, "Invalid memory limit; expected 512Mi or 2Gi"));
        setAt(container, "resources.limits.memory", memory);
    }
    return {};
}

/// A claim's name never depends on its position or path, so an edit cannot exchange data.
Result<void> addVolumes(FormApplication &app, Map &spec, Map &container)
{
    QList<FormVolume> rows = app.form.volumes;
    for (const FormVolume &row : std::as_const(rows))
        QD_TRY(require(
            kube::isDnsLabel(typed(row.name)),
            "Each further volume needs a name of a-z, 0-9 and -"));
    if (!typed(app.form.volume).isEmpty())
        rows.prepend({{}, app.form.volume, app.form.size, app.form.copies});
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
    for (const FormVolume &row : std::as_const(rows)) {
        const QString suffix = (row.name.isEmpty() ? "" : "-") + typed(row.name);
        const QString path = typed(row.volume);
        const QString claimName = app.name + suffix;
        const QString name = "data" + suffix;
        QD_TRY(require(path.startsWith(u'/'), "The volume needs an absolute path, such as /data"));
        Map claim{{"accessModes", QJsonArray{"ReadWriteOnce"}}};
        setAt(claim, "resources.requests.storage", typed(row.size, "1Gi"));
        add(app, "PersistentVolumeClaim", claimName, claim);
        Map annotations{{kMountPathAnnotation, path}};
        if (const QString copies = typed(row.copies); !copies.isEmpty()) {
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

} // namespace

Result<kube::StringMap> parseVariables(const QString &text, const char *what)
{
    static const QRegularExpression assignment(R"(^[\s\x{feff}]*([A-Za-z_][\w.-]*)=(.*?)\r?$)");
    kube::StringMap values;
    const QStringList lines = text.split(u'\n');
    for (qsizetype index = 0; index < lines.size(); ++index) {
        if (lines[index].trimmed().isEmpty() || lines[index].startsWith(u'#'))
            continue;
        const auto match = assignment.match(lines[index]);
        const QString place = QStringLiteral("Line %1 of the %2: ").arg(index + 1).arg(what);
        QD_TRY(require(match.hasMatch(), place + "expected NAME=VALUE"));
        QD_TRY(require(!values.contains(match.captured(1)), place + "the name is set twice"));
        values.insert(match.captured(1), match.captured(2));
    }
    return values;
}

Result<Objects> convertForm(const QString &application, const Form &form)
{
    FormApplication app{application, form};
    QD_TRY(require(
        api::toMap(form).toCborValue().toCbor().size() <= kMaxFormBytes, "The form is too long"));
    QD_TRY(require(!typed(app.form.image).isEmpty(), "Enter an image, such as nginx:1.27"));
    QD_TRY_ASSIGN(variables, parseVariables(form.variables, "variables"));
    QD_TRY_ASSIGN(secrets, parseVariables(form.secrets, "secrets"));
    bool isNumber = false;
    const int replicas = typed(app.form.replicas, "1").toUShort(&isNumber);
    QD_TRY(require(isNumber, "Invalid replicas; expected a number from 0 to 65535"));
    const Map labels{{deploy::kInstanceLabel, app.name}};
    Map spec{{"replicas", replicas}, {"selector", Map{{"matchLabels", labels}}}};
    Map container{{"name", app.name}, {"image", typed(app.form.image)}};
    QD_TRY(addPorts(app, labels, container));
    if (const QString command = typed(app.form.command); !command.isEmpty())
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
    return app.objects;
}

Result<QStringList> reuseSecrets(Form &form, const QJsonObject &secret)
{
    QD_TRY_ASSIGN(variables, parseVariables(form.variables, "variables"));
    QD_TRY_ASSIGN(secrets, parseVariables(form.secrets, "secrets"));
    QStringList lines = form.secrets.split(u'\n', Qt::SkipEmptyParts);
    QStringList reused;
    const kube::StringMap data = kube::stringMapAt(secret, "data");
    for (const auto &[name, encoded] : data.asKeyValueRange()) {
        const QString value = QString::fromUtf8(QByteArray::fromBase64(encoded.toLatin1()));
        if (variables->contains(name) || secrets->contains(name) || value.contains(u'\n'))
            continue;
        lines += name + u'=' + value;
        reused += name;
    }
    form.secrets = lines.join(u'\n');
    return reused;
}

void restoreVolume(Form &form, const QString &application, const QJsonObject &claim)
{
    const kube::StringMap copies{{"true", "2"}, {"false", "1"}};
    const FormVolume row{
        stringAt(claim, "metadata.name").mid(application.size() + 1),
        kube::annotationOf(claim, kMountPathAnnotation),
        stringAt(claim, "spec.resources.requests.storage"),
        copies[kube::annotationOf(claim, "quarterdeck/replicated")]};
    if (row.name.isEmpty())
        std::tie(form.volume, form.size, form.copies) = std::tie(row.volume, row.size, row.copies);
    else
        form.volumes += row;
}

Result<void> fillIn(Form &form, const Override &change)
{
    const QString value = change.value.value_or(QString());
    if (change.field == field::kImage || change.field == field::kReplicas) {
        (change.field == field::kImage ? form.image : form.replicas) = value;
        return {};
    }
    QD_TRY(require(change.field == field::kEnv, "The form has no " + change.field));
    QD_TRY(require(!value.contains(u'\n'), change.name + " must be one line"));
    const QString start = change.name + u'=';
    for (QString *text : {&form.variables, &form.secrets}) {
        QStringList lines = text->split(u'\n', Qt::SkipEmptyParts);
        lines.removeIf([&start](const QString &line) { return line.trimmed().startsWith(start); });
        if (change.value && change.isSecret == (text == &form.secrets))
            lines += start + value;
        *text = lines.join(u'\n');
    }
    return {};
}

Result<void> fillInSecrets(Form &form, const QList<Override> &secrets)
{
    QSet<QString> names;
    QStringList added;
    for (const Override &each : secrets) {
        QD_TRY(require(!each.value->contains(u'\n'), each.name + " must be one line"));
        names += each.name;
        added += each.name + u'=' + *each.value;
    }
    for (QString *text : {&form.variables, &form.secrets}) {
        QStringList lines = text->split(u'\n', Qt::SkipEmptyParts);
        lines.removeIf([&names](const QString &line) {
            return names.contains(line.section(u'=', 0, 0).trimmed());
        });
        *text = (text == &form.secrets ? lines + added : lines).join(u'\n');
    }
    return {};
}

QJsonObject objectOf(const QString &kind, const QString &name, const QJsonObject &content)
{
    const kube::StringMap groups{{"Deployment", "apps/v1"}, {"Ingress", "networking.k8s.io/v1"}};
    Map object{{"apiVersion", groups.value(kind, "v1")}, {"kind", kind}};
    setAt(object, "metadata.name", name);
    setAt(object, kind == u"Secret" ? "data" : "spec", content);
    return object;
}

} // namespace qd::definition
