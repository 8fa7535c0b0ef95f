// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/exit_record.h"
#include "agent/node/events/engine/segment.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

/// Checks that every accepted row is valid CBOR and that the entries encode to an equal segment.
Finding decodeLogSegment(const QByteArray &input)
{
    const auto decoded = events::decodeSegment(input);
    if (!decoded)
        return {{}, decoded.error().code.toLatin1()};
    QByteArray encoded = events::emptySegment();
    for (const events::Entry &entry : decoded->entries) {
        if (!QCborValue::fromCbor(entry.row).isMap())
            return {"a row is not a map", {}};
        events::appendEntry(encoded, entry);
    }
    const auto again = events::decodeSegment(encoded);
    if (!again || again->isDamaged || again->entries != decoded->entries)
        return {"the entries do not survive encoding", {}};
    return {{}, QByteArray::number(decoded->entries.size()) + (decoded->isDamaged ? "!" : "")};
}

/// Exit records, from which events are derived, share this target.
Finding decodeSegmentOrExitRecord(const QByteArray &input)
{
    const auto record = fleet::readExitRecord(input);
    if (!record)
        return decodeLogSegment(input);
    const QByteArray encoded = fleet::encode(*record);
    // Encoding adds the missing fields, which can exceed the size limit.
    if (encoded.size() <= 1024 && fleet::readExitRecord(encoded) != record)
        return {"the exit record does not survive encoding", {}};
    return {{}, "exit" + QByteArray::number(2 * record->crashLooping + record->result.isEmpty())};
}

QByteArrayList logSegmentSeeds()
{
    QByteArray segment = events::emptySegment();
    events::appendEntry(segment, events::makeEntry({{"id", "a"}, {"time", 1'766'000'000'000LL}}));
    events::appendEntry(segment, events::makeEntry({{"id", "b"}, {"pending", false}}, true));
    return {segment, fleet::encode(fleet::ExitRecord{3, "exit-code", 1, 9, true})};
}

} // namespace

Target logSegmentTarget()
{
    return {"log-segment", logSegmentSeeds, decodeSegmentOrExitRecord};
}

} // namespace qd::fuzz
