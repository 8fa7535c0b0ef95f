// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"

#include <functional>
#include <vector>

namespace qd::node {

struct Config;

/// A function named in qd_feature() takes both arguments, or only the first.
using FeatureStarter =
    std::function<control::Feature(const control::FeatureContext &, const Config &)>;

inline FeatureStarter
toFeatureStarter(control::Feature (*start)(const control::FeatureContext &, const Config &))
{
    return start;
}

inline FeatureStarter toFeatureStarter(control::Feature (*start)(const control::FeatureContext &))
{
    return
        [start](const control::FeatureContext &context, const Config &) { return start(context); };
}

/// The functions named in qd_feature(), sorted by directory. cmake/QdFeatures.cmake generates it.
std::vector<FeatureStarter> registeredFeatures();

} // namespace qd::node
