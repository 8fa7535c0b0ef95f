// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd {

/// The errors of etcd's v2 API that callers act on. A code is "etcd." and etcd's error number.
namespace code {
inline const QString keyNotFound = QStringLiteral("etcd.100");
inline const QString compareFailed = QStringLiteral("etcd.101");
inline const QString notADirectory = QStringLiteral("etcd.104");
inline const QString keyExists = QStringLiteral("etcd.105");
inline const QString watcherCleared = QStringLiteral("etcd.400");
inline const QString eventIndexCleared = QStringLiteral("etcd.401");
} // namespace code

/// Whether the store rejected the request, as opposed to being unavailable.
inline bool isEtcdError(const Error &error)
{
    return error.code.startsWith(u"etcd.");
}

/// Whether a conditional write failed because another writer deleted, changed or created the key.
inline bool isLostRace(const Error &error)
{
    return error.code == code::keyNotFound || error.code == code::compareFailed ||
           error.code == code::keyExists;
}

template <class T>
bool isKeyNotFound(const Result<T> &result)
{
    return !result && result.error().code == code::keyNotFound;
}

template <class T>
bool isOkOrKeyNotFound(const Result<T> &result)
{
    return result || result.error().code == code::keyNotFound;
}

} // namespace qd
