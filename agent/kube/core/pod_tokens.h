// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"
#include "shared/formats/kube/resources.h"

/// The service account tokens that a pod's projected volumes name.
namespace qd::kube {

struct TokenSpec {
    QString audience; ///< empty: the API server
    qint64 seconds = 0;

    friend bool operator==(const TokenSpec &, const TokenSpec &) = default;
    friend bool operator<(const TokenSpec &a, const TokenSpec &b)
    {
        return std::tie(a.audience, a.seconds) < std::tie(b.audience, b.seconds);
    }
};

/// What a node requests for one of its pods.
struct PodTokenRequest {
    Key pod;
    QString uid;
    TokenSpec spec;
};

/// Of a `serviceAccountToken` source. The lifetime is kept within the limits of a TokenRequest.
TokenSpec tokenSpecOf(const QJsonObject &source);
QList<TokenSpec> tokenSpecsOfVolume(const QJsonObject &volume);
/// Without duplicates. A static pod has none, because its node alone decides what is in it.
QList<TokenSpec> tokenSpecsOf(const QJsonObject &pod);

inline constexpr qint64 kDefaultTokenSeconds = 3'600;
inline constexpr qint64 kMinTokenSeconds = 600;
inline constexpr qint64 kMaxTokenSeconds = qint64(365) * 86'400;

} // namespace qd::kube
