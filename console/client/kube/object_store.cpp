// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/object_store.h"

#include "shared/formats/kube/json.h"

#include <cstring>

namespace qd::kubeclient {
namespace {

constexpr qsizetype kMaxBases = 4096;
constexpr qsizetype kMaxCopiedBytes = 255;

/// The position after the next comma, or the end.
qsizetype afterComma(const QByteArray &text, qsizetype from)
{
    const void *comma = memchr(text.constData() + from, ',', size_t(text.size() - from));
    return comma ? static_cast<const char *>(comma) - text.constData() + 1 : text.size();
}

/// A series of steps: a byte with the length to copy from the base, then, unless that is the
/// maximum, literal text up to a comma, for which the base is skipped up to its own next comma.
QByteArray differenceFrom(const QByteArray &base, const QByteArray &text)
{
    QByteArray steps;
    for (qsizetype at = 0, inBase = 0; at < text.size();) {
        const char *const from = text.constData() + at;
        const qsizetype limit = std::min({kMaxCopiedBytes, text.size() - at, base.size() - inBase});
        const qsizetype copied =
            std::mismatch(from, from + limit, base.constData() + inBase).first - from;
        steps.append(char(copied));
        at += copied;
        inBase += copied;
        if (copied == kMaxCopiedBytes)
            continue;
        const qsizetype end = afterComma(text, at);
        steps.append(text.constData() + at, end - at);
        at = end;
        inBase = afterComma(base, inBase);
    }
    return {steps.constData(), steps.size()}; // without spare capacity
}

QByteArray applyDifference(const QByteArray &base, const QByteArray &steps)
{
    QByteArray text;
    for (qsizetype at = 0, inBase = 0; at < steps.size();) {
        const qsizetype copied = uchar(steps[at++]);
        text.append(base.constData() + inBase, copied);
        inBase += copied;
        if (copied == kMaxCopiedBytes)
            continue;
        const qsizetype end = afterComma(steps, at);
        text.append(steps.constData() + at, end - at);
        at = end;
        inBase = afterComma(base, inBase);
    }
    return text;
}

} // namespace

QJsonObject ObjectStore::value(const QString &key) const
{
    const auto packed = m_packed.constFind(key);
    if (packed == m_packed.constEnd())
        return m_parsed.value(key);
    return kube::parseJsonObject(applyDifference(packed->base, packed->difference))
        .value_or(QJsonObject());
}

QList<QJsonObject> ObjectStore::values() const
{
    QList<QJsonObject> objects = m_parsed.values();
    for (auto key = m_packed.keyBegin(); key != m_packed.keyEnd(); ++key)
        objects.append(value(*key));
    return objects;
}

void ObjectStore::insert(const QString &key, const QJsonObject &object)
{
    if (m_parsed.size() < kMaxParsed || m_parsed.contains(key)) {
        m_packed.remove(key);
        m_parsed.insert(key, object);
        return;
    }
    if (m_bases.size() >= kMaxBases)
        m_bases.clear();
    const QByteArray text = kube::toCompactJson(object);
    QByteArray &base = m_bases[kube::stringAt(object, "metadata.generateName")];
    if (base.isEmpty())
        base = QByteArray(text.constData(), text.size());
    m_packed.insert(key, {base, differenceFrom(base, text)});
}

QJsonObject ObjectStore::take(const QString &key)
{
    QJsonObject object = value(key);
    m_parsed.remove(key);
    m_packed.remove(key);
    return object;
}

} // namespace qd::kubeclient
