// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/delta/delta_file.h"
#include "agent/update/download/source.h"

namespace qd::update {

/// An image on this node: in a slot, or in a release file.
struct DeltaBase {
    QString path;
    qint64 offsetBytes = 0;
    Manifest manifest;
};

/// The offer's delta from this version, as an offer of its own.
std::optional<omaha::Update> deltaOffer(const omaha::Update &offer, const QString &baseVersion);

/// Rebuilds a release file while its delta is downloaded. The caller must verify the result.
class DeltaDownload {
public:
    /// `offer` is from deltaOffer().
    DeltaDownload(
        Source &source, const omaha::Update &offer, const SettingsSource &settings, DeltaBase base);

    /// Call it first. Error code::conflict if the delta was made from another image.
    Task<QByteArray> readHeader();
    /// The next part of the image: between 1 and `maxBytes` bytes.
    Task<QByteArray> readNext(qint64 maxBytes);

private:
    Task<QByteArray> take(qint64 size);

    Download m_download;
    DeltaBase m_base;
    qint64 m_sizeBytes;
    qint64 m_offset = 0;
};

} // namespace qd::update
