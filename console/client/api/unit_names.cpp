// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/unit_names.h"

#include "shared/formats/unitfile/unit_name.h"

#include <QStringList>

namespace qd::session {

QString fullUnitName(const QString &name, const char *defaultType)
{
    static const QStringList kTypes{"service", "socket", "target", "timer", "mount",  "automount",
                                    "path",    "swap",   "slice",  "scope", "device", "snapshot"};
    return kTypes.contains(unitfile::nameType(name)) ? name
                                                     : name + u'.' + QLatin1String(defaultType);
}

} // namespace qd::session
