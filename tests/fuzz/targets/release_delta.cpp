// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/delta/delta_file.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

namespace delta = update::delta;

const QByteArray &deltaBase()
{
    static const QByteArray base = delta::compressFrame("an old block, an old block", 1).value();
    return base;
}

Finding readReleaseDelta(const QByteArray &input)
{
    if (delta::isDelta(input)) {
        const auto prefix = delta::parsePrefix(input.leftJustified(delta::kPrefixBytes, 0));
        return {{}, prefix ? QByteArray("prefix") : prefix.error().text().toUtf8()};
    }
    const auto read = [](qint64 offset, qint64 size) -> Result<QByteArray> {
        if (offset + size > deltaBase().size())
            return fail(code::corrupt, "beyond the base");
        return deltaBase().mid(offset, size);
    };
    const auto part = delta::parseLength(input).and_then([&](qint64 length) {
        return delta::applySegment(input.mid(delta::kLengthBytes, length), read);
    });
    if (part && (part->isEmpty() || part->size() > delta::kMaxPartBytes))
        return {"a segment yields nothing, or more than the limit", {}};
    return {{}, part ? QByteArray("applied") : part.error().text().toUtf8()};
}

QByteArrayList releaseDeltaSeeds()
{
    using delta::Step;
    const auto size = quint32(deltaBase().size());
    return {
        delta::encodePrefix({"1.2.3", QByteArray(64, 'a'), {}}),
        delta::encodeSegment(
            {{Step::ReferToFrame, 0, 0, size},
             {Step::ReferToBytes, 0, 0, size},
             {Step::Copy, 0, 1, 4},
             {Step::Literal, 0, 0, 2},
             {Step::Frame, 3, 0, 9}},
            delta::compressFrame("a new block", 1).value())};
}

} // namespace

Target releaseDeltaTarget()
{
    return {"release-delta", releaseDeltaSeeds, readReleaseDelta};
}

} // namespace qd::fuzz
