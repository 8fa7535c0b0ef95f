// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/replica/renewal_frame.h"

#include "agent/store/client/store_client.h"
#include "shared/base/bytes.h"

namespace qd::store {
namespace {

/// In the place of StateHash::of.
constexpr quint8 kRenewalFrameType = 3;

} // namespace

QByteArray encode(const RenewalFrame &frame)
{
    QByteArray out;
    ByteWriter writer(out);
    writer.number<qint64>(frame.clockUs);
    writer.u8(kRenewalFrameType);
    for (const Renewal &renewal : frame.renewals) {
        writer.number<quint64>(renewal.requestId);
        writer.number<quint64>(renewal.modifiedIndex);
        writer.number<quint32>(quint32(renewal.keys.size()));
        for (const QString &key : renewal.keys)
            writer.text(key);
    }
    return out;
}

std::optional<RenewalFrame> decodeRenewalFrame(QByteArrayView bytes)
{
    ByteReader reader(bytes);
    RenewalFrame frame{reader.number<qint64>()};
    if (reader.u8() != kRenewalFrameType || !isTime(frame.clockUs))
        return std::nullopt;
    while (reader.ok() && !reader.atEnd()) {
        Renewal renewal{reader.number<quint64>(), reader.number<quint64>(), {}};
        for (auto left = reader.number<quint32>(); left > 0 && reader.ok(); --left)
            renewal.keys.append(reader.text());
        frame.renewals.push_back(std::move(renewal));
    }
    return reader.ok() ? std::optional(std::move(frame)) : std::nullopt;
}

} // namespace qd::store
