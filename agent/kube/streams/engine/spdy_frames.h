// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/streams/engine/multiplexer.h"

struct z_stream_s;

/// The wire format of SPDY/3.1.
namespace qd::kube::streams::spdy {

/// Of a control frame's payload, and of a header block after decompression.
inline constexpr qsizetype kMaxHeaderBytes = 4096;

inline constexpr quint32 kVersion = 3;
inline constexpr quint32 kControlBit = 0x8000'0000;
inline constexpr quint8 kFin = 1;

enum class FrameType : quint16 {
    SynStream = 1,
    SynReply = 2,
    RstStream = 3,
    Ping = 6,
    Headers = 8,
};

/// The zlib dictionary that section 2.6.10.1 of the specification defines.
const QByteArray &dictionary();

/// 32 bits in network byte order.
QByteArray word(quint32 value);
quint32 wordAt(QByteArrayView bytes, qsizetype offset);

/// The payload must be shorter than 16 MiB.
QByteArray controlFrame(FrameType type, const QByteArray &payload, quint8 flags = 0);
QByteArray dataFrame(quint32 stream, QByteArrayView payload, quint8 flags = 0);

/// The header blocks of a connection form one zlib stream in each direction.
class HeaderCodec {
public:
    HeaderCodec();
    ~HeaderCodec();
    Q_DISABLE_COPY_MOVE(HeaderCodec)

    QByteArray encode(const Headers &headers);
    Result<Headers> decode(QByteArrayView compressed);

private:
    std::unique_ptr<z_stream_s> m_deflate;
    std::unique_ptr<z_stream_s> m_inflate;
};

} // namespace qd::kube::streams::spdy
