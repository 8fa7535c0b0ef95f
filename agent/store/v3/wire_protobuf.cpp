// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/v3/wire_schema.h"

#include "shared/base/invalid.h"

#include <algorithm>
#include <protozero/pbf_reader.hpp>

namespace qd::kv::wire {

namespace {

using protozero::pbf_wire_type;

pbf_wire_type wireTypeOf(const Field &field)
{
    return field.isNumber() ? pbf_wire_type::varint : pbf_wire_type::length_delimited;
}

quint64 tagOf(const Field &field)
{
    return field.number << 3 | quint32(wireTypeOf(field));
}

size_t encodedSize(const Schema &schema, const void *message);

/// What follows the tag: the number itself, or the length of the content.
quint64 prefixOf(const Field &field, const void *value)
{
    if (field.isNumber())
        return field.number64(value);
    return field.kind == Kind::Message ? encodedSize(field.schema(), value)
                                       : size_t(static_cast<const QByteArray *>(value)->size());
}

size_t encodedSize(const Schema &schema, const void *message)
{
    size_t size = 0;
    for (const Field &field : schema.fields) {
        for (size_t i = 0, count = field.count(message); i < count; ++i) {
            const void *const value = field.at(message, i);
            if (field.isOmitted(value))
                continue;
            const quint64 prefix = prefixOf(field, value);
            size += size_t(protozero::length_of_varint(tagOf(field))) +
                    size_t(protozero::length_of_varint(prefix)) + (field.isNumber() ? 0 : prefix);
        }
    }
    return size;
}

/// protozero's writer is not used: it drops empty messages, and moves each nested one.
char *writeMessage(const Schema &schema, const void *message, char *to)
{
    for (const Field &field : schema.fields) {
        for (size_t i = 0, count = field.count(message); i < count; ++i) {
            const void *const value = field.at(message, i);
            if (field.isOmitted(value))
                continue;
            const quint64 prefix = prefixOf(field, value);
            to += protozero::add_varint_to_buffer(to, tagOf(field));
            to += protozero::add_varint_to_buffer(to, prefix);
            if (field.kind == Kind::Message)
                to = writeMessage(field.schema(), value, to);
            else if (!field.isNumber())
                to = std::copy_n(static_cast<const QByteArray *>(value)->constData(), prefix, to);
        }
    }
    return to;
}

/// protozero throws on malformed input; decode() turns that into an error.
struct ProtobufReader {
    qsizetype elementsLeft;

    Result<void> read(const Schema &schema, protozero::pbf_reader in, void *message, int depth)
    {
        if (depth > kMaxMessageDepth)
            return fail(code::limit, QStringLiteral("the message is nested too deeply"));
        while (in.next()) {
            const auto field =
                std::find_if(schema.fields.begin(), schema.fields.end(), [&in](const Field &each) {
                    return each.number == in.tag();
                });
            if (field == schema.fields.end())
                in.skip();
            else if (auto done = readField(*field, in, message, depth); !done)
                return done;
            if (elementsLeft < 0)
                return fail(code::limit, QStringLiteral("the message has too many elements"));
        }
        return {};
    }

    Result<void> readField(const Field &field, protozero::pbf_reader &in, void *message, int depth)
    {
        const bool repeated = field.container->repeated;
        if (repeated && field.isNumber() && in.wire_type() == pbf_wire_type::length_delimited) {
            for (const quint64 number : in.get_packed_uint64()) {
                if (--elementsLeft < 0)
                    break;
                field.setNumber(field.add(message), number);
            }
            return {};
        }
        if (in.wire_type() != wireTypeOf(field))
            return invalid(
                QStringLiteral("wrong wire type for field %1").arg(QLatin1String(field.name)));
        elementsLeft -= repeated ? 1 : 0;
        void *const value = field.add(message);
        if (field.kind == Kind::Message)
            return read(field.schema(), in.get_message(), value, depth + 1);
        if (field.isNumber()) {
            field.setNumber(value, in.get_uint64());
        } else {
            const protozero::data_view bytes = in.get_view();
            *static_cast<QByteArray *>(value) = QByteArray(bytes.data(), qsizetype(bytes.size()));
        }
        return {};
    }
};

} // namespace

void encode(const Schema &schema, const void *message, QByteArray &out)
{
    const qsizetype start = out.size();
    out.resize(start + qsizetype(encodedSize(schema, message)));
    writeMessage(schema, message, out.data() + start);
}

Result<void> decode(const Schema &schema, QByteArrayView bytes, void *message, qsizetype elements)
{
    try {
        const protozero::pbf_reader in(bytes.data(), size_t(bytes.size()));
        return ProtobufReader{elements}.read(schema, in, message, 1);
    } catch (const protozero::exception &error) {
        return invalid(QStringLiteral("invalid protobuf: ") + QLatin1String(error.what()));
    }
}

} // namespace qd::kv::wire
