// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/spdy_channels.h"
#include "tests/fuzz/target.h"

namespace qd::fuzz {
namespace {

std::optional<QByteArrayList> spdyMessages(const QByteArray &input, qsizetype pieceBytes)
{
    kubeclient::SpdyChannels channels{kubeclient::Request()};
    QByteArrayList messages;
    for (qsizetype at = 0; at < input.size(); at += pieceBytes) {
        const auto received = channels.receive(input.mid(at, pieceBytes));
        if (!received)
            return std::nullopt;
        messages += *received;
    }
    return messages;
}

Finding readSpdyResponse(const QByteArray &input)
{
    const auto whole = spdyMessages(input, input.size());
    if (whole != spdyMessages(input, 3))
        return {"the result depends on how the input is split", {}};
    return {{}, QByteArray::number(whole ? whole->size() : -1)};
}

QByteArrayList spdyResponseSeeds()
{
    // SYN_REPLY, PING, data, and RST_STREAM.
    return {QByteArray::fromHex("80030002 00000004 00000001 80030006 00000004 00000002"
                                "00000001 01000002 7b7d 80030003 00000008 00000001 00000005")};
}

} // namespace

Target spdyClientTarget()
{
    return {"spdy-client", spdyResponseSeeds, readSpdyResponse};
}

} // namespace qd::fuzz
