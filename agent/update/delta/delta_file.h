// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/disk/release_file.h"

#include <functional>

/// A delta rebuilds a release file from the image of an earlier version, its base. It is a prefix,
/// then segments that each yield the next part of the image. Only the release's header is signed,
/// so the result must be verified like a downloaded one. Pure; README.md has the format.
namespace qd::update::delta {

inline constexpr qint64 kPrefixBytes = 128 + kHeaderBytes;
inline constexpr qint64 kLengthBytes = 4; ///< before each segment
/// These bound the memory that a segment takes.
inline constexpr qint64 kMaxSegmentBytes = 5 << 20;
inline constexpr qint64 kMaxReferenceBytes = 8 << 20;
inline constexpr qint64 kMaxPartBytes = 4 << 20; ///< of a segment's content, and of its output
inline constexpr qint64 kMaxFrameBytes = 1 << 20;

struct Prefix {
    QString baseVersion;
    QByteArray baseSha256; ///< of the image, in hexadecimal
    QByteArray releaseHeader;
};

struct Step {
    enum Kind : quint8 {
        ReferToBytes, ///< adds a range of the base to the patch's reference
        ReferToFrame, ///< the same, after decompressing it
        Copy,         ///< outputs a range of the base
        Literal,      ///< outputs the next `size` bytes of the content
        Frame,        ///< the same, compressed at `level`
    };
    Kind kind = Copy;
    quint8 level = 0;
    quint32 offset = 0; ///< in the base
    quint32 size = 0;
};

/// Returns exactly this range of the base.
using ReadBase = std::function<Result<QByteArray>(qint64 offset, qint64 size)>;

/// The name under which a server offers a delta.
QString fileName(const QString &baseVersion);
bool isDelta(QByteArrayView bytes);

QByteArray encodePrefix(const Prefix &prefix);
/// Does not check the release's header. Errors: code::corrupt; code::unsupported.
Result<Prefix> parsePrefix(const QByteArray &bytes);
/// Includes the length. `patch` is the content as a zstd frame, with the reference as its prefix.
QByteArray encodeSegment(const QList<Step> &steps, const QByteArray &patch);
/// Error: code::corrupt.
Result<qint64> parseLength(QByteArrayView bytes);
/// `segment` excludes the length. Errors: code::corrupt, and those of `readBase`.
Result<QByteArray> applySegment(const QByteArray &segment, const ReadBase &readBase);

/// A zstd frame, exactly as mksquashfs writes a block.
Result<QByteArray> compressFrame(QByteArrayView content, int level);
Result<QByteArray> decompressFrame(
    QByteArrayView frame, qint64 maxBytes = kMaxFrameBytes, QByteArrayView reference = {});

} // namespace qd::update::delta
