// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/core/storage.h"

#include "agent/kube/core/settings.h"
#include "shared/formats/kube/labels.h"

namespace qd::kube::storage {
namespace {

const QString kCustomRoot = kRoot + "/custom/";
/// Bounds the time of shareEqualParts().
constexpr qsizetype kMaxSharedValues = 60'000;

QString directoryOf(Kind kind)
{
    if (const Resource &resource = resourceOf(kind); resource.has(Resource::Custom))
        return kCustomRoot + resource.qualifiedName() + '/' + resource.kindName + '/';
    static const QStringList directories = [] {
        const QMap<Kind, QString> historic{
            {Kind::Node, "minions"},
            {Kind::ReplicationController, "controllers"},
            {Kind::Service, "services/specs"},
            {Kind::Endpoints, "services/endpoints"}};
        QStringList all;
        for (const Resource &resource : resources())
            all.append(kRoot + '/' + historic.value(resource.kind, resource.plural) + '/');
        return all;
    }();
    return directories[qsizetype(kind)];
}

/// Components build file names from a UID.
bool isUid(const QString &text)
{
    return text.size() == 36 && isDnsLabel(text);
}

/// Rebuilds a value so that equal objects in it share their memory, and gives its hash. The schemas
/// of a definition repeat themselves, and Qt's parser keeps text with escapes as UTF-16.
size_t shareEqualParts(QJsonValue &value, QHash<size_t, QJsonValue> &seen)
{
    size_t hash = QHashSeed::globalSeed() + size_t(value.type());
    if (value.isArray()) {
        QJsonArray items;
        for (QJsonValue item : value.toArray()) {
            hash = qHash(shareEqualParts(item, seen), hash);
            items.append(item);
        }
        value = items;
    } else if (value.isObject()) {
        const QJsonObject original = value.toObject();
        QJsonObject fields;
        for (auto field = original.begin(); field != original.end(); ++field) {
            QJsonValue item = *field;
            hash = qHashMulti(hash, field.key(), shareEqualParts(item, seen));
            fields.insert(field.key(), item);
        }
        value = fields;
    } else {
        if (value.isString())
            value = value.toString();
        return qHash(value, hash);
    }
    if (QJsonValue &earlier = seen[hash]; earlier == value)
        value = earlier;
    else
        earlier = value;
    return hash;
}

} // namespace

QString pathOf(const Key &key)
{
    return directoryOf(key.kind) + (key.ns.isEmpty() ? key.name : key.ns + '/' + key.name);
}

std::optional<Key> keyAt(const QString &path)
{
    for (const Resource &resource : resources()) {
        if (resource.has(Resource::Custom))
            break;
        const QString directory = directoryOf(resource.kind);
        if (!path.startsWith(directory))
            continue;
        const QStringList parts = path.mid(directory.size()).split('/');
        if (parts.size() != (resource.has(Resource::Namespaced) ? 2 : 1))
            break;
        return Key{resource.kind, parts.size() == 2 ? parts.first() : QString(), parts.last()};
    }
    return std::nullopt;
}

std::optional<Key> storedKeyAt(const QString &path)
{
    if (!path.startsWith(kCustomRoot))
        return keyAt(path);
    const QStringList parts = path.mid(kCustomRoot.size()).split('/');
    const bool isNamespaced = parts.size() == 4;
    if ((parts.size() != 3 && !isNamespaced) || !parts[0].contains('.'))
        return std::nullopt;
    return Key{
        customKind(parts[0], parts[1], isNamespaced), isNamespaced ? parts[2] : QString(),
        parts.last()};
}

QByteArray encode(QJsonObject json)
{
    removeAt(json, "metadata.resourceVersion");
    setAt(json, "storageVersion", kVersion);
    return toCompactJson(json);
}

ObjectPtr decode(const Key &key, const QByteArray &value, quint64 index)
{
    if (value.size() > kMaxObjectBytes)
        return nullptr;
    auto json = parseJsonObject(value);
    if (!json || json->take(QLatin1String("storageVersion")).toInt() != kVersion)
        return nullptr;
    if (resourceOf(key.kind).group == u"apiextensions.k8s.io" &&
        value.count(',') + value.count('{') + value.count('[') <= kMaxSharedValues) {
        QHash<size_t, QJsonValue> seen;
        QJsonValue spec = json->take(u"spec");
        shareEqualParts(spec, seen);
        json->insert(u"spec", spec);
    }
    ObjectPtr object = makeObject(key.kind, std::move(*json), index);
    return object->key == key && isUid(object->uid) ? object : nullptr;
}

} // namespace qd::kube::storage
