// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/access/records.h"

#include "shared/base/json_text.h"
#include "shared/net/security/trust.h"

#include <QCborMap>

namespace qd::access {
namespace {

constexpr qsizetype kMaxCertificates = 4;

struct StoredCa {
    int version = kRecordVersion;
    QString current;
    QStringList history;
    QString next;
    QString nextCrossSigned;
    QD_FIELDS(version, current, history, next, nextCrossSigned)
};

template <class Record>
QByteArray recordToJson(const Record &record)
{
    return compactJson(api::toMap(record).toJsonObject());
}

template <class Record>
Result<Record> recordFromJson(const QByteArray &json)
{
    if (json.size() > kMaxRecordBytes)
        return fail(
            code::limit, QStringLiteral("The record exceeds %1 bytes").arg(kMaxRecordBytes));
    const QJsonObject object = QJsonDocument::fromJson(json).object();
    if (object.value(QLatin1String("version")).toInt() != kRecordVersion)
        return fail(
            code::corrupt,
            QStringLiteral("The record is not JSON of version %1").arg(kRecordVersion));
    return api::fromCbor<Record>(QCborMap::fromJsonObject(object));
}

bool isCrossSigned(const CaRecord &record)
{
    const QList<QSslCertificate> &history = record.history;
    if (record.current.isNull() || history.isEmpty() ||
        security::keyId(history.last()) != security::keyId(record.current))
        return false;
    for (qsizetype i = 1; i < history.size(); ++i) {
        if (!security::isSuccessor(history[i], history[i - 1]))
            return false;
    }
    return record.next.isNull() ||
           (security::isSuccessor(record.nextCrossSigned, record.current) &&
            security::keyId(record.nextCrossSigned) == security::keyId(record.next));
}

} // namespace

QByteArray encode(const KeyRecord &record)
{
    return recordToJson(record);
}

QByteArray encode(const CaRecord &record)
{
    StoredCa stored;
    stored.current = QString::fromLatin1(record.current.toPem());
    for (const QSslCertificate &certificate : record.history)
        stored.history.append(QString::fromLatin1(certificate.toPem()));
    stored.next = QString::fromLatin1(record.next.toPem());
    stored.nextCrossSigned = QString::fromLatin1(record.nextCrossSigned.toPem());
    return recordToJson(stored);
}

Result<KeyRecord> decodeKeyRecord(const QByteArray &json)
{
    auto record = recordFromJson<KeyRecord>(json);
    if (record && record->kind != kNodeKind && record->kind != kConsoleKind)
        return fail(code::corrupt, QStringLiteral("The record is for neither node nor console"));
    return record;
}

Result<CaRecord> decodeCaRecord(const QByteArray &json)
{
    QD_TRY_ASSIGN(stored, recordFromJson<StoredCa>(json));
    if (stored->history.size() > security::kMaxHistory)
        return fail(code::limit, QStringLiteral("The CA history is too long"));
    CaRecord record;
    record.current = QSslCertificate(stored->current.toLatin1());
    for (const QString &pem : stored->history)
        record.history.append(QSslCertificate(pem.toLatin1()));
    record.next = QSslCertificate(stored->next.toLatin1());
    record.nextCrossSigned = QSslCertificate(stored->nextCrossSigned.toLatin1());
    if (!isCrossSigned(record))
        return fail(code::corrupt, QStringLiteral("A CA is not signed by its predecessor"));
    return record;
}

void addCertificate(KeyRecord &record, const QString &digest)
{
    record.certificates.removeAll(digest);
    record.certificates.append(digest);
    while (record.certificates.size() > kMaxCertificates)
        record.certificates.removeFirst();
}

CaRecord switchedToNext(const CaRecord &record)
{
    CaRecord out;
    out.current = record.next;
    out.history = record.history;
    out.history.append(record.nextCrossSigned);
    while (out.history.size() > security::kMaxHistory)
        out.history.removeFirst();
    return out;
}

} // namespace qd::access
