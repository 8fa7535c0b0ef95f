// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

namespace qd::kube::kinds {

extern const Kind kApiService;

/// In kube-system. It tells extension servers how to recognize forwarded requests.
inline constexpr char kProxyConfigMap[] = "extension-apiserver-authentication";

/// Whether the requests for this APIService's group version go to another server.
bool isForwarded(const Object &apiService);

} // namespace qd::kube::kinds
