// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

/// The fixed addresses and names of a cluster.
namespace qd::kube {

inline constexpr quint16 kDefaultApiPort = 6443;

/// 10.100.0.0/16. The first 256 addresses are assigned only on request.
inline constexpr quint32 kServiceNetwork = 0x0a640000;
inline constexpr int kServicePrefixLength = 16;
inline const QString kApiServiceIp = QStringLiteral("10.100.0.1");
inline const QString kDnsServiceIp = QStringLiteral("10.100.0.10");
inline const QString kClusterDomain = QStringLiteral("cluster.local");
inline constexpr int kMinNodePort = 30000;
inline constexpr int kMaxNodePort = 32767;

/// Of the stored JSON.
inline constexpr qsizetype kMaxObjectBytes = 1536 << 10;

} // namespace qd::kube
