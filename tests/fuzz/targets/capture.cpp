// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/capture/capture.h"
#include "tests/fuzz/target.h"

#include <QtEndian>

namespace qd::fuzz {
namespace {

using capture::Capture;

/// A valid file whose one frame holds these bytes, so that mutations get past zlib's checksum.
QByteArray captureAround(const QByteArray &rows)
{
    Capture empty;
    empty.add(1, "units", Capture::Kind::Reset);
    const QByteArray packed = qCompress(rows);
    QByteArray length(4, '\0');
    qToBigEndian(quint32(packed.size() - 4), length.data());
    return empty.encode().chopped(8) + packed.first(4) + length + packed.sliced(4);
}

Finding checkCapture(const QByteArray &bytes)
{
    auto capture = Capture::decode(bytes);
    if (!capture)
        return {{}, capture.error().code.toUtf8()};
    const Capture::Rows rows = capture->at("units", capture->end()).rows;
    qsizetype fields = capture->arrivals("units").size();
    for (const QByteArray &row : rows)
        fields += capture::decodeRow(row).size();
    if (!Capture::decode(capture->encode()))
        return {"a capture that was read cannot be written", {}};
    capture->trim();
    if (capture->at("units", capture->end()).rows != rows)
        return {"trimming changed the last state", {}};
    return {{}, QByteArray::number(fields)};
}

} // namespace

Target captureTarget()
{
    const auto seeds = [] {
        const QByteArray row = QCborMap{{"name", "a"}}.toCborValue().toCbor();
        Capture capture;
        capture.add(1, "units", Capture::Kind::Reset, {{"a", row}, {"b", row}});
        capture.add(2, "units", Capture::Kind::Delta, {{"a", {}}});
        capture.add(3, "nodes", Capture::Kind::Missing);
        return QByteArrayList{capture.encode(), QByteArray::fromHex("000000016100000008") + row};
    };
    const auto run = [](const QByteArray &input) {
        const Finding whole = checkCapture(input);
        const Finding wrapped = checkCapture(captureAround(input));
        return Finding{whole.complaint + wrapped.complaint, whole.way + '/' + wrapped.way};
    };
    return {"capture", seeds, run};
}

} // namespace qd::fuzz
