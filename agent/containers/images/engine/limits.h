// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

/// docs/reference/limits.md lists these limits.
namespace qd::images {

inline constexpr qint64 kMebibyte = 1 << 20;
inline constexpr qint64 kGibibyte = 1 << 30;

inline constexpr qsizetype kMaxReferenceLength = 512;
inline constexpr qint64 kMaxArchiveBytes = 16 * kGibibyte; ///< also of a download
inline constexpr qint64 kMaxUnpackedBytes = 32 * kGibibyte;
inline constexpr qint64 kMaxEntries = 500'000;
inline constexpr qsizetype kMaxPathBytes = 4'095;
inline constexpr qint64 kMaxExpansion = 100;
/// Below this size, any compression ratio is accepted.
inline constexpr qint64 kExpansionFloorBytes = 256 * kMebibyte;
inline constexpr qsizetype kMaxLayers = 127;
inline constexpr qsizetype kMaxDocumentBytes = 4 * kMebibyte;
inline constexpr qsizetype kMaxNamesInArchive = 100;
inline constexpr qsizetype kMaxImportedNames = 500;
inline constexpr qsizetype kMaxRegistryLogins = 50;
inline constexpr qsizetype kMaxCredentialBytes = 8'192;

/// Untrusted text for a message: shortened, in quotes.
QString quoted(const QString &text);

/// Counts the content of one archive, or of all layers of one image, against the limits.
class UnpackBudget {
public:
    /// `storedBytes` is the size of the content as it is stored, which may be compressed.
    explicit UnpackBudget(qint64 storedBytes)
        : m_storedBytes(storedBytes)
    {
    }

    /// Call it with an entry's header, before reading its data. `size` includes holes.
    Result<void> addEntry(const QByteArray &path, const QByteArray &hardLinkTarget, qint64 size);
    /// A layer that was read earlier.
    Result<void> addLayer(qint64 entries, qint64 fileBytes);
    /// Bytes that came out of the decompressor, including headers and padding.
    Result<void> addStreamBytes(qint64 count);
    /// More of the stored content has arrived.
    void addStoredBytes(qint64 count) { m_storedBytes += count; }

    qint64 entries() const { return m_entries; }
    qint64 fileBytes() const { return m_fileBytes; }
    /// An estimate of the space that the entries take once they are unpacked.
    qint64 diskBytes() const;

private:
    Result<void> checkSize(qint64 bytes) const;

    qint64 m_storedBytes;
    qint64 m_entries = 0;
    qint64 m_fileBytes = 0;
    qint64 m_streamBytes = 0;
};

} // namespace qd::images
