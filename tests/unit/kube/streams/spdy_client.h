// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/streams/engine/spdy_frames.h"

namespace qd::test {

/// Builds the frames of a SPDY client, and records those of the server.
struct SpdyClient {
    using FrameType = kube::streams::spdy::FrameType;

    QByteArray open(quint32 stream, const kube::streams::Headers &headers, quint8 flags = 0)
    {
        using namespace kube::streams::spdy;
        const QByteArray payload = word(stream) + QByteArray(6, '\0') + codec.encode(headers);
        return controlFrame(FrameType::SynStream, payload, flags);
    }

    void receive(const QByteArray &bytes)
    {
        using namespace kube::streams::spdy;
        buffer += bytes;
        while (buffer.size() >= 8 && buffer.size() >= 8 + (wordAt(buffer, 4) & 0xff'ffff)) {
            const quint32 first = wordAt(buffer, 0);
            const QByteArray payload = buffer.sliced(8, wordAt(buffer, 4) & 0xff'ffff);
            if ((first & kControlBit) != 0)
                control[FrameType(first & 0xffff)].append(wordAt(payload, 0));
            else
                data[first] += payload;
            if ((buffer[4] & kFin) != 0)
                closed.append(first);
            buffer.remove(0, 8 + payload.size());
        }
    }

    kube::streams::spdy::HeaderCodec codec;
    QByteArray buffer;
    QMap<FrameType, QList<quint32>> control; ///< the stream or ping ID of each frame
    QMap<quint32, QByteArray> data;
    QList<quint32> closed;
};

} // namespace qd::test
