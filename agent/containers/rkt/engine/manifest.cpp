// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/engine/manifest.h"

#include "agent/containers/images/engine/documents.h"
#include "shared/base/json_text.h"
#include "shared/os/text_file.h"

#include <QJsonArray>
#include <QRegularExpression>
#include <QSet>
#include <QSysInfo>

namespace qd::appc {
namespace {

constexpr int kMaxPortNumber = 65535;

void findUnknownFields(
    const QJsonValue &given, const QJsonValue &known, const QString &path, QStringList &warnings)
{
    const QJsonArray items = given.toArray();
    for (qsizetype i = 0; i < items.size(); ++i)
        findUnknownFields(items[i], known[i], path, warnings);
    const QJsonObject fields = given.toObject();
    for (auto field = fields.begin(); field != fields.end(); ++field) {
        if (!known[field.key()].isUndefined())
            findUnknownFields(*field, known[field.key()], path + field.key() + u'.', warnings);
        else if (!field->isNull())
            warnings.append("ignoring the unknown manifest field " + quoted(path + field.key()));
    }
}

template <class Manifest>
Result<Manifest> decodeManifest(const QByteArray &text, const QString &kind, QStringList *warnings)
{
    const auto document = decodeText(text).and_then(
        [](const QByteArray &json) { return images::parseDocument(json, "the manifest"); });
    QD_TRY(document);
    auto manifest = api::fromCbor<Manifest>(QCborMap::fromJsonObject(document->object()));
    QD_TRY(manifest);
    if (manifest->acKind != kind)
        return invalid("acKind must be " + kind);
    if (!matchesWhole(manifest->acVersion, R"(\d{1,9}\.\d{1,9}\.\d{1,9}([-+][-+.\w]{1,64})?)"))
        return invalid("acVersion must be a semantic version, such as " + kSpecVersion);
    if (warnings)
        findUnknownFields(document->object(), api::toMap(*manifest).toJsonObject(), {}, *warnings);
    return manifest;
}

template <class Item>
Result<void>
checkNames(const QList<Item> &items, const QString &what, bool (*isValid)(const QString &))
{
    QSet<QString> seen;
    for (const Item &item : items) {
        if (!isValid(item.name))
            return invalid("invalid " + what + " name " + quoted(item.name));
        if (seen.contains(item.name))
            return invalid("duplicate " + what + u' ' + quoted(item.name));
        seen.insert(item.name);
    }
    return {};
}

Result<void> checkLabelList(const NameValues &labels)
{
    return checkNames(
        labels, "label", [](const QString &name) { return isIdentifier(name) && name != u"name"; });
}

Result<void> checkAppSection(const App &app)
{
    if (app.user.isEmpty() || app.group.isEmpty())
        return invalid("app.user and app.group are required");
    if (!app.workingDirectory.isEmpty() && !app.workingDirectory.startsWith(u'/'))
        return invalid("app.workingDirectory must be an absolute path");
    QD_TRY(checkNames(app.eventHandlers, "event handler", [](const QString &name) {
        return name == u"pre-start" || name == u"post-stop";
    }));
    for (const EventHandler &handler : app.eventHandlers)
        QD_TRY(require(!handler.exec.isEmpty(), handler.name + " has no exec"));
    QD_TRY(checkNames(app.environment, "environment variable", [](const QString &name) {
        return matchesWhole(name, "[A-Za-z_][A-Za-z0-9_.-]*");
    }));
    QD_TRY(checkNames(app.isolators, "isolator", isIdentifier));
    QD_TRY(checkNames(app.mountPoints, "mount point", isAcName));
    for (const Port &port : app.ports) {
        if (port.port < 1 || port.count < 0 || port.count > kMaxPortNumber + 1 - port.port ||
            port.port > kMaxPortNumber)
            return invalid("port " + quoted(port.name) + " must be in the range 1-65535");
    }
    return checkNames(app.ports, "port", isAcName);
}

QJsonValue withoutEmptyFields(const QJsonValue &value)
{
    if (value.isArray()) {
        QJsonArray items;
        for (const auto &item : value.toArray())
            items.append(withoutEmptyFields(item));
        return items;
    }
    if (!value.isObject())
        return value;
    QJsonObject fields = value.toObject();
    for (const QString &key : fields.keys()) {
        const QJsonValue field = fields.value(key);
        if (key == u"value")
            continue;
        if (field == QString() || field == QJsonValue(QJsonArray()) ||
            field == QJsonValue(QJsonObject()))
            fields.remove(key);
        else
            fields.insert(key, withoutEmptyFields(field));
    }
    return fields;
}

} // namespace

Result<ImageManifest> parseImageManifest(const QByteArray &text, QStringList *warnings)
{
    auto image = decodeManifest<ImageManifest>(text, "ImageManifest", warnings);
    QD_TRY(image);
    if (!isIdentifier(image->name))
        return invalid("name must be an AC identifier, but is " + quoted(image->name));
    QD_TRY(checkLabelList(image->labels));
    if (valueOf(image->labels, "os").isEmpty() && !valueOf(image->labels, "arch").isEmpty())
        return invalid("the label arch requires the label os");
    QD_TRY(checkNames(image->annotations, "annotation", isIdentifier));
    if (image->app)
        QD_TRY(checkAppSection(*image->app));
    for (const Dependency &dependency : std::as_const(image->dependencies)) {
        if (!isIdentifier(dependency.imageName))
            return invalid("invalid dependency name " + quoted(dependency.imageName));
        if (!matchesWhole(dependency.imageID, "(sha512-[0-9a-f]{32,128})?"))
            return invalid("invalid dependency imageID " + quoted(dependency.imageID));
        QD_TRY(checkLabelList(dependency.labels));
    }
    return image;
}

Result<PodManifest> parsePodManifest(const QByteArray &text, QStringList *warnings)
{
    auto pod = decodeManifest<PodManifest>(text, "PodManifest", warnings);
    QD_TRY(pod);
    QD_TRY(checkPodManifest(*pod));
    for (const PodApp &app : std::as_const(pod->apps)) {
        if (!app.image.id.startsWith(u"sha512-"))
            return invalid("app " + quoted(app.name) + " must name its image by id");
        if (app.app)
            QD_TRY(checkAppSection(*app.app));
    }
    return pod;
}

Result<void> checkPodManifest(const PodManifest &pod)
{
    if (pod.apps.isEmpty() || pod.apps.size() > kMaxApps)
        return invalid("a pod must have 1 to 64 apps");
    for (const Volume &volume : pod.volumes) {
        const bool isHost = volume.kind == u"host" && volume.source.startsWith(u'/') &&
                            volume.mode.isEmpty() && volume.uid == 0 && volume.gid == 0;
        const bool isEmpty = volume.kind == u"empty" && volume.source.isEmpty() &&
                             matchesWhole(volume.mode, "([0-7]{3,4})?");
        if (!isHost && !isEmpty)
            return invalid(
                "volume " + quoted(volume.name) +
                " must have kind=host and an absolute source, or kind=empty and optionally an "
                "octal mode, a uid and a gid");
    }
    QD_TRY(checkNames(pod.volumes, "volume", isAcName));
    QD_TRY(checkNames(pod.annotations, "annotation", isIdentifier));
    return checkNames(pod.apps, "app", isAcName);
}

QByteArray manifestJson(const QCborMap &manifest)
{
    return compactJson(withoutEmptyFields(manifest.toJsonObject()).toObject());
}

bool isIdentifier(const QString &text)
{
    return text.size() <= kMaxIdentifierLength &&
           matchesWhole(text, "[a-z0-9]+([-._~/][a-z0-9]+)*");
}

bool isAcName(const QString &text)
{
    return text.size() <= kMaxIdentifierLength && matchesWhole(text, "[a-z0-9]+(-[a-z0-9]+)*");
}

QString toAcName(const QString &text)
{
    static const QRegularExpression separator("[^a-z0-9]+");
    return text.toLower().split(separator, Qt::SkipEmptyParts).join(u'-');
}

QString valueOf(const NameValues &list, const QString &name, const QString &fallback)
{
    const auto found = std::ranges::find(list, name, &NameValue::name);
    return found == list.end() ? fallback : found->value;
}

void setValue(NameValues &list, const QString &name, const QString &value)
{
    list.removeIf([&name](const NameValue &item) { return item.name == name; });
    list.append({name, value});
}

Result<Dependency> parseImageName(const QString &text)
{
    QStringList parts = text.split(u',');
    const QString head = parts.takeFirst();
    Dependency wanted{head.section(u':', 0, 0)};
    if (head.contains(u':'))
        parts.prepend("version=" + head.section(u':', 1));
    bool isValid = isIdentifier(wanted.imageName);
    for (const QString &part : std::as_const(parts)) {
        wanted.labels.append({part.section(u'=', 0, 0), part.section(u'=', 1)});
        isValid = isValid && matchesWhole(wanted.labels.last().value, R"([-+.~\w]+)");
    }
    if (!isValid)
        return invalid(
            "invalid image name " + quoted(text) + "; expected NAME[:VERSION][,LABEL=VALUE]");
    return checkLabelList(wanted.labels).map([&wanted] { return wanted; });
}

QString versionedName(const QString &name, const NameValues &labels)
{
    const QString version = valueOf(labels, "version");
    return version.isEmpty() ? name : name + u':' + version;
}

QString hostArchitecture()
{
    static const QMap<QString, QString> names{
        {"x86_64", "amd64"}, {"arm64", "aarch64"}, {"arm", "armv7l"}, {"power64", "ppc64le"}};
    return names.value(QSysInfo::currentCpuArchitecture(), QSysInfo::currentCpuArchitecture());
}

Result<void> checkLabels(const ImageManifest &image, const NameValues &wanted)
{
    NameValues expected{{"os", "linux"}, {"arch", hostArchitecture()}};
    for (const NameValue &label : wanted)
        setValue(expected, label.name, label.value);
    for (const NameValue &label : std::as_const(expected)) {
        const bool isPlatform = label.name == u"os" || label.name == u"arch";
        const QString found = valueOf(image.labels, label.name, isPlatform ? label.value : "");
        if (found != label.value && (label.name != u"version" || label.value != u"latest"))
            return invalid(QStringLiteral("label %1 of image %2: %3 expected but %4 found")
                               .arg(label.name, image.name, quoted(label.value), quoted(found)));
    }
    return {};
}

} // namespace qd::appc
