// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/encryption/engine/record.h"

#include "shared/base/json_text.h"
#include "shared/net/security/sealing.h"

namespace qd::encryption {
namespace {

constexpr int kRecordVersion = 1;

bool isBelow(const QString &path, QLatin1String root)
{
    return path.size() > root.size() && path[root.size()] == u'/' && path.startsWith(root);
}

} // namespace

bool isSecretPath(const QString &path)
{
    return isBelow(path, kKubernetesSecrets) ||
           (isBelow(path, kAgentSecrets) && path != kRecordKey);
}

QByteArray encodeRecord(const Record &record)
{
    return compactJson(QJsonObject{
        {"version", kRecordVersion},
        {"keyId", QString::fromLatin1(record.keyId.toHex())},
        {"created", record.createdSeconds},
        {"roots", QString::fromLatin1(record.sealedRoots.toHex())},
        {"rewriting", record.isRewriting},
        {"rewrittenIndex", record.rewrittenIndex}});
}

Result<Record> decodeRecord(const QByteArray &json)
{
    const QJsonObject object =
        json.size() <= kMaxRecordBytes ? QJsonDocument::fromJson(json).object() : QJsonObject();
    const auto bytes = [&object](QStringView name) {
        return QByteArray::fromHex(object.value(name).toString().toLatin1());
    };
    Record record{
        bytes(u"keyId"), object.value(u"created").toInteger(), bytes(u"roots"),
        object.value(u"rewriting").toBool(), object.value(u"rewrittenIndex").toInteger()};
    if (object.value(u"version").toInt() != kRecordVersion ||
        (!record.keyId.isEmpty() && record.keyId.size() != kKeyIdBytes))
        return fail(
            code::corrupt,
            "The encryption settings are damaged, or were written by a newer version");
    return record;
}

Result<Record> recordIn(const Result<store::Event> &read)
{
    QD_TRY(read);
    return decodeRecord(read->node.value);
}

Result<Record> recordWithNewKey(const Keyring &keys, const QByteArray &rootKey, qint64 nowSeconds)
{
    QD_TRY_ASSIGN(random, security::makeSealingKey());
    const QByteArray keyId = rootIdOf(rootKey) + random->left(kKeyIdBytes - kRootIdBytes);
    QD_TRY_ASSIGN(roots, keys.seal(keyId, kRecordKey, keys.roots().join()));
    return Record{keyId, nowSeconds, *roots};
}

Result<QByteArrayList> rootsIn(const Record &record, const Keyring &keys)
{
    constexpr qsizetype kSize = security::kSealingKeyBytes;
    QByteArrayList roots;
    if (!isSealed(record.sealedRoots))
        return roots;
    QD_TRY_ASSIGN(joined, keys.open(kRecordKey, record.sealedRoots));
    for (qsizetype at = 0; at + kSize <= joined->size(); at += kSize)
        roots.append(joined->mid(at, kSize));
    return roots;
}

} // namespace qd::encryption
