// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/wire_fields.h"

#include "shared/base/invalid.h"

#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>

namespace qd::kube::kubelet {

Result<WireFields> WireFields::parse(const QByteArray &message)
{
    WireFields fields;
    try {
        protozero::pbf_reader reader(message.constData(), size_t(message.size()));
        for (int count = 0; reader.next(); ++count) {
            const quint32 number = reader.tag();
            if (count == kMaxFields)
                return invalid(QStringLiteral("a message has more than %1 fields").arg(kMaxFields));
            if (reader.wire_type() == protozero::pbf_wire_type::varint)
                fields.m_integers.insert(number, reader.get_uint64());
            else if (reader.wire_type() == protozero::pbf_wire_type::length_delimited)
                fields.m_bytes[number].append(QByteArray::fromStdString(reader.get_bytes()));
            else
                reader.skip();
        }
    } catch (const protozero::exception &) {
        return invalid("malformed protobuf");
    }
    return fields;
}

QByteArray WireFields::encode(quint32 number, const QByteArray &bytes)
{
    std::string out;
    protozero::pbf_writer(out).add_bytes(number, bytes.constData(), size_t(bytes.size()));
    return QByteArray::fromStdString(out);
}

QByteArray WireFields::encode(quint32 number, quint64 integer)
{
    std::string out;
    protozero::pbf_writer(out).add_uint64(number, integer);
    return QByteArray::fromStdString(out);
}

QByteArray WireFields::bytes(quint32 number) const
{
    const QByteArrayList values = all(number);
    return values.value(values.size() - 1);
}

} // namespace qd::kube::kubelet
