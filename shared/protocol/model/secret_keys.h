// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <string_view>

/// The keys of the store that hold Kubernetes Secrets. Viewers cannot read them, and exports omit
/// them.
namespace qd {

/// For a canonical key of the v2 keyspace.
inline bool isKubeSecret(const QString &key)
{
    return key == QLatin1String("/registry/secrets") ||
           key.startsWith(QLatin1String("/registry/secrets/"));
}

/// For the v3 keyspace. Kubernetes stores Secrets below PREFIX/secrets/, with any prefix.
inline bool isKvSecret(std::string_view key)
{
    return key.find("/secrets/") != std::string_view::npos;
}

} // namespace qd
