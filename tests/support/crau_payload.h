// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayList>
#include <QCryptographicHash>
#include <QtEndian>

namespace qd::test {

inline QByteArray protoVarint(qint64 value)
{
    QByteArray bytes;
    for (; value > 0x7f; value >>= 7)
        bytes.append(char((value & 0x7f) | 0x80));
    return bytes.append(char(value));
}

/// A payload of update_engine with one operation for each blob.
inline QByteArray crauPayload(const QByteArrayList &blobs, const QByteArray &signature)
{
    QByteArray manifest;
    qint64 offset = 0;
    for (const QByteArray &blob : blobs) {
        const QByteArray operation = '\x10' + protoVarint(offset) + '\x18' +
                                     protoVarint(blob.size()) + "\x42\x20" +
                                     QCryptographicHash::hash(blob, QCryptographicHash::Sha256);
        manifest += '\x0a' + protoVarint(operation.size()) + operation;
        offset += blob.size();
    }
    manifest += '\x20' + protoVarint(offset) + '\x28' + protoVarint(signature.size());
    QByteArray header = QByteArray("CrAU").leftJustified(20, '\0');
    qToBigEndian<quint64>(1, header.data() + 4);
    qToBigEndian<quint64>(manifest.size(), header.data() + 12);
    return header + manifest + blobs.join() + signature;
}

} // namespace qd::test
