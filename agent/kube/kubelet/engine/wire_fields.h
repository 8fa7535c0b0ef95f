// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArrayList>

namespace qd::kube::kubelet {

/// One level of a protobuf message, by field number. A missing field is empty or 0.
class WireFields {
public:
    static constexpr int kMaxFields = 65'536;

    /// Errors are code::badInput.
    static Result<WireFields> parse(const QByteArray &message);
    /// A message is its fields, concatenated.
    static QByteArray encode(quint32 number, const QByteArray &bytes);
    static QByteArray encode(quint32 number, quint64 integer);

    QByteArrayList all(quint32 number) const { return m_bytes.value(number); }
    /// The last value.
    QByteArray bytes(quint32 number) const;
    QString text(quint32 number) const { return QString::fromUtf8(QByteArrayView(bytes(number))); }
    quint64 integer(quint32 number) const { return m_integers.value(number); }

private:
    QMap<quint32, QByteArrayList> m_bytes;
    QMap<quint32, quint64> m_integers;
};

} // namespace qd::kube::kubelet
