// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/merged_file.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/yaml.h"

namespace qd::compose {
namespace {

/// The digest of the objects and of the file follows, and then the file in Base64.
const QString kMergedFileMark = QStringLiteral("\n# quarterdeck-compose-1 ");

// NOLINTNEXTLINE(misc-no-recursion): as deep as the YAML reader allows
QJsonValue withEscapedDollars(const QJsonValue &value)
{
    if (value.isArray()) {
        QJsonArray items;
        for (const auto &item : value.toArray())
            items += withEscapedDollars(item);
        return items;
    }
    if (!value.isObject())
        return value.isString() ? value.toString().replace(u'$', "$$") : value;
    QJsonObject object = value.toObject();
    for (const QString &key : object.keys())
        object[key] = withEscapedDollars(object.value(key));
    return object;
}

} // namespace

QJsonObject mergedFileOf(const Project &project)
{
    QStringList nodePaths;
    for (const QJsonObject &object : project.objects) {
        for (const QJsonObject &volume : kube::objectsAt(object, "spec.template.spec.volumes"))
            nodePaths += kube::stringAt(volume, "hostPath.path");
    }
    QJsonObject file = project.model;
    for (const QString &key : kube::objectAt(file, "services").keys()) {
        QJsonObject service = project.model["services"][key].toObject();
        QJsonArray mounts;
        for (QJsonObject mount : kube::objectsAt(service, "volumes")) {
            if (kube::stringAt(mount, "type") == u"bind" &&
                !nodePaths.contains(kube::stringAt(mount, "source")))
                mount[kRelativeKey] = true;
            mounts += mount;
        }
        if (!mounts.isEmpty())
            service["volumes"] = mounts;
        if (service.value(u"build").isObject() &&
            kube::stringAt(service, "build.context").isEmpty())
            kube::setAt(service, "build.context", project.directory);
        kube::setEntry(file, "services", key, service);
    }
    return withEscapedDollars(file).toObject();
}

QString withMergedFile(const QString &objects, const Project &project)
{
    const QByteArray file = kube::toYaml(mergedFileOf(project)).toUtf8();
    return objects + kMergedFileMark + sha256Hex(objects.toUtf8() + file) + u' ' +
           QString::fromLatin1(file.toBase64());
}

Result<QString> composeTextIn(const QString &text)
{
    const qsizetype at = text.lastIndexOf(kMergedFileMark);
    if (at < 0)
        return text;
    const QStringList words = text.mid(at + kMergedFileMark.size()).trimmed().split(u' ');
    const QByteArray file = QByteArray::fromBase64(words.last().toLatin1());
    QD_TRY(require(
        words.size() == 2 && words.first() == sha256Hex(text.left(at).toUtf8() + file),
        "This output of compose config was edited. For a file to edit, use config --format yaml"));
    return QString::fromUtf8(file);
}

} // namespace qd::compose
