// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/journal/export_format.h"

#include <QtEndian>
#include <algorithm>

namespace qd::journal {
namespace {

constexpr qsizetype kLengthSize = 8;
constexpr qsizetype kTidyAfter = 256 * 1024;

/// Addresses stand in the record itself, all else among its fields.
void place(Told &told, const QByteArray &name, const QByteArray &value)
{
    JournalRecord &record = told.record;
    if (name == "__CURSOR") {
        record.cursor = value;
    } else if (name == "__REALTIME_TIMESTAMP") {
        record.realtimeUs = value.toLongLong();
    } else if (name == "__MONOTONIC_TIMESTAMP") {
        record.monotonicUs = value.toLongLong();
    } else if (name == "__CATALOG") {
        record.catalog = value;
    } else if (name == "__SEARCHED" || name == "__LIVE") {
        told.kind = name == "__LIVE" ? Told::Kind::Live : Told::Kind::Searched;
        record.realtimeUs = value.toLongLong();
    } else {
        if (name == "_BOOT_ID")
            record.bootId = value;
        record.fields.append({name, value});
    }
}

} // namespace

void appendField(QByteArray &out, QByteArrayView name, QByteArrayView value)
{
    const auto isText = [](char c) { return uchar(c) >= 32 || c == '\t'; };
    appendField(out, name, value, std::all_of(value.begin(), value.end(), isText));
}

void appendField(QByteArray &out, QByteArrayView name, QByteArrayView value, bool asLine)
{
    out.append(name);
    if (asLine) {
        out.append('=').append(value).append('\n');
        return;
    }
    const quint64 size = qToLittleEndian(quint64(value.size()));
    out.append('\n');
    out.append(reinterpret_cast<const char *>(&size), sizeof size);
    out.append(value).append('\n');
}

void appendAddresses(QByteArray &out, const JournalRecord &record)
{
    appendField(out, "__CURSOR", record.cursor);
    appendField(out, "__REALTIME_TIMESTAMP", QByteArray::number(record.realtimeUs));
    appendField(out, "__MONOTONIC_TIMESTAMP", QByteArray::number(record.monotonicUs));
}

void appendSearched(QByteArray &out, qint64 realtimeUs)
{
    appendField(out, "__SEARCHED", QByteArray::number(realtimeUs));
    out.append('\n');
}

void appendLive(QByteArray &out, qint64 realtimeUs)
{
    appendField(out, "__LIVE", QByteArray::number(realtimeUs));
    out.append('\n');
}

void ExportReader::add(const QByteArray &bytes)
{
    if (m_from == m_bytes.size() || m_from > kTidyAfter) {
        m_bytes.remove(0, m_from);
        m_from = 0;
    }
    m_bytes.append(bytes);
}

ExportReader::Piece ExportReader::readPiece(qsizetype &at, Told &told) const
{
    const qsizetype end = m_bytes.indexOf('\n', at);
    if (end < 0)
        return Piece::Missing;
    if (end == at) {
        ++at;
        return Piece::End;
    }
    const QByteArrayView line = QByteArrayView(m_bytes).sliced(at, end - at);
    if (const qsizetype equals = line.indexOf('='); equals >= 0) {
        place(told, line.first(equals).toByteArray(), line.sliced(equals + 1).toByteArray());
        at = end + 1;
        return equals > 0 ? Piece::Field : Piece::Wrong;
    }
    const qsizetype value = end + 1 + kLengthSize;
    if (m_bytes.size() < value)
        return Piece::Missing;
    const quint64 size = qFromLittleEndian<quint64>(m_bytes.constData() + end + 1);
    if (size > quint64(kLargestEntry))
        return Piece::Wrong;
    const qsizetype after = value + qsizetype(size);
    if (m_bytes.size() <= after)
        return Piece::Missing;
    if (m_bytes.at(after) != '\n')
        return Piece::Wrong;
    place(told, line.toByteArray(), m_bytes.mid(value, qsizetype(size)));
    at = after + 1;
    return Piece::Field;
}

Result<std::optional<Told>> ExportReader::next()
{
    qsizetype at = m_from;
    Told told;
    for (;;) {
        const Piece piece = readPiece(at, told);
        if (piece == Piece::Wrong || (piece == Piece::Missing && at - m_from > kLargestEntry))
            return fail(code::badInput, QStringLiteral("Received an invalid journal entry."));
        if (piece == Piece::Missing)
            return std::optional<Told>();
        if (piece == Piece::End)
            break;
    }
    told.record.size = at - m_from;
    m_from = at;
    return std::optional<Told>(std::move(told));
}

} // namespace qd::journal
