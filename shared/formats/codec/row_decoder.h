// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/codec/codec.h"

#include <QSet>
#include <vector>

namespace qd::codec {

struct Layout;

/// Decodes many records of one type, with the results of decodeCbor(). Records share the memory of
/// strings that recur, such as states and node names.
class RowDecoder {
public:
    explicit RowDecoder(const QMetaObject &meta);

    Result<void> decode(void *gadget, const QCborMap &map);
    /// `bytes` is one CBOR map. Scalar and ASCII fields are read without building a QCborValue.
    Result<void> decode(void *gadget, const QByteArray &bytes);

private:
    bool decodeFlat(void *gadget, QByteArrayView bytes);
    QString shared(size_t field, const QString &text);

    const Layout &m_layout;
    QByteArrayList m_keys;                ///< each field's name, encoded
    std::vector<QSet<QString>> m_strings; ///< by field
};

} // namespace qd::codec
