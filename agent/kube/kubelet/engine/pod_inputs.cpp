// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/pod_inputs.h"

#include "agent/kube/core/settings.h"
#include "agent/kube/core/static_pod.h"
#include "agent/kube/kinds/storage.h"
#include "agent/kube/kubelet/engine/pod_machine.h"
#include "shared/formats/kube/compose_mounts.h"
#include "shared/formats/kube/compose_pod.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/quantity.h"

namespace qd::kube::kubelet {
namespace {

using KeyedData = QMap<QString, QByteArray>;

/// The fields of env, envFrom and volumes that refer to one kind of object.
struct DataSource {
    Kind kind;
    const char *keyReference;
    const char *reference;
    const char *volume;
};
constexpr DataSource kDataSources[] = {
    {Kind::ConfigMap, "configMapKeyRef", "configMapRef", "configMap"},
    {Kind::Secret, "secretKeyRef", "secretRef", "secret"}};

Key referencedKey(const QJsonObject &pod, Kind kind, const QJsonObject &reference)
{
    return {
        kind, stringAt(pod, "metadata.namespace"),
        stringAt(reference, reference.contains(u"secretName") ? "secretName" : "name")};
}

void addReferences(
    QList<Key> &keys, const QJsonObject &pod, const QJsonObject &holder,
    const char *DataSource::*field)
{
    for (const DataSource &source : kDataSources) {
        if (const QJsonObject reference = objectAt(holder, source.*field); !reference.isEmpty())
            keys += referencedKey(pod, source.kind, reference);
    }
}

/// Empty for an optional object that does not exist.
Result<KeyedData> referencedData(const PodInputs &inputs, Kind kind, const QJsonObject &reference)
{
    const Key key = referencedKey(inputs.pod, kind, reference);
    const ObjectPtr object = inputs.state.find(key);
    if (!object && !boolAt(reference, "optional"))
        return fail(
            code::notFound, QStringLiteral("%1 \"%2\" not found")
                                .arg(resourceOf(kind).kindName.toLower(), key.name));
    KeyedData data;
    for (const std::string_view field : {"data", "binaryData"}) {
        const StringMap values = object ? stringMapAt(object->json, field) : StringMap();
        const bool isText = kind == Kind::ConfigMap && field == "data";
        for (auto entry = values.begin(); entry != values.end(); ++entry)
            data.insert(
                entry.key(), isText ? entry->toUtf8() : QByteArray::fromBase64(entry->toLatin1()));
    }
    return data;
}

/// As Go's %q.
QString goQuoted(const QString &text)
{
    QString out;
    for (const QChar c : text) {
        if (const qsizetype i = QStringView(u"\"\\\n\r\t").indexOf(c); i >= 0)
            out += QChar(u'\\') + QString(QChar(u"\"\\nrt"[i]));
        else if (c < u' ')
            out += QStringLiteral("\\x%1").arg(int(c.unicode()), 2, 16, QChar(u'0'));
        else
            out += c;
    }
    return u'"' + out + u'"';
}

Result<QString> downwardField(const PodInputs &inputs, const QString &path)
{
    for (const char *map : {"metadata.labels", "metadata.annotations"}) {
        const StringMap entries = stringMapAt(inputs.pod, map);
        const QString prefix = QLatin1String(map) + "['";
        if (path.startsWith(prefix) && path.endsWith(u"']"))
            return entries.value(path.mid(prefix.size(), path.size() - prefix.size() - 2));
        if (path != QLatin1String(map))
            continue;
        QStringList lines;
        for (auto entry = entries.begin(); entry != entries.end(); ++entry)
            lines += entry.key() + u'=' + goQuoted(*entry);
        return lines.join(u'\n');
    }
    if (path == u"status.hostIP" || path == u"status.hostIPs")
        return inputs.hostIp;
    if (path == u"status.podIP" || path == u"status.podIPs")
        return inputs.podIp;
    static const QStringList plain{
        "metadata.name", "metadata.namespace", "metadata.uid", "spec.nodeName",
        "spec.serviceAccountName"};
    if (plain.contains(path))
        return stringAt(inputs.pod, path.toStdString());
    return fail(code::badInput, "unsupported fieldPath: " + path);
}

Result<QString>
downwardResource(const PodInputs &inputs, QJsonObject container, const QJsonObject &reference)
{
    for (const QJsonObject &other : allContainers(inputs.pod)) {
        if (other.value(u"name") == reference.value(u"containerName"))
            container = other;
    }
    const QString path = stringAt(reference, "resource");
    if (!path.startsWith(u"limits.") && !path.startsWith(u"requests."))
        return fail(code::badInput, "unsupported container resource : " + path);
    qint64 milli = milliOf(valueAt(container, "resources." + path.toStdString()));
    const ObjectPtr node =
        inputs.state.find({Kind::Node, {}, stringAt(inputs.pod, "spec.nodeName")});
    if (milli == 0 && node && path.startsWith(u"limits."))
        milli = milliOf(objectAt(node->json, "status.allocatable").value(path.section(u'.', 1)));
    const qint64 given = milliOf(reference.value(u"divisor"));
    const qint64 divisor = given > 0 ? given : 1000;
    return QString::number(milli / divisor + (milli % divisor > 0 ? 1 : 0));
}

Result<QString>
downwardValue(const PodInputs &inputs, const QJsonObject &container, const QJsonObject &source)
{
    if (source.contains(u"resourceFieldRef"))
        return downwardResource(inputs, container, objectAt(source, "resourceFieldRef"));
    return downwardField(inputs, stringAt(source, "fieldRef.fieldPath"));
}

/// No value: the key is optional and missing.
Result<std::optional<QString>>
sourcedValue(const PodInputs &inputs, const QJsonObject &container, const QJsonObject &from)
{
    for (const DataSource &source : kDataSources) {
        const QJsonObject reference = objectAt(from, source.keyReference);
        if (reference.isEmpty())
            continue;
        QD_TRY_ASSIGN(data, referencedData(inputs, source.kind, reference));
        const QString key = stringAt(reference, "key");
        if (data->contains(key))
            return QString::fromUtf8(data->value(key));
        if (boolAt(reference, "optional"))
            return std::nullopt;
        const Key object = referencedKey(inputs.pod, source.kind, reference);
        return fail(
            code::notFound,
            QStringLiteral("couldn't find key %1 in %2 %3/%4")
                .arg(key, resourceOf(source.kind).kindName, object.ns, object.name));
    }
    return downwardValue(inputs, container, from);
}

void addServiceVariables(Variables &variables, const Object &service)
{
    const auto upper = [](const QString &name) { return name.toUpper().replace(u'-', u'_'); };
    const QString ip = stringAt(service.json, "spec.clusterIP");
    const QList<QJsonObject> ports = objectsAt(service.json, "spec.ports");
    if (ip.isEmpty() || ip == u"None")
        return;
    const QString name = upper(service.key.name);
    variables.insert(name + "_SERVICE_HOST", ip);
    for (qsizetype i = 0; i < ports.size(); ++i) {
        const QString number = QString::number(integerAt(ports[i], "port"));
        const QString protocol = ports[i].value(u"protocol").toString("TCP");
        const QString url = QStringLiteral("%1://%2:%3").arg(protocol.toLower(), ip, number);
        if (i == 0) {
            variables.insert(name + "_SERVICE_PORT", number);
            variables.insert(name + "_PORT", url);
        }
        if (const QString portName = stringAt(ports[i], "name"); !portName.isEmpty())
            variables.insert(name + "_SERVICE_PORT_" + upper(portName), number);
        const QString link = QStringLiteral("%1_PORT_%2_%3").arg(name, number, protocol);
        variables.insert(link, url);
        variables.insert(link + "_PROTO", protocol.toLower());
        variables.insert(link + "_PORT", number);
        variables.insert(link + "_ADDR", ip);
    }
}

Object apiServiceOf(const PodInputs &inputs)
{
    constexpr int kHttpsPort = 443;
    Object service;
    service.key = {Kind::Service, "default", "kubernetes"};
    if (const ObjectPtr stored = inputs.state.find(service.key))
        return *stored;
    QJsonObject json;
    setAt(
        json, "spec.clusterIP",
        inputs.apiAddress.isEmpty() ? apiAddress(inputs.state.serviceRange()) : inputs.apiAddress);
    setAt(json, "spec.ports", QJsonArray{QJsonObject{{"name", "https"}, {"port", kHttpsPort}}});
    service.json = Document(json);
    return service;
}

Variables serviceVariables(const PodInputs &inputs)
{
    Variables variables;
    addServiceVariables(variables, apiServiceOf(inputs));
    if (!boolAt(inputs.pod, "spec.enableServiceLinks", true))
        return variables;
    for (const ObjectPtr &service :
         inputs.state.inNamespace(Kind::Service, stringAt(inputs.pod, "metadata.namespace")))
        addServiceVariables(variables, *service);
    return variables;
}

/// A projected volume has a list of what the other types have once.
QList<QJsonObject> projectionSources(const QJsonObject &volume)
{
    return volume.contains(u"projected") ? objectsAt(volume, "projected.sources") : QList{volume};
}

Result<void> projectData(
    ProjectedFiles &files, const PodInputs &inputs, Kind kind, const QJsonObject &reference,
    int mode)
{
    QD_TRY_ASSIGN(data, referencedData(inputs, kind, reference));
    const QList<QJsonObject> items = objectsAt(reference, "items");
    for (auto entry = data->begin(); items.isEmpty() && entry != data->end(); ++entry)
        files.insert(entry.key(), {*entry, mode});
    for (const QJsonObject &item : items) {
        const QString key = stringAt(item, "key");
        if (data->contains(key))
            files.insert(
                stringAt(item, "path"), {data->value(key), int(integerAt(item, "mode", mode))});
        else if (!boolAt(reference, "optional"))
            return fail(
                code::notFound,
                (kind == Kind::Secret ? "references non-existent secret key: "
                                      : "configmap references non-existent config key: ") +
                    key);
    }
    return {};
}

/// Every file and directory gets an access, so that removing an entry restores the usual one.
void addFileAccess(ProjectedFiles &files, const PodInputs &inputs, const QJsonObject &reference)
{
    const ObjectPtr secret = inputs.state.find(referencedKey(inputs.pod, Kind::Secret, reference));
    if (!secret || composepod::serviceOf(inputs.pod).isEmpty() ||
        integerAt(inputs.pod, "spec.securityContext.fsGroup", -1) >= 0)
        return;
    const QJsonObject given =
        sharing::objectIn(annotationOf(secret->json, composepod::kFileAccess));
    constexpr int kMaxDepth = 32;
    for (const QString &path : files.keys() + given.keys()) {
        for (int depth = 0; depth < std::min<qsizetype>(path.count(u'/'), kMaxDepth); ++depth) {
            if (const QString parent = path.section(u'/', 0, depth);
                parent != u"." && !files.contains(parent))
                files.insert(parent, {.mode = 0755, .isDirectory = true});
        }
    }
    for (auto file = files.begin(); file != files.end(); ++file) {
        const QJsonArray access = given[file.key() + (file->isDirectory ? "/" : "")].toArray();
        file->access = FileAccess{
            access.at(0).toInt(file->mode), quint32(access.at(1).toInteger()),
            quint32(access.at(2).toInteger())};
    }
}

/// The runAsUser of all containers; negative if one has none or they differ.
qint64 commonUserOf(const QJsonObject &pod)
{
    const qint64 fallback = integerAt(pod, "spec.securityContext.runAsUser", -1);
    QSet<qint64> users;
    for (const QJsonObject &container : allContainers(pod))
        users.insert(integerAt(container, "securityContext.runAsUser", fallback));
    return users.size() == 1 ? *users.cbegin() : -1;
}

/// As in Kubernetes, a token is private if the pod names a user or a group that can read it.
Result<void>
projectToken(ProjectedFiles &files, const PodInputs &inputs, const QJsonObject &source, int mode)
{
    if (isStaticPodUid(stringAt(inputs.pod, "metadata.uid")))
        return {};
    const auto token = inputs.tokens.constFind(tokenSpecOf(source));
    if (token == inputs.tokens.cend())
        return fail(code::notFound, "no service account token has been issued");
    const qint64 owner = commonUserOf(inputs.pod);
    const bool isPrivate =
        owner >= 0 || integerAt(inputs.pod, "spec.securityContext.fsGroup", -1) >= 0;
    files.insert(stringAt(source, "path"), {*token, isPrivate ? 0600 : mode, owner});
    return {};
}

} // namespace

QString expandVariables(const QString &text, const Variables &variables)
{
    QString out;
    const qsizetype lastClose = text.lastIndexOf(u')');
    for (qsizetype i = 0; i < text.size() && out.size() <= kMaxEnvironmentBytes; ++i) {
        const QChar next = text[i] == u'$' && i + 1 < text.size() ? text[i + 1] : QChar();
        if (next == u'(' && i < lastClose) {
            const qsizetype close = text.indexOf(u')', i);
            out += variables.value(text.mid(i + 2, close - i - 2), text.mid(i, close - i + 1));
            i = close;
        } else {
            out += text[i];
            i += next == u'$' ? 1 : 0;
        }
    }
    return out;
}

Result<Variables> containerVariables(const PodInputs &inputs, const QJsonObject &container)
{
    Variables variables = serviceVariables(inputs);
    qsizetype size = 0;
    const auto set = [&](const QString &name, const QString &value) -> Result<void> {
        size += name.size() + value.size();
        if (size > kMaxEnvironmentBytes)
            return fail(code::limit, "the environment is larger than 2 MiB");
        if (name.contains(u'=') || (name + value).contains(QChar()))
            return fail(
                code::badInput,
                QStringLiteral("the environment variable \"%1\" contains an invalid character")
                    .arg(name));
        variables.insert(name, value);
        return {};
    };
    for (const QJsonObject &from : objectsAt(container, "envFrom")) {
        const DataSource &source = kDataSources[from.contains(u"secretRef") ? 1 : 0];
        QD_TRY_ASSIGN(data, referencedData(inputs, source.kind, objectAt(from, source.reference)));
        for (auto entry = data->begin(); entry != data->end(); ++entry) {
            QD_TRY(set(stringAt(from, "prefix") + entry.key(), QString::fromUtf8(*entry)));
        }
    }
    for (const QJsonObject &variable : objectsAt(container, "env")) {
        const QJsonObject from = objectAt(variable, "valueFrom");
        const Result<std::optional<QString>> value =
            from.isEmpty() ? expandVariables(stringAt(variable, "value"), variables)
                           : sourcedValue(inputs, container, from);
        const auto added = value.and_then([&](const std::optional<QString> &text) {
            return text ? set(stringAt(variable, "name"), *text) : Result<void>();
        });
        QD_TRY(added);
    }
    return variables;
}

bool isProjected(const QJsonObject &volume)
{
    return volume.contains(u"configMap") || volume.contains(u"secret") ||
           volume.contains(u"downwardAPI") || volume.contains(u"projected");
}

Result<ProjectedFiles> projectVolume(const PodInputs &inputs, const QJsonObject &volume)
{
    int mode = 0644;
    for (const auto &type : volume)
        mode = int(integerAt(type.toObject(), "defaultMode", mode));
    ProjectedFiles files;
    for (const QJsonObject &part : projectionSources(volume)) {
        for (const DataSource &source : kDataSources) {
            if (!part.contains(QLatin1String(source.volume)))
                continue;
            QD_TRY(projectData(files, inputs, source.kind, objectAt(part, source.volume), mode));
        }
        if (part.contains(u"serviceAccountToken")) {
            QD_TRY(projectToken(files, inputs, objectAt(part, "serviceAccountToken"), mode));
        }
        for (const QJsonObject &item : objectsAt(part, "downwardAPI.items")) {
            QD_TRY_ASSIGN(value, downwardValue(inputs, {}, item));
            files.insert(
                stringAt(item, "path"), {value->toUtf8(), int(integerAt(item, "mode", mode))});
        }
    }
    if (volume.contains(u"secret"))
        addFileAccess(files, inputs, objectAt(volume, "secret"));
    ProjectedFiles normalized;
    for (auto file = files.cbegin(); file != files.cend(); ++file) {
        QStringList names = file.key().split(u'/', Qt::SkipEmptyParts);
        names.removeAll(u".");
        const QString path = names.join(u'/');
        if (!isContainedPath(file.key()) || path.isEmpty() || path.startsWith(u".."))
            return fail(code::badInput, "invalid path: " + file.key());
        normalized.insert(path, *file);
    }
    return normalized;
}

bool isContainedPath(const QString &path)
{
    return !path.isEmpty() && !path.startsWith(u'/') && !path.contains(QChar()) &&
           !path.split(u'/').contains(u"..");
}

QList<std::pair<QString, QString>> pullCredentials(const PodInputs &inputs)
{
    QList<std::pair<QString, QString>> credentials;
    for (const QJsonObject &reference : objectsAt(inputs.pod, "spec.imagePullSecrets")) {
        const KeyedData data =
            referencedData(inputs, Kind::Secret, reference).value_or(KeyedData());
        const auto parsed = [&data](const char *key) {
            return parseJsonObject(data.value(QLatin1String(key))).value_or(QJsonObject());
        };
        const QJsonObject auths = data.contains(".dockercfg")
                                      ? parsed(".dockercfg")
                                      : objectAt(parsed(".dockerconfigjson"), "auths");
        for (auto entry = auths.begin(); entry != auths.end(); ++entry) {
            const QJsonObject login = entry->toObject();
            const QString pair = stringAt(login, "username") + u':' + stringAt(login, "password");
            const QString auth = stringAt(login, "auth");
            credentials.emplace_back(
                entry.key(), auth.isEmpty() ? QString::fromLatin1(pair.toUtf8().toBase64()) : auth);
        }
    }
    return credentials;
}

QList<Key> referencedByVariables(const QJsonObject &pod, const QJsonObject &container)
{
    QList<Key> keys;
    for (const QJsonObject &variable : objectsAt(container, "env"))
        addReferences(keys, pod, objectAt(variable, "valueFrom"), &DataSource::keyReference);
    for (const QJsonObject &from : objectsAt(container, "envFrom"))
        addReferences(keys, pod, from, &DataSource::reference);
    return keys;
}

QList<Key> referencedObjects(const QJsonObject &pod)
{
    QList<Key> keys = kinds::claimsOf(pod);
    for (const QJsonObject &container : allContainers(pod) + ephemeralContainers(pod))
        keys += referencedByVariables(pod, container);
    for (const QJsonObject &volume : objectsAt(pod, "spec.volumes")) {
        for (const QJsonObject &part : projectionSources(volume))
            addReferences(keys, pod, part, &DataSource::volume);
        if (const auto secret = objectAt(volume, "csi.nodePublishSecretRef"); !secret.isEmpty())
            keys += referencedKey(pod, Kind::Secret, secret);
    }
    for (const QJsonObject &reference : objectsAt(pod, "spec.imagePullSecrets"))
        keys += referencedKey(pod, Kind::Secret, reference);
    return keys;
}

} // namespace qd::kube::kubelet
