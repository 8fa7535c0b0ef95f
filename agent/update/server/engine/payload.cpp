// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/server/engine/payload.h"

#include <QtEndian>
#include <functional>

namespace qd::update::server {
namespace {

// The field numbers of update_metadata.proto.
enum ManifestField { kPartitionOperations = 1, kSignaturesSize = 5, kProcedures = 10 };
enum ProcedureField { kProcedureOperations = 2 };
enum OperationField { kDataOffset = 2, kDataLength = 3, kDataSha256 = 8 };

struct ProtoField {
    quint64 number = 0;
    quint64 value = 0;    ///< of a varint
    QByteArrayView bytes; ///< of any other type
};

std::optional<quint64> takeProtoVarint(QByteArrayView &input)
{
    quint64 value = 0;
    for (int shift = 0; shift < 64 && !input.isEmpty(); shift += 7) {
        const auto byte = quint8(input.front());
        input = input.sliced(1);
        value |= quint64(byte & 0x7f) << shift;
        if (byte < 0x80)
            return value;
    }
    return std::nullopt;
}

/// False if the message is malformed, or if `visit` returns false.
bool visitProtoFields(QByteArrayView input, const std::function<bool(const ProtoField &)> &visit)
{
    enum WireType { kVarint = 0, kFixed64 = 1, kDelimited = 2, kFixed32 = 5 };
    while (!input.isEmpty()) {
        const auto tag = takeProtoVarint(input);
        if (!tag)
            return false;
        const quint64 type = *tag & 7;
        std::optional<quint64> value;
        if (type == kVarint || type == kDelimited)
            value = takeProtoVarint(input);
        else if (type == kFixed64 || type == kFixed32)
            value = type == kFixed64 ? 8 : 4;
        if (!value)
            return false;
        const quint64 size = type == kVarint ? 0 : *value;
        if (size > quint64(input.size()) ||
            !visit({*tag >> 3, type == kVarint ? *value : 0, input.first(qsizetype(size))}))
            return false;
        input = input.sliced(qsizetype(size));
    }
    return true;
}

/// Appends the operation's data, if it has any. Its offset is relative to the manifest's end.
bool readPayloadOperation(QByteArrayView message, QList<PayloadBlob> &blobs)
{
    PayloadBlob blob;
    const bool isValid = visitProtoFields(message, [&blob](const ProtoField &field) {
        if (field.number == kDataOffset)
            blob.offset = quint32(field.value);
        else if (field.number == kDataLength)
            blob.sizeBytes = quint32(field.value);
        else if (field.number == kDataSha256)
            blob.sha256 = field.bytes.toByteArray();
        return true;
    });
    if (blob.sizeBytes > 0)
        blobs.append(blob);
    return isValid;
}

} // namespace

Result<qint64> payloadMetadataBytes(QByteArrayView header)
{
    if (header.size() < kPayloadHeaderBytes || !header.startsWith("CrAU"))
        return fail(code::corrupt, "the payload's header is incomplete");
    if (const auto version = qFromBigEndian<quint64>(header.data() + 4); version != 1)
        return fail(
            code::unsupported,
            QStringLiteral("the payload has the format %1; Flatcar and CoreOS use 1").arg(version));
    const auto manifestBytes = qFromBigEndian<quint64>(header.data() + 12);
    if (manifestBytes > quint64(kMaxPayloadManifestBytes))
        return fail(code::limit, "the payload's manifest is larger than 16 MiB");
    return kPayloadHeaderBytes + qint64(manifestBytes);
}

Result<QList<PayloadBlob>> parsePayload(QByteArrayView metadata, qint64 fileBytes)
{
    QD_TRY_ASSIGN(metadataBytes, payloadMetadataBytes(metadata));
    if (metadata.size() < *metadataBytes)
        return fail(code::corrupt, "the payload ends within its manifest");
    QList<PayloadBlob> blobs;
    QList<PayloadBlob> procedureBlobs; // such as the kernel's, which follow the partition's
    qint64 signatureBytes = 0;
    const auto visitProcedure = [&procedureBlobs](const ProtoField &field) {
        return field.number != kProcedureOperations ||
               readPayloadOperation(field.bytes, procedureBlobs);
    };
    const auto visitManifest = [&](const ProtoField &field) {
        if (field.number == kSignaturesSize)
            signatureBytes = quint32(field.value);
        if (field.number == kProcedures)
            return visitProtoFields(field.bytes, visitProcedure);
        return field.number != kPartitionOperations || readPayloadOperation(field.bytes, blobs);
    };
    if (!visitProtoFields(
            metadata.first(*metadataBytes).sliced(kPayloadHeaderBytes), visitManifest))
        return fail(code::corrupt, "the payload's manifest is malformed");
    blobs += procedureBlobs;
    if (blobs.isEmpty())
        return fail(code::corrupt, "the payload has no data to install");
    qint64 end = *metadataBytes;
    for (PayloadBlob &blob : blobs) {
        blob.offset += *metadataBytes;
        if (blob.offset != end)
            return fail(code::corrupt, "the payload's data has a gap or is out of order");
        end += blob.sizeBytes;
    }
    if (end + signatureBytes != fileBytes)
        return fail(
            code::corrupt, QStringLiteral("the file has %1 bytes, but its manifest declares %2")
                               .arg(fileBytes)
                               .arg(end + signatureBytes));
    return blobs;
}

} // namespace qd::update::server
