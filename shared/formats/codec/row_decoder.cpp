// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/codec/row_decoder.h"

#include "shared/formats/codec/layout.h"

#include <QDateTime>
#include <cstring>

namespace qd::codec {
namespace {

constexpr qsizetype kMaxSharedStrings = 2048; ///< per field

/// Reads the CBOR items that flat records consist of. False: the next item is something else.
struct FlatReader {
    const char *at;
    const char *end;

    bool skip(const char *bytes, qsizetype size)
    {
        const bool found = end - at >= size && memcmp(at, bytes, size_t(size)) == 0;
        at += found ? size : 0;
        return found;
    }
    bool head(int majorType, qint64 &argument)
    {
        if (at == end || uchar(*at) >> 5 != majorType)
            return false;
        const int info = *at++ & 31;
        const int size = info < 24 ? 0 : 1 << (info - 24);
        if (size > 8 || size > end - at)
            return false;
        quint64 value = size == 0 ? quint64(info) : 0;
        for (int i = 0; i < size; ++i)
            value = value << 8 | uchar(*at++);
        argument = qint64(value);
        return argument >= 0;
    }
    bool integer(qint64 &value)
    {
        const bool isNegative = at != end && uchar(*at) >> 5 == 1;
        const bool ok = head(isNegative ? 1 : 0, value);
        value = isNegative ? ~value : value;
        return ok;
    }
    bool ascii(QString &text)
    {
        qint64 size = 0;
        if (!head(3, size) || size > end - at ||
            std::any_of(at, at + size, [](char c) { return uchar(c) > 127; }))
            return false;
        text = QString::fromLatin1(at, size);
        at += size;
        return true;
    }
};

/// Any field but a string.
bool readFlatScalar(FlatReader &reader, const Layout &layout, const Field &field, void *gadget)
{
    const auto write = [&](auto value) {
        layout.write(gadget, field, &value);
        return true;
    };
    qint64 number = 0;
    QString name;
    switch (field.type.kind) {
    case Kind::Bool:
        return reader.skip("\xf5", 1) ? write(true) : reader.skip("\xf4", 1) && write(false);
    case Kind::Int32:
        return reader.integer(number) && number == int(number) && write(int(number));
    case Kind::Int64:
        return reader.integer(number) && write(number);
    case Kind::Date:
        if (reader.skip("\xf6", 1))
            return write(QDateTime());
        return reader.integer(number) && write(QDateTime::fromMSecsSinceEpoch(number, Qt::UTC));
    case Kind::Enum:
        return reader.ascii(name) && field.type.values.contains(name) &&
               write(field.type.values.value(name));
    default:
        return false;
    }
}

} // namespace

RowDecoder::RowDecoder(const QMetaObject &meta)
    : m_layout(Layout::of(meta))
    , m_strings(m_layout.fields.size())
{
    for (const Field &field : m_layout.fields)
        m_keys.append(QCborValue(field.name).toCbor());
}

QString RowDecoder::shared(size_t field, const QString &text)
{
    if (text.isEmpty())
        return {};
    QSet<QString> &strings = m_strings[field];
    if (strings.size() < kMaxSharedStrings)
        return *strings.insert(text);
    const auto found = strings.constFind(text);
    return found == strings.constEnd() ? text : *found;
}

Result<void> RowDecoder::decode(void *gadget, const QCborMap &map)
{
    auto decoded = decodeCbor(*m_layout.meta, gadget, map);
    for (size_t i = 0; i < m_layout.fields.size(); ++i) {
        const Field &field = m_layout.fields[i];
        if (field.type.kind != Kind::Text)
            continue;
        QString text;
        QString empty;
        m_layout.read(gadget, field, &text);
        m_layout.write(gadget, field, &empty); // moc skips the assignment of an equal value
        text = shared(i, text);
        m_layout.write(gadget, field, &text);
    }
    return decoded;
}

Result<void> RowDecoder::decode(void *gadget, const QByteArray &bytes)
{
    if (decodeFlat(gadget, bytes))
        return {};
    // After an error, Qt returns a partial map that is not safe to read.
    QCborParserError error;
    const QCborValue value = QCborValue::fromCbor(bytes, &error);
    if (error.error != QCborError::NoError || !value.isMap())
        return fail(code::corrupt, QStringLiteral("A row must be a CBOR map"));
    return decode(gadget, value.toMap());
}

/// Expects known fields in the order of their declaration. Some may be missing.
bool RowDecoder::decodeFlat(void *gadget, QByteArrayView bytes)
{
    FlatReader reader{bytes.begin(), bytes.end()};
    qint64 left = 0;
    if (!reader.head(5, left))
        return false;
    for (size_t i = 0; left > 0 && i < m_layout.fields.size(); ++i) {
        const QByteArray &key = m_keys.at(qsizetype(i));
        if (!reader.skip(key.constData(), key.size()))
            continue;
        --left;
        const Field &field = m_layout.fields[i];
        if (field.type.kind != Kind::Text) {
            if (!readFlatScalar(reader, m_layout, field, gadget))
                return false;
        } else if (!reader.skip("\x60", 1)) { // not the empty string
            QString text;
            if (!reader.ascii(text))
                return false;
            text = shared(i, text);
            m_layout.write(gadget, field, &text);
        } else {
            QString empty;
            m_layout.write(gadget, field, &empty);
        }
    }
    return left == 0;
}

} // namespace qd::codec
