// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/codec/codec.h"

#include <QCborArray>
#include <QCborMap>
#include <QHash>
#include <functional>

namespace qd::demo {

/// The demo's JSON files, merged for one variant. console/README.md describes the format.
class DataSet {
public:
    explicit DataSet(QString variant);
    /// All files of console/client/offline/data. An invalid file is skipped with a warning.
    static DataSet builtIn(const QString &variant = QStringLiteral("normal"));

    /// Merges one file. Nothing is merged on error.
    Result<void> add(const QByteArray &json);

    QString variant() const { return m_variant; }
    QCborArray rows(const QString &collection) const;
    /// The cases of a method, in file order; empty for a method without canned replies.
    QCborArray replies(const QString &method) const;
    /// A value that the demo's behavior code reads.
    QCborValue fixture(const char *name) const;

private:
    QString m_variant;
    QHash<QString, QCborMap> m_sections;
};

/// Replaces each `${name}` in the text with that entry of `values`.
QString substitute(const QString &text, const QCborMap &values);

/// Applies `visit` to each value of a tree, children first.
QCborValue
transformTree(const QCborValue &tree, const std::function<QCborValue(const QCborValue &)> &visit);

/// Decodes a record. An invalid one yields a warning and a default record.
template <class T>
T decodeRecord(const QCborValue &value)
{
    const Result<T> record = codec::fromCbor<T>(value.toMap());
    if (!record)
        qWarning("Invalid demo record: %s", qPrintable(record.error().text()));
    return record.value_or(T());
}

template <class T>
QList<T> decodeRecords(const QCborArray &values)
{
    QList<T> records;
    for (const QCborValue &value : values)
        records.append(decodeRecord<T>(value));
    return records;
}

} // namespace qd::demo
