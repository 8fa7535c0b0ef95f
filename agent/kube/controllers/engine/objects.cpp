// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/objects.h"

#include <QCryptographicHash>

namespace qd::kube::controllers {

qint64 generationOf(const Object &object)
{
    return integerAt(object.json, "metadata.generation");
}

qint64 timeAt(const QJsonObject &object, std::string_view path)
{
    return parseTime(stringAt(object, path)).value_or(0);
}

void setOrOmit(QJsonObject &object, std::string_view path, const QJsonValue &value)
{
    if (value == 0 || value == QString() || value == QJsonValue(QJsonArray()) ||
        value == QJsonValue(QJsonObject()))
        removeAt(object, path);
    else
        setAt(object, path, value);
}

void removeCondition(QJsonObject &object, const QString &type)
{
    QJsonArray kept;
    for (const QJsonObject &condition : objectsAt(object, "status.conditions")) {
        if (condition["type"] != type)
            kept.append(condition);
    }
    setOrOmit(object, "status.conditions", kept);
}

bool hasFinalizer(const Object &object, const QString &finalizer)
{
    return arrayAt(object.json, "metadata.finalizers").contains(finalizer);
}

QJsonObject withoutFinalizer(QJsonObject object, const QString &finalizer, std::string_view path)
{
    QStringList finalizers = stringsAt(object, path);
    if (finalizers.removeAll(finalizer) > 0)
        setOrOmit(object, path, QJsonArray::fromStringList(finalizers));
    return object;
}

QJsonObject referenceTo(const Object &owner)
{
    const Resource &resource = resourceOf(owner.key.kind);
    return {
        {"apiVersion", resource.apiVersion()},
        {"kind", resource.kindName},
        {"name", owner.key.name},
        {"uid", owner.uid},
        {"controller", true},
        {"blockOwnerDeletion", true}};
}

QJsonObject withoutOwners(QJsonObject object, const QStringList &uids)
{
    QJsonArray kept;
    for (const QJsonObject &reference : objectsAt(object, "metadata.ownerReferences")) {
        if (!uids.contains(reference["uid"].toString()))
            kept.append(reference);
    }
    setOrOmit(object, "metadata.ownerReferences", kept);
    return object;
}

QJsonObject newDependent(Kind kind, const Object &owner)
{
    const Resource &resource = resourceOf(kind);
    const QJsonObject metadata{
        {"namespace", owner.key.ns}, {"ownerReferences", QJsonArray{referenceTo(owner)}}};
    return {
        {"apiVersion", resource.apiVersion()}, {"kind", resource.kindName}, {"metadata", metadata}};
}

QJsonObject podFromTemplate(const Object &owner)
{
    return podFromTemplate(owner, objectAt(owner.json, "spec.template"));
}

QJsonObject podFromTemplate(const Object &owner, const QJsonObject &podTemplate)
{
    QJsonObject pod = newDependent(Kind::Pod, owner);
    setAt(pod, "metadata.generateName", QString(owner.key.name + u'-'));
    for (const char *path :
         {"metadata.labels", "metadata.annotations", "metadata.finalizers", "spec"})
        setAt(pod, path, valueAt(podTemplate, path));
    return pod;
}

QJsonObject objectReferenceTo(const Object &object)
{
    const Resource &resource = resourceOf(object.key.kind);
    return {
        {"apiVersion", resource.apiVersion()},
        {"kind", resource.kindName},
        {"namespace", object.key.ns},
        {"name", object.key.name},
        {"uid", object.uid}};
}

QString templateHash(const QJsonObject &podTemplate, qint64 collisions)
{
    // No vowels, so that a hash does not spell a word.
    constexpr std::string_view alphabet = "bcdfghjklmnpqrstvwxz2456789";
    const QByteArray digest = QCryptographicHash::hash(
        toCompactJson(podTemplate) + QByteArray::number(collisions), QCryptographicHash::Sha256);
    QString hash;
    for (const char byte : digest.first(10))
        hash += QLatin1Char(alphabet[quint8(byte) % alphabet.size()]);
    return hash;
}

} // namespace qd::kube::controllers
