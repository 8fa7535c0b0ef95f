// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/controllers/engine/index.h"

/// Conversions between pods, Endpoints and EndpointSlices.
namespace qd::kube::controllers {

inline constexpr qsizetype kMaxSliceEndpoints = 100;
/// Of an Endpoints object. EndpointSlices have all the addresses.
inline constexpr qsizetype kMaxEndpointsAddresses = 1000;

/// Empty if the pod has no address or has finished. The caller checks the selector.
std::optional<Endpoint> endpointOf(const Object &pod, const Object &service);
QString endpointIdOf(const Object &pod);

/// Empty unless `object` is an EndpointSlice that the controllers manage. `object` may be null.
std::optional<Key> serviceOfSlice(const ObjectPtr &object);
SliceInfo parseSlice(const ObjectPtr &slice);

} // namespace qd::kube::controllers
