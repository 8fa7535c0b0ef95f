// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/rkt/engine/manifest.h"

/// Turns an image name into URLs.
namespace qd::appc {

inline constexpr qsizetype kMaxDiscoveryPageBytes = 1 << 20;
inline constexpr qsizetype kMaxDiscoveredUrls = 16;

struct ImageUrls {
    QString image;
    QString signature;
};

struct Discovered {
    QList<ImageUrls> images;
    QStringList keys;
};

/// Empty if the template has a placeholder without a value.
std::optional<ImageUrls> expandTemplate(const QString &pattern, const Dependency &wanted);
/// Reads the ac-discovery and ac-discovery-pubkeys tags whose prefix matches the name.
Discovered parseDiscoveryPage(const QByteArray &html, const Dependency &wanted);

} // namespace qd::appc
