// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QHash>
#include <QJsonObject>

namespace qd::kubeclient {

/// Objects by key. A parsed pod takes about 10 KB, so objects beyond the first kMaxParsed are kept
/// as the difference of their JSON text from that of a sibling, and parsed on access.
class ObjectStore {
public:
    static constexpr qsizetype kMaxParsed = 1000;

    qsizetype size() const { return m_parsed.size() + m_packed.size(); }
    bool isEmpty() const { return size() == 0; }
    QStringList keys() const { return m_parsed.keys() + m_packed.keys(); }
    /// Empty if there is no such object.
    QJsonObject value(const QString &key) const;
    QList<QJsonObject> values() const;
    void insert(const QString &key, const QJsonObject &object);
    QJsonObject take(const QString &key);

private:
    struct Packed {
        QByteArray base; ///< shared between siblings
        QByteArray difference;
    };

    QHash<QString, QJsonObject> m_parsed;
    QHash<QString, Packed> m_packed;
    QHash<QString, QByteArray> m_bases; ///< by metadata.generateName
};

} // namespace qd::kubeclient
