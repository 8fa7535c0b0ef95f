// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_methods/grouping.h"
#include "console/models/common/object_summary.h"

namespace qd::models {

using ApplicationGroup = applications::Group;

/// Also groups fleet's units.
struct ApplicationGrouping : applications::Grouping {
    static_assert(int(applications::Failing) == int(Tone::Bad));

    void addUnit(const Unit &unit, bool isStale)
    {
        if (unit.name.contains(u"@."))
            return;
        ApplicationGroup &group = groups[u'/' + unit.name.section(u'.', 0, -2).section(u'@', 0, 0)];
        group.source = "units";
        group.summary = unit.description;
        const QString note = waitsForNode(unit) ? unit.reason : lastKnownIf(isStale, stateOf(unit));
        const Tone::Value tone = std::max(toneOf(unit), isStale ? Tone::Warn : Tone::Neutral);
        group.addPart(unit.name, unit.name, applications::Health(tone), note);
        addRoutes(group, "unit/" + unit.name, unit.name);
    }
};

} // namespace qd::models
